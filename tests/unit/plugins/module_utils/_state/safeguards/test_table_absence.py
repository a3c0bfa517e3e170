# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The absence of a table member is tracked even when the source and the cluster name it differently."""

from pathlib import Path

from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, View
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.facts import read_absence_evidence
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules

from tests.harness.planner import plan
from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs

RUNNING = (MemberEntry("node1", "1", RUNS), MemberEntry("node2", "2", RUNS))
THIRD = MemberEntry("node3", "3", RUNS)
UNKNOWN = MemberEntry("etcd-3", "3", DEAD)
"""The third member as it is observed after the source drops its node, or lists another server under that name."""


class TableRuns(Runs):
    """Runs against a cluster that keeps a member table."""

    def __init__(self, place: Path) -> None:
        super().__init__(place, Cluster(), policy={"scope": ["*"], "confirmations": 1, "absent_for": 600})

    def run_with(self, third: MemberEntry, *listed: str) -> list[str]:
        """Advance the clock by 200 s, run once, and return the reasons planned for the third member."""
        self.clock.advance(200)
        discovery, state = Discovery.complete([Node(name) for name in listed]), self.open_state()
        names = frozenset({"node1", "node2", third.name})
        running = frozenset(entry.name for entry in (*RUNNING, third) if entry.state == RUNS)
        table = MemberTable("etcd", (*RUNNING, third), "node1")
        views = {name: View(name, names - {name}, down=names - running) for name in running}
        seen = Observation(views, member_table=table)
        state.recorder.record_discovery(discovery)
        rules = VotingRules(reversible=False)
        state.recorder.record_observation(discovery, seen, rules)
        todo = plan(discovery, seen, self.topology.policy, rules, absence=read_absence_evidence(state, discovery, seen))
        return [action.reason for action in todo.actions if action.node == third.name]


def test_absence_timer_of_a_member_starts_when_another_server_takes_over_its_name(tmp_path: Path) -> None:
    runs = TableRuns(tmp_path)
    for _run in range(4):
        assert runs.run_with(THIRD, "node1", "node2", "node3") == []
    found = [runs.run_with(UNKNOWN, "node1", "node2", "node3") for _run in range(4)]
    assert found == [["not_yet"], ["not_yet"], ["not_yet"], ["not_desired"]]


def test_absence_timer_of_an_unidentified_member_starts_when_no_discovered_node_can_match_it(tmp_path: Path) -> None:
    runs = TableRuns(tmp_path)
    runs.run_with(THIRD, "node1", "node2", "node3")
    for _run in range(4):
        assert runs.run_with(UNKNOWN._replace(may_be="node3"), "node1", "node2", "node3") == ["unidentified"]
    found = [runs.run_with(UNKNOWN, "node1", "node2") for _run in range(4)]
    assert found == [["not_yet"], ["not_yet"], ["not_yet"], ["not_desired"]]


def test_member_that_stayed_because_it_ran_gets_the_whole_delay_each_time_it_stops(tmp_path: Path) -> None:
    runs, stopped = TableRuns(tmp_path), THIRD._replace(state=DEAD)
    runs.run_with(THIRD, "node1", "node2", "node3")
    for _reboot in range(2):
        assert [runs.run_with(THIRD, "node1", "node2") for _run in range(5)] == [["prune_live"]] * 5
        assert [runs.run_with(stopped, "node1", "node2") for _run in range(3)] == [["not_yet"]] * 3
    assert runs.run_with(stopped, "node1", "node2") == ["not_desired"]


def test_member_that_a_person_has_added_again_gets_the_whole_delay(tmp_path: Path) -> None:
    """The run that removed the member was killed, so no run has seen the table without it."""
    runs = TableRuns(tmp_path)
    runs.run_with(THIRD, "node1", "node2", "node3")
    for member_id in ("3", "4"):
        found = [runs.run_with(THIRD._replace(id=member_id, state=DEAD), "node1", "node2") for _run in range(4)]
        assert found == [["not_yet"], ["not_yet"], ["not_yet"], ["not_desired"]]
