# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which polls count towards a member's absence, and what starts the count again."""

import time
from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import RunContext, RunMode
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, DnsAnswerMetadata, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.facts import read_absence_evidence
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.transitive import AutoConnectMeshRules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import MaintenanceRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import ProjectCopy

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs

RULES = AutoConnectMeshRules(reversible=True)
ALL = A, B, C = "app@a", "app@b", "app@c"
DNS = {"strategy": "dns", "config": {"query": "app.example", "node_basename": "app"}}
ENDPOINTS = {"strategy": "kubernetes", "config": {"selector": "app=a", "node_basename": "app", "lookup": "endpoints"}}


def listing(*names, **fields):
    return replace(Discovery.complete([Node(name) for name in names]), **fields)


EVERY_NODE, WITHOUT_C = listing(*ALL), listing(A, B)
PARTIAL = Discovery.partial(WITHOUT_C.nodes, ["a query failed"])


class Polls(Runs):
    """Runs that only record what they find. A gap between two polls counts as at most 100 s."""

    def __init__(self, place, is_remote=False, absent_for=300, **options):
        super().__init__(place, Cluster(ALL), policy={"absent_for": absent_for, "confirmations": 2}, **options)
        self.is_remote, self.is_read_only = is_remote, True

    def open_state(self, **options):
        backend = StateFiles(str(self.folder), self.clock)
        backend.is_remote = self.is_remote
        state = TopologyState(self.topology, backend, **options)
        state.store.mode = RunMode.INSPECT if self.is_read_only else RunMode.APPLY
        return state

    def observe(self):
        return Observation({name: self.cluster.view(name) for name in self.cluster.alive})

    def poll(self, discovery, *gaps, attempt=0, **options):
        """Run once after each gap. Return the seconds for which each member then counts as absent."""
        for gap in gaps:
            self.clock.advance(gap)
            state = self.open_state(**options)
            state.recorder.record_discovery(discovery, attempt)
            state.recorder.record_observation(discovery, self.observe(), RULES)
        return read_evidence(state).missing

    @property
    def claimed(self):
        """The nodes that other topologies must not prune."""
        return set(self.open_state().store.state.nodes)


def read_evidence(state):
    return read_absence_evidence(state, Discovery.complete([]), Observation({}))


@pytest.mark.parametrize("is_schedule", [False, True])
def test_any_list_that_has_the_member_ends_its_absence(tmp_path, is_schedule):
    polls, old, new = Polls(tmp_path), ProjectCopy("old", "old", is_schedule), ProjectCopy("new", "new")
    polls.is_read_only = False
    polls.poll(EVERY_NODE, 10, copy=old)
    assert polls.poll(listing(A, C), 10, 10, copy=new) == {B: 10}
    assert polls.poll(EVERY_NODE, 10, copy=old) == {}


def test_partial_discovery_starts_no_absence(tmp_path):
    polls = Polls(tmp_path)
    polls.cluster = Cluster([A, B])
    polls.poll(WITHOUT_C, 10)
    polls.cluster = Cluster(ALL)
    assert polls.poll(PARTIAL, 1) == {}
    assert polls.poll(WITHOUT_C, 10) == {C: 0}


def test_absence_ends_when_the_node_is_no_longer_a_member(tmp_path):
    polls = Polls(tmp_path)
    assert polls.poll(WITHOUT_C, 10, 10) == {C: 10}
    polls.cluster = Cluster([A, B])
    assert polls.poll(WITHOUT_C, 10) == {}


@pytest.mark.parametrize(("age", "absent"), [(1, {C}), (2, set()), (None, set())])
def test_absence_does_not_start_if_another_run_has_replaced_the_poll_with_an_old_one(tmp_path, age, absent):
    polls = Polls(tmp_path)
    own = polls.open_state()
    own.recorder.record_discovery(WITHOUT_C)
    polls.open_state().store.update(lambda state: setattr(state.polls, "last", age and state.polls.last - age))
    own.recorder.record_observation(WITHOUT_C, polls.observe(), RULES)
    assert read_evidence(own).missing.keys() == absent


def test_member_in_maintenance_is_not_absent_and_stays_claimed(tmp_path):
    polls = Polls(tmp_path, absent_for=0)
    polls.poll(EVERY_NODE, 10)
    polls.open_state().maintenance.replace_records([], [MaintenanceRecord(polls.clock().wall + 600, "", name=C)])
    assert polls.poll(WITHOUT_C, 10, 10) == {}
    assert C in polls.claimed


def test_changed_source_restarts_the_absence(tmp_path):
    polls = Polls(tmp_path)
    assert polls.poll(WITHOUT_C, 10, 10) == {C: 10}
    polls.topology = Polls(tmp_path, **DNS).topology
    assert polls.poll(WITHOUT_C, 10) == {C: 0}


@pytest.mark.parametrize(
    ("is_remote", "gaps", "seconds"),
    [
        pytest.param(True, (10, 10, 101), 0, id="an outage"),
        pytest.param(False, (10, 10, 101), 120, id="a state directory shows every run"),
        pytest.param(True, (10, 10, 100), 120, id="a short outage"),
        pytest.param(True, (200, 200, 200), 300, id="a slow schedule"),
        pytest.param(True, (10, 10, 200, 200), 0, id="two outages"),
        pytest.param(True, (200, 200, 10, 200), 310, id="a run by hand beside a slow schedule"),
    ],
)
def test_gap_that_may_hide_the_runs_of_other_controllers_restarts_the_absence(tmp_path, is_remote, gaps, seconds):
    assert Polls(tmp_path, is_remote).poll(WITHOUT_C, 0, *gaps) == {C: seconds}


