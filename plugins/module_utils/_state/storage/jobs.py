# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognises scheduled runs and one-off jobs, and directories that end with a job's container."""

import os
import re
import socket
from collections.abc import Mapping
from typing import Any, NamedTuple

from ..._io.awx_job import NAME_PREFIX, current_awx_job

SCHEDULE_VARIABLE = "SELFHEAL_CLUSTER_SCHEDULE"
"""The role ``schedule`` sets this environment variable to the schedule's name."""
MEMORY_VARIABLE = "SELFHEAL_CLUSTER_MEMORY"
INVENTORIES_VARIABLE = "SELFHEAL_CLUSTER_INVENTORY_SOURCES"
_TRIAL_VARIABLE = "SELFHEAL_CLUSTER_TRIAL"
"""The role sets this in a trial, except in AWX."""
_CRONJOB_POD = re.compile(r".+-[0-9]{8}-[a-z0-9]{5}|(?=.{63}$).+-[0-9]{5,8}[a-z0-9]{5}")
"""A CronJob names each Job after the minutes since 1970. In a pod's name, that is cut to 58 characters."""
_MOUNTS = "/proc/self/mountinfo"
_TEMPORARY_FILE_SYSTEMS = ("tmpfs", "ramfs", "overlay", "fuse.fuse-overlayfs")
_AWX_JOB_DIRECTORY = "/runner"


class RunContext(NamedTuple):
    """What starts a run. ``job`` is the ID of the AWX job or the pod whose container ends with the run, if any."""

    job: str = ""
    is_scheduled: bool = False


def export_inventories(variables: Mapping[str, Any]) -> None:
    """Copy the play's inventory sources to the environment, where modules on the controller can read them."""
    os.environ[INVENTORIES_VARIABLE] = os.pathsep.join(map(str, variables.get("ansible_inventory_sources") or ()))


def detect_run_context() -> RunContext:
    variables, host = os.environ, socket.gethostname()
    if job := current_awx_job():
        return RunContext(f"awx-{job.id}", job.is_scheduled)
    is_pod, is_scheduled = bool(variables.get("KUBERNETES_SERVICE_HOST")), bool(variables.get(SCHEDULE_VARIABLE))
    if is_pod and (is_scheduled or _CRONJOB_POD.fullmatch(host)):
        return RunContext(host, True)
    return RunContext("", is_scheduled)


def is_trial() -> bool:
    """Return True in the run with which the role ``schedule`` tries a project."""
    job = current_awx_job()
    return _TRIAL_VARIABLE in os.environ or bool(job and job.is_trial)


def describe_run_with_variable(topology: str, operation: str) -> str:
    """Return the instruction that runs ``converge`` once with the variable of an operation, such as ``clear_holds``."""
    variable = f"converge_{operation}=true"
    if job := current_awx_job():
        return job.describe_converge(topology, operation, variable)
    return f"run selfheal.cluster.converge with --limit {topology} -e {variable}"


def controller_name() -> str:
    """Return the name by which people find this run: its AWX job, or else the host name."""
    job = current_awx_job()
    return job.name if job else socket.gethostname()


def describe_process(pid: int, controller: str) -> str:
    """Return the words for a process, given the result of ``controller_name`` in that process."""
    return controller if controller.startswith(NAME_PREFIX) else f"process {pid} on {controller}"


def ends_with_container(path: str) -> bool:
    """Return True unless the path is on a volume that outlives the container of a job."""
    path = os.path.realpath(path)
    try:
        with open(_MOUNTS, encoding="utf-8", errors="surrogateescape") as file:
            mounts = [line.split(" ") for line in file]
    except OSError:
        return True
    # See proc_pid_mountinfo(5). Of several mounts at one point, the last hides the others.
    by_point = {re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), fields[4]): fields for fields in mounts}
    while path != "/" and path not in by_point:
        path = os.path.dirname(path)
    if path in ("/", _AWX_JOB_DIRECTORY):
        return True
    fields = by_point[path]
    return fields[fields.index("-") + 1] in _TEMPORARY_FILE_SYSTEMS or "kubernetes.io~empty-dir" in fields[3]
