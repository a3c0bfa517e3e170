# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines which members one call of the module ``maintenance`` is about. No I/O."""

from collections.abc import Iterable, Mapping, Sequence
from itertools import chain
from typing import NamedTuple

from .._model.errors import OptionError
from .._model.given_names import KnownNames, check_one_machine
from .._model.machines import members_on_same_machine
from .._model.names import abbreviate_names, natural_sorted
from .._reconcile.machines import Placement
from .._results.node_explanation import matching_nodes
from .._state.document.records import MaintenanceRecord
from .._state.safeguards.maintenance import key_by_current_name
from .poll import ClusterPoll
from .request import MaintenanceRequest


class Selection(NamedTuple):
    """The members that a call is about, each under the name that it had when it was selected.

    ``required``: the members that the option ``node`` specifies, and those that entered maintenance with them.
    ``neighbours``: the other members on their machine, which a reboot would stop too.
    ``batch``: the members for which the other hosts of the play are about to run the same task.
    ``identities``: the fields by which each required member and each neighbour is recognised after a restart.
    ``current_names``: the name of each of these members in the latest poll.
    ``included``: the neighbours whose maintenance the call begins or ends too.
    ``targets``: the required members that the user's tasks are for.
    ``rebooted``: the members of each shared machine that the tasks may reboot, in this step or in a later one.
    ``will_return``: the members that the option of that name specifies.
    """

    required: tuple[str, ...] = ()
    neighbours: tuple[str, ...] = ()
    batch: frozenset[str] = frozenset()
    identities: Mapping[str, MaintenanceRecord] = frozendict()
    current_names: Mapping[str, str] = frozendict()
    included: tuple[str, ...] = ()
    targets: tuple[str, ...] = ()
    rebooted: tuple[tuple[str, ...], ...] = ()
    will_return: tuple[str, ...] = ()

    @property
    def names(self) -> list[str]:
        """The current names of the members whose maintenance the call begins or ends."""
        return [self.current_names[name] for name in (*self.required, *self.included)]

    @property
    def target_names(self) -> list[str]:
        return [self.current_names[name] for name in self.targets]

    @property
    def subject(self) -> str:
        return " and ".join(self.names)

    @property
    def previous_names(self) -> dict[str, str]:
        """The name under which each member entered maintenance, by its current name."""
        return {self.current_names[name]: one.name for name, one in self.identities.items()}

    def including(self, neighbours: Iterable[str]) -> Selection:
        """Return the selection of the required members and these neighbours."""
        return self._replace(included=tuple(neighbours))

    def with_names_from(self, poll: ClusterPoll) -> Selection:
        """Return the selection with the names that its members have in a later poll."""
        found = key_by_current_name(list(self.identities.values()), poll.observation.member_table, poll.discovery.nodes)
        renamed = {one.name: name for name, one in found.items()}
        names = {first: renamed.get(self.identities[first].name, name) for first, name in self.current_names.items()}
        return self._replace(current_names=names)

    def own_records(self, records: Mapping[str, MaintenanceRecord]) -> list[MaintenanceRecord]:
        return [records[name] for name in self.names if name in records]


def select_members(
    request: MaintenanceRequest, poll: ClusterPoll, placement: Placement, known: KnownNames
) -> Selection:
    """Return the members that a request is about.

    :raises OptionError: ``node`` does not specify one member, or with ``unit: machine`` at least one.
    """
    query, records, rules = request.node, poll.records, poll.rules
    named = _recorded_members(query, records)
    if not named:
        named = _matching_members(query, poll, known)
        _check_selection(request, named, poll, placement)
    calls = {records[name].called for name in named if name in records}
    together = [name for name in natural_sorted(records) if records[name].called in calls]
    neighbours = _list_machine(named, poll, placement)
    required = tuple(dict.fromkeys((*named, *together, *(neighbours if request.is_machine else ()))))
    own, *others = [set(_matching_members(host, poll, known)) for host in request.batch or ()] or [set()]
    batch = rules.members.intersection(set().union(*others)) if own.intersection(required) else frozenset()
    optional = tuple(name for name in neighbours if name not in required)
    identities = {name: records.get(name) or poll.describe_member(name) for name in (*required, *optional)}
    # The neighbours' records have the same ``called`` as the record of the member that was meant.
    meant = [name for name in _matching_members(query, poll, known) if name in named] or named
    targets = required if request.is_machine else tuple(meant)
    later = (_list_machine([name], poll, placement) for name in request.later if name in placement.machines)
    rebooted = tuple(one for one in dict.fromkeys((neighbours, *later)) if one[1:]) if request.reboot_task else ()
    will_return = [_matching_members(given, poll, known) for given in request.will_return]
    for given, found in zip(request.will_return, will_return, strict=True):
        check_one_machine("will_return", given, found, placement.machines)
    names, returning = {name: name for name in identities}, (*request.will_return, *chain(*will_return))
    return Selection(required, optional, batch, identities, names, (), targets, rebooted, returning)


def _list_machine(members: Sequence[str], poll: ClusterPoll, placement: Placement) -> tuple[str, ...]:
    """Return the members on the machine of these. One that has left the source and is down will not come back."""
    names = natural_sorted(members_on_same_machine(members, placement.machines))
    return tuple(name for name in names if name in poll.discovery.names or not poll.rules.is_down(name))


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


def _matching_members(query: str, poll: ClusterPoll, known: KnownNames) -> list[str]:
    if query in poll.rules.members:
        return [query]
    on_host = natural_sorted(name for name, hosts in known.hosts.items() if query in hosts)
    named = matching_nodes(query, poll.discovery, poll.observation, known)
    return list(named if not on_host or (len(named) == 1 and named[0] in on_host) else on_host)


def _check_selection(
    request: MaintenanceRequest, found: Sequence[str], poll: ClusterPoll, placement: Placement
) -> None:
    query, members = request.node, poll.rules.members
    if not found:
        advice = ". If one of them runs on this host, give the host the variable ip with that member's address"
        raise OptionError(
            "node",
            f"{query!r} matches no member. The members are {abbreviate_names(members)}"
            + (advice if query in request.machines else ""),
        )
    direct = matching_nodes(query, poll.discovery, poll.observation)
    for name in found:
        hosts = placement.hosts.get(name, ())
        if len(hosts) > 1 and (query in hosts or not direct) and direct != (name,):
            raise OptionError(
                "node",
                f"{query!r} is ambiguous, because the member {name} matches the hosts {abbreviate_names(hosts)}. Use "
                "the member's name, or run the play on only one of these hosts",
            )
    check_one_machine("node", query, found, placement.machines)
    if len(found) > 1 and not request.is_machine:
        raise OptionError(
            "node",
            f"{query!r} matches {abbreviate_names(found)}. Use one of these names, or set unit: machine to maintain "
            "them together",
        )
    for name in found:
        if name not in members and name not in poll.records:
            raise OptionError("node", f"{name} is not a member. The members are {abbreviate_names(members)}")
