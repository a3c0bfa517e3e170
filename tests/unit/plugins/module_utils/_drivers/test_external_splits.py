# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the driver ``external`` reports about a cluster that is split or has lost its primary, from scripted replies."""

import itertools
import json

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    info_result,
)

from tests.harness.simulation.external import ABSENT
from tests.harness.simulation.runs import refusals

from .test_external_stop_rules import MAJORITY, system

__all__ = ["system"]


def split(system, *parts, has_leader=False):
    """Let each part confirm a list of its own. With a leader, only the first node of a part has the list."""
    (system.without_votes if has_leader else system.without_leader)("".join(sorted("".join(parts))))
    for part in parts:
        members = [system.members[number] for number in part]
        for number in part:
            says = system.says[number] = {"members": members, "unreachable": []}
            if has_leader:
                says.update(leader=part[0], confirmed=number == part[0], members=members if number == part[0] else [])


def output(system):
    return json.dumps(info_result(system.inspect(system.listed)))


@pytest.mark.parametrize("position", [0, 9, 50])
@pytest.mark.parametrize("has_leader", [False, True])
@pytest.mark.parametrize(("larger", "stray"), [("12", "3"), ("23", "1")])
def test_split_names_each_part_and_shows_the_larger(system, larger, stray, has_leader, position):
    split(system, larger, stray, has_leader=has_leader)
    system.says[stray]["position"] = position
    verdict, _line, rows = system.status()
    assert (verdict, [name for name, row in rows.items() if row["State"] != "member"]) == (
        "partitioned",
        [f"n{stray}"],
    )
    assert rows[f"n{stray}"].get("Role") == ("leader" if has_leader else None)
    kind, primary = ("primaries", f", with the primary n{larger[0]}") if has_leader else ("primary components", "")
    assert f"has 2 {kind}: (n{larger[0]}, n{larger[1]}{primary}) and (n{stray}). Each part may" in output(system)
    assert (system.stoppable(**MAJORITY), system.reasons(f"n{stray}")) == ("", ["partitioned"])
    system.operations = ["add", "remove", "settle"]
    assert (system.converge(larger[0] + stray)["verdict"], system.requests) == ("partitioned", [])


def test_replica_in_a_split_cluster_is_read_again_before_it_counts_as_behind(system, monkeypatch):
    split(system, "12", "3", has_leader=True)
    read, positions = system.read, itertools.count()
    monkeypatch.setattr(system, "read", lambda one: {**read(one), "position": next(positions) - (one == "2") * 2})
    assert system.status()[2]["n2"]["Caught up"] == "yes"


@pytest.mark.parametrize(
    ("cluster", "name", "verdict"),
    [("d", "shop", "partitioned"), ("d", "other", "not_whole"), ("c", "other", "not_whole")],
)
def test_cluster_name_decides_between_a_split_and_separate_clusters(system, cluster, name, verdict):
    split(system, "12", "3")
    system.common["cluster_name"] = "shop"
    system.says["3"].update(cluster=cluster, cluster_name=name)
    result = system.converge("123")
    assert (result["verdict"], result["changed"]) == (verdict, False)
    assert ("belongs to another cluster (other)" in output(system)) == (name == "other")


@pytest.mark.parametrize("renewed", ["1", "2"])
def test_split_in_halves_with_different_ids_does_not_replace_the_known_cluster(system, renewed):
    split(system, "1", "2")
    system.common["cluster_name"] = "shop"
    system.says[renewed]["cluster"] = "d"
    assert system.converge("12")["verdict"] == "partitioned"
    system.says.clear()
    assert system.converge("12")["verdict"] == "whole"


@pytest.mark.parametrize("stray", ["1", "3"])
def test_cluster_id_of_a_stray_server_with_a_members_id_is_not_stored(system, monkeypatch, stray):
    kept = "123".replace(stray, "")
    system.without_leader(kept)
    system.common["cluster_name"] = "shop"
    read, system.listed = system.read, "123"
    alone = {"cluster": "d", "run_id": "other", "members": [system.members[kept[0]]]}
    monkeypatch.setattr(system, "read", lambda one: {**read(kept[0]), **alone} if one == stray else read(one))
    assert system.converge("123")["verdict"] == "partitioned"
    assert system.converge(kept)["verdict"] == "whole"


@pytest.mark.parametrize(("run_id", "advice"), [("3", "list each server once"), ("copy", "are different servers")])
def test_server_that_is_listed_twice_is_not_taken_for_a_copy(system, monkeypatch, run_id, advice):
    read, system.listed = system.read, "1234"
    monkeypatch.setattr(system, "read", lambda one: {**read("3"), "run_id": run_id} if one == "4" else read(one))
    assert advice in system.converge("1234")["unreachable_nodes"]["n4"]
    assert bool(system.stoppable()) == (run_id == "3")


@pytest.mark.parametrize(("max_failures", "tolerance"), [(None, 2), (0, 0), (1, 1), (3, 2)])
def test_program_can_only_lower_the_tolerance(system, max_failures, tolerance):
    system.without_votes("123", max_failures=max_failures)
    assert system.converge("123")["table"]["tolerance"] == tolerance


def test_split_into_three_names_all_parts(system):
    split(system, "1", "234", "56")
    assert "3 primary components: (n2, n3, n4) and (n5, n6) and (n1)" in output(system)


def test_unresponsive_member_of_the_smaller_part_may_not_stop(system):
    split(system, "123", "45")
    system.dead.add("5")
    assert system.stoppable(**MAJORITY) == ""


def test_part_that_is_behind_stays_blocked_while_the_larger_part_does_not_respond(system, monkeypatch):
    split(system, "123", "45")
    system.says["4"]["position"] = system.says["5"]["position"] = 0
    system.converge("12345")
    read = system.read
    monkeypatch.setattr(system, "read", lambda one: read(one) if one in "45" else {"protocol": 1, "error": "timeout"})
    assert system.converge("12345")["verdict"] == "partitioned"


@pytest.mark.parametrize("restarted", ["n1", "n2"])
def test_node_that_returns_as_its_own_primary_is_reported_as_a_split(system, restarted):
    system.without_votes("12")
    system.maintain(restarted)
    split(system, "1", "2", has_leader=True)
    with pytest.raises(RoundAborted, match=r"is not back.*has 2 primaries"):
        system.maintain(restarted, begin=False)


def test_node_outside_the_list_shows_the_problems_of_the_program(system):
    split(system, "12", "3")
    system.says["3"].update(confirmed=False, problems=["it is outside the primary component"])
    text = "have no link to the node. The program reports: it is outside the primary component. Check"
    assert (text in output(system), refusals(system.converge("123"))) == (True, {"n3": "no_answer"})
    with pytest.raises(RoundAborted, match=text):
        system.maintain("n3", begin=False)


@pytest.mark.parametrize(("min_copies", "advice"), [(1, "its primary 1"), (ABSENT, "the voting members")])
def test_replicas_of_a_stopped_primary_show_the_problems_of_the_program(system, min_copies, advice):
    system.without_votes("123", members=[], unreachable=ABSENT, problems=["its link is down"], min_copies=min_copies)
    system.dead.add("1")
    with pytest.raises(RoundAborted, match=r"The program reports: its link is down\. Keep its data") as error:
        system.inspect("123")
    why = str(error.value)
    assert (advice in why, "quorum" in why) == (True, min_copies is ABSENT)


def test_lag_in_a_system_without_a_leader_names_no_leader(system):
    system.without_leader("123")
    system.says["2"] = {"position": 8}
    with pytest.raises(RoundAborted, match="has not reached the position of the other members"):
        system.maintain("n2", begin=False)
