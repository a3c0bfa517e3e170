# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies of a project that share one state, and list different nodes."""

import json
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import (
    BY_HAND,
    SCHEDULE_VARIABLE,
    RunContext,
    read_run_context,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node, SourceListing
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._state.copies.identity import (
    ORIGIN_VARIABLE,
    ProjectCopy,
    identify_copy,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState

from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.etcd import SimulatedEtcd
from tests.harness.simulation.rabbitmq import SimulatedRabbitMQ
from tests.harness.simulation.runs import Runs, pruned, refusals

from ..._planner.plans import name, names

OLD, NEW = names(1, 2, 3), names(1, 2, 4)
SCHEDULE, LOOP = "the schedule", "the loop"
NO_GUESTS = {"prune_live": True}
DELAY = {"absent_for": 600, **NO_GUESTS}


class Copies(Runs):
    """Runs of several copies against a mesh, in which the nodes 1 to 6 run."""

    def __init__(self, place: Path, **options) -> None:
        policy = {"max_prune": "100%", "absent_for": 0, **options.pop("policy", {})}
        super().__init__(place, Cluster(OLD, *(names(one) for one in (4, 5, 6))), policy=policy, **options)
        self._copy = ""

    def __call__(self, copy: str, after: float = 60) -> Copies:
        self._copy = copy
        self.clock.advance(after)
        return self

    def open_state(self) -> TopologyState:
        is_schedule = self._copy.startswith(SCHEDULE)
        return TopologyState(
            self.topology,
            StateFiles(str(self.folder), self.clock),
            context=RunContext(is_scheduled=is_schedule),
            copy=ProjectCopy(self._copy, self._copy, is_schedule, is_loop=self._copy == LOOP),
        )

    def remove(self, listed, *members):
        usual = self.topology
        self.topology = replace(usual, policy=replace(usual.policy, remove=members))
        try:
            return self.converge(listed)
        finally:
            self.topology = usual


def generated(listed) -> Discovery:
    return replace(Discovery.complete([Node(one) for one in listed]), is_generated=True)


def mixed(live, written) -> Discovery:
    listings = SourceListing("live", live, is_generated=True), SourceListing("written", written)
    return generated(live | written).derive(listings=listings)


def dns(query="a", **options):
    return {"strategy": "dns", "config": {"query": f"{query}.example.net", "node_basename": "app"}, **options}


MIXED = dns(extra_sources=[{"strategy": "static", "config": {"nodes": []}}])


def codes(result) -> set[str]:
    return {one["code"] for one in result["findings"]}


def warns_of_schedule(result) -> bool:
    return "schedule_behind" in codes(result)


def detail(result) -> str:
    (refusal,) = result["refusal_causes"]
    return refusal["detail"]


def replace_by_hand(place, unattended=SCHEDULE, **options) -> Copies:
    """Replace node 3 by node 4, and do not update the schedule."""
    runs = Copies(place, **options)
    assert runs(unattended).converge(OLD)["verdict"] == "whole"
    by_hand = runs("laptop").remove(NEW, name(3))
    assert (by_hand["verdict"], pruned(by_hand), warns_of_schedule(by_hand)) == ("whole", [name(3)], True)
    return runs


@pytest.fixture
def copies(tmp_path) -> Copies:
    return replace_by_hand(tmp_path)


@pytest.mark.parametrize("copy", [SCHEDULE, LOOP])
@pytest.mark.parametrize("policy", [{}, NO_GUESTS, {"prune_unauthoritative": True, **NO_GUESTS}])
def test_old_schedule_undoes_neither_half_of_a_replacement(tmp_path, copy, policy):
    runs = replace_by_hand(tmp_path, copy, policy=policy)
    for check in (True, False, False):
        result = runs(copy).converge(OLD, check)
        assert (refusals(result), result["changed"]) == ({name(3): "superseded", name(4): "superseded"}, False)
        assert result["verdict"] != "whole"
    assert "the schedule's node list may be old: laptop has removed" in str(result["findings"])
    assert pruned(runs(copy).remove(OLD, *result["removable"])) == [name(4)]


def test_old_schedule_grants_a_handover_only_to_a_member_that_a_list_has_dropped(tmp_path):
    runs = Copies(tmp_path, policy={"handover_for": 1800})
    runs(SCHEDULE).converge(OLD)
    runs("laptop").converge(OLD | NEW)
    assert refusals(runs(SCHEDULE).converge(OLD)) == {name(4): "superseded"}
    runs("laptop").converge(OLD)
    result = runs(SCHEDULE).converge(OLD)
    assert (result["verdict"], result["extra"]) == ("whole", [name(4)])


def test_updated_schedule_is_whole_and_the_warnings_end(copies):
    copies(SCHEDULE).converge(OLD)
    assert codes(copies("laptop").inspect(NEW)) == {"schedule_behind", "schedule_failing"}
    assert copies(SCHEDULE).converge(NEW)["verdict"] == "whole"
    assert not codes(copies("laptop").converge(NEW))


def test_warning_ends_a_day_after_the_schedules_last_run(copies):
    copies(SCHEDULE, 80000).converge(OLD)
    assert warns_of_schedule(copies("laptop", 86399).converge(NEW))
    copies.open_state().store.update(lambda state: setattr(state, "schedule_gaps", [60.0]))
    assert not warns_of_schedule(copies("laptop", 62).converge(NEW))


def test_warning_ends_when_a_loop_is_stopped(tmp_path):
    runs = replace_by_hand(tmp_path, LOOP)
    runs(LOOP).open_state().replicas.leave()
    assert not warns_of_schedule(runs("laptop").converge(NEW))


def test_removed_node_returns_when_a_converge_by_hand_lists_it(copies):
    copies("colleague").inspect(OLD)
    copies("colleague").converge(OLD, check=True)
    assert name(3) in refusals(copies(SCHEDULE).converge(OLD))
    copies.cluster = Cluster(NEW)  # node 3 is down
    copies("colleague").converge(OLD)
    copies.cluster = Cluster(NEW, names(3))
    assert name(3) in copies(SCHEDULE).converge(OLD)["members"]


def test_removed_node_returns_when_the_schedules_list_has_dropped_it_and_lists_it_anew(copies):
    assert name(3) in refusals(copies(SCHEDULE).converge(OLD | NEW))
    copies(SCHEDULE).converge(NEW)
    assert copies(SCHEDULE).converge(OLD | NEW, check=True)["changed"]
    assert copies(SCHEDULE).converge(OLD | NEW)["verdict"] == "whole"


def test_new_schedule_with_the_old_list_does_not_add_the_node_again(copies):
    assert name(3) in refusals(copies(f"{SCHEDULE} on another host").converge(OLD))


@pytest.mark.parametrize("relisted", [generated(OLD), mixed(OLD, names(3))])
def test_schedule_adds_a_removed_node_that_a_generated_source_lists(tmp_path, relisted):
    runs = replace_by_hand(tmp_path)
    assert name(3) in runs(SCHEDULE).converge(relisted)["members"]


def test_removed_node_that_is_back_by_itself_is_no_refusal(copies):
    copies.cluster.complete(OLD | NEW)
    assert copies(SCHEDULE).converge(OLD | NEW)["verdict"] == "whole"


@pytest.mark.parametrize("list_of", [frozenset, generated])
def test_schedule_removes_what_any_list_under_its_name_has_had(tmp_path, list_of):
    runs = Copies(tmp_path, policy=NO_GUESTS)
    runs(SCHEDULE).converge(list_of(OLD | NEW))
    runs("laptop").converge(list_of(OLD | NEW))
    assert pruned(runs(SCHEDULE).converge(list_of(OLD), check=True)) == [name(4)]
    assert pruned(runs(SCHEDULE).converge(list_of(OLD))) == [name(4)]


@pytest.mark.parametrize("is_dropped", [False, True])
def test_schedule_keeps_a_member_that_only_another_generated_list_has_had(tmp_path, is_dropped):
    runs = Copies(tmp_path, policy={"absent_for": 600})
    runs(SCHEDULE).converge(generated(OLD))
    runs("laptop").converge(generated(OLD | NEW))
    if is_dropped:
        runs("laptop").converge(generated(OLD))
    for _run in range(5):
        assert refusals(runs(SCHEDULE, 300).converge(generated(OLD))) == {name(4): "superseded"}


@pytest.mark.parametrize(("query", "is_removed"), [("a", True), ("b", False)])
def test_run_with_the_same_query_counts_as_the_schedules_own(tmp_path, query, is_removed):
    schedule, laptop = Copies(tmp_path, **dns()), Copies(tmp_path, **dns(query))
    laptop.folder, laptop.cluster, laptop.clock = schedule.folder, schedule.cluster, schedule.clock  # as in Kubernetes
    schedule(SCHEDULE).converge(generated(OLD))
    assert warns_of_schedule(laptop("laptop").converge(generated(OLD | NEW))) != is_removed
    assert pruned(schedule(SCHEDULE).converge(generated(OLD))) == [name(4)] * is_removed


def test_schedule_with_a_new_query_removes_what_its_old_query_has_listed(tmp_path):
    old, new = Copies(tmp_path, **dns()), Copies(tmp_path, **dns("b"))
    new.folder, new.cluster, new.clock = old.folder, old.cluster, old.clock
    for copy in (SCHEDULE, "laptop"):
        old(copy).converge(generated(OLD | NEW))
    assert pruned(new(SCHEDULE).converge(generated(OLD))) == [name(4)]


@pytest.mark.parametrize(
    ("by_hand", "reason"),
    [
        pytest.param(mixed(names(1, 2, 4), names(3)), None, id="only the live source has listed it"),
        pytest.param(mixed(names(1, 2), names(3, 4)), "superseded", id="another written list has it"),
    ],
)
def test_copies_with_several_sources_differ_only_in_their_written_lists(tmp_path, by_hand, reason):
    runs, listed = Copies(tmp_path, **MIXED), mixed(names(1, 2), names(3))
    runs(SCHEDULE).converge(listed)
    runs("laptop").converge(by_hand)
    result = runs(SCHEDULE).converge(listed)
    assert (refusals(result).get(name(4)), pruned(result)) == (reason, [] if reason else [name(4)])


@pytest.mark.parametrize("live", [names(1, 2), names(1, 2, 4)])
def test_written_part_of_several_sources_removes_a_running_member_only_by_name(tmp_path, live):
    runs, listed = Copies(tmp_path, **MIXED), mixed(names(1, 2), names(3))
    runs("laptop").converge(mixed(live, names(3, 4)))
    runs("laptop").converge(mixed(live, names(3)))
    result = runs("laptop").converge(listed)
    assert refusals(result) == {name(4): "prune_live"}
    assert pruned(runs.remove(listed, *result["removable"])) == [name(4)]


def test_written_list_keeps_a_running_member_after_the_generated_source_is_deleted(tmp_path):
    runs = Copies(tmp_path, **MIXED)
    runs("laptop").converge(mixed(names(3), names(1, 2)))
    assert refusals(runs("laptop").converge(names(1, 2))) == {name(3): "prune_live"}


def test_schedule_keeps_a_member_of_another_list_after_release_3_has_written_the_state(tmp_path):
    runs = Copies(tmp_path, policy=NO_GUESTS)
    runs("laptop").converge(OLD | NEW)
    runs(SCHEDULE).converge(OLD)
    stored = json.loads((runs.folder / "state.json").read_text())
    del stored["dropped_by"], stored["removed"]
    (runs.folder / "state.json").write_text(json.dumps(stored))
    assert refusals(runs(SCHEDULE).converge(OLD)) == {name(4): "superseded"}


def test_run_by_hand_promises_no_time_until_the_schedule_is_installed_again(tmp_path):
    runs = Copies(tmp_path, policy=DELAY)
    runs(SCHEDULE).converge(OLD)
    for run in (runs("laptop").converge, runs("laptop").inspect):
        text = detail(run(names(1, 2)))
        assert ("be disconnected" in text, "install the schedule again" in text) == (False, True)
    runs(SCHEDULE).converge(names(1, 2))
    assert "be disconnected" in detail(runs("laptop").inspect(names(1, 2)))
    assert [pruned(runs(SCHEDULE, 200).converge(names(1, 2))) for _run in range(3)][-1] == [name(3)]


def test_run_by_hand_promises_a_time_if_it_only_sees_the_live_source_change_before_the_schedule(tmp_path):
    runs = Copies(tmp_path, **dns(policy=DELAY))
    runs(SCHEDULE).converge(generated(OLD))
    assert "be disconnected" in detail(runs("laptop").inspect(generated(names(1, 2))))


def test_status_from_an_old_checkout_does_not_restart_the_schedules_delay(tmp_path):
    runs = Copies(tmp_path, policy=DELAY)
    runs(SCHEDULE).converge(OLD)
    for _run in range(4):
        result = runs(SCHEDULE, 100).converge(names(1, 2))
        runs("a monitor", 100).inspect(OLD)
    assert pruned(result) == [name(3)]


def test_old_schedule_does_not_count_the_delay_for_an_old_checkout(tmp_path):
    runs = Copies(tmp_path, policy=DELAY)
    runs("laptop").converge(OLD | NEW)
    for _run in range(5):
        runs(SCHEDULE, 300).converge(OLD)
    assert "has never listed the member" in detail(runs("an old checkout").converge(OLD))
    assert name(4) in runs.open_state().store.state.nodes, "other topologies keep it too"


def test_member_that_was_added_and_dropped_by_hand_leaves_at_the_promised_time(tmp_path):
    runs = Copies(tmp_path, policy=DELAY)
    runs(SCHEDULE).converge(OLD)
    runs("laptop").converge(OLD | NEW)
    assert "every 4 minutes" in detail(runs("laptop").converge(OLD))
    for _run in range(3):
        assert pruned(runs(SCHEDULE, 100).converge(OLD)) == []
        result = runs("laptop", 100).converge(OLD)
    assert pruned(result) == [name(4)]


def test_status_check_mode_and_partial_lists_store_no_list(tmp_path):
    runs = Copies(tmp_path)
    runs(SCHEDULE).converge(OLD)
    assert warns_of_schedule(runs("laptop").inspect(NEW))
    assert warns_of_schedule(runs("laptop").converge(NEW, check=True))
    assert not warns_of_schedule(runs("laptop").converge(Discovery.partial([Node(name(1))], ["a file is empty"])))
    runs("laptop").converge([])
    assert [one.by for one in runs.open_state().store.state.node_lists] == [SCHEDULE]


def test_unchanged_list_is_stored_again_only_by_a_schedule_and_once_an_hour(tmp_path):
    def stored_after(copy, seconds):
        runs(copy, seconds).converge(OLD)
        return runs.open_state().store.state.node_lists

    runs = Copies(tmp_path)
    stored_after("laptop", 0)
    first = stored_after(SCHEDULE, 0)
    assert stored_after(SCHEDULE, 3600) == stored_after("laptop", 1) == first != stored_after(SCHEDULE, 0)


def test_two_clusters_whose_topologies_have_one_name_do_not_disagree(tmp_path):
    runs = Copies(tmp_path)
    for copy, listed in [(SCHEDULE, OLD), ("staging", names(5, 6))] * 2:
        result = runs(copy).converge(listed)
        assert (result["verdict"], warns_of_schedule(result)) == ("whole", False)


def test_many_checkouts_push_out_neither_the_schedules_list_nor_a_members_owner(tmp_path):
    runs = Copies(tmp_path, policy={"absent_for": 86400})
    runs(SCHEDULE).converge(generated(OLD))
    runs("laptop").converge(generated(OLD | NEW))
    for number in range(20):
        runs(f"checkout {number}").converge(generated(OLD))
    stored = [one.by for one in runs.open_state().store.state.node_lists]
    assert (len(stored), SCHEDULE in stored, "laptop" in stored) == (16, True, False)
    assert refusals(runs(SCHEDULE).converge(generated(OLD))) == {name(4): "superseded"}


def test_old_schedule_neither_forgets_the_new_broker_nor_adds_the_old_one_back(tmp_path, monkeypatch):
    cluster = SimulatedRabbitMQ(1, tmp_path, monkeypatch)
    cluster.policy = {"absent_for": 0}
    old = list(cluster.listed)
    assert cluster.run(SCHEDULE, is_schedule=True)["verdict"] == "whole"
    cluster.replace(old[-1])
    new = list(cluster.listed)
    assert cluster.run("laptop")["verdict"] == "whole"
    cluster.kill(new[-1])
    cluster.wipe(old[-1])
    old[-1].is_running, cluster.listed = True, old
    assert refusals(cluster.run(SCHEDULE, is_schedule=True)) == dict.fromkeys(
        (old[-1].name, new[-1].name), "superseded"
    )
    monkeypatch.setattr(Discovery, "complete", lambda nodes: Discovery.partial(nodes, ["a file is empty"]))
    assert refusals(cluster.run(SCHEDULE, is_schedule=True))[old[-1].name] == "superseded"
    assert cluster.members == {one.name for one in new}


def test_schedule_adds_the_new_machine_of_a_removed_name_and_not_the_old_one(tmp_path):
    def listed(last):
        return Discovery.complete([Node("kv1", "192.0.2.1"), Node("kv3", f"192.0.2.{last}")])

    runs = Copies(tmp_path)
    runs("laptop").open_state().copies.record_removals({"kv3"}, listed(4), Observation({}))
    find_removed = runs(SCHEDULE).open_state().copies.find_removed
    assert (list(find_removed(listed(3))), list(find_removed(listed(4)))) == (["kv3"], [])


def test_old_schedule_keeps_the_new_machine_of_a_name_while_it_is_down(tmp_path, monkeypatch):
    cluster = SimulatedEtcd(0, tmp_path, monkeypatch)
    cluster.policy = {"absent_for": 0, "max_prune": "100%"}
    monkeypatch.setattr(cluster, "listed_nodes", lambda: [Node(one.name, one.host) for one in cluster.listed])
    assert cluster.run(SCHEDULE, is_schedule=True)["verdict"] == "whole"
    for copy in (SCHEDULE, "laptop"):
        old = list(cluster.listed)
        cluster.replace(old[-1])
        cluster.listed[-1].name = old[-1].name
        assert list(cluster.start_added(cluster.run(copy, copy == SCHEDULE)))
        assert cluster.run(copy, copy == SCHEDULE)["verdict"] == "whole"
    cluster.kill(cluster.listed[-1])
    cluster.listed = old
    result = cluster.run(SCHEDULE, is_schedule=True)
    assert (list(refusals(result).values()), result["changed"]) == (["superseded"] * 2, False)
    assert pruned(cluster.run(SCHEDULE, is_schedule=True, remove=result["removable"]))


@pytest.mark.parametrize(("address", "kept"), [("192.0.2.4", ["app@192.0.2.4"]), (None, []), ("192.0.2.5", [])])
def test_new_machine_of_a_name_is_found_by_its_address(tmp_path, address, kept):
    runs, member = Copies(tmp_path), "app@192.0.2.4"
    seen = Observation({member: Cluster([member]).view(member)})
    runs("laptop").open_state().copies.record_removals({"kv3"}, Discovery.complete([Node("kv3", address)]), seen)
    old = Discovery.complete([Node("kv3", "192.0.2.3")])
    assert list(runs(SCHEDULE).open_state().copies.find_foreign_members(old, seen)[0]) == kept


def test_only_the_last_removals_are_stored(tmp_path):
    runs = Copies(tmp_path)
    for members in ({"first"}, set(map(str, range(199))), {"last"}):
        runs("laptop").open_state().copies.record_removals(members, generated(OLD), Observation({}))
    assert runs.open_state().store.state.removed.keys() == {"last", *map(str, range(199))}


def test_removal_by_a_live_source_that_no_other_list_has_is_not_stored(tmp_path):
    runs = Copies(tmp_path, **dns())
    runs(SCHEDULE).converge(generated(OLD))
    assert pruned(runs(SCHEDULE).converge(generated(names(1, 2)))) == [name(3)]
    assert not runs.open_state().store.state.removed


def test_schedule_removes_its_own_node_that_was_down_and_is_back_although_an_old_list_has_it(tmp_path):
    runs = Copies(tmp_path, policy=NO_GUESTS)
    for copy in ("laptop", SCHEDULE):
        runs(copy).converge(OLD)
    runs.cluster = Cluster(names(1, 2))
    runs(SCHEDULE).converge(names(1, 2))
    runs.cluster = Cluster(OLD)
    assert pruned(runs(SCHEDULE).converge(names(1, 2))) == [name(3)]


def test_schedule_keeps_a_node_that_it_has_removed_once_a_person_has_brought_it_back(tmp_path):
    runs = Copies(tmp_path, policy=NO_GUESTS)
    for copy in ("laptop", SCHEDULE):
        runs(copy).converge(OLD)
    assert pruned(runs(SCHEDULE).converge(names(1, 2))) == [name(3)]
    assert runs("laptop").converge(OLD)["verdict"] == "whole"
    assert refusals(runs(SCHEDULE).converge(names(1, 2))) == {name(3): "superseded"}


def test_removal_is_stored_before_it_begins(tmp_path, monkeypatch):
    async def look_and_die(*_arguments):
        stored.extend(runs.open_state().store.state.removed)
        raise KeyboardInterrupt

    runs, stored = Copies(tmp_path), []
    runs("laptop").converge(OLD)
    monkeypatch.setattr(SimulatedDriver, "perform", look_and_die)
    with pytest.raises(KeyboardInterrupt):
        runs.remove(names(1, 2), name(3))
    assert stored == [name(3)]


def test_pruned_node_that_restarts_and_joins_by_itself_is_no_guest(tmp_path):
    runs = Copies(tmp_path)
    runs(SCHEDULE).converge(generated(OLD))
    assert pruned(runs(SCHEDULE).converge(generated(names(1, 2)))) == [name(3)]
    runs(SCHEDULE).converge(generated(names(1, 2)))
    runs.forget_evictions()  # this driver cannot see that a node is new
    runs.cluster.complete(OLD)
    assert pruned(runs(SCHEDULE).converge(generated(names(1, 2)))) == [name(3)]


def joins_by_itself(runs: Copies, number: int) -> None:
    runs.cluster.complete(OLD | names(number))


@pytest.mark.parametrize("preview", ["status", "check mode", "none"])
def test_schedule_keeps_a_member_that_no_list_had(tmp_path, preview):
    runs, grown = Copies(tmp_path, policy=NO_GUESTS), names(1, 2, 3, 4)
    runs(SCHEDULE).converge(OLD)
    joins_by_itself(runs, 4)
    if preview != "none":
        result = runs("laptop").inspect(grown) if preview == "status" else runs("laptop").converge(grown, check=True)
        assert warns_of_schedule(result)
    for _run in range(3):
        result = runs(SCHEDULE).converge(OLD)
        assert (refusals(result), result["verdict"]) == ({name(4): "never_listed"}, "not_whole")
    assert runs(SCHEDULE).converge(grown)["verdict"] == "whole"
    assert not any(one.is_unknown_to_schedule for one in runs.open_state().store.state.known_nodes.records.values())
    assert pruned(runs(SCHEDULE).converge(OLD)) == [name(4)], "an earlier list had it"


@pytest.mark.parametrize("copy", ["laptop", SCHEDULE])
def test_running_node_that_no_list_had_is_a_guest_and_no_trouble(tmp_path, copy):
    runs = Copies(tmp_path)
    runs(copy).converge(OLD)
    joins_by_itself(runs, 4)
    result = runs(copy).converge(OLD)
    assert (result["verdict"], result["changed"], result["removable"]) == ("whole", False, [name(4)])


@pytest.mark.parametrize(
    ("copy", "listed", "options"),
    [
        pytest.param("laptop", OLD, {"policy": NO_GUESTS}, id="a run by hand"),
        pytest.param(SCHEDULE, generated(OLD), {"policy": {"prune_live": True}}, id="a generated list"),
        pytest.param(SCHEDULE, OLD, {"remove": [name(4)]}, id="named"),
        pytest.param(
            SCHEDULE, OLD, {"policy": {"prune_unauthoritative": True, **NO_GUESTS}}, id="allowed by the policy"
        ),
    ],
)
def test_member_that_no_list_had_is_removed(tmp_path, copy, listed, options):
    runs = Copies(tmp_path, **options)
    joins_by_itself(runs, 4)
    assert pruned(runs(copy).converge(listed)) == [name(4)]


@pytest.mark.parametrize(("basename", "is_kept"), [("app", True), ("other", False)])
def test_live_source_beside_a_written_list_makes_no_removal_easier(tmp_path, basename, is_kept):
    written = {"strategy": "static", "config": {"nodes": [], "node_basename": basename}}
    sources = {"strategy": "command", "config": {"argv": ["true"]}, "extra_sources": [written]}
    runs = Copies(tmp_path, **sources, policy={"prune_live": True})
    joins_by_itself(runs, 4)
    listings = SourceListing("live", OLD, is_generated=True), SourceListing("written", frozenset(), basename)
    result = runs(SCHEDULE).converge(generated(OLD).derive(listings=listings))
    assert (pruned(result), refusals(result)) == (([], {name(4): "never_listed"}) if is_kept else ([name(4)], {}))


@pytest.mark.parametrize("has_seen_it_running", [True, False])
def test_schedule_keeps_a_stopped_broker_that_no_list_had_if_it_saw_it_running(
    tmp_path, monkeypatch, has_seen_it_running
):
    cluster = SimulatedRabbitMQ(1, tmp_path, monkeypatch)
    cluster.policy = {"absent_for": 0}
    *cluster.listed, new = cluster.listed
    if has_seen_it_running:
        assert refusals(cluster.run(SCHEDULE, is_schedule=True)) == {new.name: "never_listed"}
    cluster.kill(new)
    for _run in range(2):
        is_refused = "never_listed" in refusals(cluster.run(SCHEDULE, is_schedule=True)).values()
        assert (new.name in cluster.members, is_refused) == (has_seen_it_running,) * 2


def test_copies_are_told_apart_by_checkout_schedule_and_awx_inventory(monkeypatch):
    def key(path="/a/prod.cluster.yml", host="one", **variables):
        with monkeypatch.context() as patch:
            patch.setattr("socket.gethostname", lambda: host)
            for variable, value in variables.items():
                patch.setenv(variable, value)
            return identify_copy(path, read_run_context()).key

    schedule, awx = {SCHEDULE_VARIABLE: "selfheal"}, {"AWX_HOST": "awx", "INVENTORY_ID": "1", "JOB_ID": "1"}
    pod = {**schedule, "KUBERNETES_SERVICE_HOST": "api"}
    assert key(**pod) == key(host="two", **pod)
    assert key(**schedule) == key(**schedule, **{ORIGIN_VARIABLE: "a colleague's checkout"})
    assert key(**awx) == key(host="two", **{**awx, "JOB_ID": "2"})
    keys = [key(), key("/b/prod.cluster.yml"), key(host="two"), key(**schedule), key(**pod), key(**awx)]
    keys += [key(host="two", **schedule), key(**{**awx, "INVENTORY_ID": "2"})]
    keys += [identify_copy("/a/prod.cluster.yml", BY_HAND, loops).key for loops in (False, True)]
    assert len(set(keys)) == len(keys)


def test_node_that_is_back_by_itself_stays_although_an_old_copy_lists_it(tmp_path) -> None:
    copies = Copies(tmp_path, policy=NO_GUESTS)
    copies(SCHEDULE).converge(OLD)
    assert pruned(copies("laptop").converge(NEW)) == [name(3)]
    copies.cluster.complete(OLD | NEW)
    copies(SCHEDULE).converge(OLD)
    assert refusals(copies("laptop").converge(NEW)) == {name(3): "reconnects"}
