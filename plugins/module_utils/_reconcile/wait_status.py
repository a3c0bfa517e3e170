# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module's part of ``wait_timeout``: it describes each known node. The action plugin repeats the run."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from .._config.values import parse_duration
from .._model.errors import OptionError
from .._model.findings import Code, Finding
from .._model.machines import identify_members
from .._model.nodes import COMPLETE, FAILED, TERMINATING, Discovery, Node
from .._model.options import Topology
from .._model.plan import CONNECT, KEEP
from .._model.reasons import NodeState, Reason
from .._model.results import AwaitedNode, WaitStatus
from .._planner.named_removals import find_members
from .._results.nodes import find_missing_links
from .._results.record import RunRecord
from .._state.safeguards.pause import describe_reason
from .._state.topology_state import TopologyState
lazy from .._io.commands import renderer_for

WAIT_STATUS = "_wait_status"
"""The result key that the action plugin removes."""
REPEATED = "repeated"
"""The value of ``wait_timeout`` when a task repeats its run. The action plugin refuses it from a user."""
_FORMER_FOR = 3600.0
"""Seconds for which a member that has left may only be restarting. Its host may later get another purpose."""


def parse_wait_timeout(params: Mapping[str, Any]) -> float:
    """Return the option ``wait_timeout`` in seconds.

    :raises OptionError: the value is not a duration, or the task is a loop.
    """
    if parse_duration("duration", params.get("duration") or 0):
        raise OptionError("wait_timeout", "cannot be combined with duration, because a loop runs for its whole time")
    return parse_duration("wait_timeout", params["wait_timeout"])


class WaitReporter:
    """Describes the nodes after a run. Create it before the run, which replaces the stored members.

    :param params: the module's arguments. A repeated run hastens no removal and raises no alarm. Only a run that the
        task will not repeat stores a failure that may clear.
    """

    def __init__(self, topology: Topology, state: TopologyState, params: Mapping[str, Any]) -> None:
        is_repeated = params["wait_timeout"] == REPEATED
        state.events.will_run_again = is_repeated or parse_wait_timeout(params) > 0
        state.events.reports_trouble = state.recorder.counts_time = not is_repeated
        self._topology, self._named, self._state = topology, topology.policy.remove or (), state
        stored = state.store.state
        self._addresses: dict[str, str | None] = {
            **{name: one.address for name, one in stored.known_nodes.processes.items()},
            **{name: one.address or None for name, one in (stored.roster or {}).items()},
        }

    def describe(self, record: RunRecord) -> WaitStatus:
        discovery, observation = record.discovery or Discovery.complete(()), record.observation
        departures, may_lag = self._state.run_log.read_departures(_FORMER_FOR), self._state.copies.may_lag
        members = record.plan.managed & observation.members if record.plan else frozenset()
        names = sorted(discovery.names.union(members, self._addresses, departures, record.changes.pruned_in))
        former = (Node(name, address) for name, address in self._addresses.items() if address and name not in members)
        identities = identify_members(names, [*former, *discovery.nodes], observation)
        for name, before in record.changes.pruned_in.items():
            if name not in discovery.names:
                identities.update(identify_members([name], (), before))
        listed = {node.name for node in discovery.nodes if node.state != TERMINATING}
        held, (pause, seconds) = _find_held_by_pause(record), self._describe_pause()
        causes, named = _explain_unconnected(record, names, bool(pause)), self._find_named(record)
        for name in causes.keys() - discovery.names:
            causes[name] = f"the source does not list it, and {causes[name]}"
        if discovery.status == FAILED:
            causes = dict.fromkeys(names, "the source could not be read")
        is_final_list = discovery.status == COMPLETE and not may_lag
        nodes: dict[str, AwaitedNode] = {
            name: {
                **one.to_result(),
                "has_address": one.has_address,
                "cause": causes.get(name, ""),
                "is_listed": name in listed,
                "is_retired": name not in listed and (is_final_list or departures.get(name, False)),
                "is_named": name in named,
                "is_held_by_pause": name in held,
            }
            for name, one in identities.items()
        }
        return {
            "nodes": nodes,
            "may_lag": may_lag,
            "may_clear": record.may_failure_clear,
            "pause": pause,
            "pause_seconds": seconds,
        }

    def _describe_pause(self) -> tuple[str, float]:
        if not (pause := self._state.pause.find_pause()):
            return "", 0.0
        is_configured = pause.until == self._topology.paused_until
        template = "members.wait_during_paused_until" if is_configured else "members.wait_during_pause"
        found = Finding.from_template(template, until=pause.until, note=describe_reason(pause))
        message = renderer_for(self._state.context, self._topology.name).message(found)
        return message, pause.until - self._state.store.clock().wall

    def _find_named(self, record: RunRecord) -> set[str]:
        """Return each name that the nodes in the option ``remove`` have had."""
        known, named = self._state.table.source_names_by_member_id, set(self._named)
        # Such a run removes only the named members, also if a name was that of a host.
        given_names = [*self._named, *record.changes.pruned_in] if self._named else []
        for observation in (record.observation, *record.changes.pruned_in.values()):
            for member in (one for given in given_names for one in find_members(given, observation, known)):
                named.update((*observation.member_aliases(member), observation.name_in_source(member, known)))
        return named


def _find_held_by_pause(record: RunRecord) -> set[str]:
    """Return the responding nodes that wait for a connect which a pause refuses. A mesh's link has two ends."""
    refusals = record.plan.refusals if record.plan else ()
    refused = {one.node for one in refusals if (one.reason, one.refused) == (Reason.PAUSED, CONNECT)}
    responding = {name for name, one in record.nodes.items() if one.listed and not one.failure}
    refused &= responding
    return responding if refused and not record.has_member_table else refused


def _explain_unconnected(record: RunRecord, names: Iterable[str], has_pause: bool) -> dict[str, str]:
    """Return the cause for each of these nodes that is not a connected member.

    A member of a mesh also waits for its links to the nodes that are apart, because its island may be the wrong one.

    :param has_pause: whether the status has a message about a pause, which the causes then do not repeat.
    """
    nodes, observation = record.nodes, record.observation
    views = {} if observation.member_table or observation.is_full_mesh else observation.views
    left_alone = (name for name, one in nodes.items() if one.step and one.step.kind == KEEP)
    peers = {name for name, one in nodes.items() if one.listed and name in views}.difference(left_alone)
    causes = {}
    for name in names:
        if not (one := nodes.get(name)):
            causes[name] = "no member lists it"
        elif one.failure:
            causes[name] = one.failure.reason
        elif one.defect:
            why = one.problem if one.problem and one.state == NodeState.JOINING else one.defect
            why = replace(why, nodes=()) if why.code == Code.APART else why  # the caller names the node
            causes[name] = "it is not connected" if has_pause and why.code == Reason.PAUSED else why.reason
        elif lacking := find_missing_links(name, peers, views):
            causes[name] = lacking.reason
    return causes
