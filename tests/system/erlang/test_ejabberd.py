# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of the ejabberd driver on real ejabberd nodes.

Each test that uses ``three_members`` must restore it: three connected members that all have the user alice.
"""

import asyncio
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common import polling
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.registry import create_driver
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import Action
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge, inspect_cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import COOKIE, beams
from tests.harness.erlang.clusters import clear_link_events, heal, lost_links, topology
from tests.harness.erlang.ejabberd import Ejabberd, ejabberds, partition, wait_down
from tests.harness.loopback import free_port
from tests.harness.outcomes import problem_of
from tests.harness.rolling import maintain_once
from tests.harness.timers import age_timers
from tests.harness.waiting import wait_until

DRIVER: dict[str, Any] = {"driver": "ejabberd"}


def converge_to(nodes: Sequence[Ejabberd], policy: dict[str, Any] | None = None, **options: Any) -> dict[str, Any]:
    """Run ``membership`` once with exactly these nodes as the desired nodes."""
    options.setdefault("driver", "ejabberd")
    policy = {"scope": ["ejabberd@*"], **(policy or {})}
    return heal([node.name for node in nodes], nodes[0].port, policy=policy, **options)


def outcome(result: dict[str, Any]) -> tuple[bool, bool, dict[str, str]]:
    return result["changed"], result["converged"], {line["node"]: line["reason"] for line in result["refused"]}


def whole(nodes: Sequence[Ejabberd]) -> bool:
    everyone = {node.name for node in nodes}
    return all(node.known() == node.running() == everyone for node in nodes)


@pytest.fixture(scope="module")
def three_members() -> Iterator[list[Ejabberd]]:
    with ejabberds(3) as nodes:
        nodes[1].register("alice")
        predicted = converge_to(nodes[:2], check=True)
        assert not any(len(node.known()) > 1 for node in nodes), "check mode changes nothing"
        result = converge_to(nodes[:2])
        assert outcome(result) == (True, True, {})
        assert predicted["connected"] == result["connected"]
        assert predicted["diff"]["after"] == result["diff"]["after"]
        # The empty node joins the node with data, even though that node is not first by name.
        assert result["connected"] == [{"observer": nodes[1].name, "node": nodes[0].name}]
        assert whole(nodes[:2])
        assert nodes[0].has("alice")
        assert outcome(converge_to(nodes)) == (True, True, {})
        assert whole(nodes)
        yield nodes


@pytest.fixture(autouse=True)
def assert_cluster_restored(request: pytest.FixtureRequest) -> Iterator[None]:
    yield
    if "three_members" in request.fixturenames:
        nodes = request.getfixturevalue("three_members")
        assert whole(nodes)
        assert all(node.has("alice") for node in nodes)


def test_fresh_nodes_form_a_cluster_and_a_second_run_changes_nothing(
    three_members: list[Ejabberd], ansible: Ansible
) -> None:
    result = ansible.module(
        "selfheal.cluster.membership",
        strategy="static",
        config={"nodes": [node.name for node in three_members]},
        driver="ejabberd",
        driver_config={"cookie": COOKIE, "port": three_members[0].port},
    )
    assert outcome(result) == (False, True, {})
    assert result["islands"] == [sorted(node.name for node in three_members)]


@pytest.mark.long
def test_maintenance_ends_only_after_the_member_is_running_again(three_members: list[Ejabberd], tmp_path: Path) -> None:
    *others, member = three_members
    chat = topology([node.name for node in three_members], member.port, **DRIVER)
    assert maintain_once(chat, tmp_path, MaintenanceRequest(member.name, True, 60)).get("operations") == ["record"]
    member.kill()
    early = maintain_once(chat, tmp_path, MaintenanceRequest(member.name, False, 1))
    member.start()
    assert member.name in early["msg"]
    assert maintain_once(chat, tmp_path, MaintenanceRequest(member.name, False, 60)).get("operations") == ["clear"]
    assert all(member.name in node.running() for node in others)


def test_a_failed_discovery_changes_nothing(three_members: list[Ejabberd]) -> None:
    failing = parse_topology(
        {
            "strategy": "dns",
            "config": {
                "query": "chat.test",
                "node_basename": "ejabberd",
                "nameservers": ["127.0.0.1"],
                "port": free_port("127.0.0.1"),
                "timeout": 1,
            },
            "driver": "ejabberd",
            "driver_config": {"cookie": COOKIE, "port": three_members[0].port},
            "policy": {"prune_live": True, "max_prune": "100%"},
        }
    )
    with pytest.raises(RoundError, match="discovery failed, so nothing was changed"):
        converge(failing, False, 5)


@pytest.mark.long
def test_live_member_is_pruned_only_with_prune_live(three_members: list[Ejabberd]) -> None:
    *staying, stray = three_members
    assert outcome(converge_to(staying)) == (False, False, {stray.name: "prune_live"})
    assert whole(three_members)
    result = converge_to(staying, {"prune_live": True})
    assert outcome(result) == (True, True, {})
    assert result["pruned"] == [{"observer": stray.name, "node": stray.name}]
    assert whole(staying)
    assert stray.beam.process.wait(60) == 0
    stray.start()
    assert stray.known() == {stray.name}, "its database was deleted"
    problems = asyncio.run(_join_concurrently(stray, staying, 2))
    assert sum(problem is None for problem in problems) == 1, "it is not emptied twice"
    assert any(problem and "nothing was done" in problem for problem in problems)


async def _join_concurrently(node: Ejabberd, members: Sequence[Ejabberd], count: int) -> list[str | None]:
    """Join ``node`` to the first member in ``count`` concurrent runs, and return each run's error or None."""
    nodes = [Node(one.name) for one in (*members, node)]
    action = Action("connect", node.name, "missing", members[0].name)

    async def run() -> str | None:
        driver = create_driver(topology([one.name for one in nodes], node.port, **DRIVER))
        try:
            await driver.observe(nodes, lambda name: True)
            return await problem_of(driver, action, nodes)
        finally:
            await driver.close()

    return await asyncio.gather(*(run() for _run in range(count)))


