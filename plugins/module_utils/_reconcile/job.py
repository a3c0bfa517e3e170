# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The values that a round passes between its steps, and to the next round."""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from .._drivers.base import Driver
from .._io.run_context import RunMode
from .._model.harm import BrokenPath
from .._model.nodes import Discovery, Node
from .._model.observation import Observation
from .._model.options import Topology
from .._model.plan import Plan
from .._model.policy import Policy
from .._model.reasons import Reason
from .._results.record import RunRecord
from .._state.topology_state import TopologyState
from .apply.connect_history import ConnectHistory
from .apply.harm_watch import HarmWatch

type PollSource = Callable[[int, float], Awaitable[Discovery]]
"""Queries the source. Its arguments are the attempt number within the round, from 0, and the seconds to wait first."""


@dataclass
class LastSeen:
    """What the rounds have last read.

    ``listed``: the names in the last discovery.
    ``members``: the members in the last observation that had any, until they are known to be down.
    ``nodes``: the nodes of the last discovery that had any. They are observed if the next one is empty.
    ``times_seen``: in how many observations each node was a member.
    """

    listed: frozenset[str] = frozenset()
    members: frozenset[str] | None = None
    nodes: Sequence[Node] = ()
    observation: Observation = field(default_factory=lambda: Observation({}))
    times_seen: Counter[str] = field(default_factory=Counter)

    def record_observation(self, observation: Observation) -> None:
        self.times_seen.update(observation.members)
        self.observation, self.members = observation, observation.members or self.members


class Job(NamedTuple):
    """What the rounds of one run share. They write their outcome to ``record``.

    ``changed``: in a loop, the event that asks for a new round. Once it is set, a round cuts short what can wait.
    """

    topology: Topology
    poll: PollSource
    driver: Driver
    state: TopologyState
    harm: HarmWatch
    connects: ConnectHistory
    last: LastSeen
    record: RunRecord
    mode: RunMode
    changed: asyncio.Event | None

    async def unless_changed[T](self, work: Awaitable[T]) -> T | None:
        """Await work that the next round can repeat. Return None if a loop needs that round first."""
        if not self.changed:
            return await work
        working, changed = asyncio.ensure_future(work), asyncio.ensure_future(self.changed.wait())
        try:
            await asyncio.wait((working, changed), return_when=asyncio.FIRST_COMPLETED)
            return working.result() if working.done() else None
        finally:
            working.cancel()
            changed.cancel()


class Draft(NamedTuple):
    """What a round has read, and the plan that follows from it. ``make_plan`` brings the plan up to date.

    ``policy``: the topology's policy, with the confirmations that its source needs and the IDs of named members.
    ``joins_first``: whether slow work may be left to the next round, and ``is_postponed``: whether some was.
    ``may_confirm``: whether this round may confirm its prunes.
    ``broken_paths``: the pairs of nodes that the run has found unable to reach each other.
    ``earlier``: the round's preceding discoveries, which confirm a prune.
    ``old_side``: the former members of a mesh that the round links for a handover.
    ``last_members``: the members of a mesh that are observed because no listed node responds.
    ``is_synchronising``: see ``Observation``.
    """

    discovery: Discovery
    policy: Policy
    joins_first: bool
    broken_paths: tuple[BrokenPath, ...]
    observation: Observation = Observation({})
    plan: Plan = Plan()
    earlier: Sequence[Discovery] = ()
    old_side: Sequence[Node] = ()
    last_members: Sequence[Node] = ()
    is_synchronising: bool = False
    is_postponed: bool = False
    may_confirm: bool = True

    @property
    def ttl(self) -> float | None:
        return (*self.earlier, self.discovery)[0].ttl

    @property
    def has_settled(self) -> bool:
        """Whether all members agree, and each connected group of nodes is a full mesh. Waiting links no two groups."""
        return not any(one.rejoin or one.reason in (Reason.UNSTEADY, Reason.PARTITIONED) for one in self.plan.actions)

    @property
    def has_unconfirmed_prunes(self) -> bool:
        return any(action.reason == Reason.UNCONFIRMED for action in self.plan.refusals)

    @property
    def has_work(self) -> bool:
        return bool(self.plan.connects or self.plan.prunes) or self.has_unconfirmed_prunes

    @property
    def joins_responding_node(self) -> bool:
        return any(action.node in self.observation.views and not action.rejoin for action in self.plan.connects)


class WorkLeft(NamedTuple):
    """What a round leaves to the next one.

    ``has_steps``: whether another round may make progress at once.
    ``needs_fresh_look``: whether the round has ended early, because the cluster may have changed since it was read.
        The next round then keeps the lock, and does not count towards ``max_rounds``.
    ``has_ended_step``: whether such a round has settled or undone an earlier step, which is done only once.
    ``is_postponed``: whether the round has left out slow work, so as not to delay a join.
    ``joins_first``: whether the next round may do that too. It may only as long as the rounds' steps succeed.
    ``broken_paths``: see ``Draft``.
    ``ttl``: the seconds after which the source should be read again, if it gives a TTL.
    """

    has_steps: bool = False
    needs_fresh_look: bool = False
    has_ended_step: bool = False
    is_postponed: bool = False
    joins_first: bool = False
    broken_paths: tuple[BrokenPath, ...] = ()
    ttl: float | None = None
