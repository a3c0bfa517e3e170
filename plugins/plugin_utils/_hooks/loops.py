# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides how the hooks of a loop are run, and says so when the loop starts."""

from ...module_utils._io.run_context import RunContext
from ...module_utils._reconcile.event_delivery import QUEUE_SPEC
from .._inventory.cluster_file import describe_late_hooks
from .._inventory.controller_paths import with_controller_paths
from .._report.terminal import print_warning
from .._topology.arguments import build_validated_request
from .._topology.definition import TopologyDefinition
from .._topology.module_defaults import read_module_defaults
from .command_line import CommandLine, why_no_second_playbook
from .dispatcher import Dispatcher
from .hook import find_queue_arguments
from .role_options import RoleOptions

_MODULE = "selfheal.cluster.membership"
_AS_MODULE = (
    "the loop runs as a separate module. Run it on the controller with Ansible's own Python, and without become, "
    "environment or a task timeout"
)


def prepare_hooks_of_loop(topology: TopologyDefinition, context: RunContext, log_file: str | None) -> Dispatcher | None:
    """Warn of the hooks that run only when the loop ends. Return the dispatcher if ``on_event`` can run at once."""
    variables, task = topology.variables, topology.caller.task
    options = RoleOptions(variables, topology.resolve)
    subject = f"topology {str(variables['inventory_hostname'])!r}"
    if task.check_mode:
        return None
    if late := describe_late_hooks(dict(options.task_files())):
        print_warning(f"{subject}: {late}")
    hook = options.event_hook()
    obstacle = why_no_second_playbook(topology) if log_file else _AS_MODULE
    if hook and obstacle:
        print_warning(f"{subject}: the hook on_event runs only when this loop ends, because {obstacle}")
    if (
        not (hook and log_file)
        or obstacle
        or not (
            arguments := find_queue_arguments(topology, read_module_defaults(task, topology.caller.templar, _MODULE))
        )
    ):
        return None
    request = build_validated_request(with_controller_paths(arguments, topology.directory), QUEUE_SPEC, False, context)
    return Dispatcher(hook, CommandLine(topology), request, log_file)
