# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""For how long a member of a table has been missing, whatever the source and the cluster call it."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    Entry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, View
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.plan import plan
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import Table

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs

RUNNING = (Entry("node1", "1", RUNS), Entry("node2", "2", RUNS))
THIRD = Entry("node3", "3", RUNS)
UNKNOWN = Entry("etcd-3", "3", DEAD)
"""The same member, once the source lists its node no more, or lists another server by that name."""


class TableRuns(Runs):
    """Runs with a policy's defaults on a cluster that keeps a table."""

    def __init__(self, place: Path) -> None:
        super().__init__(place, Cluster(), policy={"scope": ["*"], "confirmations": 1, "absent_for": 600})

    def sees(self, third: Entry, *listed: str) -> list[str]:
        """
        :returns: what is planned for the third member, 200 s after the run before.
        """
        self.clock.passes(200)
        discovery, memory = Discovery.complete([Node(name) for name in listed]), self.memory()
        names = frozenset({"node1", "node2", third.name})
        running = frozenset(entry.name for entry in (*RUNNING, third) if entry.state == RUNS)
        table = MemberTable("etcd", (*RUNNING, third), "node1")
        views = {name: View(name, names - {name}, down=names - running) for name in running}
        seen = Observation(views, member_table=table)
        memory.absence.record_discovery(discovery)
        memory.table.record_identities(table, discovery.names)
        memory.absence.record_members(seen)
        rules = Table(reversible=False)
        todo = plan(discovery, seen, self.topology.policy, rules, absence=memory.absence.evidence({}))
        return [action.reason for action in todo.actions if action.node == third.name]


def test_a_member_whose_node_is_another_server_by_now_is_missing_since_then(tmp_path: Path) -> None:
    runs = TableRuns(tmp_path)
    for _run in range(4):
        assert runs.sees(THIRD, "node1", "node2", "node3") == []
    found = [runs.sees(UNKNOWN, "node1", "node2", "node3") for _run in range(4)]
    assert found == [["not_yet"], ["not_yet"], ["not_yet"], ["not_desired"]]


def test_a_member_that_may_be_a_silent_node_is_missing_once_the_source_lists_that_node_no_more(tmp_path: Path) -> None:
    runs = TableRuns(tmp_path)
    runs.sees(THIRD, "node1", "node2", "node3")
    for _run in range(4):
        assert runs.sees(UNKNOWN._replace(may_be="node3"), "node1", "node2", "node3") == ["unidentified"]
    found = [runs.sees(UNKNOWN, "node1", "node2") for _run in range(4)]
    assert found == [["not_yet"], ["not_yet"], ["not_yet"], ["not_desired"]]
