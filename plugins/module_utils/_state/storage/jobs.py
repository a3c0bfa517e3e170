# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names the process or job that holds a lock, and recognises directories that end with a job's container."""

import os
import re
import socket

from ..._io.awx_job import NAME_PREFIX
from ..._io.run_context import read_run_context

MEMORY_VARIABLE = "SELFHEAL_CLUSTER_MEMORY"
_MOUNTS = "/proc/self/mountinfo"
_TEMPORARY_FILE_SYSTEMS = ("tmpfs", "ramfs", "overlay", "fuse.fuse-overlayfs")
_AWX_JOB_DIRECTORY = "/runner"


def controller_name() -> str:
    """Return the name by which people find this run: its AWX job, or else the host name."""
    job = read_run_context().awx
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
