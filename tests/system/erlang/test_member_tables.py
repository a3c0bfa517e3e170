# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the erlang driver does not change the links of nodes with a member table: RabbitMQ, or a shared Mnesia.

The tests share two RabbitMQ nodes. Those with the fixture ``unclustered`` run first and leave them unclustered. Those
with ``two`` leave them as one cluster, except the last, which leaves them partitioned.
"""

import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.table_systems import RABBITMQ

from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import COOKIE, Beam, beam, beams, is_whole, join, wait_whole
from tests.harness.erlang.clusters import NO_GUESTS, heal, lost_links, run_once, topology
from tests.harness.erlang.rabbitmq import Rabbit, cluster, part, rabbits
from tests.harness.loopback import loopback_addresses
from tests.harness.messages import mentions
from tests.harness.waiting import wait_until

MESH_ONLY: dict[str, Any] = {"driver_config": {"mesh_only": True}}
FENCE: dict[str, Any] = {"policy": {"fence": True}}

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def unclustered() -> Iterator[list[Rabbit]]:
    with rabbits(2) as nodes:
        yield nodes


@pytest.fixture(scope="module")
def two(unclustered: list[Rabbit]) -> list[Rabbit]:
    cluster(unclustered)
    return unclustered


def refused(result: dict[str, Any]) -> set[tuple[str, str, str]]:
    return {(line["action"], line["node"], line["reason"]) for line in result["refused"]}


def is_unchanged_and_not_converged(result: dict[str, Any]) -> bool:
    return (result["changed"], result["converged"], result["connected"], result["pruned"]) == (False, False, [], [])


def is_unharmed(nodes: Sequence[Rabbit]) -> bool:
    """Return True if the nodes are one cluster and none has ever lost a link."""
    everyone = {node.name for node in nodes}
    tables = all(node.members() == everyone and not node.partitions() for node in nodes)
    return tables and is_whole(nodes) and lost_links(nodes) == {}


def needs_partitions(node: Rabbit) -> None:
    if not node.keeps_mnesia():
        pytest.skip("this RabbitMQ has no partitions")


def test_unclustered_rabbitmq_nodes_are_not_connected(unclustered: list[Rabbit]) -> None:
    one, other = unclustered
    assert not one.peers()
    assert one.members() == {one.name}
    assert is_unchanged_and_not_converged(heal(unclustered, **MESH_ONLY))
    result = heal(unclustered)
    assert is_unchanged_and_not_converged(result)
    assert refused(result) == {("connect", other.name, "other_membership")}
    assert "RabbitMQ keeps its own member table" in result["reasons"][0]
    assert len(result["islands"]) == 2
    assert not one.peers()

    inspected = run_once(topology([node.name for node in unclustered], one.port), inspects=True)
    assert [line["action"] for line in inspected["plan"]] == ["refuse"]
    assert refused(inspected) == refused(result)
    assert f"add unchecked:{one.name} to policy.accept_loss" in str(inspected["ok_to_stop"][one.name]["reasons"])
    accepting = topology([node.name for node in unclustered], one.port, {"accept_loss": [f"unchecked:{one.name}"]})
    assert run_once(accepting, inspects=True)["ok_to_stop"][one.name]["reasons"] == []


def test_erlang_driver_does_not_change_a_mesh_that_contains_a_rabbitmq_node(unclustered: list[Rabbit]) -> None:
    """One node with RabbitMQ is enough to protect the whole mesh, including its missing links."""
    one, other = unclustered
    (address,) = loopback_addresses(1)
    with beam(f"app@{address}", address, port=one.port, connect_all=False) as plain:
        plain.connect(one, other)
        result = heal([*unclustered, plain])
        assert is_unchanged_and_not_converged(result)
        assert {(action, reason) for action, _node, reason in refused(result)} == {("connect", "other_membership")}
        result = heal([plain, one])
        assert refused(result) == {("prune", other.name, "other_membership")}
        assert one.peers() == other.peers() == {plain.name}
        plain.eval("[erlang:disconnect_node(Node) || Node <- nodes()]")


@pytest.mark.parametrize("options", [{}, FENCE, MESH_ONLY], ids=["pruning", "with a fence", "mesh_only"])
def test_unlisted_rabbitmq_member_is_not_disconnected(two: list[Rabbit], options: dict[str, Any]) -> None:
    one, other = two
    for check in (True, False):
        result = heal([one], check=check, **options)
        assert is_unchanged_and_not_converged(result)
        assert refused(result) == {("prune", other.name, "other_membership")}
        assert any("use driver rabbitmq to remove the node" in warning for warning in result["warnings"])
    back = heal(two, **options)
    assert is_unchanged_and_not_converged(back)
    assert refused(back) == set()
    assert len(back["islands"]) == 1
    assert is_unharmed(two)
    assert other.eval("erlang:get_cookie()") == f"'{COOKIE}'"


def test_rabbitmq_member_with_a_hung_global_name_server_keeps_its_connections(two: list[Rabbit]) -> None:
    """``prevent_overlapping_partitions`` is on, as with a RabbitMQ start script from before OTP 25."""
    one, other = two
    (address,) = loopback_addresses(1)
    with beam(f"app@{address}", address, port=one.port) as plain:
        join([one, plain, other])
        prevents = "application:set_env(kernel, prevent_overlapping_partitions, {})"
        other.eval(prevents.format("true"))
        other.eval("sys:suspend(global_name_server)")
        try:
            result = heal([*two, plain], driver_config={"timeout": 3})
        finally:
            other.eval("sys:resume(global_name_server)")
            other.eval(prevents.format("false"))
        assert is_unchanged_and_not_converged(result)
        assert refused(result) == {("connect", other.name, "unsteady")}
        assert lost_links([*two, plain]) == {}
    wait_whole(two)
    for node in two:
        node.forget()
    assert is_unharmed(two)


def test_member_with_stopped_rabbitmq_is_not_disconnected(two: list[Rabbit]) -> None:
    """After stop_app the node reports no partitions, but is still a RabbitMQ member."""
    one, other = two
    other.stop_app()
    try:
        assert refused(heal([one])) == {("prune", other.name, "other_membership")}
        assert refused(heal([other])) == {("prune", one.name, "other_membership")}
    finally:
        other.start_app()
    assert is_unharmed(two)


def test_unresponsive_rabbit_node_monitor_process_is_reported(two: list[Rabbit]) -> None:
    one, _other = two
    needs_partitions(one)
    one.eval("sys:suspend(rabbit_node_monitor)")
    try:
        result = heal(two, driver_config={"timeout": 3})
    finally:
        one.eval("sys:resume(rabbit_node_monitor)")
    assert result["unreachable_nodes"] == {}
    (message,) = result["reasons"][1:]
    assert mentions(message, f"RabbitMQ on {one.name}", "did not report")


def test_rabbitmq_partition_is_reported(two: list[Rabbit], ansible: Ansible) -> None:
    """Erlang reconnects at once, but RabbitMQ stays partitioned."""
    one, other = two
    needs_partitions(one)

    def expected_reports() -> set[str]:
        parted = "RabbitMQ on {} reports that it is partitioned from {}: " + RABBITMQ.to_heal
        return {parted.format(node.name, peer) for node in two for peer in node.partitions()}

    part(one, other)
    wait_whole(two)
    before = expected_reports()
    result = heal(two)
    assert is_unchanged_and_not_converged(result)
    # The second node may have noticed the partition meanwhile.
    assert before <= set(result["reasons"][1:]) <= expected_reports()
    assert any("RabbitMQ, partitioned from " in line for line in result["picture"])

    variables = {
        "topology_name": "queue",
        "topology_strategy": "static",
        "topology_config": {"nodes": [node.name for node in two]},
        "topology_driver_config": {"cookie": COOKIE, "port": one.port},
    }
    roles = [{"role": "selfheal.cluster.converge"}]
    status = {"ansible.builtin.include_role": {"name": "selfheal.cluster.converge", "tasks_from": "status"}}
    play = {"hosts": "localhost", "gather_facts": False, "vars": variables, "roles": roles, "tasks": [status]}
    run = ansible.playbook([play]).ok()
    messages = [line["result"]["msg"] for line in run.results if line["action"] == "selfheal.cluster.role_step"]
    assert messages[0].startswith("queue: partitioned: ")
    assert before <= set(messages[-1])


def start_mnesia(nodes: Sequence[Beam], directory: Path) -> None:
    """Start Mnesia on each node with its own schema in memory."""
    for node in nodes:
        node.eval("application:load(mnesia)")
        node.eval(f'application:set_env(mnesia, dir, "{directory / node.name}")')
        assert node.eval("mnesia:start()") == "ok"


def share(one: Beam, other: Beam) -> None:
    """Create a Mnesia table with a copy on both nodes."""
    assert one.eval(f"mnesia:change_config(extra_db_nodes, ['{other.name}'])") == f"{{ok,['{other.name}']}}"
    created = one.eval(f"mnesia:create_table(kept, [{{ram_copies, ['{one.name}', '{other.name}']}}])")
    assert created == "{atomic,ok}"


def test_nodes_that_share_a_mnesia_table_are_not_disconnected(tmp_path: Path) -> None:
    with beams(3) as nodes:
        one, other, third = nodes
        join(nodes)
        start_mnesia([one, other], tmp_path)
        share(one, other)
        for wanted, stray in (([one, third], other), ([one, other], third)):
            result = heal(wanted, policy=NO_GUESTS)
            assert is_unchanged_and_not_converged(result)
            assert refused(result) == {("prune", stray.name, "other_membership")}
            assert "mnesia:del_table_copy" in str(result["refusal_causes"])
        # A node whose Mnesia is stopped is still in the other node's schema.
        other.eval("mnesia:stop()")
        assert refused(heal([one, third], policy=NO_GUESTS)) == {("prune", other.name, "other_membership")}
        assert lost_links(nodes) == {}

        other.eval("sys:suspend(global_name_server)")
        result = heal(nodes, driver_config={"timeout": 3})
        other.eval("sys:resume(global_name_server)")
        assert refused(result) == {("connect", other.name, "unsteady")}
        assert lost_links(nodes) == {}


def test_missing_link_is_added_between_nodes_with_mnesia(tmp_path: Path) -> None:
    with beams(3) as nodes:
        one, other, third = nodes
        join([one, other])
        start_mnesia([one, other], tmp_path)
        share(one, other)
        result = heal(nodes)
        assert [action["node"] for action in result["connected"]] == [third.name]
        assert (result["verdict"], refused(result)) == ("whole", set())
        wait_whole(nodes)
        assert (heal(nodes)["changed"], heal(nodes, **MESH_ONLY)["converged"]) == (False, True)


def test_node_with_a_mnesia_schema_of_its_own_is_reported_until_the_advice_is_followed(tmp_path: Path) -> None:
    with beams(3) as nodes:
        own, one, other = nodes
        join(nodes)
        start_mnesia(nodes, tmp_path)
        share(one, other)
        own.eval("{atomic, ok} = mnesia:change_table_copy_type(schema, node(), disc_copies)")
        own.eval("{atomic, ok} = mnesia:create_table(kept, [{disc_copies, [node()]}])")
        own.eval("mnesia:dirty_write({kept, a, 1})")
        for options in ({}, MESH_ONLY):
            result = heal(nodes, **options)
            (reason,) = result["reasons"]
            assert (result["verdict"], f"lacks {own.name}" in reason) == ("not_whole", True)

        advice = re.findall(r"mnesia:\w+\((?:[^()]|\(\))*\)", reason)
        one.eval("{atomic, ok} = mnesia:create_table(shared, [])")
        values = f'File = "{tmp_path}/copy"', f"Member = '{one.name}'", "Table = shared", "Type = ram_copies"
        assert own.eval(", ".join([*values, *advice])) == "{atomic,ok}"
        assert [heal(nodes, **options)["verdict"] for options in ({}, MESH_ONLY)] == ["whole"] * 2
        own.eval("mnesia:stop(), mnesia:start()")
        assert heal(nodes)["verdict"] == "whole"
        assert "{kept,a,1}." in (tmp_path / "copy").read_text()

        own.kill()
        wait_whole([one, other])
        assert f"has {own.name}, which the source does not list" in heal([one, other])["reasons"][0]
        assert heal([one, other], **MESH_ONLY)["verdict"] == "whole"


@pytest.mark.parametrize("options", [{}, MESH_ONLY], ids=["default", "mesh_only"])
def test_mnesia_partition_is_reported_until_the_advised_repair(tmp_path: Path, options: dict[str, Any]) -> None:
    with beams(2) as nodes:
        one, other = nodes
        join(nodes)
        start_mnesia(nodes, tmp_path)
        share(one, other)
        for node in nodes:
            assert node.eval("mnesia:change_table_copy_type(schema, node(), disc_copies)") == "{atomic,ok}"
        healthy = heal(nodes, **options)["verdict"]
        other.eval("global:disconnect()")
        wait_until(
            lambda: all(len(node.names("mnesia:system_info(running_db_nodes)")) == 1 for node in nodes), 30, "two sides"
        )

        result = heal(nodes, **options)
        assert (result["verdict"], len(result["islands"])) == ("partitioned", 1)
        (reason,) = result["reasons"]
        assert f"Mnesia is partitioned into ({one.name}) and ({other.name})" in reason
        assert reason.index("mnesia:dump_to_textfile(File)") < reason.index("mnesia:stop()")

        other.eval("mnesia:dirty_write({kept, order, 1})")  # the operator gives up the side with the only copy
        assert other.eval(f'mnesia:dump_to_textfile("{tmp_path}/copy")') == "ok"
        other.eval("mnesia:stop()")
        result = heal(nodes, **options)
        assert result["verdict"] == ("whole" if options else "not_whole"), "a stopped node is not a partition"
        assert options or f"{other.name}, where Mnesia is not running" in result["reasons"][0]
        assert other.eval("mnesia:start()") == "ok"
        assert heal(nodes, **options)["verdict"] == healthy == "whole"
        assert other.eval("{mnesia:wait_for_tables([kept], 9000), mnesia:dirty_read(kept, order)}") == "{ok,[]}"
        assert "{kept,order,1}." in (tmp_path / "copy").read_text()


def test_node_with_the_only_records_in_its_memory_stops_only_after_the_advised_copy(tmp_path: Path) -> None:
    def refused() -> dict[str, str]:
        stops = run_once(topology([node.name for node in nodes], one.port), inspects=True)["ok_to_stop"]
        return {name: stop["reasons"][0]["detail"] for name, stop in stops.items() if not stop["ok"]}

    with beams(2) as nodes:
        one, other = nodes
        join(nodes)
        start_mnesia(nodes, tmp_path)
        share(one, other)
        other.eval("{atomic, ok} = mnesia:create_table(carts, [])")
        assert not refused()
        other.eval("mnesia:dirty_write({carts, order, 1})")
        assert list(refused()) == [other.name]
        (advice,) = re.findall(r"run (mnesia:.*?) on another member", refused()[other.name])
        assert one.eval(advice.replace("Table", "carts")) == "{atomic,ok}"
        assert not refused()
        other.kill()
        assert one.eval("mnesia:dirty_read(carts, order)") == "[{carts,order,1}]"


def test_advised_removal_from_mnesia_keeps_a_copy_of_the_table_that_it_deletes(tmp_path: Path) -> None:
    with beams(2) as nodes:
        one, other = nodes
        join(nodes)
        start_mnesia(nodes, tmp_path)
        share(one, other)
        other.eval("{atomic, ok} = mnesia:create_table(own, []), mnesia:dirty_write({own, order, 1})")
        advice = str(heal([one])["refusal_causes"])
        assert advice.index("mnesia:dump_to_textfile(File)") < advice.index("mnesia:del_table_copy(schema, Node)")

        other.eval(f'ok = mnesia:dump_to_textfile("{tmp_path}/copy"), mnesia:stop()')
        forget = f"mnesia:del_table_copy(schema, '{other.name}')"
        wait_until(lambda: one.eval(forget) == "{atomic,ok}", 30, "Mnesia to notice the stop")
        assert "own" not in one.names("mnesia:system_info(tables)")
        assert "{own,order,1}." in (tmp_path / "copy").read_text()


@pytest.mark.parametrize(
    ("options", "advice"),
    [
        ("{local_content, true}, {disc_copies, [node()]}", "may hold the only copy of own"),
        ("{majority, true}, {disc_copies, [node() | nodes()]}", "while own lacks its majority"),
    ],
)
def test_dead_mnesia_node_is_not_called_harmless_if_a_table_needs_it(tmp_path: Path, options: str, advice: str) -> None:
    with beams(2) as nodes:
        one, dead = nodes
        join(nodes)
        start_mnesia(nodes, tmp_path)
        for node in nodes:
            node.eval(f"{{ok, _}} = mnesia:change_config(extra_db_nodes, ['{one.name}'])")
            assert node.eval("mnesia:change_table_copy_type(schema, node(), disc_copies)") == "{atomic,ok}"
        assert dead.eval(f"mnesia:create_table(own, [{options}])") == "{atomic,ok}"
        dead.kill()
        wait_until(lambda: one.names("mnesia:system_info(running_db_nodes)") == {one.name}, 30, "Mnesia to notice")
        assert [advice in text for text in heal([one], policy=NO_GUESTS)["reasons"]] == [True]


def test_advice_for_dead_mnesia_nodes_makes_the_cluster_whole_and_keeps_the_only_copy(tmp_path: Path) -> None:
    def advice() -> list[str]:
        return heal([one], policy=NO_GUESTS)["reasons"]

    def follow(text: str) -> None:
        assert "aborted" not in one.eval(text.rpartition("on a member: ")[2])

    with beams(4) as nodes:
        one, holder, *replaced = nodes
        join(nodes)
        start_mnesia(nodes, tmp_path)
        for node in nodes:
            node.eval(f"{{ok, _}} = mnesia:change_config(extra_db_nodes, ['{one.name}'])")
            assert node.eval("mnesia:change_table_copy_type(schema, node(), disc_copies)") == "{atomic,ok}"
        for node, table, where in ((one, "kept", "[node() | nodes()]"), (holder, "own", "[node()]")):
            assert node.eval(f"mnesia:create_table({table}, [{{disc_copies, {where}}}])") == "{atomic,ok}"
            node.eval(f"mnesia:dirty_write({{{table}, order, 1}}), mnesia:sync_log()")
        for node in (holder, *replaced):
            node.kill()
        wait_until(lambda: one.names("mnesia:system_info(running_db_nodes)") == {one.name}, 30, "Mnesia to notice")

        for_replaced, for_holder = advice()
        assert ("stop" in for_replaced, holder.name in for_replaced) == (False, False)
        assert "the only copy of own. Start it with its data" in for_holder
        follow(for_replaced)
        assert advice() == [for_holder]

        with beam(holder.name, holder.address, port=holder.port) as again:
            join([one, again])
            start_mnesia([again], tmp_path)
            assert again.eval("mnesia:wait_for_tables([own, kept], 9000)") == "ok"
            # The node's old schema also brings back the nodes that were removed.
            (for_running,) = [text for text in advice() if f"has {holder.name}, which" in text]
            assert ("dump_to_textfile" in for_running, "gone for good" in for_running) == (True, False)
            assert again.eval(f'mnesia:dump_to_textfile("{tmp_path}/copy")') == "ok"
            assert "{own,order,1}." in (tmp_path / "copy").read_text()
            assert one.eval("mnesia:add_table_copy(own, node(), disc_copies)") == "{atomic,ok}"
        wait_until(lambda: one.names("mnesia:system_info(running_db_nodes)") == {one.name}, 30, "Mnesia to notice")
        (last,) = advice()
        assert "holds no table's only copy" in last
        follow(last)
        assert heal([one])["verdict"] == "whole"
        assert one.eval("[mnesia:dirty_read(T, order) || T <- [kept, own]]") == "[[{kept,order,1}],[{own,order,1}]]"


def test_node_that_runs_mnesia_without_shared_tables_can_be_pruned(tmp_path: Path) -> None:
    """The driver also loads no module to find that out."""
    with beams(3) as nodes:
        one, other, third = nodes
        join(nodes)
        start_mnesia([one, other], tmp_path)
        third.eval("application:load(mnesia)")
        result = heal([one, third], policy=NO_GUESTS)
        assert (result["converged"], result["reasons"]) == (True, [])
        assert [action["node"] for action in result["pruned"]] == [other.name]
        assert third.eval("[code:is_loaded(Module) || Module <- [mnesia, mnesia_lib, rabbit]]") == "[false,false,false]"
