# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of all drivers, and the guarantees that every driver must give.

A driver reads a cluster's membership and applies the planned changes. It makes no decisions: the planner decides which
members leave, and the driver's rules decide how and in what order. Each round uses a driver like this::

    driver = create_driver(topology)
    try:
        observation = await driver.observe(nodes, in_scope)
        for stage in plan(discovery, observation, policy, driver.rules, facts).stages:
            await driver.perform(stage, nodes, outcomes.__setitem__)
        observation = await driver.settle(nodes, in_scope, done)
    finally:
        await driver.close()

**Order.** The run calls one method at a time, and applies stages in sequence. Within a stage, the driver may perform
the actions concurrently or in sequence.

**Concurrency.** The driver queries members concurrently, so any number of unresponsive members costs one timeout. Every
wait has a timeout.

**Cancellation.** A run is interrupted by cancelling ``perform`` at any ``await``. Work that must not be left half done,
such as a call and its verification, runs as an atomic section (see ``common/atomic.py``). After a cancellation, the
running section finishes and no new section starts. A second cancellation stops the running section immediately. Each
section is as small as the system allows, and reports its own outcome.

**Partial success.** A failed action does not stop the others. The driver reports each action when it ends: ``Done`` if
the members confirm it, ``Failed`` if no part of it can still take effect, ``Pending`` if it is still in progress, and
``Unknown`` if it may have taken effect or may still do so. If an action is retried, its last outcome counts. After an
``Unknown``, the driver starts no further action. Outcomes are reported, never raised.
"""

import asyncio
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence, Set
from typing import NamedTuple

from .._model.findings import Code
from .._model.harm import BrokenPath, DataLoss
from .._model.member_table import DataRevision
from .._model.nodes import Node
from .._model.observation import Observation, Unreachable
from .._model.outcomes import Done, Failed, Outcome, Pending
from .._model.plan import Action, Stage
from .._rules.base import Rules
lazy from .._model.readiness import HandBack, ReplicationState, ServerProcess

type OutcomeCallback = Callable[[Action, Outcome], None]
"""The callback that takes the outcome of an action."""
type FailureCause = Failed | Pending | str | None
"""Why an action failed, or None if it succeeded. A text is the cause of a finding with the code ``step_failed``."""
type FailureCauses = Mapping[Action, FailureCause]
RECONNECTED = Failed("the node was disconnected, and reconnected by itself", Code.NODE_RETURNS)
"""The outcome of a prune that the node has undone. Runs do not repeat such a prune."""

_ALWAYS_QUERIED = 64
NOT_QUERIED = Unreachable(
    "the node was not queried, because the members list too many nodes that are not in the source",
    Code.NOT_QUERIED,
    phase="none",
)


class ConnectionPhase(NamedTuple):
    """One step in connecting to a member, with the advice and the documentation page to show if the step fails."""

    name: str
    advice: str
    guide: str


class Driver:
    """The base class of all drivers. A driver reads and changes the membership of one kind of cluster.

    A driver reuses its connections to the members until :meth:`close` is called.

    ``phases``: the steps that must succeed, in order, before a member returns its list of peers. An ``Unreachable``
        result names the step that failed; the default is the last step.
    """

    preparation: str = ""
    """A description of the driver's preparation for the first change of a run, for check mode to report."""
    phases: Sequence[ConnectionPhase] = (
        ConnectionPhase("view", "check that the driver can query this node for its member list", "troubleshooting.rst"),
    )
    last_listed: Mapping[str, Node] = frozendict()
    """The unlisted members, with the addresses that the source last gave for them."""
    known_members: frozenset[str] = frozenset()
    """The nodes of a mesh that earlier runs have seen as members. A run sets them before reading the cluster."""
    needs_last_addresses = False
    """Whether the member table has no addresses, so that runs store them for ``last_listed``, as for any mesh."""
    listed_as: Mapping[str, str] = frozendict()
    """The name that discovery last gave each member, by member id. A run sets it before reading the cluster."""
    known_revision: DataRevision | None = None
    """The highest revision that was stored before the cluster is read. A run sets it, like ``listed_as``."""
    needs_second_read = False
    """Whether to read twice before a stop or removal. A member that is cut off then lacks the first read's write."""

    _rules: Rules

    @property
    def rules(self) -> Rules:
        """The rules that the planner must follow when it adds or removes nodes in this kind of cluster.

        A subclass either sets ``_rules``, or overrides this property to choose the rules from what the members report.
        """
        return self._rules

    @property
    def tests_paths(self) -> bool:
        """Whether linking nodes that cannot all reach each other does harm, so that runs call find_broken_paths."""
        return False

    @property
    def undoes_connects(self) -> bool:
        """Whether the driver can disconnect a listed node so that nothing but that node's links is lost."""
        return False

    def only_adds_link(self, connect: Action) -> bool:
        """Return True if the connect changes nothing but one link, so that two runs may make it at the same time."""
        return False

    def start_run(self) -> None:
        """Discard data left from the previous run. A long-running loop calls this method before each run."""

    def watch(self, changed: asyncio.Event) -> None:
        """Set ``changed`` from now on when a member loses a link, or a listed node begins to respond. Loops call this.

        A driver that implements this need not wait for the nodes that it retries; see ``Observation.skipped``.
        """

    def skip_no_node(self) -> None:
        """Make the next :meth:`observe` query every node and wait for it, as a single run does."""

    async def read_incarnations(self, nodes: Sequence[Node]) -> Mapping[str, str]:
        """Return the incarnation (see ``Observation``) of each of these nodes that may run. They are not members.

        It is empty for a node that has not responded, and whose host has not reported that it is stopped.
        """
        return {}

    async def observe(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        """Read the peer list of each desired node, then of each other listed peer for which ``in_scope`` is true.

        A node that cannot be read is reported in ``unreachable`` with the reason, never as having an empty peer list.
        """
        raise NotImplementedError

    async def settle(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], done: Callable[[Observation], bool]
    ) -> Observation:
        """Observe the cluster until ``done`` returns True or the driver times out, and return the last observation."""
        raise NotImplementedError

    async def find_broken_paths(self, pairs: Iterable[tuple[str, str]]) -> Sequence[BrokenPath]:
        """Have the two nodes of each pair connect to each other, and return the pairs that cannot be linked.

        This method changes nothing and does not raise. A pair that cannot be tested is not returned. In a mesh, a loop
        also calls it beside its rounds.
        """
        return ()

    async def perform(self, stage: Stage, desired: Sequence[Node], report: OutcomeCallback) -> None:
        """Perform the actions of one stage of the plan, and report the outcome of each action that was started.

        The driver must verify each removal on the remaining members. In a cluster without a member table, a stage
        contains either only disconnects or only connects.
        """
        raise NotImplementedError

    def take_losses(self) -> Sequence[DataLoss]:
        """Return and forget the data losses that :meth:`perform` has found, even if it was cancelled."""
        return ()

    def take_forced_leaves(self) -> Collection[str]:
        """Return and forget the nodes that have left for a rejoin. A node whose links recover first does not leave."""
        return ()

    async def undo_connects(self, nodes: Sequence[str], mesh: Sequence[str]) -> Sequence[str]:
        """Disconnect the nodes from ``mesh``, whose links their connect has cost. Return the nodes that left.

        Runs call this method only if ``undoes_connects`` is True.
        """
        raise NotImplementedError

    async def settle_change(self, called_member: str) -> None:
        """Keep an unanswered change request from taking effect later. The rules decide whether this is called.

        :raises ClusterError: the request may still take effect.
        """
        raise NotImplementedError

    async def read_readiness(self, observation: Observation) -> ReplicationState:
        """Read the facts needed to decide whether a member may be stopped, such as which replicas have caught up.

        This method changes nothing, and reports a failure in the result's field ``problem`` instead of raising. The
        default implementation suits a cluster without a member table.
        """
        return ReplicationState()

    async def read_process(self, member: str) -> ServerProcess:
        """Read what shows whether a responding member has restarted. This method changes nothing and does not raise."""
        return ServerProcess()

    async def hand_over(self, member: str, stopping: Set[str]) -> None:
        """Move work, such as leadership or clients, off a member, to members that are not in ``stopping``.

        The caller repeats the call until the member has no such work left. If the run is interrupted, the current call
        finishes first.

        :raises PermanentError: the call must not be repeated.
        :raises ClusterError: the hand-over failed. A driver may also raise ``OSError`` or ``ValueError``.
        """

    def plan_hand_back(self, former_voters: Collection[str]) -> HandBack:
        """Compare the last observation with the voters before a rolling restart, if a hand-over moves a vote."""
        return HandBack()

    async def undo_hand_over(self, member: str) -> None:
        """Put a drained member back into service.

        The caller repeats the call until the member is no longer drained.

        :raises ClusterError: the call failed. A driver may also raise ``OSError`` or ``ValueError``.
        """

    async def close(self) -> None:
        """Close every connection. Safe to call twice."""
        raise NotImplementedError


def report_action_outcomes(problems: FailureCauses, report: OutcomeCallback) -> None:
    """Report each action as ``Failed`` if it has a problem, and otherwise as ``Done``."""
    for action, problem in problems.items():
        report(action, Failed(problem) if isinstance(problem, str) else problem or Done())


def max_undesired_members_to_query(desired: int) -> int:
    """Return how many undesired members to query at most, so that an implausibly long member list cannot stall a run.

    :param desired: the number of nodes that discovery lists.
    """
    return max(_ALWAYS_QUERIED, 4 * desired)
