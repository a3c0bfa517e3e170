# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the playbook ``rolling``: the members to work on, their inventory hosts and their order."""

import asyncio
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from ...module_utils._model.errors import OptionError
from ...module_utils._model.given_names import KnownNames, check_one_machine
from ...module_utils._model.machines import Identity, machine_in_source, members_on_same_machine
from ...module_utils._model.member_table import RUNS
from ...module_utils._model.names import abbreviate_names, natural_sorted
from ...module_utils._model.reasons import Reason
from ...module_utils._reconcile.machines import find_machines
from .._inventory.cluster_file import host_name
from .._topology.user_hosts import choose_fallback_host

type Result = Mapping[str, Any]
SKIPPED_BY_USER = "skipped: rolling_skip"


class RollingPlanner:
    """Plans a rolling run from the results of ``membership_info`` and ``nodes_info``.

    :param machines: the user's inventory hosts, as ``describe_machines`` returns them.
    :param hosts: the names of all inventory hosts.
    :param named: the result of ``find_discovered_hosts``.
    """

    def __init__(
        self,
        topology: str,
        info: Result,
        nodes: Sequence[Result],
        machines: Mapping[str, Sequence[str]],
        hosts: Collection[str],
        named: Mapping[str, str] | None = None,
    ) -> None:
        self._topology = topology
        self._info = info
        self._members = info["ok_to_stop"]
        self._nodes = {node["name"]: node for node in nodes}
        self._hosts, self._named = hosts, named or {}
        self._identities = {
            name: Identity.from_result(
                member,
                machine_in_source(self._nodes.get(name, {}).get("attributes") or {}),
                has_address=name in self._nodes or {*member["hosts"], *member["names"]} != {name},
            )
            for name, member in self._members.items()
        }
        placement = asyncio.run(find_machines(self._identities, machines))
        self._matches, self._machines = placement.hosts, placement.machines
        self._labels = {one["name"]: one["display_name"] for one in (info["table"] or {}).get("members", ())}
        with_hosts = {
            name: one._replace(names=(*one.names, self._named.get(name) or host_name(topology, name)))
            for name, one in self._identities.items()
        }
        self._known = KnownNames(with_hosts, machines, placement.hosts, self._labels)

    def plan(
        self, skip: Sequence[str], by_machine: bool, leader_first: bool = False, will_return: Sequence[str] = ()
    ) -> dict[str, Any]:
        """Return the steps in order, why each other node is left out, and the members' names on each inventory host.

        Each step is the value of ``rolling_node``. ``resumed`` lists the members that are already in maintenance.

        :raises OptionError: a given name is unknown or ambiguous, or a member matches several hosts.
        """
        skipped = {name for query in skip for name in self._find_members("rolling_skip", query)}
        if by_machine:
            skipped = self._whole_machine(skipped)
        left_out = {
            **dict.fromkeys(self._members.keys() - self._nodes.keys(), "skipped: the source does not list this member"),
            **dict.fromkeys(self._nodes.keys() - self._members.keys(), "skipped: it is not a member"),
            **dict.fromkeys(skipped, SKIPPED_BY_USER),
        }
        units: dict[str, tuple[str, ...]] = {}
        listed = self._members.keys() & self._nodes.keys()
        for name in natural_sorted(listed - skipped):
            if name not in units:
                unit = natural_sorted(self._whole_machine([name]) & listed) if by_machine else (name,)
                units.update(dict.fromkeys(unit, unit))
        rows = (self._info["table"] or {}).get("members", ())
        first = {one["name"] for one in rows if leader_first and one["restart_first"]}
        order = sorted(dict.fromkeys(units.values()), key=lambda unit: self._rank(unit, first))
        machines: dict[str, list[str]] = {}
        for name, hosts in self._matches.items():
            for host in hosts if len(hosts) == 1 or name not in listed else ():
                machines.setdefault(host, [self._identities[name].address]).append(name)
        resumed = [name for name in units if self._members[name]["maintenance_until"]]
        return {
            "steps": list(map(self._build_step, order)),
            "left_out": left_out,
            "machines": machines,
            "resumed": resumed,
            "leader_first": bool(first),
            "will_return": [name for query in will_return for name in self._find_members("rolling_will_return", query)],
        }

    def members_without_host(self) -> list[str]:
        """Return the members that match no inventory host, if other members do."""
        return [name for name, hosts in self._matches.items() if not hosts] if any(self._matches.values()) else []

    def _whole_machine(self, names: Collection[str]) -> set[str]:
        return members_on_same_machine(names, self._machines)

    def _find_members(self, option: str, query: str) -> list[str]:
        known = {*self._members, *self._nodes}
        if query in known:
            return [query]
        found = list(self._known.find(query))
        check_one_machine(option, query, found, self._machines)
        if not found:
            raise OptionError(option, f"{query} is not a member. The members are {abbreviate_names(known)}")
        return found

    def _rank(self, names: Sequence[str], first: set[str]) -> tuple[bool, ...]:
        """Return the key by which the steps are sorted.

        A member that is already in maintenance comes first, then members that are down, because no healthy member may
        stop until these are back. The leader is last, so that leadership moves only once, unless it is in ``first``.
        """
        table = self._info["table"] or {}
        failed = (one["name"] for one in table.get("members", ()) if one["state"] != RUNS)
        return (
            not any(self._members[name]["maintenance_until"] for name in names),
            {*self._info["unreachable_nodes"], *failed}.isdisjoint(names),
            first.isdisjoint(names),
            # A member that would not rejoin fails the run, which should happen before anything restarts.
            not any(one["reason"] == Reason.CANNOT_RETURN for name in names for one in self._members[name]["reasons"]),
            not all(self._members[name]["ok"] for name in names),
            table.get("leader") in names,
        )

    def _build_step(self, names: Sequence[str]) -> dict[str, Any]:
        members = [
            {**self._nodes[name], "host": self._find_host(name), "member": self._labels.get(name, name)}
            for name in names
        ]
        host = next((self._matches[name][0] for name in names if self._matches[name]), members[0]["host"])
        return {**members[0], "host": host, "members": members}

    def _find_host(self, name: str) -> str:
        """Return the user's host for a member, or else the host that the inventory plugin created, or its address."""
        hosts = self._matches[name]
        if len(hosts) > 1:
            raise OptionError(
                "rolling_hosts",
                f"the member {name} matches the hosts {abbreviate_names(hosts)}. If they are aliases of one "
                "machine, set rolling_hosts to a group or a list of hosts that has only one of them. If each stands "
                "for one server, give each the variable port. Nothing was changed",
            )
        address = self._identities[name].address
        return hosts[0] if hosts else choose_fallback_host(self._topology, name, address, self._hosts, self._named)