def test_dead_member_is_kept_while_discovered_and_then_removed_from_all_members(three_members: list[Ejabberd]) -> None:
    """A dead node stays in the schema. If it restarts with its old database it rejoins, and the run warns of that."""
    *staying, dead = three_members
    dead.kill()
    wait_down(staying, dead)
    result = converge_to(three_members)
    assert outcome(result) == (False, False, {})
    assert [one["name"] for one in result["nodes"] if one["state"] == "down"] == [dead.name]
    assert all(dead.name in node.known() for node in staying)
    predicted = converge_to(staying, check=True)
    result = converge_to(staying)
    assert outcome(result) == (True, True, {})
    assert result["pruned"] == predicted["pruned"] == [{"observer": staying[0].name, "node": dead.name}]
    assert whole(staying)
    (left,) = (event for event in result["events"] if event["event"] == "left")
    assert "Delete the member's database" in left["reason"]
    assert any(dead.name in warning and "Delete the member's database" in warning for warning in result["warnings"])
    dead.start()
    wait_until(lambda: whole(three_members), 20, "the member to be back, by itself")
    assert outcome(converge_to(three_members)) == (False, True, {})


@pytest.mark.long
def test_dead_member_with_the_only_replica_of_a_table_is_kept(three_members: list[Ejabberd]) -> None:
    """For example, the table of a module that only this node has enabled. RAM tables are lost already."""
    *staying, dead = three_members
    for table, kind in (("archive", "disc_copies"), ("presence", "ram_copies")):
        made = dead.beam.eval(f"mnesia:create_table({table}, [{{{kind}, [node()]}}])")
        assert made == "{atomic,ok}"
    dead.kill()
    wait_down(staying, dead)
    result = converge_to(staying)
    assert outcome(result) == (False, False, {dead.name: "last_copy"})
    assert any("too few, of table:archive" in warning for warning in result["warnings"])
    result = converge_to(staying, {"accept_loss": ["table:archive"]})
    assert outcome(result) == (True, True, {})
    assert whole(staying)
    dead.start(wiped=True)
    assert outcome(converge_to(three_members)) == (True, True, {})


