# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Completes the nodes' own views into a member table, by querying members about other members."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Mapping, Sequence, cast

from ..._erldist.errors import HANDSHAKE, PORT, BadRpc
from ..._io.net import DeadlinePassed, dial, resolve_host
from ..._model.errors import PortForwardError, UnreachableError
from ..._model.nodes import Node
from ..._model.observation import Observation, Unreachable
from ..._model.options import Topology
from ..common.beam.members import BeamMembers
from .cluster_queries import GONE, at_risk_call, at_risk_in, is_gone_call, replica_status_call, replica_status_in
from .generated_scripts import CLUSTER_DEFINITIONS
from .replies import NO_QUEUES, RabbitView, ReplicaStatus, definitions_in
from .script_parts import script_call
from .table_builder import Departing, Views, emptied, main_of, table_of, with_losses, without_links

_WITNESSES = 2
_HOST = 2.0
"""Seconds for the host of an unresponsive member to respond to another member."""
_UNCONFIRMED = (
    "nobody can say that it is gone: {}. If you know that it is, set policy.silent_is_dead: true, or run "
    "rabbitmqctl forget_cluster_node"
)


class ClusterObserver:
    """Builds the member table of each observation. ``views``: those of the last observation."""

    def __init__(self, members: BeamMembers, topology: Topology) -> None:
        self.views: Views = {}
        self._members = members
        self._port = topology.driver_config["port"]
        self._epmd_port: int = topology.driver_config["epmd_port"]
        self._grow: bool = topology.driver_config["grow"]
        self._silent_is_dead = topology.policy.silent_is_dead
        names = [phase.name for phase in members.phases]
        self._before_it_answers = frozenset(names[: names.index(HANDSHAKE)])

    async def complete(self, seen: Observation, desired: Sequence[Node]) -> Observation:
        """Return the observation with its member table."""
        self.views = views = cast(Mapping[str, RabbitView], seen.views)
        main = main_of(views)
        if not main:
            return seen
        names = frozenset(node.name for node in desired)
        others_declare = any(view.declared for view in views.values() if view is not main)
        views = with_losses(views, main, await self._declared(main) if others_declare else {})
        lost = emptied(views, main)
        self.views = views = without_links(views, lost)
        main = views[main.observer]
        going = sorted(((main.peers | {main.observer}) - names) | lost)
        asked = (self._departing(name, seen, main, lost) for name in going)
        missing = dict(zip(going, await asyncio.gather(*asked)))
        table = table_of(views, main, names, missing, await self._replica_status(main, names))
        return replace(seen, views=views, member_table=table)

    async def _replica_status(self, main: RabbitView, desired: frozenset[str]) -> ReplicaStatus:
        """Determine which members need replicas and which queues lack a quorum. A lone node is not queried."""
        members = main.peers | {main.observer}
        if not main.peers:
            return NO_QUEUES
        reported = [
            view.replicas for view in self.views.values() if view.replicas and view.peers | {view.observer} == members
        ]
        call = replica_status_call(desired, self._grow)
        try:
            replicas = reported[0] if reported else replica_status_in(await self._members.call(main.observer, call))
        except (UnreachableError, BadRpc):
            return NO_QUEUES
        return replace(replicas, lacking=replicas.lacking & members & self.views.keys())

    async def _declared(self, main: RabbitView) -> dict[str, int]:
        try:
            return definitions_in(await self._members.call(main.observer, script_call(CLUSTER_DEFINITIONS)))
        except (UnreachableError, BadRpc):
            return {}

    async def _departing(self, name: str, seen: Observation, main: RabbitView, lost: frozenset[str]) -> Departing:
        witnesses = [one for one, view in sorted(self.views.items()) if name in view.peers and one != name]
        if not witnesses:
            return Departing("no member lists it")
        try:
            only = at_risk_in(await self._members.call(witnesses[0], at_risk_call(name, lost)))
        except (UnreachableError, BadRpc) as error:
            return Departing(f"{witnesses[0]} does not say what only it has: {error.reason}")
        return Departing(await self._why_alive(name, seen, witnesses), only)

    async def _why_alive(self, name: str, seen: Observation, witnesses: Sequence[str]) -> str:
        """Return why a member may still be alive, or an empty string if it is known to be down."""
        for one in witnesses:
            if name in self.views[one].linked:
                return f"{one} lists it as running"
        why = seen.unreachable.get(name)
        if not why:
            return "it was not asked"
        if await self._is_there(name, why):
            # A hanging node still accepts connections, and would find itself forgotten when it resumes.
            return f"something is there: {why.reason}"
        is_gone = why.is_down and why.phase in (PORT, PortForwardError.phase)
        if self._silent_is_dead or (is_gone and why.phase == PortForwardError.phase):
            return ""
        if not is_gone:
            return _UNCONFIRMED.format(why.reason)
        if len(witnesses) < _WITNESSES:
            return _UNCONFIRMED.format(f"{len(witnesses)} member runs that could ask its host, and two have to")
        return await self._why_not_gone(name, witnesses)

    async def _is_there(self, name: str, why: Unreachable) -> bool:
        """Return True if an unresponsive node may merely be hanging.

        A node that has hung for long accepts no more connections, but its epmd still knows it, or its host refuses
        other connections.
        """
        if why.silent or why.phase not in self._before_it_answers:
            return True
        if why.is_down or why.phase != PORT:
            return False
        return not self._port or await _is_up(name.partition("@")[2], self._epmd_port)

    async def _why_not_gone(self, name: str, witnesses: Sequence[str]) -> str:
        """Have other members probe a member's host. Return an empty string if they confirm that it is down."""
        call = is_gone_call(name, self._port, self._epmd_port, _HOST)
        for one in witnesses[:_WITNESSES]:
            try:
                answer = await self._members.call(one, call, 2 * _HOST)
            except (UnreachableError, BadRpc) as error:
                answer = error.reason
            if answer != GONE:
                return _UNCONFIRMED.format(f"{one} asked its host, which gives no clear answer")
        return ""


async def _is_up(host: str, port: int) -> bool:
    """Return True if a host accepts or refuses a connection. A host that is down does neither."""
    deadline = asyncio.get_running_loop().time() + _HOST
    try:
        for address in await resolve_host(host, deadline, UnreachableError):
            (await dial(address, port, deadline)).close()
            return True
    except ConnectionRefusedError:
        return True
    except (OSError, DeadlinePassed, UnreachableError):
        pass
    return False
