# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the user's commands, and reads each member's peers from the output of ``list_nodes``.

Also detects when discovery and the cluster use different names for the same node. Otherwise a live member would seem to
be missing from discovery, and could be removed.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from functools import partial

from ..._io import process
from ..._model.addresses import canonical_ip
from ..._model.errors import UnreachableError
from ..._model.findings import Code
from ..._model.nodes import Node
from ..._model.observation import Observation, Unreachable, View
from ..._model.options import Topology
from ..._model.plan import Action
from ..base import NOT_QUERIED, max_undesired_members_to_query
from ..common.atomic import run_concurrently, run_uninterrupted
from .commands import OBSERVER, CommandTemplate, parse_template
from .output import ListedNames, build_output_parser

COMMAND, OUTPUT = "command", "output"
"""The two steps in which reading a member can fail: running the command, and parsing its output."""
POLL_INTERVAL = 0.25
"""Seconds between two polls of the members. Each poll runs one command for each member."""


class ExecClusterClient:
    """Runs the user's commands for the exec driver, and reads each member's peers with the ``list_nodes`` command.

    If the first query of a member fails, the member is not queried again until the caller passes ``retry_unreachable``,
    because each attempt may take a full timeout.
    """

    def __init__(self, topology: Topology) -> None:
        config = topology.driver_config
        self._list_nodes = parse_template("list_nodes", topology.list_nodes, OBSERVER)
        self._read = build_output_parser(config)
        self._timeout: float = config["timeout"]
        self._parallel: int = config["parallel"]
        self._addresses: dict[str, str | None] = {}
        self._ports: dict[str, str] = {}
        self._unreachable: dict[str, Unreachable] = {}
        self._answered: set[str] = set()
        self.responding_members: frozenset[str] = frozenset()  # in the last observation
        self._possible_aliases: frozenset[str] = frozenset()

    async def observe(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], retry_unreachable: bool
    ) -> Observation:
        """Read the desired nodes' peer lists concurrently, then query each other peer for which ``in_scope`` is true.

        :param retry_unreachable: also query members that never responded.
        """
        if retry_unreachable:
            self._unreachable = {}
            self._answered = set()
            self._possible_aliases = frozenset()
        self._addresses.update((node.name, node.address) for node in desired)
        self._ports.update((node.name, str(node.port)) for node in desired if node.port)
        names = frozenset(node.name for node in desired)
        limit = max_undesired_members_to_query(len(desired))
        listings = await self._read_member_lists(names)
        if no_member_lists_any_desired_node(listings, names) and not await self._is_listed_by_any_member(
            names, _listed_names(listings)[:limit]
        ):
            self._unreachable.update((name, describe_name_mismatch(found)) for name, found in listings.items())
            self._answered.difference_update(listings)
            listings = {}
        listings = self._exclude_renamed_members(listings, names)
        undesired = [name for name in _listed_names(listings) if name not in names and in_scope(name)]
        self._unreachable.update((name, NOT_QUERIED) for name in undesired[limit:])
        listings.update(await self._read_member_lists(undesired[:limit]))
        self.responding_members = frozenset(listings)
        relevant = names.union(undesired)
        unreachable = {name: reason for name, reason in self._unreachable.items() if name in relevant}
        return Observation({name: _build_view(name, listing) for name, listing in listings.items()}, unreachable)

    async def read_views(self, names: Iterable[str]) -> dict[str, View]:
        """Query the members, and return the peer list of each member that responds."""
        return {name: _build_view(name, listing) for name, listing in (await self._read_member_lists(names)).items()}

    def is_responding(self, name: str) -> bool:
        """Return False if the query for the member's peers failed. An unqueried member counts as responding."""
        return name not in self._unreachable

    def has_member_become_unreachable(self, seen: Observation) -> bool:
        """Return True if a member that responded earlier is unreachable in the observation ``seen``."""
        return not self._answered.isdisjoint(seen.unreachable)

    def may_be_desired_node(self, name: str) -> bool:
        """Return True if a member that discovery does not list may be a desired node under a different name."""
        return name in self._possible_aliases

    async def run_command(self, template: CommandTemplate, observer: str, node: str | None = None) -> bytes:
        """Run one of the topology's commands.

        :raises UnreachableError: a placeholder has no value, or the command failed.
        """
        values = {
            "observer": observer,
            "observer_address": self._node_address(observer),
            "observer_port": self._ports.get(observer),
        }
        if node is not None:
            values.update(node=node, node_address=self._node_address(node), node_port=self._ports.get(node))
        return await process.run(template.label, template.fill_placeholders(values), self._timeout)

    async def run_command_for_each_action(
        self, template: CommandTemplate, actions: Sequence[Action], problems: dict[Action, str | None]
    ) -> None:
        """Run a command for each action. After an interruption, running commands finish and no new command starts.

        :param problems: is filled with the error message of each finished command, or None if the command succeeded.
            The caller must still verify the effect in the members' peer lists.
        """

        async def run_command_for_action(action: Action) -> None:
            try:
                await self.run_command(template, str(action.observer), action.node)
                problems[action] = None
            except UnreachableError as error:
                problems[action] = error.reason

        await self._run_with_concurrency_limit(
            partial(run_uninterrupted, partial(run_command_for_action, action)) for action in actions
        )

    async def _run_with_concurrency_limit[T](self, starts: Iterable[Callable[[], Awaitable[T]]]) -> list[T]:
        """Run coroutines concurrently, as many at a time as the option ``parallel`` allows."""
        slots = asyncio.Semaphore(self._parallel)

        async def run_when_slot_is_free(start: Callable[[], Awaitable[T]]) -> T:
            async with slots:
                return await start()

        return await run_concurrently(partial(run_when_slot_is_free, start) for start in starts)

    async def _is_listed_by_any_member(self, names: frozenset[str], observers: Iterable[str]) -> bool:
        listings = await self._read_member_lists(observers)
        return any(not listing.names.isdisjoint(names) for listing in listings.values())

    def _exclude_renamed_members(
        self, listings: dict[str, ListedNames], desired: frozenset[str]
    ) -> dict[str, ListedNames]:
        renamed = find_renamed_members(listings, desired)
        self._unreachable.update((name, describe_renamed_member(candidates)) for name, candidates in renamed.items())
        self._answered.difference_update(renamed)
        self._possible_aliases = self._possible_aliases.union(*renamed.values())
        return {name: listing for name, listing in listings.items() if name not in renamed}

    async def _read_member_lists(self, names: Iterable[str]) -> dict[str, ListedNames]:
        to_query = sorted(name for name in names if name not in self._unreachable or name in self._answered)
        results = await self._run_with_concurrency_limit(partial(self._read_member_list, name) for name in to_query)
        return {name: listing for name, listing in zip(to_query, results, strict=True) if listing}

    async def _read_member_list(self, name: str) -> ListedNames | None:
        phase = COMMAND
        try:
            printed = await self.run_command(self._list_nodes, name)
            phase = OUTPUT
            listing = self._read(printed)
        except UnreachableError as error:
            self._unreachable[name] = Unreachable.from_finding(error.finding, phase=phase)
            return None
        self._unreachable.pop(name, None)
        self._answered.add(name)
        return listing

    def _node_address(self, name: str) -> str | None:
        """Return the node's address from discovery, or else the host part of its name if that is an IP address."""
        host = name.rpartition("@")[2]
        return self._addresses.get(name) or (host if canonical_ip(host.partition("%")[0]) else None)