@pytest.mark.long
def test_live_member_with_the_only_replica_of_a_table_is_kept(three_members: list[Ejabberd], tmp_path: Path) -> None:
    *staying, stray = three_members
    assert stray.beam.eval("mnesia:create_table(archive, [{disc_copies, [node()]}])") == "{atomic,ok}"
    stray.beam.eval("mnesia:dirty_write({archive, 1, 2})")
    chat = topology([node.name for node in three_members], stray.port, **DRIVER)
    stops = (
        maintain_once(chat, tmp_path, MaintenanceRequest(one.name, True, check_mode=True)) for one in three_members
    )
    assert ["table:archive will be unavailable" in str(one["warnings"]) for one in stops] == [False, False, True]
    result = converge_to(staying, {"prune_live": True})
    assert outcome(result) == (False, False, {stray.name: "last_copy"})
    assert any("too few, of table:archive" in warning for warning in result["warnings"])
    result = converge_to(staying, {"prune_live": True, "accept_loss": ["table:archive"]})
    assert outcome(result) == (True, True, {})
    assert whole(staying)
    assert stray.beam.process.wait(60) == 0
    stray.start()
    assert outcome(converge_to(three_members)) == (True, True, {})


@pytest.mark.long
def test_a_member_that_lost_its_database_joins_again_unless_it_holds_new_data(three_members: list[Ejabberd]) -> None:
    lost, *others = three_members
    lost.kill()
    wait_down(others, lost)
    lost.start(wiped=True)
    lost.register("bob")
    result = converge_to(three_members)
    assert outcome(result) == (False, False, {lost.name: "data"})
    assert any("passwd" in warning and lost.name in warning for warning in result["warnings"])
    lost.remove("bob")
    result = converge_to(three_members)
    assert outcome(result) == (True, True, {})
    assert [line["node"] for line in result["connected"]] == [lost.name]


@pytest.mark.long
def test_no_node_joins_or_is_removed_during_a_partition(
    three_members: list[Ejabberd], monkeypatch: pytest.MonkeyPatch
) -> None:
    """After a lost connection each node runs alone and reports the others as down, even one that we cannot query."""
    monkeypatch.setattr(polling, "UNCHANGED_TIMEOUT", 0.5)
    one, other, third = three_members
    partition(three_members)
    everyone = {node.name: "partitioned" for node in three_members}
    result = converge_to(three_members)
    assert outcome(result) == (False, False, everyone)
    assert list(map(len, result["islands"])) == [1, 1, 1]
    assert any("disagree about which members" in warning for warning in result["warnings"])
    links = [node.beam for node in three_members]
    clear_link_events(links)
    # The links alone show one mesh with an unlisted node.
    changed, _converged, refused = outcome(converge_to([one, other], driver="erlang"))
    assert (changed, refused[third.name]) == (False, "other_membership")
    third.beam.eval("erlang:set_cookie(node(), another)")
    result = converge_to([one, other])
    assert (outcome(result), list(result["unreachable_nodes"])) == ((False, False, everyone), [third.name])
    assert lost_links(links) == {}
    assert all(len(node.known()) == 3 for node in three_members)
    for node in (other, third):
        node.kill()
    for node in (other, third):
        node.start()
    wait_until(lambda: whole(three_members), 20, "the cluster to recover after restarting all but one node")
    assert outcome(converge_to(three_members)) == (False, True, {})


@pytest.fixture(scope="module")
def empty_nodes() -> Iterator[list[Ejabberd]]:
    """Four empty, unconnected nodes. The last test that uses them joins them into clusters."""
    with ejabberds(4) as nodes:
        yield nodes


@pytest.mark.long
def test_failed_join_to_a_stopped_member_leaves_the_new_node_unchanged(empty_nodes: list[Ejabberd]) -> None:
    newcomer, stopped = empty_nodes[:2]
    stopped.beam.eval("application:stop(ejabberd)")
    (problem,) = asyncio.run(_join_concurrently(newcomer, [stopped], 1))
    assert f"ejabberd is not running on {stopped.name}" in str(problem)
    assert newcomer.known() == newcomer.running() == {newcomer.name}
    result = converge_to([newcomer, stopped])
    assert (result["changed"], list(result["unreachable_nodes"])) == (False, [stopped.name])
    stopped.beam.eval("application:start(ejabberd)")


