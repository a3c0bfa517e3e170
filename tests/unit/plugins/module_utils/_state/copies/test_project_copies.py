# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies of a project that share one state, and list different nodes."""

from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node, SourceListing
from ansible_collections.selfheal.cluster.plugins.module_utils._state.copies.identity import (
    ORIGIN_VARIABLE,
    ProjectCopy,
    identify_copy,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.jobs import SCHEDULE_VARIABLE, RunContext
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.rabbitmq import SimulatedRabbitMQ
from tests.harness.simulation.runs import Runs, pruned, refusals

from ..._planner.plans import name, names

OLD, NEW = names(1, 2, 3), names(1, 2, 4)
SCHEDULE = "the schedule"
NO_GUESTS = {"prune_live": True}


class Copies(Runs):
    """Runs of several copies against a mesh, in which the nodes 1 to 6 run."""

    def __init__(self, place: Path, **options) -> None:
        policy = {"max_prune": "100%", "absent_for": 0, **options.pop("policy", {})}
        super().__init__(place, Cluster(OLD, *(names(one) for one in (4, 5, 6))), policy=policy, **options)
        self._copy, self._makes_current = "", False

    def __call__(self, copy: str, make_current: bool = False) -> Copies:
        self._copy, self._makes_current = copy, make_current
        self.clock.advance(60)
        return self

    def open_state(self) -> TopologyState:
        is_schedule = self._copy == SCHEDULE
        state = TopologyState(
            self.topology,
            StateFiles(str(self.folder), self.clock),
            context=RunContext(is_scheduled=is_schedule),
            copy=ProjectCopy(self._copy, self._copy, is_schedule),
        )
        state.copies.makes_current = self._makes_current
        return state


def is_behind(result) -> bool:
    behind = any("this copy of the project is behind" in one for one in result["reasons"])
    assert behind == any(one["reason"] == "superseded" for one in result["overrides"])
    assert not (behind and (result["verdict"] == "whole" or result.get("pruned")))
    return behind


def generated(listed) -> Discovery:
    return replace(Discovery.complete([Node(one) for one in listed]), is_generated=True)


def warns_of_schedule(result) -> bool:
    return any(one["code"] == "schedule_behind" for one in result["findings"])


@pytest.fixture
def copies(tmp_path) -> Copies:
    """Node 3 was replaced by node 4 by hand, and the schedule was not updated."""
    runs = Copies(tmp_path)
    assert runs(SCHEDULE).converge(OLD)["verdict"] == "whole"
    by_hand = runs("laptop").converge(NEW)
    assert (by_hand["verdict"], pruned(by_hand), warns_of_schedule(by_hand)) == ("whole", [name(3)], True)
    return runs


@pytest.mark.parametrize("copy", [SCHEDULE, "an old checkout that has never run"])
def test_old_copy_keeps_the_new_member_and_still_connects_erlang_nodes(copies, copy):
    for _run in range(3):
        result = copies(copy).converge(OLD)
        assert is_behind(result)
        assert refusals(result) == {name(4): "superseded"}
        assert set(result["members"]) == OLD | NEW
    assert f"laptop has listed {name(4)} and left out {name(3)}" in result["reasons"][0]
    assert not warns_of_schedule(result)


def test_updated_schedule_is_whole_and_the_warning_ends(copies):
    copies(SCHEDULE).converge(OLD)
    assert warns_of_schedule(copies("laptop").inspect(NEW))
    assert copies(SCHEDULE).converge(NEW)["verdict"] == "whole"
    assert not warns_of_schedule(copies("laptop").converge(NEW))


def test_warning_ends_a_day_after_the_schedule_was_uninstalled(copies):
    copies.clock.advance(86400)
    assert not warns_of_schedule(copies("laptop").converge(NEW))


@pytest.mark.parametrize(
    ("edited", "behind"),
    [(names(1, 2, 3, 5), True), (names(1, 2), True), (names(1, 2, 3, 4), True), (names(1, 2, 4, 5), False)],
)
def test_edit_of_an_old_copy_counts_only_if_it_has_the_newer_changes(copies, edited, behind):
    assert is_behind(copies(SCHEDULE).converge(edited)) == behind
    assert is_behind(copies("laptop").inspect(NEW)) != behind


@pytest.mark.parametrize("copy", [SCHEDULE, "a new checkout"])
def test_one_run_makes_a_list_current_after_the_newer_checkout_was_discarded(copies, copy):
    assert not is_behind(copies(copy, make_current=True).converge(OLD, check=True))
    assert is_behind(copies(SCHEDULE).inspect(OLD)), "check mode stores nothing"
    assert pruned(copies(copy, make_current=True).converge(OLD)) == [name(4)]
    assert copies(SCHEDULE).converge(OLD)["verdict"] == "whole"
    assert is_behind(copies("laptop").converge(NEW))


def test_revert_in_the_newer_copy_needs_no_command(copies):
    assert pruned(copies("laptop").converge(OLD)) == [name(4)]
    assert copies(SCHEDULE).converge(OLD)["verdict"] == "whole"


@pytest.mark.parametrize("mistakes", [[OLD | names(9)], [names(1)], [names(1, 9), names(1, 8), names(1, 8)]])
def test_mistaken_list_that_changed_nothing_leaves_the_schedule_whole(tmp_path, mistakes):
    runs = Copies(tmp_path, policy={"max_prune": "1"})
    runs(SCHEDULE).converge(OLD)
    for listed in mistakes:
        assert not runs("laptop").converge(listed)["changed"]
    for _run in range(2):
        result = runs(SCHEDULE).converge(OLD)
        assert (result["verdict"], result["memory"]["superseded"]) == ("whole", None)
    assert not runs("laptop").inspect(OLD)["findings"]
    assert pruned(runs("laptop").converge(NEW)) == [name(3)]


def test_node_of_a_list_that_changed_nothing_is_kept_once_it_joins(tmp_path):
    runs = Copies(tmp_path, policy=NO_GUESTS)
    runs(SCHEDULE).converge(OLD)
    runs("laptop").converge(OLD | names(9))
    assert runs(SCHEDULE).converge(OLD)["verdict"] == "whole"
    runs.cluster = Cluster(OLD | names(9))
    for copy in (SCHEDULE, "an old checkout"):
        assert is_behind(runs(copy).converge(OLD))
    runs("laptop").converge(OLD | names(9))
    runs.cluster = Cluster(OLD)
    runs("laptop").converge(OLD | names(9))
    assert is_behind(runs(SCHEDULE).converge(OLD)), "the node was a member, and is restarting"


def test_old_schedule_does_not_end_the_delay_of_a_removal_and_status_says_how_to_cancel_it(tmp_path):
    runs = Copies(tmp_path, policy={"absent_for": 600})
    runs(SCHEDULE).converge(OLD)
    assert refusals(runs("laptop").converge(names(1, 2))) == {name(3): "not_yet"}
    assert is_behind(runs(SCHEDULE).converge(OLD))
    assert "Run converge once" in advice_on_schedule(runs("laptop").inspect(OLD))
    assert not warns_of_schedule(runs("laptop").converge(OLD))
    assert runs(SCHEDULE).converge(OLD)["verdict"] == "whole"


def test_status_check_mode_and_partial_lists_supersede_nothing(tmp_path):
    runs = Copies(tmp_path)
    runs(SCHEDULE).converge(OLD)
    assert warns_of_schedule(runs("laptop").inspect(NEW))
    assert warns_of_schedule(runs("laptop").converge(NEW, check=True))
    runs("laptop").converge(Discovery.partial([Node(name(1))], ["a file is empty"]))
    runs("laptop").converge([])
    assert runs(SCHEDULE).converge(OLD)["verdict"] == "whole"


def test_source_of_one_copy_may_return_to_any_earlier_list(tmp_path):
    runs = Copies(tmp_path)
    for listed in (OLD, NEW, OLD, names(1, 2), NEW, names(1, 2), OLD):
        assert runs(SCHEDULE).converge(listed)["verdict"] == "whole"


def test_two_copies_follow_a_live_inventory_in_any_order(tmp_path):
    runs = Copies(tmp_path)
    turns = [(SCHEDULE, OLD), ("laptop", NEW), (SCHEDULE, NEW), (SCHEDULE, OLD), (SCHEDULE, names(1, 2, 5))]
    for copy, listed in [*turns, ("laptop", names(1, 2, 5, 6)), (SCHEDULE, names(1, 2, 5, 6)), (SCHEDULE, NEW)]:
        assert runs(copy).converge(generated(listed))["verdict"] == "whole", (copy, listed)


def test_node_that_only_one_copy_saw_and_that_is_gone_is_no_disagreement(tmp_path):
    runs = Copies(tmp_path)
    runs(SCHEDULE).converge(OLD)
    for later in (OLD, OLD | names(5)):
        runs("laptop").converge(generated(later | names(9)))
        assert runs(SCHEDULE).converge(generated(later))["verdict"] == "whole"


@pytest.mark.parametrize("meanwhile", [[OLD], [OLD | names(5), OLD], [OLD | names(5)]])
def test_node_that_joins_late_is_kept_although_the_schedule_ran_while_it_was_down(tmp_path, meanwhile):
    runs = Copies(tmp_path)
    runs(SCHEDULE).converge(generated(OLD))
    runs("laptop").converge(generated(OLD | names(9)))
    for listed in meanwhile:
        assert runs(SCHEDULE).converge(generated(listed))["verdict"] == "whole"
    stored = runs(SCHEDULE).open_state().store.state.node_lists
    runs(SCHEDULE).converge(generated(listed))
    assert runs(SCHEDULE).open_state().store.state.node_lists == stored

    runs.cluster = Cluster(listed | names(9))  # the application has connected the node by itself
    assert is_behind(runs(SCHEDULE).converge(generated(listed)))
    assert not is_behind(runs(SCHEDULE).converge(generated(listed | names(9))))


def test_edited_old_copy_is_behind_although_the_new_node_is_restarting_or_the_copy_has_never_run(tmp_path):
    runs = Copies(tmp_path)
    runs(SCHEDULE).converge(OLD)
    runs("laptop").converge(OLD | names(9))
    for copy in (SCHEDULE, "a fresh clone"):
        assert is_behind(runs(copy).converge(OLD | names(5)))
    assert not is_behind(runs("a fresh clone").converge(OLD | names(5, 9)))


@pytest.mark.parametrize(
    "newer",
    [
        [Node("kv1", "192.0.2.1"), Node("kv2", "192.0.2.2"), Node("kv3", "192.0.2.4")],
        [Node("one", "192.0.2.1"), Node("two", "192.0.2.2"), Node("four", "192.0.2.4")],
        [Node(f"192.0.2.{one}:2379", f"192.0.2.{one}") for one in (1, 2, 4)],
    ],
)
def test_new_address_or_new_names_supersede_a_list(tmp_path, newer):
    runs, older = Copies(tmp_path), Discovery.complete([Node(f"kv{one}", f"192.0.2.{one}") for one in (1, 2, 3)])
    for copy, listed in ((SCHEDULE, older), ("laptop", Discovery.complete(newer))):
        state = runs(copy).open_state()
        state.copies.is_read_only = False
        state.recorder.record_discovery(listed)
    assert "kv3" in runs(SCHEDULE).open_state().copies.find_superseded(older).dropped


def test_copies_never_disagree_about_the_same_dns_name(tmp_path):
    runs = Copies(tmp_path, strategy="dns", config={"query": "a.example.net", "node_basename": "app"})
    for copy, listed in [(SCHEDULE, OLD), ("laptop", OLD | NEW), (SCHEDULE, OLD), ("laptop", NEW)]:
        result = runs(copy).converge(listed)
        assert (is_behind(result), warns_of_schedule(result)) == (False, False)
    assert len(runs.open_state().store.state.node_lists) == 1


def test_old_copy_that_queries_another_dns_name_is_behind_while_its_answers_change(tmp_path):
    old, new = (
        Copies(tmp_path, strategy="dns", config={"query": f"{one}.example.net", "node_basename": "app"}) for one in "ab"
    )
    new.folder, new.cluster, new.clock = (
        old.folder,
        old.cluster,
        old.clock,
    )  # as in Kubernetes, where the name is the key
    old(SCHEDULE).converge(OLD)
    assert warns_of_schedule(new("laptop").converge(OLD | NEW))
    assert is_behind(old(SCHEDULE).converge(OLD))
    assert is_behind(old(SCHEDULE).converge(names(1, 2, 5)))


def test_checkout_may_go_back_to_its_earlier_dns_name(tmp_path):
    old, new = (
        Copies(tmp_path, strategy="dns", config={"query": f"{one}.example.net", "node_basename": "app"}) for one in "ab"
    )
    new.folder, new.cluster, new.clock = old.folder, old.cluster, old.clock
    old("laptop").converge(OLD)
    new("laptop").converge(OLD | NEW)
    assert is_behind(old("colleague").inspect(OLD))
    assert not is_behind(old("laptop").converge(OLD))


def test_two_clusters_whose_topologies_have_one_name_do_not_disagree(tmp_path):
    runs = Copies(tmp_path)
    for copy, listed in [(SCHEDULE, OLD), ("staging", names(5, 6))] * 2:
        result = runs(copy).converge(listed)
        assert (result["verdict"], warns_of_schedule(result)) == ("whole", False)


def test_schedule_is_still_behind_after_many_changes_by_hand(copies):
    for number in range(10, 50):
        copies(f"checkout {number}").converge(NEW | names(*range(9, number)))
    assert len(copies.open_state().store.state.node_lists) == 16
    assert is_behind(copies(SCHEDULE).converge(OLD))


def test_old_copy_neither_forgets_the_new_broker_nor_adds_the_old_one_back(tmp_path, monkeypatch):
    cluster = SimulatedRabbitMQ(1, tmp_path, monkeypatch)
    cluster.policy = {"absent_for": 0}
    old = list(cluster.listed)
    assert cluster.run(SCHEDULE)["verdict"] == "whole"
    cluster.replace(old[-1])
    new = list(cluster.listed)
    assert cluster.run("laptop")["verdict"] == "whole"
    cluster.kill(new[-1])
    cluster.wipe(old[-1])
    old[-1].is_running, cluster.listed = True, old
    for listed in (Discovery.complete, lambda nodes: Discovery.partial(nodes, ["a file is empty"])):
        monkeypatch.setattr(Discovery, "complete", listed)
        result = cluster.run(SCHEDULE)
        assert is_behind(result)
        assert refusals(result) == {old[-1].name: "superseded", new[-1].name: "superseded"}
        assert cluster.members == {one.name for one in new}


def test_broker_that_an_operator_has_removed_after_a_refused_run_is_not_added_back(tmp_path, monkeypatch):
    cluster = SimulatedRabbitMQ(1, tmp_path, monkeypatch)
    cluster.policy = {"absent_for": 0, "max_prune": "0"}
    old = list(cluster.listed)
    cluster.run(SCHEDULE, is_schedule=True)
    cluster.listed = old[:-1]
    assert not cluster.run("laptop")["changed"]
    cluster.listed = old
    assert cluster.run(SCHEDULE, is_schedule=True)["verdict"] == "whole"
    cluster._remove(old[-1])
    cluster.wipe(old[-1])
    old[-1].is_running = True
    assert refusals(cluster.run(SCHEDULE, is_schedule=True)) == {old[-1].name: "superseded"}


def test_schedule_keeps_the_node_of_an_unapplied_list_that_another_list_has_replaced(tmp_path):
    runs = Copies(tmp_path, policy=NO_GUESTS)
    runs(SCHEDULE).converge(OLD)
    runs("laptop").converge(OLD | names(9))
    for copy in ("laptop", SCHEDULE):
        assert runs(copy).converge(OLD | names(5))["verdict"] == "whole"
    runs.cluster = Cluster(OLD | names(5, 9))
    assert refusals(runs(SCHEDULE).converge(OLD | names(5))) == {name(9): "never_listed"}


def advice_on_schedule(result) -> str:
    (warning,) = [one for one in result["findings"] if one["code"] == "schedule_behind"]
    return warning["remedy"]


def joins_by_itself(runs: Copies, number: int) -> None:
    runs.cluster.complete(OLD | names(number))


@pytest.mark.parametrize("preview", ["status", "check mode", "none"])
def test_schedule_keeps_a_member_that_no_list_had(tmp_path, preview):
    runs, grown = Copies(tmp_path, policy=NO_GUESTS), names(1, 2, 3, 4)
    runs(SCHEDULE).converge(OLD)
    joins_by_itself(runs, 4)
    if preview != "none":
        result = runs("laptop").inspect(grown) if preview == "status" else runs("laptop").converge(grown, check=True)
        assert f"it keeps each new member that it has seen running ({name(4)})" in advice_on_schedule(result)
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


def test_warning_names_the_node_that_the_schedule_may_remove_because_an_earlier_list_had_it(tmp_path):
    runs, grown = Copies(tmp_path), names(1, 2, 3, 4)
    runs(SCHEDULE).converge(grown)
    for copy in (SCHEDULE, "laptop"):
        runs(copy).converge(OLD)
    runs.forget_evictions()  # this driver cannot see that a node is new
    joins_by_itself(runs, 4)
    assert f"it may remove {name(4)}." in advice_on_schedule(runs("laptop").inspect(grown))
    assert pruned(runs(SCHEDULE).converge(OLD)) == [name(4)]


def test_warning_promises_no_removal_only_if_the_schedule_is_behind(copies):
    assert "it removes no member" in advice_on_schedule(copies("laptop").inspect(NEW))
    assert pruned(copies(SCHEDULE).converge(OLD)) == []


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
            return identify_copy(path, False).key

    schedule, awx = {SCHEDULE_VARIABLE: "selfheal"}, {"AWX_HOST": "awx", "INVENTORY_ID": "1", "JOB_ID": "1"}
    pod = {**schedule, "KUBERNETES_SERVICE_HOST": "api"}
    assert key(**pod) == key(host="two", **pod)
    assert key(**awx) == key(host="two", **{**awx, "JOB_ID": "2"})
    keys = [key(), key("/b/prod.cluster.yml"), key(host="two"), key(**schedule), key(**pod), key(**awx)]
    keys += [key(**schedule, **{ORIGIN_VARIABLE: "colleague"}), key(**{**awx, "INVENTORY_ID": "2"})]
    keys += [identify_copy("/a/prod.cluster.yml", False, loops).key for loops in (False, True)]
    assert len(set(keys)) == len(keys)


def test_node_that_is_back_by_itself_stays_although_an_old_copy_lists_it(tmp_path) -> None:
    copies = Copies(tmp_path)
    copies(SCHEDULE).converge(OLD)
    assert pruned(copies("laptop").converge(NEW)) == [name(3)]
    copies.cluster.complete(OLD | NEW)
    copies(SCHEDULE).converge(OLD)
    assert refusals(copies("laptop").converge(NEW)) == {name(3): "reconnects"}