def _build_view(observer: str, listing: ListedNames) -> View:
    peers, down = listing.names - {observer}, listing.down - {observer}
    return View(observer, peers, peers - down - listing.unsettled if listing.unsettled else None, down)


def _listed_names(listings: Mapping[str, ListedNames]) -> list[str]:
    return sorted(frozenset().union(*(listing.names for listing in listings.values())))


def no_member_lists_any_desired_node(listings: Mapping[str, ListedNames], desired: frozenset[str]) -> bool:
    """Return True if no member lists any desired node, which suggests that discovery names the nodes differently.

    At least two members must have returned a list, because the peers of a single member may really all be undesired.
    """
    listed = [listing.names for listing in listings.values()]
    return len(listed) > 1 and all(listed) and all(names.isdisjoint(desired) for names in listed)


def describe_name_mismatch(listing: ListedNames) -> Unreachable:
    """Build the error for a member whose peer list is ignored because no peer list has any name from discovery."""
    first = ", ".join(sorted(listing.names)[:3])
    return Unreachable(
        "",
        Code.WRONG_IDENTITY,
        "check whether the cluster and discovery use different node names",
        (f"the node lists {first}, and no member lists any name that discovery returned",),
    )


def find_renamed_members(listings: Mapping[str, ListedNames], desired: frozenset[str]) -> dict[str, frozenset[str]]:
    """Find the members whose name in the cluster seems to differ from their name in discovery.

    A member is suspected if its discovered name is missing from its own list, while other members do list themselves.

    :param listings: the output of ``list_nodes`` for each desired node.
    :returns: the possible cluster names of each such member: the live nodes in its list that discovery does not know.
    """
    not_self_listed = {
        name: listing for name, listing in listings.items() if listing.names and name not in listing.names
    }
    if not any(name in listing.names for name, listing in listings.items()):
        return {}
    return {name: listing.names - listing.down - desired for name, listing in not_self_listed.items()}


def describe_renamed_member(candidates: frozenset[str]) -> Unreachable:
    """Build the error for a member whose peer list is ignored because the cluster seems to use another name for it."""
    own = next(iter(candidates)) if len(candidates) == 1 else None
    first = f" ({' or '.join(sorted(candidates)[:3])})" if candidates else ""
    return Unreachable(
        "the node does not list itself, although other members list themselves",
        Code.WRONG_IDENTITY,
        f"check whether the cluster uses another name for it{first}",
        answers_as=own,
    )
