# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a copy of a project stores and reports, for written, live and mixed sources, without a run around it."""

from dataclasses import replace
from hashlib import sha256

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import RunMode
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node, SourceListing
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, View
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.facts import read_absence_evidence
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.digests import (
    hash_topology_on_any_controller,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import ProjectCopy

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs

from ..._planner.plans import EXCLUSIVE, names

THREE, FOUR = names(1, 2, 3), names(1, 2, 3, 4)
LAPTOP = ProjectCopy("laptop", "laptop")
SCHEDULE = ProjectCopy("schedule", "the schedule", True)
POD = SCHEDULE._replace(pod="loop-1-a")
NO_ANSWER = Observation({})


def dns(query="a.example.net", **config):
    return {"strategy": "dns", "config": {"query": query, "node_basename": "app", **config}}


WRITTEN = {"strategy": "static", "config": {"nodes": []}}
MIXED = {**dns(), "extra_sources": [WRITTEN]}


@pytest.fixture
def open_copy(tmp_path):
    """Return a function that opens the one state of a cluster, as a run of ``converge`` does."""

    def open_state(copy, source=WRITTEN, is_read_only=False, **policy):
        runs = Runs(tmp_path, Cluster(THREE), policy=policy, **source)
        state = TopologyState(runs.topology, StateFiles(str(tmp_path / "state"), runs.clock), copy=copy)
        state.store.mode = RunMode.INSPECT if is_read_only else RunMode.APPLY
        return state

    return open_state


def listed(nodes):
    return Discovery.complete([Node(one) for one in sorted(nodes)])


def partial(nodes):
    return Discovery.partial([Node(one) for one in sorted(nodes)], ["a file is empty"])


def generated(nodes):
    return replace(listed(nodes), is_generated=True)


def mixed(live, written):
    return listed(live | written).derive(
        listings=(SourceListing("live", live, is_generated=True), SourceListing("written", written))
    )


def mesh(nodes):
    return Observation({one: View(one, nodes - {one}) for one in nodes})


def record(state, *discoveries):
    for discovery in discoveries:
        state.recorder.record_discovery(discovery)
    return [one.names for one in state.store.state.node_lists]


@pytest.mark.parametrize(("source", "may_lag"), [(WRITTEN, False), (dns(), True), (MIXED, True)])
def test_any_live_source_may_lag(open_copy, source, may_lag):
    assert open_copy(LAPTOP, source).copies.may_lag is may_lag


def test_only_a_whole_list_of_a_run_that_may_change_is_stored(open_copy):
    assert record(open_copy(LAPTOP, is_read_only=True), listed(THREE)) == []
    assert record(open_copy(LAPTOP), partial(THREE), listed([])) == []
    assert record(open_copy(LAPTOP, allow_empty=True), partial(THREE), listed([])) == [frozenset()]


def test_address_distinguishes_the_entries_of_a_written_list_only(open_copy):
    moved = Discovery.complete([Node("app@one", address="192.0.2.1")])
    assert open_copy(LAPTOP).copies.describe_list(moved).entries == {"app@one at 192.0.2.1"}
    assert open_copy(LAPTOP, dns()).copies.describe_list(moved).entries == {"app@one"}


def test_one_written_source_gives_each_copy_its_own_list_with_addresses(open_copy):
    moved = Discovery.complete([Node("app@one", address="192.0.2.1")])
    one, other = (open_copy(copy, MIXED).copies.describe_list(moved) for copy in (LAPTOP, ProjectCopy("colleague")))
    assert one.entries == {"app@one at 192.0.2.1"}
    assert one.key != other.key


def test_live_list_of_a_run_by_hand_has_the_key_under_which_release_3_stores_it(open_copy, tmp_path):
    query = hash_topology_on_any_controller(Runs(tmp_path, Cluster(THREE), policy={}, **dns()).topology)
    assert open_copy(LAPTOP, dns()).copies.describe_list(listed(THREE)).key == sha256(query.encode()).hexdigest()[:12]


def test_source_id_differs_between_api_servers_in_the_environment(open_copy, monkeypatch):
    source = {"strategy": "kubernetes", "config": {"namespace": "chat", "service_name": "a", "node_basename": "app"}}

    def identify(host):
        monkeypatch.setenv("K8S_AUTH_HOST", f"https://{host}")
        return open_copy(LAPTOP, source).copies.describe_list(listed(THREE)).source_id

    assert identify("192.0.2.1") == identify("192.0.2.1") != identify("192.0.2.2")


def test_source_id_differs_between_name_servers(open_copy):
    def identify(last):
        return open_copy(LAPTOP, dns(nameservers=[f"192.0.2.{last}"])).copies.describe_list(listed(THREE)).source_id

    assert identify(1) == identify(1) != identify(2)


def test_revision_of_a_pod_follows_its_written_list_and_not_the_live_answers(open_copy):
    def identify(discovery, source=MIXED):
        return open_copy(POD, source).copies.describe_list(discovery).pod_revision

    first = identify(mixed(names(1, 2), names(3)))
    assert identify(mixed(names(1), names(3))) == first != identify(mixed(names(1, 2), names(4)))
    assert identify(listed(THREE), WRITTEN) != identify(listed(FOUR), WRITTEN)


def test_revision_of_a_generated_list_follows_the_replica_set_and_the_files(open_copy, monkeypatch):
    def identify(pod, nodes=THREE):
        return open_copy(POD._replace(pod=pod)).copies.describe_list(generated(nodes)).pod_revision

    first = identify("loop-1-a")
    assert identify("loop-1-b", FOUR) == first != identify("loop-2-a")
    monkeypatch.setenv("SELFHEAL_CLUSTER_FILES", "another checksum")
    assert identify("loop-1-a") != first


def keeps(state, discovery, observation):
    state.recorder.record_observation(discovery, observation, EXCLUSIVE)
    stored = {key for key, one in state.store.state.known_nodes.records.items() if one.is_unknown_to_schedule}
    return read_absence_evidence(state, discovery, observation).never_listed, stored


def test_unlisted_member_that_the_schedule_has_seen_is_stored_until_the_schedule_misses_it(open_copy):
    assert keeps(open_copy(SCHEDULE), listed(THREE), mesh(FOUR)) == (names(4), names(4))
    assert keeps(open_copy(SCHEDULE), listed(THREE), NO_ANSWER)[1] == names(4)
    assert keeps(open_copy(LAPTOP), listed(THREE), mesh(FOUR)) == (frozenset(), names(4))
    assert keeps(open_copy(SCHEDULE), listed(THREE), mesh(THREE)) == (frozenset(), frozenset())


def test_member_outside_the_scope_is_not_stored_as_never_listed(open_copy):
    assert keeps(open_copy(SCHEDULE), listed(THREE), mesh(THREE | {"guest@host"}))[1] == frozenset()


@pytest.mark.parametrize(
    ("source", "discovery", "kept"),
    [
        pytest.param(dns(), generated(THREE), frozenset(), id="live"),
        pytest.param(MIXED, mixed(names(1, 2), names(3)), names(4), id="mixed"),
        pytest.param(
            MIXED,
            listed(THREE).derive(
                listings=(SourceListing("live", THREE, is_generated=True), SourceListing("written", frozenset(), "db"))
            ),
            frozenset(),
            id="only the live source has such nodes",
        ),
    ],
)
def test_schedule_keeps_an_unlisted_member_only_if_a_written_list_may_lack_it(open_copy, source, discovery, kept):
    assert keeps(open_copy(SCHEDULE, source), discovery, mesh(FOUR))[0] == kept


@pytest.mark.parametrize(("copy", "restarted"), [(SCHEDULE, names(4)), (LAPTOP, frozenset())])
def test_only_a_schedule_restarts_the_delay_of_a_member_that_a_colleague_lists(open_copy, copy, restarted):
    record(open_copy(ProjectCopy("colleague", "a colleague")), listed(FOUR))
    assert open_copy(copy).copies.find_restarted_timers(listed(THREE), mesh(FOUR)).keys() == restarted
