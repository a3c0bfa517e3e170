# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A connect is tested between the nodes first. One that costs links anyway is undone, reported and held."""

import json
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang.driver import ErlangDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest

from tests.harness.ansible.command import Ansible
from tests.harness.ansible.inventories import static, write
from tests.harness.erlang.beam import COOKIE, Beam, beams, is_whole, join, wait_whole
from tests.harness.erlang.clusters import (
    SLOW_TICKS,
    connect_from_own_address,
    join_by_one_link,
    lost_links,
    run_once,
    topology,
)
from tests.harness.erlang.ejabberd import ejabberds
from tests.harness.erlang.hosts import hosts, network
from tests.harness.erlang.rabbitmq import rabbits
from tests.harness.firewall import both_ways, dropping
from tests.harness.rolling import maintain_once
from tests.harness.simulation.runs import refusals
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long
EPMD = 4369


def run(nodes: Sequence[Any], memory: Path | str = "false", inspects: bool = False, **options: Any) -> dict[str, Any]:
    wanted = topology([node.name for node in nodes], nodes[0].port, **options)
    return run_once(wanted, memory=str(memory), inspects=inspects)


def test_node_behind_a_firewall_is_refused_and_the_other_new_node_joins() -> None:
    with network(6) as net, hosts(net) as nodes:
        blocked, *mesh, other = nodes
        join(mesh)
        with dropping(both_ways(blocked.address, [one.address for one in mesh[2:]]), net.prefix, spare_port=EPMD):
            result = net.converge(nodes, driver_config={"timeout": 2})
            assert refusals(result) == {blocked.name: "no_path"}, result["warnings"]
            assert [pair["node"] for pair in result["connected"]] == [other.name]
            (facts,) = (one["facts"] for one in result["findings"] if one["code"] == "no_path")
            # On a busy machine, the blocked node's own tests may not end in time, and only one direction is known.
            assert (set(facts["sources"]), facts["others"]) == ({one.name for one in mesh[2:]}, ""), facts
            assert ("connect_failed", blocked.name) in {(one["event"], one["node"]) for one in result["events"]}
            assert refusals(net.inspect(nodes, driver_config={"timeout": 2})) == {blocked.name: "no_path"}
            assert not blocked.ups(), "the test must not create a link"
        assert net.converge(nodes)["verdict"] == "whole"
        assert lost_links(nodes) == {}


def test_split_by_a_firewall_is_one_finding_and_heals_when_the_firewall_is_opened() -> None:
    with network(4) as net, hosts(net) as nodes:
        halves = nodes[:2], nodes[2:]
        for half in halves:
            join(half)
        pairs = [pair for node in halves[0] for pair in both_ways(node.address, [one.address for one in halves[1]])]
        with dropping(pairs, net.prefix):
            result = net.converge(nodes, driver_config={"timeout": 2})
        (refusal,) = (one for one in result["findings"] if one["code"] == "no_path")
        facts = refusal["facts"]
        assert (refusal["template"], facts["ports"], facts["others"]) == ("links.blocked", [str(EPMD)], "")
        assert sorted((facts["sources"], facts["targets"])) == [[one.name for one in half] for half in halves]
        assert net.converge(nodes)["verdict"] == "whole"


@pytest.mark.isolated
def test_only_a_pair_that_cannot_be_linked_is_refused() -> None:
    """Of two simultaneous connects, Erlang keeps the one from the greater name, even if its packets are dropped."""
    with beams(3) as nodes:
        *mesh, new = nodes
        join(mesh)
        connect_from_own_address(nodes)
        options = {"inspects": True, "driver_config": {"timeout": 2}}
        from_greater, from_lesser = both_ways(new.address, [mesh[1].address])
        refused = {new.name: "no_path"}
        for pairs, expected in (([from_lesser], {}), ([from_greater], refused), ([from_greater, from_lesser], refused)):
            with dropping(pairs):
                assert refusals(run(nodes, **options)) == expected
        with dropping([from_lesser], verdict="reject with tcp reset"):  # an attempt that fails is a lost link
            assert refusals(run(nodes, **options)) == refused
        with dropping([("127.0.0.1", new.address), from_lesser]):  # only one member reaches it, and we do not
            assert refusals(run(nodes, **options)) == refused
        # Nodes that cannot make the test are connected without it.
        for node in nodes:
            node.eval("application:set_env(kernel, inet_dist_connect_options, [no_such_option])")
        with dropping([from_greater, from_lesser]):
            assert refusals(run(nodes, **options)) == {}


