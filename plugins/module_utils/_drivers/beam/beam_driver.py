# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of all drivers whose members are Erlang nodes."""

from collections.abc import Callable, Iterable, Sequence

from ..._model.harm import BrokenPath
from ..._model.nodes import Node
from ..._model.observation import Observation
from ..base import Driver
from .members import BeamMembers
lazy from ..._model.readiness import ServerProcess
lazy from ..common.polling import observe_until_settled
lazy from .paths import find_broken_paths


class BeamDriver(Driver):
    """The base class of drivers that read Erlang nodes over persistent connections.

    Each subclass implements how nodes are added and removed.
    """

    _poll = 0.1

    def __init__(self, members: BeamMembers) -> None:
        self.phases = members.phases
        self._members = members

    async def observe(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        return await self._observe(desired, in_scope, retry_unreachable=True)

    async def settle(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], done: Callable[[Observation], bool]
    ) -> Observation:
        return await observe_until_settled(
            lambda: self._observe(desired, in_scope, retry_unreachable=False), done, self._poll
        )

    async def find_broken_paths(self, pairs: Iterable[tuple[str, str]]) -> Sequence[BrokenPath]:
        return await find_broken_paths(self._members, pairs)

    async def read_process(self, member: str) -> ServerProcess:
        return await self._members.read_process(member)

    async def close(self) -> None:
        await self._members.close()

    async def _observe(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], retry_unreachable: bool
    ) -> Observation:
        self._members.last_listed, self._members.known_members = self.last_listed, self.known_members
        return await self._members.observe(desired, in_scope, retry_unreachable)
