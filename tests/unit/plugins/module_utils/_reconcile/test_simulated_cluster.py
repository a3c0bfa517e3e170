# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A stateful property test of whole runs against a simulated cluster.

Between runs, nodes start and die, the network splits and heals, and the source changes, fails and recovers.
"""

import asyncio

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, precondition, rule

from tests.harness.simulation.cluster import Cluster, SimulatedDriver

NAMES = [f"app@10.0.0.{number}" for number in range(1, 7)]
any_name = st.sampled_from(NAMES)
some_names = st.sets(any_name)


class SelfHealing(RuleBasedStateMachine):
    @initialize(transitive=st.booleans(), alive=st.sets(any_name, min_size=3), gone=some_names)
    def start(self, transitive, alive, gone) -> None:
        """Start with a whole cluster and a source that omits some of its nodes."""
        self.cluster = Cluster(alive, transitive=transitive)
        self.source_lists(alive - gone)

    # Cluster events

    @rule(name=any_name)
    def node_starts(self, name) -> None:
        self.cluster.alive.add(name)

    @rule(name=any_name)
    def node_dies(self, name) -> None:
        self.cluster.isolate(name)
        self.cluster.alive.discard(name)

    @rule(one=any_name, other=any_name)
    def operator_connects_two_nodes(self, one, other) -> None:
        self.cluster.connect(one, other)

    @rule(one=any_name, other=any_name)
    def link_is_cut(self, one, other) -> None:
        self.cluster.cut(one, other)

    @rule(side=some_names)
    def network_splits(self, side) -> None:
        self.cluster.links = {link for link in self.cluster.links if len(link & side) != 1}

    @rule(far=some_names)
    def nodes_become_unreachable(self, far) -> None:
        self.cluster.unreachable = set(far)

    # Source events

    @rule(names=some_names)
    def source_lists(self, names) -> None:
        self.desired = set(names)
        self.answer = Discovery.complete([Node(name) for name in sorted(names)])

    @rule(names=some_names)
    def source_is_partial(self, names) -> None:
        self.answer = Discovery.partial([Node(name) for name in sorted(self.desired & names)], ["a page is missing"])

    @rule()
    def source_fails(self) -> None:
        self.answer = Discovery.failed(["NXDOMAIN"])

    # Runs

    @rule(max_prune=st.integers(0, 3), min_nodes=st.integers(0, 3))
    def run_respects_the_safety_limits(self, max_prune, min_nodes) -> None:
        before, links = set(self.cluster.alive), set(self.cluster.links)
        result = self._run(policy={"max_prune": str(max_prune), "min_nodes": min_nodes})
        pruned = {action["node"] for action in result["pruned"]}
        if self.answer.status != "complete":
            assert not pruned
        if self.answer.status == "failed":
            assert (result["changed"], self.cluster.links) == (False, links)
        assert pruned.isdisjoint(self.answer.names)
        assert len(pruned) <= max_prune
        assert self.cluster.alive == before
        lost = links - self.cluster.links
        assert all(link & pruned for link in lost), "only pruned nodes have lost links"

    @precondition(lambda self: self.answer.status == "complete")
    @rule()
    def check_mode_predicts_the_real_run(self) -> None:
        links = set(self.cluster.links)
        predicted = self._run(check=True, rounds=1)
        assert self.cluster.links == links
        real = self._run(rounds=1)
        assert predicted["pruned"] == real["pruned"]
        # Whether an unreachable node can be connected is known only once a member tries.
        tried = real["connected"] + [
            {"observer": event["observer"], "node": event["node"]}
            for event in real["events"]
            if event["event"] == "connect_failed"
        ]
        assert {tuple(action.values()) for action in predicted["connected"]} >= {
            tuple(action.values()) for action in real["connected"]
        }
        assert {action["node"] for action in predicted["connected"]} == {action["node"] for action in tried}

    @precondition(lambda self: self.answer.status == "complete" and self.desired & self.cluster.alive)
    @rule()
    def cluster_heals_once_faults_end(self) -> None:
        self.cluster.unreachable = set()
        self._run(rounds=10)
        wanted = self.desired & self.cluster.alive
        assert all(self.cluster.peers(name) >= wanted - {name} for name in wanted), "whole"
        assert all(self.cluster.peers(name) <= self.desired for name in wanted), "pruned"
        links = set(self.cluster.links)
        assert self._run()["changed"] is False
        assert self.cluster.links == links

    @invariant()
    def dead_nodes_have_no_links(self) -> None:
        assert all(link <= self.cluster.alive for link in self.cluster.links)

    def _run(self, *, check=False, rounds=5, policy=None):
        topology = parse_topology(
            {
                "topology": "chat",
                "strategy": "static",
                "config": {"nodes": []},
                "policy": {
                    "scope": ["app@*"],
                    "confirmation_interval": 0,
                    "max_prune": "100%",
                    "prune_live": True,
                    **(policy or {}),
                },
            }
        )
        record = RunRecord("chat", True, check)
        driver = SimulatedDriver(self.cluster)

        async def poll(attempt, pause):
            return self.answer

        try:
            asyncio.run(Reconciler(topology, driver, record, poll).converge(check, rounds))
        except RoundAborted:
            assert self.answer.status == "failed" or not self.answer.names & (
                self.cluster.alive - self.cluster.unreachable
            )
        return membership_result(record)


SelfHealing.TestCase.settings = settings(max_examples=2 * settings().max_examples, stateful_step_count=25)
TestSelfHealing = SelfHealing.TestCase
