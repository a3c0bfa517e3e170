# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Identifies the copy of the user's project that a run uses."""

import os
import socket

from ..._io.run_context import RunContext
from ..transitions.readings import ProjectCopy

ORIGIN_VARIABLE = "SELFHEAL_CLUSTER_INSTALLED_FROM"
"""The role ``schedule`` sets this to a digest of the checkout from which it installs the schedule."""
POD_VARIABLE = "SELFHEAL_CLUSTER_POD_NAME"


def identify_copy(cluster_file: str | None, context: RunContext, loops: bool = False) -> ProjectCopy:
    """Return the copy that this process runs. All jobs of an AWX inventory and all pods of a schedule share one."""
    variables, path, is_scheduled = os.environ, cluster_file or os.getcwd(), context.is_scheduled
    if job := context.awx:
        key = f"awx {variables.get('INVENTORY_ID')} {path}"
        return ProjectCopy(key, job.name, is_scheduled, key, key, loops)
    machine = "a pod" if variables.get("KUBERNETES_SERVICE_HOST") else socket.gethostname()
    if name := context.schedule:
        label = f"the schedule {name!r} on {machine}"
        key = f"{label} {variables.get('SELFHEAL_CLUSTER_POD_NAMESPACE', '')}".strip()
        pod = variables.get(POD_VARIABLE, "") if loops else ""
        return ProjectCopy(key, label, is_scheduled, key, f"{variables.get(ORIGIN_VARIABLE)} {path}", loops, pod)
    # A loop keeps the options with which it started, whatever happens to its checkout.
    label = f"{'the loop of ' if loops else ''}{path} on {machine}"
    return ProjectCopy(label, label, is_scheduled, f"{path} on {machine}", is_loop=loops)