def test_confirming_polls_do_not_make_the_usual_gap_look_like_an_outage(tmp_path):
    polls = Polls(tmp_path, is_remote=True)
    polls.poll(WITHOUT_C, 0, 200)
    polls.poll(WITHOUT_C, 1, 1, attempt=1)
    assert polls.poll(WITHOUT_C, 200) == {C: 202}


def test_rare_writes_of_a_quiet_time_do_not_hide_a_later_outage(tmp_path):
    polls = Polls(tmp_path, is_remote=True)
    polls.poll(EVERY_NODE, 0, 300, 300)
    assert polls.poll(WITHOUT_C, 10, 10, 300) == {C: 0}


def test_claim_ends_after_the_delay(tmp_path):
    polls = Polls(tmp_path)
    polls.poll(EVERY_NODE, 10)
    polls.poll(WITHOUT_C, 10, 100, 100, 99)
    assert C in polls.claimed
    polls.poll(WITHOUT_C, 1)
    assert C not in polls.claimed


@pytest.mark.parametrize(("doubtful", "gap"), [(PARTIAL, 10), (PARTIAL, 0), (listing(), 10)])
def test_doubtful_discovery_ends_no_claim(tmp_path, doubtful, gap):
    polls = Polls(tmp_path, absent_for=0)
    polls.poll(EVERY_NODE, 10)
    polls.poll(doubtful, gap, gap)
    assert polls.claimed == set(ALL)


@pytest.mark.parametrize("source", [DNS, {"extra_sources": [DNS]}])
def test_source_that_lists_only_some_nodes_in_each_answer_ends_no_claim(tmp_path, source):
    polls = Polls(tmp_path, **source)
    for discovery in (EVERY_NODE, listing(A, C), WITHOUT_C, EVERY_NODE):
        polls.poll(discovery, 10)
    polls.poll(WITHOUT_C, 100, 100, 100, 100)
    assert C in polls.claimed


def test_claim_ends_only_after_the_cross_check_of_a_source_that_has_one(tmp_path):
    polls = Polls(tmp_path, absent_for=0, **ENDPOINTS)
    polls.poll(EVERY_NODE, 10)
    polls.poll(WITHOUT_C, 10, 10)
    assert C in polls.claimed
    polls.poll(WITHOUT_C, 1, attempt=1)
    assert C not in polls.claimed


def test_answer_from_a_dns_cache_adds_nothing_to_an_absence(tmp_path):
    polls = Polls(tmp_path, **DNS)
    for ttl in (30, 20, 10):
        answer = DnsAnswerMetadata("app.example A", "192.0.2.53", polls.clock().seconds + 10, ttl)
        assert polls.poll(listing(A, B, answers=(answer,)), 10) == {C: 0}


@pytest.mark.parametrize("is_remote", [False, True])
def test_unusable_state_postpones_removals_until_it_works_again(tmp_path, is_remote):
    state = Polls(tmp_path, is_remote).open_state()
    state.store.stop_using_backend(StateError("no space left"))
    evidence = read_evidence(state)
    assert "no space left" in evidence.state_problem
    assert bool(evidence.no_timers) == is_remote
    state.store.start_round()
    assert not read_evidence(state).state_problem


def test_run_without_a_stored_state_may_remove_members(tmp_path):
    assert not read_evidence(TopologyState(Polls(tmp_path).topology)).state_problem


@pytest.mark.parametrize("is_scheduled", [False, True])
def test_summary_shows_the_missing_members_and_whether_a_schedule_runs(tmp_path, is_scheduled):
    polls = Polls(tmp_path)
    polls.poll(WITHOUT_C, 0, 60, context=RunContext(is_scheduled=is_scheduled))
    summary = polls.open_state().build_state_summary(None, polls.observe())
    assert summary["missing"] == {C: "2027-01-15T08:00:00Z"}
    assert bool(summary["scheduled"]) == is_scheduled


def test_refusal_can_name_the_time_at_which_the_absence_began(tmp_path):
    began = read_evidence(Polls(tmp_path).open_state()).clock(60)
    assert time.strftime("%H:%M", time.gmtime(began)) == "07:59"


def test_removal_is_forgotten_when_the_source_lists_the_node_again(tmp_path):
    polls = Polls(tmp_path)
    polls.open_state().store.update(lambda state: state.left.update({B: 1000.0, C: 1000.0}))
    polls.poll(WITHOUT_C, 10)
    assert polls.open_state().run_log.departure_times(set(ALL)).keys() == {C}


def test_stop_of_a_mesh_node_does_not_restart_its_absence(tmp_path):
    polls = Polls(tmp_path)
    polls.poll(WITHOUT_C, 10)
    assert read_evidence(polls.open_state()).stopped == {}


def test_outage_restarts_nothing_if_removals_have_no_delay(tmp_path):
    polls = Polls(tmp_path, is_remote=True, absent_for=0)
    polls.poll(WITHOUT_C, 0, 10, 10, 500)
    assert read_evidence(polls.open_state()).elapsed == {C: 520}


def test_gap_without_absences_keeps_the_evidence_that_the_source_omits_running_nodes(tmp_path):
    polls = Polls(tmp_path, is_remote=True, **DNS)
    for discovery, gap in ((EVERY_NODE, 0), (listing(A, C), 10), (EVERY_NODE, 10), (WITHOUT_C, 300), (EVERY_NODE, 10)):
        polls.poll(discovery, gap)
    assert read_evidence(polls.open_state()).samples
