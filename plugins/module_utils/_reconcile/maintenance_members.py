# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines which members one call of the module ``maintenance`` is about. No I/O."""

from __future__ import annotations

from types import MappingProxyType
from typing import Mapping, NamedTuple, Optional, Sequence

from .._model.errors import OptionError
from .._model.machines import members_on_same_machine
from .._model.names import abbreviate_names, natural_sorted
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._model.readiness import ReplicationState
from .._results.node_explanation import matching_nodes
from .._rules.stopping import StopRules
from .._state.maintenance import pod_of_node
from .._state.schema import MaintenanceRecord
from .machines import Placement


class MaintenanceRequest(NamedTuple):
    """The options of the module ``maintenance``, with durations in seconds."""

    node: str
    is_present: bool
    wait_timeout: float = 600.0
    expires_after: float = 3600.0
    force: bool = False
    holder: str = ""
    check_mode: bool = False
    is_machine: bool = False
    machines: Mapping[str, Sequence[str]] = MappingProxyType({})
    batch: Optional[Sequence[str]] = None
    take_over: bool = False


class ClusterPoll(NamedTuple):
    """One observation of the cluster. ``records`` has the maintenance records by each member's current name."""

    discovery: Discovery
    observation: Observation
    readiness: ReplicationState
    rules: StopRules
    records: Mapping[str, MaintenanceRecord]

    def should_vote(self, name: str) -> bool:
        """Return True if the member has a vote, or had one when its maintenance began.

        A vote that passes to a replica in a failover does not count.
        """
        table, record = self.observation.member_table, self.records.get(name)
        if not table or table.fails_over:
            return False
        return bool(record and record.voter) or any(entry.name == name for entry in table.voters)

    def describe_member(self, name: str) -> MaintenanceRecord:
        """Return a record with only the fields that identify a member."""
        table = self.observation.member_table
        entry = table.by_name.get(name) if table else None
        node = next((node for node in self.discovery.nodes if node.name == name), None)
        listed = tuple(sorted(self.discovery.names))
        return MaintenanceRecord(0.0, entry.id if entry else "", name=name, pod=pod_of_node(node), listed=listed)


class Selection(NamedTuple):
    """The members that a call is about.

    ``required``: the members that the option ``node`` specifies, and those that entered maintenance with them.
    ``neighbours``: the other members on their machine, which a reboot would stop too.
    ``batch``: the members for which the other hosts of the play are about to run the same task.
    """

    required: tuple[str, ...]
    neighbours: tuple[str, ...]
    batch: frozenset[str]


def select_members(request: MaintenanceRequest, poll: ClusterPoll, placement: Placement) -> Selection:
    """Return the members that a request is about.

    :raises OptionError: ``node`` does not specify one member, or with ``unit: machine`` at least one.
    """
    query, records, rules, matches = request.node, poll.records, poll.rules, placement.hosts
    named = _recorded_members(query, records)
    if not named:
        named = _matching_members(query, poll, matches)
        _check_selection(request, named, poll, matches)
    calls = {records[name].called for name in named if name in records}
    together = [name for name in natural_sorted(records) if records[name].called in calls]
    # A member that has left the source and is down will not come back with the machine.
    neighbours = [
        name
        for name in natural_sorted(members_on_same_machine(named, placement.machines))
        if name in poll.discovery.names or not rules.is_down(name)
    ]
    required = tuple(dict.fromkeys((*named, *together, *(neighbours if request.is_machine else ()))))
    own, *others = [set(_matching_members(host, poll, matches)) for host in request.batch or ()] or [set()]
    batch = rules.members.intersection(set().union(*others)) if own.intersection(required) else frozenset()
    return Selection(required, tuple(name for name in neighbours if name not in required), batch)


def _recorded_members(query: str, records: Mapping[str, MaintenanceRecord]) -> list[str]:
    """Return the members in maintenance with this name. A source may drop a member while it is stopped."""
    for found in (
        [name for name, record in records.items() if query == record.name],
        [name for name in records if query == name],
        [name for name, record in records.items() if query == record.called],
    ):
        if found:
            return list(natural_sorted(found))
    return []


def _matching_members(query: str, poll: ClusterPoll, matches: Mapping[str, Sequence[str]]) -> list[str]:
    if query in poll.rules.members:
        return [query]
    on_host = natural_sorted(name for name, hosts in matches.items() if query in hosts)
    named = matching_nodes(query, poll.discovery, poll.observation)
    return list(named if not on_host or (len(named) == 1 and named[0] in on_host) else on_host)


def _check_selection(
    request: MaintenanceRequest, found: Sequence[str], poll: ClusterPoll, matches: Mapping[str, Sequence[str]]
) -> None:
    query, members = request.node, poll.rules.members
    if not found:
        advice = ". If one of them runs on this host, give the host the variable ip with that member's address"
        raise OptionError(
            "node",
            f"{query!r} matches no member. The members are {abbreviate_names(members)}"
            + (advice if query in request.machines else ""),
        )
    for name in found:
        hosts = matches.get(name, ())
        if query in hosts and len(hosts) > 1 and matching_nodes(query, poll.discovery, poll.observation) != (name,):
            raise OptionError(
                "node",
                f"{query!r} is ambiguous, because the member {name} matches the hosts {abbreviate_names(hosts)}. Use "
                "the member's name, or run the play on only one of these hosts",
            )
    if len(found) > 1 and not request.is_machine:
        raise OptionError(
            "node",
            f"{query!r} matches {abbreviate_names(found)}. Use one of these names, or set unit: machine to maintain "
            "them together",
        )
    for name in found:
        if name not in members and name not in poll.records:
            raise OptionError("node", f"{name} is not a member. The members are {abbreviate_names(members)}")
