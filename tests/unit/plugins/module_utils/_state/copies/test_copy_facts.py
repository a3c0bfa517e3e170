# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a copy of a project stores and reports, for written, live and mixed sources, without a run around it."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node, SourceListing
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.revision import Commit, Revision
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.stored_facts import read_absence_evidence
from ansible_collections.selfheal.cluster.plugins.module_utils._state.rules.lists import is_superseded
from ansible_collections.selfheal.cluster.plugins.module_utils._state.rules.readings import ProjectCopy
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs

from ..._planner.plans import EXCLUSIVE, listing, name, names, table

THREE, FOUR = names(1, 2, 3), names(1, 2, 3, 4)
LAPTOP, COLLEAGUE = ProjectCopy("laptop", "laptop"), ProjectCopy("colleague", "colleague")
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
        if not is_read_only:
            state.copies.is_read_only = False
        return state

    return open_state


def listed(nodes):
    return Discovery.complete([Node(one) for one in sorted(nodes)])


def partial(nodes):
    return Discovery.partial([Node(one) for one in sorted(nodes)], ["a file is empty"])


def generated(nodes):
    return replace(listed(nodes), is_generated=True)


def mixed(live, written):
    return listed(live | written).derive(listings=(SourceListing("live", live), SourceListing("written", written)))


def mesh(nodes):
    return Observation({one: View(one, nodes - {one}) for one in nodes})


def record(state, *discoveries):
    for discovery in discoveries:
        state.recorder.record_discovery(discovery)
    return [one.names for one in state.store.state.node_lists]


def is_behind(state, discovery, members=FOUR):
    return state.copies.find_superseded(discovery, mesh(members)) is not None


@pytest.mark.parametrize(("source", "may_lag"), [(WRITTEN, False), (dns(), True), (MIXED, True)])
def test_any_live_source_may_lag(open_copy, source, may_lag):
    assert open_copy(LAPTOP, source).copies.may_lag is may_lag


def test_only_a_whole_list_of_a_run_that_may_change_is_stored(open_copy):
    assert record(open_copy(LAPTOP, is_read_only=True), listed(THREE)) == []
    assert record(open_copy(LAPTOP), partial(THREE), listed([])) == []
    assert record(open_copy(LAPTOP, allow_empty=True), partial(THREE), listed([])) == [frozenset()]


def test_override_lasts_until_a_whole_list_is_stored(open_copy):
    record(open_copy(COLLEAGUE), listed(THREE))
    record(open_copy(LAPTOP), listed(FOUR))
    for is_read_only in (True, False):
        state = open_copy(COLLEAGUE, is_read_only=is_read_only)
        state.copies.makes_current = True
        assert not is_behind(state, listed(THREE))
        record(state, partial(THREE))
        assert state.copies.makes_current
        record(state, listed(THREE))
        assert state.copies.makes_current == is_read_only


def test_override_does_not_cover_a_partial_list(open_copy):
    record(open_copy(COLLEAGUE), listed(FOUR))
    record(open_copy(LAPTOP), listed(THREE))
    state = open_copy(COLLEAGUE)
    state.copies.makes_current = True
    assert is_behind(state, partial(FOUR))


def test_installation_learns_which_running_members_an_old_list_omits_only_if_members_answer(open_copy):
    record(open_copy(SCHEDULE), listed(THREE | names(5)))
    record(open_copy(LAPTOP), listed(FOUR))
    summarize = open_copy(SCHEDULE).copies.summarize_superseded
    old = listed(THREE | names(5))
    assert summarize(old, mesh(FOUR)) == {"by": "laptop", "is_older": False, "running": [name(4)]}
    assert summarize(old, mesh(THREE))["running"] == []
    assert summarize(old, NO_ANSWER)["running"] is None
    assert summarize(partial(old.names), mesh(FOUR))["running"] is None
    assert summarize(listed(FOUR), mesh(FOUR)) is None


def test_installation_does_not_take_a_dead_member_for_a_running_one(open_copy):
    record(open_copy(SCHEDULE), listing("abc"))
    record(open_copy(LAPTOP), listing("abcde"))
    summarize = open_copy(SCHEDULE, scope=["*"]).copies.summarize_superseded
    assert summarize(listing("abc"), table("abcd", dead="e"))["running"] == ["d"]


