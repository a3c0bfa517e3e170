# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the beginning and the end of a maintenance share: access to the cluster, and the call's outcome."""

import logging
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field

from .._drivers.base import Driver
from .._drivers.common.atomic import run_uninterrupted
from .._model.errors import ClusterError
from .._model.findings import Finding, Refusal
from .._model.readiness import ServerProcess
from .._rules.tables.replaceable import ReplaceableMemberRules
from .._state.topology_state import TopologyState
from .poll import ClusterPoll, ClusterReader
from .request import MaintenanceRequest
from .selection import Selection
from .waiting import Waiter

log = logging.getLogger(__name__)


@dataclass
class Outcome:
    """What a call has found and done so far. The module reports this even if the call fails or is interrupted."""

    poll: ClusterPoll | None = None
    members: Selection = field(default_factory=Selection)
    obstacles: Sequence[Refusal] = ()
    operations: list[str] = field(default_factory=list)
    findings: list[Finding] = field(default_factory=list)
    processes: dict[str, ServerProcess] = field(default_factory=dict)
    waited: float = 0.0

    def add_operation(self, operation: str) -> None:
        if operation not in self.operations:
            self.operations.append(operation)


@dataclass(frozen=True)
class Session:
    """One call's request, and the objects through which the call reads and changes the cluster."""

    request: MaintenanceRequest
    driver: Driver
    state: TopologyState
    reader: ClusterReader
    waiter: Waiter
    outcome: Outcome

    async def read_again(self, members: Selection) -> tuple[ClusterPoll, Selection]:
        """Poll the cluster. Return the poll, and the members under their current names."""
        poll = await self.reader.read()
        self.outcome.poll, self.outcome.members = poll, members.with_names_from(poll)
        return poll, self.outcome.members

    def is_replaced(self, name: str, poll: ClusterPoll) -> bool:
        """Return True if a node with another ID has taken the place of a member that is in maintenance."""
        return isinstance(self.driver.rules, ReplaceableMemberRules) and poll.has_new_id(name)

    async def call_driver(self, operation: str, change: Callable[[str], Awaitable[None]], name: str) -> str:
        """Run a driver call to completion even if interrupted. Return its error message, or an empty string."""
        self.outcome.add_operation(operation)
        if self.request.check_mode:
            return ""
        log.debug("%s %s", operation, name)
        try:
            await run_uninterrupted(lambda: change(name))
        except (ClusterError, OSError, ValueError) as error:
            return str(error)
        return ""