@pytest.mark.isolated
@pytest.mark.parametrize("trouble", ["another member is silent", "only its peers reach the member"])
def test_node_that_cannot_reach_a_running_member_is_refused(trouble: str) -> None:
    with beams(4) as nodes:
        *mesh, new = nodes
        connect_from_own_address(nodes)
        join(mesh)
        pairs = list(both_ways(new.address, [mesh[1].address]))
        if trouble == "another member is silent":
            mesh[2].freeze()
        else:
            pairs.append(("127.0.0.1", mesh[1].address))
        with dropping(pairs):
            assert refusals(run(nodes, driver_config={"timeout": 4})) == {new.name: "no_path"}
        assert not new.ups()


@pytest.mark.isolated
def test_end_of_a_maintenance_does_not_connect_a_node_behind_a_firewall(tmp_path: Path) -> None:
    with beams(3) as nodes:
        join(nodes)
        *mesh, node = nodes
        wanted = topology([one.name for one in nodes], node.port, driver_config={"timeout": 2})
        assert "msg" not in maintain_once(wanted, tmp_path, MaintenanceRequest(node.name, True, 20))
        node.restart()
        node.wait_ready()
        connect_from_own_address(nodes)
        with dropping(both_ways(node.address, [mesh[1].address])):
            result = maintain_once(wanted, tmp_path, MaintenanceRequest(node.name, False, 1))
        assert "cannot reach" in result["msg"]
        assert not node.ups()
        assert "msg" not in maintain_once(wanted, tmp_path, MaintenanceRequest(node.name, False, 60))
        assert lost_links(mesh, but=[node]) == {}


@pytest.mark.isolated
@pytest.mark.parametrize("driver", ["ejabberd", "rabbitmq"])
def test_node_does_not_join_a_cluster_with_a_member_that_it_cannot_reach(driver: str, tmp_path: Path) -> None:
    with (ejabberds if driver == "ejabberd" else rabbits)(3) as nodes:
        first, second, new = nodes
        second.join(first)
        erlang_nodes = [getattr(node, "beam", node) for node in nodes]
        connect_from_own_address(erlang_nodes)
        with dropping(both_ways(new.address, [second.address])):
            result = run(nodes, tmp_path, driver=driver)
        assert (result["changed"], refusals(result)) == (False, {new.name: "no_path"}), result["warnings"]
        assert not erlang_nodes[2].ups()
        assert run(nodes, tmp_path, driver=driver)["verdict"] == "whole"


@pytest.fixture
def five() -> Iterator[list[Beam]]:
    """Yield four meshed nodes and a lone one."""
    with beams(5, arguments=SLOW_TICKS) as nodes:
        join(nodes[:4])
        yield nodes


def test_node_for_which_a_member_has_another_cookie_is_refused(five: list[Beam]) -> None:
    *mesh, new = five
    mesh[2].eval(f"erlang:set_cookie('{new.name}', 'a-cookie-for-one-pair')")
    result = run(five)
    assert refusals(result) == {new.name: "no_path"}
    (refusal,) = (one for one in result["findings"] if one["code"] == "no_path")
    assert (refusal["template"], refusal["facts"]["sources"]) == ("links.own_cookie", [mesh[2].name])
    assert "a-cookie-for-one-pair" not in str(result)
    new.eval(f"erlang:set_cookie('{mesh[2].name}', 'a-cookie-for-one-pair')")
    assert run(five)["verdict"] == "whole"
    assert lost_links(five) == {}


def break_mesh_on_connect(node: Beam, mesh: Sequence[Beam]) -> None:
    """Make two members drop their link once ``node`` is linked. ``global`` does that too, but only in most cases."""
    mesh[2].eval(
        f"spawn(fun() -> net_kernel:monitor_nodes(true), receive {{nodeup, '{node.name}'}} -> "
        f"erlang:set_cookie('{node.name}', other), erlang:disconnect_node('{mesh[3].name}'), "
        f"erlang:disconnect_node('{node.name}') end end)"
    )


