# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The driver ``redis_cluster``, for Redis 7 and 8 and Valkey 8 and 9 in cluster mode."""

from __future__ import annotations

import asyncio
from typing import Callable, Iterable, Mapping, Optional, Sequence, Union

from ..._model.errors import OptionError
from ..._model.member_table import DEAD, MemberTable
from ..._model.nodes import Node
from ..._model.observation import Observation
from ..._model.options import DriverOptions, Option, Topology, port, seconds
from ..._model.outcomes import Done, Failed, Outcome, Pending, Unknown
from ..._model.plan import PRUNE, Action, Stage
from ..._model.readiness import Readiness, ReplicaGroup
from ..._model.reasons import Operation, Reason
from ..._model.shards import slots_text
from ..._rules.base import Obstacle
from ..._rules.tables.sharded import ShardedRules, shards_of
from ..base import OutcomeCallback, Phase
from ..common.member_lists import ClusterSnapshot, NodePorts
from ..common.polling import poll_until
from ..common.tls_config import TLS
from ..table_driver import Retry, Step, TableDriver
from .changes import GOSSIP, Changes, await_job
from .connection import ANSWER, CONNECTION, NotConnected, Refused
from .migration import AtomicMigration
from .nodes import Place, RedisNodes, check_nodes, port_of
from .replies import NodeReport
from .table_builder import TableBuilder, is_foreign, merged_list

_MOST_REPLICAS = 100
_POLL = 0.1
_SYNC = 20.0
"""Seconds for which a run waits for new replicas to copy their data. A primary starts to send it after 5 s."""
_CLEAR_BY_GOSSIP = (Reason.UNSTEADY, Reason.PARTITIONED, Reason.NO_ANSWER)


def _check_replicas(option: str, value: int) -> None:
    if not 0 <= value <= _MOST_REPLICAS:
        raise OptionError(option, f"{value!r} is not between 0 and {_MOST_REPLICAS}")


OPTIONS = DriverOptions(
    {
        "create": Option("bool", default=False),
        "password": Option(no_log=True),
        "port": port(),
        "rebalance": Option("bool", default=False),
        "replicas": Option("int", check=_check_replicas),
        "timeout": seconds(5.0),
        "tls": TLS,
        "username": Option(),
    },
    policy=("accept_loss", "allow_new_cluster", "drain", "min_tolerance"),
    keeps_table=True,
    check_nodes=check_nodes,
)


