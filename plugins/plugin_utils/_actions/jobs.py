# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns a topology and a task's options into a job, and runs jobs in one process. A single task is a fleet of one."""

import os
from collections.abc import Callable, Mapping
from contextlib import nullcontext
from typing import Any, NamedTuple

from ansible.utils.display import Display

from ...module_utils._config.values import split_list_items
from ...module_utils._io.run_context import RunContext
from ...module_utils._model.aliases import nested_strings
from ...module_utils._model.given_names import NamedHosts
from ...module_utils._module import Command, CommandRequest
from .._inventory.controller_paths import with_controller_paths
from .._inventory.machines import describe_named_hosts
from .._inventory.printed_command import with_command
from .._runner.event_tail import follow_event_files, with_absolute_events_file
from .._runner.runner import run_topologies
from .._topology.arguments import build_arguments, short_secret_warnings
from .._topology.caller import Caller
from .._topology.definition import TopologyDefinition
from .._topology.environment import environment_for_controller, keeping_state_directory, refuse_other_cluster
from .._topology.place import Place
lazy from .._hooks.loops import prepare_hooks_of_loop  # most tasks are not loops

DELIVERED = "_delivered"
"""The key that marks the result of a loop which has run its hook ``on_event``. The role and the playbooks remove it."""
_NAMED_HOSTS: dict[frozenset[str], NamedHosts] = {}
"""The topologies of a fleet share the process, and usually the names."""


class Job(NamedTuple):
    """One call of a module. ``topology`` is None if the task's own options define the topology.

    ``environment``: the variables that replace the task's own, in a play for other hosts than the topology's.
    """

    caller: Caller
    topology: TopologyDefinition | None
    arguments: dict[str, Any]
    place: Place
    context: RunContext
    environment: Mapping[str, str] | None = None


def build_job(
    caller: Caller,
    topology: TopologyDefinition | None,
    spec: Mapping[str, Any],
    given: Mapping[str, Any],
    place: Place,
    built: Mapping[str, Any] | None = None,
) -> Job:
    """Return the job for a module with this spec, without the checks of ``prepare``.

    :param built: the arguments, if the caller has built them itself.
    :raises TopologyError: a template failed, or the play's environment would select another cluster.
    """
    arguments = build_arguments(topology, spec, given) if topology and built is None else dict(built or given)
    directory, environment = topology.directory if topology else caller.loader.get_basedir(), None
    if topology and topology.is_in_other_play:
        used, unused = environment_for_controller(caller, place.has_play_environment)
        refuse_other_cluster(topology.name, unused, arguments, directory)
        environment = keeping_state_directory(used, topology.is_local)
        if place.is_local and not place.becomes and isinstance(arguments.get("memory"), str):
            arguments["memory"] = os.path.expanduser(arguments["memory"])  # before HOME changes
    if place.is_local:
        of_events = caller.loader.get_basedir() if topology and topology.host and "events_file" in given else directory
        arguments = with_absolute_events_file(with_controller_paths(arguments, directory), of_events)
    for warning in short_secret_warnings(spec, arguments):
        Display().warning(warning)
    hosts = {} if "machines" in spec else _describe_named_hosts(caller, arguments)
    context = caller.context._replace(named_hosts=hosts)
    if topology and topology.host:
        context = with_command(context, environment)._replace(limit=topology.name)
    return Job(caller, topology, arguments, place, context, environment)


def _describe_named_hosts(caller: Caller, arguments: Mapping[str, Any]) -> NamedHosts:
    """Describe the inventory hosts that the options ``node`` and ``remove`` may name, for the module."""
    given = (one for option in ("node", "remove") for one in nested_strings(arguments.get(option)))
    names = frozenset(name for name in split_list_items(given, at_blanks=False) if "@" not in name)
    if names and names not in _NAMED_HOSTS:
        _NAMED_HOSTS[names] = describe_named_hosts(names, caller.variables, caller.templar)
    return _NAMED_HOSTS.get(names, {})


def run_in_process(
    caller: Caller,
    command: Command,
    requests: Mapping[str, CommandRequest],
    log_file: str | None,
    loops: Mapping[str, TopologyDefinition] = frozendict(),
    observe: Callable[[bytes], None] | None = None,
    restart_loops: bool = False,
) -> dict[str, dict[str, Any]]:
    """Run a command for each request concurrently, and return the results, keyed like the requests.

    :param log_file: the file of events to print. The events in each request's ``events_file`` are printed too.
    :param loops: the loops whose hooks run meanwhile. A loop without a request has failed, and its hook reports that.
    :param observe: is called with each event.
    """
    dispatchers = {}
    for key, topology in loops.items():
        context = requests[key].context if key in requests else caller.context
        if log_file and (dispatcher := prepare_hooks_of_loop(topology, context, log_file)):
            dispatchers[key], dispatcher.has_failed_early = dispatcher, key not in requests
    files = filter(None, (one.params.get("events_file") for one in requests.values()))
    events = follow_event_files([log_file, *files], observe) if log_file else nullcontext()
    results = run_topologies(command, requests, caller.loader.get_basedir(), events, restart_loops, dispatchers)
    return results | {key: {**results.get(key, {}), DELIVERED: True} for key in dispatchers}