def test_connect_that_costs_links_fails_the_run_and_is_held_until_it_is_cleared(
    five: list[Beam], ansible: Ansible, tmp_path: Path
) -> None:
    *mesh, new = five
    break_mesh_on_connect(new, mesh)
    config = {"cookie": COOKIE, "port": new.port}
    chat = static(*(node.name for node in five), driver_config=config, memory=str(tmp_path / "state"))
    inventory = ("-i", str(write(tmp_path, {"chat": chat})))

    harmful = ansible.playbook("selfheal.cluster.converge", *inventory)
    assert harmful.code == 2, harmful.output
    assert re.search(rf"the step to connect {new.name} did harm: \d of 6 links were lost", harmful.text), harmful.output
    assert "-e converge_clear_holds=true" in harmful.text
    wait_whole(mesh)
    assert not new.peers()

    # The first hold lasts a minute, which a busy machine may need for these playbooks.
    (file,) = tmp_path.glob("state/*/state.json")
    state = json.loads(file.read_text())
    state["holds"][0][5] += 3000
    file.write_text(json.dumps(state))
    for node in five:
        node.forget()
    page, metrics = tmp_path / "page.html", tmp_path / "metrics.prom"
    status = ansible.playbook(
        "selfheal.cluster.status", *inventory, "-e", f"report_page={page} report_metrics={metrics}"
    )
    assert f"held: connect {new.name}: this step did harm" in status.ok().text
    assert "held: connect" in page.read_text()
    assert 'selfheal_cluster_holds{topology="chat"} 1' in metrics.read_text()

    mesh[2].eval(f"erlang:set_cookie('{new.name}', erlang:get_cookie())")
    clearing = (*inventory, "-e", "converge_clear_holds=true")
    assert "would join" in ansible.playbook("selfheal.cluster.converge", *clearing, "--check").ok().text
    assert f"refused to connect {new.name}: held" in ansible.playbook("selfheal.cluster.converge", *inventory).ok().text
    assert (new.ups(), lost_links(mesh)) == ([], {})

    ansible.playbook("selfheal.cluster.converge", *clearing).ok()
    wait_whole(five)


def test_run_without_state_says_that_it_could_store_no_hold(five: list[Beam]) -> None:
    *mesh, new = five
    break_mesh_on_connect(new, mesh)
    result = run(five)
    assert "No hold could be stored" in result["msg"]
    assert [one["node"] for one in result["events"] if one["event"] == "held"] == [new.name]
    wait_whole(mesh)


def test_damage_after_the_end_of_a_run_is_found_by_the_next_run(five, tmp_path, monkeypatch):
    *mesh, new = five
    join_by_one_link(monkeypatch)
    new.eval("sys:suspend(global_name_server)")  # the other members do not learn of the node before the run ends
    first = run(five, tmp_path, driver_config={"timeout": 2})
    assert (first["changed"], first.get("failed")) == (True, None), first
    mesh[3].eval("global:disconnect()")
    wait_until(lambda: not any(mesh[3].name in node.peers() for node in mesh), 30, "the loss of three links")
    new.eval("sys:resume(global_name_server)")
    wait_whole([*mesh[:3], new])

    assert any("will hold the step" in text for text in run(five, tmp_path, inspects=True)["warnings"])
    second = run(five, tmp_path)
    assert f"the step to connect {new.name} did harm" in second["msg"]
    assert [hold["nodes"] for hold in second["memory"]["holds"]] == [[new.name]]
    wait_whole(mesh)
    assert not new.peers()


@pytest.mark.parametrize("event", ["dies", "restarts"])
def test_member_that_dies_during_a_connect_is_no_harm(
    five: list[Beam], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, event: str
) -> None:
    victim, perform = five[3], ErlangDriver.perform

    async def perform_after_event(*arguments: Any) -> None:
        monkeypatch.undo()
        victim.kill()
        if event == "restarts":
            victim.restart()
            victim.wait_ready()
        await perform(*arguments)

    monkeypatch.setattr(ErlangDriver, "perform", perform_after_event)
    for _run in range(2):
        result = run(five, tmp_path)
        assert (result.get("msg"), result["memory"]["holds"]) == (None, [])
    wait_whole([node for node in five if event == "restarts" or node is not victim])


