# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated RabbitMQ cluster with the real observer and rules. It replaces the queries and changes in Erlang.

The cluster has one quorum queue, and may have classic queues. Partitions leave no trace, as with Khepri.
"""

import re
from collections.abc import Callable, Iterator, Sequence, Set
from dataclasses import dataclass, field, replace
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq import driver
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.clusters import NodesGroupedByCluster
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.replies import (
    Definition,
    RabbitNodeStatus,
    ReplicaProblem,
    ReplicaStatus,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.errors import EpmdUnreachable, NotRegistered
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Outcome
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import PRUNE, Action

from tests.harness.simulation.tables import Result, SimulatedTable

_QUEUE = "queue://orders"
_CLUSTER_ID = "the cluster"


@dataclass(eq=False)
class Broker:
    """``members``: the list on its disk, empty for a lone node. ``has_messages``: in a classic queue of its own.
    ``is_gone``: its host was deleted. ``is_cut_off``: from the other brokers, not from the controller."""

    name: str
    members: set[str] = field(default_factory=set)
    has_messages: bool = False
    is_running: bool = True
    is_gone: bool = False
    is_cut_off: bool = False


class SimulatedRabbitMQ(SimulatedTable[Broker]):
    """All current members share the set ``members``. ``replicas``: the nodes that the quorum queue counts."""

    driver_name = "rabbitmq"

    def __init__(self, seed: int, state_directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        super().__init__(seed, state_directory, monkeypatch)
        self.driver_config = {"cookie": "simulated", "grow": self.rng.random() < 0.7}
        self.brokers: dict[str, Broker] = {}
        self.listed = [self.new_server() for _number in range(self.rng.choice((3, 3, 4, 5)))]
        self.members = {broker.name for broker in self.listed}
        self.replicas = set(self.members)
        self._grows = False
        self._replicas_to_restore = 0
        self.warnings: list[str] = []
        for broker in self.listed:
            broker.members = self.members
        self.history.append(f"{len(self.listed)} members, grow {self.driver_config['grow']}")
        monkeypatch.setattr(driver, "ClusterQueries", lambda *_arguments: self)
        monkeypatch.setattr(driver, "MembershipChanger", lambda *_arguments: self)
        monkeypatch.setattr(
            driver.BeamMembers, "read_peer_list_closing_on_error", lambda _members, node: self.read(node)
        )

    def listed_nodes(self) -> list[Node]:
        return [Node(broker.name) for broker in self.listed]

    def driver(self, topology: Topology) -> driver.RabbitDriver:
        self._grows = topology.driver_config["grow"]
        return driver.RabbitDriver(topology)

    def has_quorum(self) -> bool:
        return self._is_majority(self.members) and (not self.replicas or self._is_majority(self.replicas))

    def lists_a_member(self) -> bool:
        return any(broker.name in self._active() for broker in self.listed)

    def is_whole(self) -> bool:
        return self._active() == self.members == {broker.name for broker in self.listed} >= self.replicas

    # The faults.

    def faults(self) -> Sequence[Callable[[], str]]:
        on_listed = (self.kill, self.wipe, self.cut_off, self.unlist, self.replace, self.delete_host)
        return [
            *(lambda fault=fault: fault(self.rng.choice(self.listed)) for fault in (*on_listed, self.publish)),
            *[self.list_new_server] * 2,
            self.forget_by_hand,
            self.lose_next_reply,
        ]

    def new_server(self) -> Broker:
        name = f"rabbit@192.0.2.{len(self.brokers) + 1}"
        return self.brokers.setdefault(name, Broker(name))

    def wipe(self, broker: Broker) -> str:
        broker.members, broker.has_messages = set(), False
        return f"wipe {broker.name}"

    def publish(self, broker: Broker) -> str:
        broker.has_messages = True
        return f"publish to a classic queue on {broker.name}"

    def unlist(self, broker: Broker) -> str:
        """Without a listed member, the listed nodes would rightly become a new cluster."""
        if not any(one is not broker and one.members is self.members for one in self.listed):
            return ""
        self.listed.remove(broker)
        return f"unlist {broker.name}"

    def replace(self, broker: Broker) -> str:
        return self.unlist(broker) and f"unlist and {self.kill(broker)}, {self.list_new_server()}"

    def forget_by_hand(self) -> str:
        """Another tool forgets a stopped or partitioned member, and leaves its replica in the queue."""
        broker = self.brokers[self.rng.choice(sorted(self.members))]
        if broker.name in self._active() or not self.has_quorum():
            return ""
        self._forget(broker)
        return f"forget {broker.name} by hand"

    def end_faults(self) -> None:
        self._loses_next_reply = False
        for broker in self.brokers.values():
            broker.is_cut_off = False
            broker.is_running |= broker in self.listed

    # The operator.

    def start_added(self, result: Result) -> Iterator[str]:
        """Nodes run before they join, so there is nothing to start."""
        yield from ()

    def apply_remedies(self, message: str) -> Iterator[str]:
        for broker in (self.brokers[name] for name in dict.fromkeys(re.findall(r"rabbit@[\d.]+\d", message))):
            if f"rabbitmq-queues shrink {broker.name}" in message:
                self.replicas.discard(broker.name)
                yield f"rabbitmq-queues shrink {broker.name}"
            is_unwanted = broker.name in self.members and broker not in self.listed
            if is_unwanted and "shut the node down" in message:
                yield self.kill(broker)
            if is_unwanted and re.search("by hand.*forget_cluster_node", message):
                self._remove(broker)
                yield f"rabbitmqctl forget_cluster_node {broker.name}"
            if "Consume the messages" in message:
                broker.has_messages = False
                yield f"consume the messages on {broker.name}"
            if "rename its data directory" in message:
                assert broker.name not in self._active(), f"the advice destroys the data of a member: {message}"
                yield self.wipe(broker)
        if "policy.accept_loss" in message:
            accepted = self.policy.setdefault("accept_loss", [])
            for queue in sorted(set(re.findall(r"queue://\w+", message)).difference(accepted)):
                accepted.append(queue)
                yield f"add {queue} to policy.accept_loss"

    # What replaces the driver's reads, its ClusterQueries and its Changes.

    async def read(self, node: Node) -> RabbitNodeStatus:
        broker = self.brokers[node.name]
        if not broker.is_running:
            raise EpmdUnreachable("no route to host") if broker.is_gone else NotRegistered("epmd does not know it")
        peers = frozenset(broker.members - {broker.name})
        view = RabbitNodeStatus(broker.name, peers, down=peers - self._reached_by(broker), version="4.2.5")
        if peers:
            return replace(view, cluster_id=_CLUSTER_ID)
        data = {*["queue own"] * broker.has_messages, *["queue orders"] * bool(broker.members)}
        cluster_id = _CLUSTER_ID if broker.members else f"that of {broker.name}"
        return replace(view, cluster_id=cluster_id, data=frozenset(data), definitions=frozenset())

    async def probe_reachable_peers(self, member: RabbitNodeStatus, running: Set[str]) -> RabbitNodeStatus:
        return replace(member, reached=self._reached_by(self.brokers[member.observer]).intersection(running))

    async def read_definitions(self, _member: RabbitNodeStatus) -> frozenset[Definition]:
        return frozenset({Definition("queue", "orders", 0)})

    async def find_queues_at_risk(
        self, _member: RabbitNodeStatus, _running: Set[str], node: str, is_emptied: bool = False
    ) -> tuple[str, ...]:
        remaining = self.replicas - {node} if node in self._active() else self.replicas
        has_classic_queue = self.brokers[node].has_messages and not is_emptied
        needs_node = node in self.replicas and not self._is_majority(remaining)
        return (*[_QUEUE] * needs_node, *[f"queue://own{node.rpartition('.')[2]}"] * has_classic_queue)

    async def read_replica_status(
        self, _member: RabbitNodeStatus, _running: Set[str], nodes: Set[str], *_sizes: object
    ) -> ReplicaStatus:
        problems = [ReplicaProblem("not_member", node, _QUEUE) for node in sorted(self.replicas - self.members)]
        if self.replicas and not self._is_majority(self.replicas):
            return ReplicaStatus(problems=(*problems, ReplicaProblem("no_quorum", "", _QUEUE)))
        lacking = frozenset(nodes) - self.replicas if self.replicas and self._grows else frozenset()
        if len(self.replicas) < self._replicas_to_restore:
            lacking |= frozenset(sorted(nodes - self.replicas)[:1])
        return ReplicaStatus(lacking, tuple(problems), held={name: {"queues": 1} for name in self.replicas})

    async def find_missing_functions(self, node, scripts):
        return ()

    async def is_node_gone(self, _member: RabbitNodeStatus, node: str) -> bool:
        return not self.brokers[node].is_running and not self.brokers[node].is_gone

    async def perform_action(self, action: Action, _layout: NodesGroupedByCluster, _staying: object) -> Outcome:
        broker, had_quorum = self.brokers[action.node], self.has_quorum()
        if self.brokers[str(action.observer)].members is not self.members:
            raise AssertionError(f"a second cluster was created on {action.observer}")
        if action.kind == PRUNE:
            assert broker not in self.listed, f"{broker.name} is listed"
            if broker.name in self.replicas and not self._grows:
                self._replicas_to_restore = max(self._replicas_to_restore, len(self.replicas))
            self._remove(broker)
        else:
            assert broker.members is self.members or not (broker.members or broker.has_messages), "data was deleted"
            if broker.is_cut_off:
                raise UnreachableError("the call timed out")
            broker.members = self.members
            self.members.add(broker.name)
            is_short = len(self.replicas) < self._replicas_to_restore
            if (self._grows or is_short) and self._is_majority(self.replicas):
                self.replicas.add(broker.name)
        assert self.has_quorum() or not had_quorum, "the change took the quorum away"
        if self._loses_next_reply:
            self._loses_next_reply = False
            raise UnreachableError("the call timed out")
        return Done()

    def _remove(self, broker: Broker) -> None:
        self.replicas.discard(broker.name)
        self._forget(broker)
        if broker.is_running:
            self.wipe(broker)

    def _forget(self, broker: Broker) -> None:
        broker.members = set(broker.members)
        self.members.remove(broker.name)

    def _active(self) -> set[str]:
        brokers = self.brokers.values()
        return {one.name for one in brokers if one.members is self.members and one.is_running and not one.is_cut_off}

    def _reached_by(self, broker: Broker) -> frozenset[str]:
        return frozenset(self._active() - {broker.name} if broker.name in self._active() else ())

    def _is_majority(self, voters: Set[str]) -> bool:
        return 2 * len(self._active() & voters) > len(voters)