@pytest.mark.long
def test_separate_clusters_are_not_merged(empty_nodes: list[Ejabberd]) -> None:
    one, other = empty_nodes[0], empty_nodes[2]
    one.register("alice")
    other.register("bob")
    assert outcome(converge_to([one, other])) == (False, False, {one.name: "split", other.name: "split"})
    assert converge_to(empty_nodes[:2])["converged"]
    assert converge_to(empty_nodes[2:])["converged"]
    assert outcome(converge_to(empty_nodes)) == (False, False, {node.name: "split" for node in empty_nodes})
    for side, user in ((empty_nodes[:2], "alice"), (empty_nodes[2:], "bob")):
        assert whole(side)
        assert all(node.has(user) for node in side)


@pytest.mark.long
def test_custom_functions_list_and_remove_ejabberd_members(three_members: list[Ejabberd]) -> None:
    custom: dict[str, Any] = {
        "driver": "erlang",
        "list_nodes": ["ejabberd_cluster", "get_nodes", []],
        "disconnect": ["ejabberd_cluster", "leave", []],
    }
    assert outcome(converge_to(three_members, **custom)) == (False, True, {})
    *staying, stray = three_members
    assert outcome(converge_to(staying, **custom)) == (False, False, {stray.name: "prune_live"})
    result = converge_to(staying, {"prune_live": True}, **custom)
    assert outcome(result) == (True, True, {})
    assert {line["observer"] for line in result["pruned"]} == {node.name for node in staying}
    names = {node.name for node in staying}
    assert all(node.running() == names for node in staying)
    stray.beam.process.wait(60)
    # With ejabberd 26.07 it has kept its database, and is a member again.
    stray.start()
    assert converge_to(three_members)["converged"]


@pytest.mark.long
def test_missing_custom_function_is_reported_with_name_arity_and_option(three_members: list[Ejabberd]) -> None:
    *staying, stray = three_members
    custom = {"driver": "erlang", "list_nodes": ["ejabberd_cluster", "get_nodes", []]}
    result = converge_to(staying, {"prune_live": True}, disconnect=["ejabberd_cluster", "part", ["now"]], **custom)
    assert result["changed"] is False
    warning = next(warning for warning in result["warnings"] if f"{stray.name} was not pruned" in warning)
    assert "has no function ejabberd_cluster:part/2 (option `disconnect`)" in warning


def test_node_without_ejabberd_is_reported() -> None:
    with beams(1) as nodes, pytest.raises(RoundError, match=f"ejabberd is not running on {nodes[0].name}"):
        heal(nodes, **DRIVER)


@pytest.mark.long
def test_unready_node_that_stays_alone_ends_whole_after_ten_minutes(tmp_path: Path) -> None:
    with ejabberds(2) as nodes:
        outsider, member = nodes
        chat = topology([{"name": outsider.name, "state": "not_ready"}, member.name], member.port, **DRIVER)
        assert converge(chat, False, 5, state=open_state(chat, str(tmp_path))).values["verdict"] == "whole"
        for seconds, verdict in ((500, "whole"), (100, "not_whole")):
            age_timers(tmp_path, seconds)
            result = inspect_cluster(chat, state=open_state(chat, str(tmp_path))).values
            assert result["verdict"] == verdict
        (apart,) = (one for one in result["nodes"] if one["state"] == "apart")
        assert (apart["name"], "config.include_not_ready" in apart["problem"]["message"]) == (outsider.name, True)
        assert inspect_cluster(chat).values["verdict"] == "whole", "without a state, nothing is timed"
        chat = topology([outsider.name, member.name], member.port, **DRIVER)
        assert converge(chat, False, 5, state=open_state(chat, str(tmp_path))).values["verdict"] == "whole"
        assert whole(nodes)