def test_split_after_a_complete_connect_is_repaired_with_a_warning(five: list[Beam], tmp_path: Path) -> None:
    assert run(five, tmp_path)["verdict"] == "whole"
    five[0].eval("global:disconnect()")
    wait_until(lambda: is_whole(five[1:]), 30, "the rest of the mesh")
    result = run(five, tmp_path)
    assert (result["verdict"], result["memory"]["holds"]) == ("whole", [])
    (suspicion,) = (one["message"] for one in result["findings"] if one["code"] == "harm_suspected")
    assert "3 of 6 links were lost" in suspicion
    assert any(suspicion in text for text in result["warnings"])


@pytest.mark.parametrize("mode", ["terminating", "no-connect-all"])
def test_link_that_an_application_drops_during_a_connect_is_no_harm(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, mode: str
) -> None:
    with beams(4, connect_all=mode == "terminating") as nodes:
        *mesh, new = nodes
        mesh[1].connect(mesh[2])
        join(mesh)
        perform = ErlangDriver.perform

        async def perform_after_disconnect(*arguments: Any) -> None:
            monkeypatch.undo()
            mesh[2].eval("global:disconnect()")
            wait_whole(mesh[:2])
            await perform(*arguments)

        monkeypatch.setattr(ErlangDriver, "perform", perform_after_disconnect)
        listed = [{"name": node.name} for node in nodes]
        listed[2]["state"] = "terminating" if mode == "terminating" else "ready"
        result = run_once(topology(listed, new.port), memory=str(tmp_path))
        assert (result.get("msg"), result["memory"]["holds"]) == (None, [])
        assert new.peers() >= {node.name for node in mesh[:2]}


def test_end_of_a_maintenance_fails_if_its_connect_costs_links(five: list[Beam], tmp_path: Path) -> None:
    *mesh, node = five
    join(five)
    wanted = topology([one.name for one in five], node.port)
    assert "msg" not in maintain_once(wanted, tmp_path, MaintenanceRequest(node.name, True, 20))
    node.restart()
    node.wait_ready()
    wait_whole(mesh)
    break_mesh_on_connect(node, mesh)
    result = maintain_once(wanted, tmp_path, MaintenanceRequest(node.name, False, 60))
    assert f"the step to connect {node.name} did harm" in result["msg"]


def test_connect_that_costs_links_beside_a_silent_member_is_held(five: list[Beam], tmp_path: Path) -> None:
    *mesh, silent, new = five
    silent.freeze()
    assert "msg" not in run(five, tmp_path, driver_config={"timeout": 4})
    mesh[2].eval(f"erlang:disconnect_node('{new.name}')")
    wait_until(lambda: mesh[2].peers() <= {silent.name, new.name}, 30, "global to eject the member")
    result = run(five, tmp_path, driver_config={"timeout": 4})
    assert f"the step to connect {new.name} did harm" in result["msg"]
    if any("Stop the node" in one for one in result["warnings"]):  # global reconnects it while it waits for a lock
        new.kill()
        run(five, tmp_path, driver_config={"timeout": 4})
    assert mesh[2].peers() - {silent.name} == {mesh[0].name, mesh[1].name}


@pytest.mark.isolated
def test_islands_that_both_list_a_silent_member_have_their_paths_tested() -> None:
    with beams(5, arguments=SLOW_TICKS) as nodes:
        *mesh, one, other, silent = nodes
        connect_from_own_address(nodes)
        join([*mesh, silent])
        # A broken link leaves such islands too, but whether global then ejects both of its ends is a race.
        silent.eval("sys:suspend(global_name_server)")
        for node in (one, other):
            node.eval(f"true = net_kernel:connect_node('{silent.name}')")
        silent.freeze()
        assert one.peers() == other.peers() == {silent.name}
        with dropping(both_ways(one.address, [other.address]), verdict="reject with tcp reset"):
            assert refusals(run(nodes, driver_config={"timeout": 4})) == {other.name: "no_path"}


def test_end_of_a_maintenance_links_the_member_and_names_a_silent_one(five: list[Beam], tmp_path: Path) -> None:
    *mesh, silent, node = five
    join(five)
    wanted = topology([one.name for one in five], node.port, driver_config={"timeout": 3})
    assert "msg" not in maintain_once(wanted, tmp_path, MaintenanceRequest(node.name, True, 20))
    node.restart()
    node.wait_ready()
    wait_whole(five[:4])
    silent.freeze()
    assert (
        f"waits for {silent.name}" in maintain_once(wanted, tmp_path, MaintenanceRequest(node.name, False, 15))["msg"]
    )
    assert node.peers() == {one.name for one in mesh}
