# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Erlang driver, which connects to all members as a hidden node over the distribution protocol.

The safe way to remove or reconnect a node depends on the members' kernel settings, so the driver reads those settings
before it chooses its rules.
"""

import asyncio
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import cached_property

from ..._model.harm import BrokenPath
from ..._model.nodes import Node
from ..._model.options import CALLS, Topology
from ..._model.plan import PRUNE, Action, Stage
from ..._rules.base import Rules
from ..._rules.links.exclusive import LeaveAndRejoinMeshRules
from ..._rules.links.pairwise import ConnectEveryPairRules, ConnectFromMembersRules
from ..._rules.links.transitive import AutoConnectMeshRules
from ..base import OutcomeCallback
from ..beam.beam_driver import BeamDriver
from .members import ErlangMembers
from .mfa import parse_mfa
lazy from ..beam.paths import find_broken_paths
lazy from .connector import ErlangConnector
lazy from .logins import find_members_that_reject_logins
lazy from .pruner import ErlangPruner


class ErlangDriver(BeamDriver):
    def __init__(self, topology: Topology) -> None:
        custom = {option: parse_mfa(option, getattr(topology, option)) for option in CALLS}
        self._by_link = frozenset(option for option, function in custom.items() if function is None)
        members = ErlangMembers(topology, custom["list_nodes"])
        super().__init__(members)
        self._nodes = members
        self._mesh = members.mesh
        self._fences = members.fencing is not None
        self._custom = custom

    @cached_property
    def _pruner(self) -> ErlangPruner:
        return ErlangPruner(self._nodes, self._custom["disconnect"])

    @cached_property
    def _connector(self) -> ErlangConnector:
        return ErlangConnector(self._nodes, self._pruner, self._custom["connect"])

    @property
    def rules(self) -> Rules:
        """The rules for connecting and removing nodes, chosen from the kernel settings that the members last reported.

        More cautious rules apply if the user has configured custom connect or disconnect functions.
        """
        disconnects = "disconnect" in self._by_link
        return self._rules_class_for_kernel_settings(
            reversible=disconnects,
            leaves_itself=(self._mesh.exclusive or self._fences) and disconnects,
            by_link=self._by_link,
            can_fence=disconnects,
        )

    @property
    def _rules_class_for_kernel_settings(self) -> type[Rules]:
        if "connect" not in self._by_link:
            return ConnectFromMembersRules
        # Members that do not connect automatically would lose their existing links in a rejoin, so link them in pairs.
        if not self._mesh.global_mesh or self._mesh.by_hand:
            return ConnectEveryPairRules
        return LeaveAndRejoinMeshRules if self._mesh.exclusive else AutoConnectMeshRules

    @property
    def tests_paths(self) -> bool:
        # The peers that a custom function lists need not use the distribution port.
        return self._mesh.exclusive and "list_nodes" in self._by_link

    @property
    def undoes_connects(self) -> bool:
        return self._mesh.exclusive and self._by_link == frozenset(CALLS)

    def only_adds_link(self, connect: Action) -> bool:
        fenced = self._nodes.fencing.fenced if self._nodes.fencing else set()
        return "connect" in self._by_link and not connect.rejoin and fenced.isdisjoint((connect.node, connect.observer))

    def watch(self, changed: asyncio.Event) -> None:
        self._nodes.watch(changed)

    def skip_no_node(self) -> None:
        self._nodes.skip_no_node()

    async def find_broken_paths(self, pairs: Iterable[tuple[str, str]]) -> Sequence[BrokenPath]:
        """Test the paths, except those to a silent member. A member that the driver has not read is tested too."""
        pings = self._nodes.pings
        running = frozenset(pings.answering - self._nodes.views.keys())
        tested = list(filter(pings.silent_to_all.isdisjoint, pairs))
        paths, logins = await asyncio.gather(
            find_broken_paths(self._nodes, tested, running, self._nodes.working_paths),
            find_members_that_reject_logins(self._nodes, tested),
        )
        return [*paths, *logins]

    async def read_incarnations(self, nodes: Sequence[Node]) -> Mapping[str, str]:
        return await self._nodes.read_incarnations(nodes)

    def take_forced_leaves(self) -> Collection[str]:
        names, self._connector.forced_out = self._connector.forced_out, set()
        return names

    async def undo_connects(self, nodes: Sequence[str], mesh: Sequence[str]) -> Sequence[str]:
        return await self._connector.undo_connects(nodes, mesh)

    async def perform(self, stage: Stage, desired: Sequence[Node], report: OutcomeCallback) -> None:
        if stage[0].kind == PRUNE:
            self._nodes.pruned.update(action.node for action in stage)
            self._nodes.leaving.update(action.node for action in stage)
            await self._pruner.prune(stage, desired, self.rules.leaves_itself, report)
        else:
            await self._connector.connect(stage, desired, report)