def test_copies_with_mixed_sources_disagree_only_about_their_written_lists(open_copy):
    record(open_copy(SCHEDULE, MIXED), mixed(names(1, 2), names(3)))
    record(open_copy(LAPTOP, MIXED), mixed(names(1, 2, 5), names(3)))
    assert not is_behind(open_copy(SCHEDULE, MIXED), mixed(names(1, 2), names(3)), THREE | names(5))
    record(open_copy(LAPTOP, MIXED), mixed(names(1, 2), names(3, 4)))
    for _run in range(2):
        assert is_behind(open_copy(SCHEDULE, MIXED), mixed(names(1, 2), names(3)))
        record(open_copy(SCHEDULE, MIXED), mixed(names(1, 2), names(3)))


@pytest.mark.parametrize(
    ("copy", "may_return"),
    [
        pytest.param(LAPTOP, True, id="by hand"),
        pytest.param(POD, True, id="a loop's pod"),
        pytest.param(POD._replace(has_trial=True), False, id="a pod whose trial decides"),
        pytest.param(SCHEDULE, False, id="another schedule"),
        pytest.param(ProjectCopy("", "a task"), False, id="an unknown copy"),
    ],
)
def test_copy_may_return_to_its_earlier_query_only_if_the_later_one_has_ended(open_copy, copy, may_return):
    record(open_copy(copy, dns()), listed(THREE))
    record(open_copy(copy, dns("b.example.net")), listed(FOUR))
    assert is_behind(open_copy(copy, dns()), listed(THREE)) != may_return


def test_checkouts_with_one_label_are_different_copies_of_a_generated_list(open_copy):
    record(open_copy(LAPTOP), generated(THREE))
    record(open_copy(LAPTOP._replace(key="another checkout")), generated(FOUR))
    assert is_behind(open_copy(LAPTOP), generated(THREE))


def test_stored_member_puts_a_live_list_behind_although_it_is_down(open_copy):
    record(open_copy(SCHEDULE), generated(THREE))
    record(open_copy(LAPTOP), generated(FOUR))
    state = open_copy(SCHEDULE)
    assert not is_behind(state, generated(THREE), THREE)
    assert state.copies.summarize_superseded(generated(THREE), mesh(THREE)) is None
    state.store.update(lambda stored: setattr(stored, "members", sorted(FOUR)))
    assert is_behind(state, generated(THREE), THREE)


def test_absence_counts_only_in_a_list_that_is_not_behind(open_copy):
    def is_counted(state, discovery):
        return not is_superseded(state.store.state, state.copies.describe_list(discovery))

    record(open_copy(SCHEDULE), listed(THREE))
    record(open_copy(LAPTOP), listed(FOUR))
    assert not is_counted(open_copy(SCHEDULE), listed(THREE))
    assert is_counted(open_copy(SCHEDULE), generated(THREE)), "the new node is not a member yet"


def test_newest_list_keeps_a_node_that_a_live_list_has_not_seen_yet(open_copy):
    record(open_copy(SCHEDULE), generated(THREE))
    record(open_copy(LAPTOP), generated(FOUR))
    assert record(open_copy(SCHEDULE), generated(THREE | names(5)))[-1] == FOUR | names(5)


def test_mixed_list_keeps_the_earlier_lists_by_which_an_unknown_copy_is_recognised(open_copy):
    lists = record(open_copy(LAPTOP, MIXED), mixed(names(1, 2), names(3)), mixed(names(1, 2, 4), names(3)))
    assert lists == [THREE, FOUR]
    assert record(open_copy(LAPTOP, MIXED), mixed(names(1, 2, 4, 5), names(3)))[:2] == lists


@pytest.mark.parametrize(
    ("copy", "discover", "members", "has_effect", "may_be_a_mistake"),
    [
        pytest.param(LAPTOP, listed, THREE, False, True, id="by hand"),
        pytest.param(LAPTOP, listed, THREE, True, False, id="with an effect"),
        pytest.param(LAPTOP, listed, FOUR, False, False, id="the members show the change"),
        pytest.param(LAPTOP, generated, THREE, False, False, id="a live list"),
        pytest.param(SCHEDULE, listed, THREE, False, False, id="a schedule"),
    ],
)
def test_only_a_written_list_by_hand_without_an_effect_may_be_a_mistake(
    open_copy, copy, discover, members, has_effect, may_be_a_mistake
):
    record(open_copy(copy), discover(THREE))
    state = open_copy(copy)
    record(state, discover(FOUR))
    state.copies.record_effect(discover(FOUR), mesh(members), has_effect)
    assert [one.is_unapplied for one in state.store.state.node_lists] == [False, may_be_a_mistake]


def test_shorter_list_of_a_run_that_no_member_answered_may_be_a_mistake(open_copy):
    record(open_copy(LAPTOP), listed(FOUR))
    state = open_copy(LAPTOP)
    record(state, listed(THREE))
    state.copies.record_effect(listed(THREE), mesh(names()), False)
    assert [one.is_unapplied for one in state.store.state.node_lists] == [False, True]