class RedisClusterDriver(TableDriver[NodeReport]):
    system = "Redis Cluster"
    needs_leader = False
    phases = (
        Phase(CONNECTION, "check that the server runs there and listens on that port", "redis_cluster.rst"),
        Phase(ANSWER, "check the login, and read the server's log on that node", "redis_cluster.rst"),
    )

    _rules: ShardedRules

    def __init__(self, topology: Topology) -> None:
        policy, config = topology.policy, topology.driver_config
        rules = ShardedRules(
            reversible=False,
            repair_command="redis-cli --cluster fix",
            min_tolerance=policy.min_tolerance,
            drain=policy.drain,
            accept_loss=policy.accept_loss,
            replicas=config["replicas"],
            rebalance=config["rebalance"],
            create=config["create"],
        )
        super().__init__(rules, config["timeout"])
        self._config = config
        self._nodes = RedisNodes(config)
        self._desired: Sequence[Node] = ()
        self._jobs: list[AtomicMigration] = []
        self._has_changed = False
        self._planned_on: Optional[MemberTable] = None

    def start_run(self) -> None:
        super().start_run()
        self._planned_on = None

    async def read_member(self, node: Node) -> NodeReport:
        return await self._nodes.read(node)

    async def apply(self, step: Step) -> Outcome:
        """Lock the cluster, observe it again, and perform the next part of the step if the rules still allow it."""
        if self._jobs:
            return await await_job(self._jobs)
        obstacle = await self._lock() or await self._await_clearance(step.action)
        if obstacle or not self.table:
            return Pending(obstacle.detail if obstacle else "no member responds")
        self._has_changed = True
        return await self._perform(step.action, self.table)

    def classify(self, error: Exception) -> Union[Failed, Retry, Unknown]:
        if isinstance(error, Refused) and error.code == "LOADING":  # a drained primary turns into a replica at once
            return Retry(str(error))
        return Failed(str(error)) if isinstance(error, (Refused, NotConnected)) else Unknown(str(error))

    def place_of(self, node: Node) -> Place:
        return self._nodes.place_of(node)

    def choose_list(self, reports: Iterable[NodeReport]) -> Optional[NodeReport]:
        return merged_list(reports)

    def is_foreign(self, report: NodeReport, main: NodeReport) -> bool:
        return is_foreign(report, main)

    async def ports_of(self, desired: Sequence[Node], snapshot: ClusterSnapshot[NodeReport]) -> Mapping[str, NodePorts]:
        return {node.name: NodePorts(port_of(node, self._config), None) for node in desired}

    def annotate(self, table: MemberTable, snapshot: ClusterSnapshot[NodeReport]) -> MemberTable:
        return TableBuilder(snapshot, {node.name for node in self._desired}, self._rules).build(table)

    async def read_cluster(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        self._desired = desired
        observation = await super().read_cluster(desired, in_scope)
        self._nodes.keep_only(node for node, _report in self._responding.values())
        return observation

    async def perform(self, stage: Stage, desired: Sequence[Node], report: OutcomeCallback) -> None:
        self._planned_on = self._planned_on or self.table
        try:
            await super().perform(stage, desired, report)
        finally:
            self._jobs.clear()
            await self._nodes.unlock()

    async def settle(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], done: Callable[[Observation], bool]
    ) -> Observation:
        """Observe the cluster, after waiting until gossip has spread the last change and new replicas are in sync."""

        async def is_calm() -> bool:
            table = (await self.observe(desired, in_scope)).member_table
            shards = shards_of(table) if table else None
            if not table or not shards or shards.resharding or shards.interrupted:
                return True
            return not (shards.unsettled or table.in_progress)

        self._planned_on = None
        if self._has_changed:
            self._has_changed = False
            await poll_until(is_calm, _SYNC, 2 * _POLL)
        return await super().settle(desired, in_scope, done)

    async def read_readiness(self, observation: Observation) -> Readiness:
        table = observation.member_table
        if not table:
            return Readiness()
        shards = shards_of(table)
        groups = tuple(
            ReplicaGroup(
                slots_text(shards.members[name].slots),
                frozenset([name, *shards.replicas_of(name)]),
                table.alive.intersection([name, *shards.synced_replicas_of(name)]),
                needs_majority=False,
            )
            for name in shards.owners
        )
        # A replica does not inherit the open slots of its primary, and can be elected only if the primaries know it.
        problem = table.in_progress if shards.interrupted or shards.resharding else shards.unsettled
        return Readiness(groups, active=table.alive.intersection(shards.owners), problem=problem)

    async def hand_over(self, member: str) -> None:
        """Fail over to a replica. The primary holds back writes until the replica has them all, so none is lost."""
        heir = shards_of(self.table).members[member].heir if self.table else None
        if not self.table or not heir:
            raise Refused(f"{member} has no replica that is in sync")
        try:
            obstacle = await self._lock()
            outcome = Failed(obstacle.detail) if obstacle else await self._changes(self.table).fail_over(heir)
        finally:
            await self._nodes.unlock()
        if not isinstance(outcome, Done):
            raise Refused(outcome.reason)

    async def close(self) -> None:
        self._nodes.keep_only(())

    async def _lock(self) -> Optional[Obstacle]:
        members = self.table.alive if self.table else ()
        holder = await self._nodes.lock(
            node for name, (node, report) in self._responding.items() if name in members and not report.own.primary
        )
        return (
            Obstacle(Reason.CHANGING, f"another controller, at {holder}, is changing this cluster") if holder else None
        )

    async def _await_clearance(self, action: Action) -> Optional[Obstacle]:
        """Observe until the rules allow the action, or refuse it for a reason that gossip does not clear."""
        now = asyncio.get_running_loop().time
        deadline = now() + GOSSIP
        while True:
            obstacle = self._rules.step_obstacle(action, await self.observe(self._desired, lambda _name: True))
            if action.kind == PRUNE and _identity(self.table, action.node) != _identity(self._planned_on, action.node):
                return Obstacle(Reason.CHANGING, f"{action.node} has changed since the step was planned")
            if not obstacle or obstacle.reason not in _CLEAR_BY_GOSSIP or now() > deadline:
                return obstacle
            await asyncio.sleep(_POLL)

    def _changes(self, table: MemberTable) -> Changes:
        return Changes(self._nodes, self._rules, table, self._responding, self._jobs)

    async def _perform(self, action: Action, table: MemberTable) -> Outcome:
        changes, name, interrupted = self._changes(table), action.node, shards_of(table).interrupted
        if action.kind == PRUNE:
            return await changes.remove(name)
        if action.operation == Operation.MEET:
            return await (changes.reintroduce() if action.reason == Reason.REPAIR else changes.join(name))
        if action.operation == Operation.FAILOVER:
            return await changes.fail_over(name, "FORCE" if table.can_commit else "TAKEOVER")
        if action.operation == Operation.REPLICATE:
            return await changes.replicate(name, str(action.observer))
        if action.operation == Operation.ADD_SLOTS:
            return await changes.add_slots()
        return await (changes.finish_migration(interrupted) if interrupted else changes.rebalance(name))


def _identity(table: Optional[MemberTable], name: str) -> Optional[tuple[str, bool]]:
    """Return a member's id and whether it is dead, or None if the table has no member of this name.

    The planner's decision to remove a member is valid only while both values stay the same.
    """
    entry = table.by_name.get(name) if table else None
    return (entry.id, entry.state == DEAD) if entry else None
