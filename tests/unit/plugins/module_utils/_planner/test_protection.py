# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""``policy.protect`` finds a member by its inventory name, and an entry holds only what it can mean."""

from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.policy_options import parse_policy
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.protection import (
    find_unplaced,
    is_protected,
    matches_any,
    with_placed_entries,
)

from tests.harness.planner import plan
from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs, RunsWithMemory, RunsWithoutGuests, pruned, refusals

from .plans import IRREVERSIBLE, discovered, mesh, name, names, seen_down

FOUR = names(1, 2, 3, 4)


def hosts(*numbers, form="web{}"):
    return Discovery.complete([Node(name(one), attributes={"inventory_hostname": form.format(one)}) for one in numbers])


def protecting(tmp_path, cluster, *entries, **options):
    return RunsWithoutGuests(tmp_path, cluster, policy={"protect": list(entries), "max_prune": "100%"}, **options)


@pytest.mark.parametrize(("form", "entry"), [("web{}", "web3"), ("web{}.example.net", "WEB3"), ("web{}", "w*3")])
def test_one_edit_may_delete_a_host_and_protect_it(tmp_path, form, entry):
    cluster = Cluster(FOUR)
    Runs(tmp_path, cluster).inspect(hosts(1, 2, 3, 4, form=form))
    for _run in range(2):
        result = protecting(tmp_path, cluster, entry).converge(hosts(1, 2, form=form))
        assert (result["verdict"], result["members"]) == ("whole", sorted(names(1, 2, 3)))


def test_inventory_name_lasts_while_its_node_is_a_member_or_is_protected(tmp_path):
    runs = protecting(tmp_path, Cluster(names(1, 2)), "web3")
    for listed in (hosts(1, 2, 3, 4), hosts(), hosts(1)):
        runs.inspect(listed)
    assert runs.open_state().store.state.aliases.keys() == {"web1", "web2", "web3"}


def test_host_that_moves_no_longer_protects_its_old_node(tmp_path):
    runs = protecting(tmp_path, Cluster(FOUR), "web3")
    runs.converge(hosts(1, 2, 3))
    runs.cluster.complete(names(1, 2, 3, 5))
    runs.cluster.alive.add(name(5))
    moved = Discovery.complete([*hosts(1, 2).nodes, *hosts(5, form="web3").nodes])
    assert pruned(runs.converge(moved)) == [name(3)]


def test_unknown_name_keeps_each_running_member_until_a_person_names_it(tmp_path):
    cluster = Cluster(FOUR)
    result = protecting(tmp_path, cluster, "web1", "web4").converge(hosts(1, 2, 3))
    assert (refusals(result), result["removable"]) == ({name(4): "unplaced"}, [name(4)])
    assert "has web4, which" in result["refusal_causes"][0]["detail"]
    assert pruned(protecting(tmp_path, cluster, "web4", remove=[name(4)]).converge(hosts(1, 2, 3))) == [name(4)]


@pytest.mark.parametrize(
    ("entry", "was_listed", "stays"), [("web[34]", False, True), ("web[23]", True, False), ("web3", False, False)]
)
def test_wildcard_may_also_mean_a_host_that_no_run_has_seen(tmp_path, entry, was_listed, stays):
    runs = protecting(tmp_path, Cluster(FOUR), entry)
    if was_listed:
        runs.inspect(hosts(1, 2, 3, 4))
    assert pruned(runs.converge(hosts(1, 2, 3))) == ([] if stays else [name(4)])


def test_unknown_name_keeps_no_dead_member():
    policy = parse_policy({"scope": ["*"], "confirmations": 1, "protect": ["web9"]}, {})
    assert plan(discovered(1, 2, 3), seen_down(mesh((1, 2, 3, 4)), 4), policy, IRREVERSIBLE).prunes


@pytest.mark.parametrize(
    "entry", ["app@web9", "*@web*", "10.9.9.9", "10.9.9.9:2379", "10.9.*", "fd00::9", "8e9e05c52164694d", "web1"]
)
def test_entry_that_cannot_mean_the_member_blocks_nothing(tmp_path, entry):
    assert pruned(protecting(tmp_path, Cluster(FOUR), entry).converge(hosts(1, 2, 3))) == [name(4)]


@pytest.mark.parametrize(("listed", "unplaced"), [(["a", "b"], ()), (["a", "b@h"], ("d",)), ([], ("d",))])
def test_bare_name_is_a_full_name_among_nodes_that_have_such_names(listed, unplaced):
    assert find_unplaced(["d"], {}, Discovery.complete([Node(one) for one in listed])) == unplaced


def test_first_number_of_an_address_is_no_host_name():
    assert not matches_any(["10"], ["app@10.0.0.1"])


def test_inventory_name_protects_a_stopped_member_of_an_embedded_database():
    observation, policy = mesh((1, 2)), parse_policy({"protect": ["web3"]}, {})
    views = {**observation.views, name(1): replace(observation.views[name(1)], table=Mock())}
    placed = with_placed_entries(policy, hosts(1, 2), replace(observation, views=views), {"web3": names(3)}, {})
    assert is_protected(name(3), placed)


@pytest.mark.parametrize("is_listed", [True, False])
def test_name_of_a_node_that_has_gone_blocks_nothing(tmp_path, is_listed):
    runs = protecting(tmp_path, Cluster([*FOUR, "app@console"]), "console")
    runs.converge([*FOUR, *["app@console"] * is_listed])
    runs.cluster.isolate("app@console")
    assert pruned(runs.converge(names(1, 2, 3))) == [name(4)]


@pytest.mark.parametrize(
    ("topology", "node", "fate"),
    [
        ("store", Node("db@10.9.9.9", attributes={"inventory_hostname": "db1"}), "pruned"),
        ("store", Node("db@db1"), "pruned"),
        ("store", Node("db@10.9.9.9", "db1"), "pruned"),
        ("store", Node("db@db1", name(4).partition("@")[2]), "protected"),
        ("store", Node("db@db2"), "unplaced"),
        ("chat", Node("db@db1"), "unplaced"),
        ("chat", Node("db@db1", name(4).partition("@")[2]), "protected"),
    ],
)
def test_host_of_another_topology_keeps_only_the_members_on_that_host(tmp_path, topology, node, fate):
    other = Runs(tmp_path, Cluster([node.name]), topology=topology, policy={"scope": ["db@*"]})
    other.inspect(Discovery.complete([node]))
    result = protecting(tmp_path, Cluster(FOUR), "db1").converge(hosts(1, 2, 3))
    assert ("pruned" if pruned(result) else refusals(result).get(name(4), "protected")) == fate


def test_only_the_matching_hosts_of_other_topologies_are_stored_and_only_when_needed(tmp_path):
    Runs(tmp_path, Cluster(names(7, 8, 9)), topology="store").inspect(hosts(7, 8, 9, form="db{}"))
    runs = protecting(tmp_path, Cluster(FOUR), "db7", "db8")
    damaged = runs.folder.with_name("damaged-0123456789ab")
    damaged.mkdir(mode=0o700)
    (damaged / "state.json").touch(mode=0o600)
    runs.inspect(FOUR)
    assert runs.open_state().store.state.aliases == {}
    runs.inspect(names(1, 2, 3))
    assert runs.open_state().store.state.aliases == {"db7": {"10.0.0.7"}, "db8": {"10.0.0.8"}}


def test_unknown_name_keeps_a_running_member_without_a_state():
    runs = RunsWithMemory("false", Cluster(FOUR), policy={"protect": ["web4"], "prune_live": True})
    assert refusals(runs.converge(hosts(1, 2, 3))) == {name(4): "unplaced"}