def test_list_that_has_had_an_effect_is_no_mistake_in_a_later_round(open_copy):
    record(open_copy(LAPTOP), listed(THREE))
    state = open_copy(LAPTOP)
    for has_effect in (True, False):
        record(state, listed(FOUR))
        state.copies.record_effect(listed(FOUR), mesh(THREE), has_effect)
    assert not state.store.state.node_lists[-1].is_unapplied


def test_list_that_a_copy_has_only_caught_up_with_is_no_mistake(open_copy):
    record(open_copy(COLLEAGUE), listed(THREE))
    record(open_copy(COLLEAGUE), listed(FOUR))
    state = open_copy(LAPTOP)
    record(state, listed(THREE), listed(FOUR))
    state.copies.record_effect(listed(FOUR), mesh(THREE), False)
    assert not state.store.state.node_lists[-1].is_unapplied


def test_stored_members_show_that_a_list_has_had_an_effect_if_no_member_answers(open_copy):
    record(open_copy(SCHEDULE), listed(FOUR))
    state = open_copy(LAPTOP)
    record(state, listed(FOUR), listed(THREE))
    state.copies.record_effect(listed(THREE), mesh(FOUR), False)
    schedule = open_copy(SCHEDULE)
    for members, is_outdated in ((FOUR, False), (THREE, True)):
        schedule.store.state.members = sorted(members)
        assert bool(schedule.copies.find_superseded(listed(FOUR), NO_ANSWER)) == is_outdated


def test_commit_is_stored_only_with_a_written_list_that_is_not_behind(open_copy):
    def commits_after(number, discovery):
        state = open_copy(SCHEDULE._replace(revision=Revision(Commit(str(number), number, True))))
        record(state, discovery)
        return [(one.base, [commit.id for commit in one.commits]) for one in state.store.state.node_lists]

    assert commits_after(1, generated(THREE)) == [(None, [])]
    assert commits_after(3, listed(FOUR)) == [(None, []), (None, ["3"])]
    assert commits_after(2, listed(THREE)) == [(None, []), (None, ["3"])]


def test_address_distinguishes_the_entries_of_a_written_list_only(open_copy):
    moved = Discovery.complete([Node("app@one", address="192.0.2.1")])
    assert open_copy(LAPTOP).copies.entries(moved) == {"app@one at 192.0.2.1"}
    assert open_copy(LAPTOP, dns()).copies.entries(moved) == {"app@one"}


def test_source_id_differs_between_api_servers_in_the_environment(open_copy, monkeypatch):
    source = {"strategy": "kubernetes", "config": {"namespace": "chat", "service_name": "a", "node_basename": "app"}}

    def identify(host):
        monkeypatch.setenv("K8S_AUTH_HOST", f"https://{host}")
        return open_copy(LAPTOP, source).copies.source_id

    assert identify("192.0.2.1") == identify("192.0.2.1") != identify("192.0.2.2")


def test_source_id_differs_between_name_servers(open_copy):
    one, same, other = (open_copy(LAPTOP, dns(nameservers=[f"192.0.2.{last}"])).copies for last in (1, 1, 2))
    assert one.source_id == same.source_id != other.source_id


def test_revision_of_a_pod_follows_its_written_list_and_not_the_live_answers(open_copy):
    identify = open_copy(POD, MIXED).copies.identify_revision
    first = identify(mixed(names(1, 2), names(3)))
    assert identify(mixed(names(1), names(3))) == first != identify(mixed(names(1, 2), names(4)))
    identify = open_copy(POD).copies.identify_revision
    assert identify(listed(THREE)) != identify(listed(FOUR))


def test_revision_of_a_generated_list_follows_the_replica_set_and_the_files(open_copy, monkeypatch):
    def identify(pod, nodes=THREE):
        return open_copy(POD._replace(pod=pod)).copies.identify_revision(generated(nodes))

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
        pytest.param(dns(), listed(THREE), frozenset(), id="live"),
        pytest.param(MIXED, mixed(names(1, 2), names(3)), names(4), id="mixed"),
        pytest.param(
            MIXED,
            listed(THREE).derive(listings=(SourceListing("live", THREE), SourceListing("written", frozenset(), "db"))),
            frozenset(),
            id="only the live source has such nodes",
        ),
    ],
)
def test_schedule_keeps_an_unlisted_member_only_if_a_written_list_may_lack_it(open_copy, source, discovery, kept):
    assert keeps(open_copy(SCHEDULE, source), discovery, mesh(FOUR))[0] == kept
