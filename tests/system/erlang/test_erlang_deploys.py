# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Deploys, frozen members and dead addresses cause no failed run, no hold and no wrong advice."""

import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang.driver import ErlangDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._model import graph
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.apply import harm_watch

from tests.harness.erlang.beam import Beam, beam, beams, join, wait_whole
from tests.harness.erlang.clusters import NO_GUESTS, SLOW_TICKS, lost_links, run_once, topology
from tests.harness.firewall import dropping
from tests.harness.loopback import loopback_addresses
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long
HANDOVER = {"handover_for": "30m"}


@pytest.fixture
def nodes() -> Iterator[list[Beam]]:
    with beams(4, arguments=SLOW_TICKS) as started:
        yield started


def run(nodes: Sequence[Beam], memory: Path, inspects: bool = False, **options: Any) -> dict[str, Any]:
    wanted = topology([node.name for node in nodes], nodes[0].port, **options)
    result = run_once(wanted, memory=str(memory), inspects=inspects)
    assert (result.get("msg"), result["memory"]["holds"]) == (None, [])
    return result


def former_members(result: dict[str, Any]) -> list[str]:
    return [node for one in result["findings"] if one["code"] == "former_members" for node in one["nodes"]]


def before_connect(monkeypatch: pytest.MonkeyPatch, event: Any) -> None:
    perform = ErlangDriver.perform

    async def perform_after_event(*arguments: Any) -> None:
        monkeypatch.setattr(ErlangDriver, "perform", perform)
        event()
        await perform(*arguments)

    monkeypatch.setattr(ErlangDriver, "perform", perform_after_event)


@pytest.mark.parametrize(
    ("member", "returns"), [("listed", False), ("listed", True), ("unlisted", False), ("out of scope", True)]
)
def test_silent_member_delays_no_join_and_is_named(
    nodes: list[Beam], tmp_path: Path, member: str, returns: bool
) -> None:
    *staying, silent, new = nodes
    join([*staying, silent])
    silent.freeze()
    listed = nodes if member == "listed" else [*staying, new]
    options = {"policy": {"scope": ["other@*"]} if member == "out of scope" else {}, "driver_config": {"timeout": 4}}
    for has_changed in (True, False):
        result = run(listed, tmp_path, **options)
        assert (result["changed"], result["verdict"]) == (has_changed, "not_whole")
        assert any(f"waits for {silent.name}" in text for text in result["warnings"])
        assert new.peers() == {node.name for node in staying}
    assert lost_links(staying) == {}

    (silent.thaw if returns else silent.kill)()
    remaining = nodes if returns else [*staying, new]
    assert run(remaining, tmp_path)["verdict"] == "whole"
    wait_whole(remaining)
    assert lost_links(remaining, but=[] if returns else [silent]) == {}


@pytest.mark.isolated
def test_replacement_with_the_name_of_a_silent_member_joins_at_once(tmp_path):
    """A StatefulSet's pod comes back at another address, while the members are still linked to its lost host."""
    name, (first, second) = "app@pod.test", loopback_addresses(2)

    def resolve_to(address, nodes):
        for node in nodes:
            node.eval(
                f"inet_db:set_lookup([file]), inet_db:del_host({{{first.replace('.', ',')}}}), "
                f'inet_db:add_host({{{address.replace(".", ",")}}}, ["pod.test"])'
            )

    with beams(3) as members, beam(name, first, port=members[0].port) as old:
        resolve_to(first, [*members, old])
        join([*members, old])
        old.freeze()
        with beam(name, second, port=old.port) as new:
            resolve_to(second, [*members, new])
            wanted = topology([*(node.name for node in members), {"name": name, "address": second}], old.port)
            result = run_once(wanted, memory=str(tmp_path))
            assert (result.get("msg"), result["verdict"]) == (None, "whole"), result["warnings"]
            wait_whole([*members, new])
            assert lost_links(members, but=[new]) == {}
            assert not new.downs()


def test_links_that_are_slow_to_synchronise_delay_no_join_and_cause_no_rejoin(nodes, tmp_path):
    *members, early, new = nodes
    join(members)
    # The lock that a join needs is held until 8 s after the new node has a link to this member.
    members[0].eval(
        "Me = self(), spawn(fun() -> net_kernel:monitor_nodes(true), global:set_lock({global, self()}), Me ! locked, "
        f"receive {{nodeup, '{new.name}'}} -> timer:sleep(8000) end end), receive locked -> ok end"
    )
    early.connect(*members)
    result = run(nodes, tmp_path)
    assert (result["verdict"], [one["node"] for one in result["connected"]]) == ("whole", [new.name] * 3)
    assert lost_links(nodes) == {}


def test_node_whose_first_link_is_slow_to_synchronise_gets_the_others_directly(nodes, tmp_path):
    *members, new = nodes
    join(members)
    # The lock that a join needs is held until the new node has a link to this member, which is not its first.
    members[-1].eval(
        "Me = self(), spawn(fun() -> net_kernel:monitor_nodes(true), global:set_lock({global, self()}), Me ! locked, "
        f"receive {{nodeup, '{new.name}'}} -> ok end end), receive locked -> ok end"
    )
    new.connect(members[0])
    result = run(nodes, tmp_path)
    assert (result["verdict"], result["warnings"]) == ("whole", [])
    assert lost_links(nodes) == {}


def test_draining_member_is_linked_to_a_new_node_and_stays_while_a_member_is_silent(nodes, tmp_path):
    member, draining, silent, new = nodes
    join(nodes[:3])
    silent.freeze()
    result = run([member, silent, new], tmp_path, policy=NO_GUESTS, driver_config={"timeout": 4})
    assert [(one["node"], one["reason"]) for one in result["refused"]] == [(draining.name, "no_answer")]
    assert new.peers() == {member.name, draining.name}


@pytest.mark.isolated
def test_member_that_only_the_controller_cannot_reach_delays_no_join(tmp_path: Path) -> None:
    with beams(4, arguments=SLOW_TICKS) as nodes:
        join(nodes[:3])
        for node in nodes:
            own = f"[{{ip, {{{node.address.replace('.', ',')}}}}}]"
            node.eval(f"application:set_env(kernel, inet_dist_connect_options, {own})")
        with dropping([("127.0.0.1", nodes[2].address)]):
            # On a busy machine, a member can look silent for a moment.
            wait_until(lambda: run(nodes, tmp_path)["connected"], 60, "the connect", exact=True)
        wait_whole(nodes)


def test_member_that_freezes_during_a_join_is_no_harm(
    nodes: list[Beam], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(harm_watch, "_CONNECT_STALLS_AFTER", 0.0)
    *staying, silent, new = nodes
    join([*staying, silent])
    before_connect(monkeypatch, silent.freeze)
    for _run in range(2):
        assert run(nodes, tmp_path)["verdict"] == "not_whole"
    assert new.peers() == {node.name for node in staying}
    silent.thaw()
    wait_whole(nodes)
    assert lost_links(nodes) == {}


def test_node_that_dies_before_its_connect_is_reported_as_down(
    nodes: list[Beam], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    join(nodes[:3])
    before_connect(monkeypatch, nodes[3].kill)
    result = run(nodes, tmp_path)
    assert list(result["unreachable_nodes"]) == [nodes[3].name]
    assert not [text for text in result["warnings"] if "firewall" in text or "net_kernel:allow" in text]


def test_node_joins_through_the_youngest_member(
    nodes: list[Beam], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(graph, "_SAME_AGE", 0.0)
    time.sleep(2)  # uptimes are whole seconds
    nodes[1].restart()
    nodes[1].wait_ready()
    join(nodes[:3])
    assert run(nodes, tmp_path)["connected"] == [{"observer": nodes[1].name, "node": nodes[3].name}]


def test_old_side_of_a_blue_green_deploy_is_reported_while_it_runs(nodes: list[Beam], tmp_path: Path) -> None:
    blue, green = nodes[:2], nodes[2:]
    run(blue, tmp_path)
    for inspects in (False, True, False):
        result = run(green, tmp_path, inspects)
        assert (result["verdict"], former_members(result)) == ("whole", [node.name for node in blue])
    wait_whole(blue)
    blue[0].kill()
    assert former_members(run(green, tmp_path)) == [blue[1].name]


def test_empty_source_is_doubted_before_anyone_is_told_to_stop_the_members(nodes: list[Beam], tmp_path: Path) -> None:
    run(nodes[:2], tmp_path)
    result = run_once(topology([], nodes[0].port), memory=str(tmp_path))
    (finding,) = (one for one in result["findings"] if one["code"] == "former_members")
    assert ("lists no nodes" in finding["cause"], finding["remedy"].startswith("Check the source")) == (True, True)
    wait_whole(nodes[:2])


def test_removed_or_restarted_node_is_not_a_former_member(nodes: list[Beam], tmp_path: Path) -> None:
    *staying, restarted, removed = nodes
    run(nodes, tmp_path)
    assert run(nodes[:3], tmp_path, remove=[removed.name])["pruned"]
    restarted.restart()
    restarted.wait_ready()
    for policy in (HANDOVER, {}):
        result = run(staying, tmp_path, policy=policy)
        assert (result["verdict"], former_members(result), result["changed"]) == ("whole", [], False)
    assert removed.peers() == restarted.peers() == set()


def test_old_side_is_linked_although_a_member_has_restarted_since_the_last_run(nodes, tmp_path):
    blue, green = nodes[:2], nodes[2:]
    run(blue, tmp_path)
    blue[1].restart()
    blue[1].wait_ready()
    join(blue)
    assert run(green, tmp_path, policy=HANDOVER)["verdict"] == "whole"
    wait_whole(nodes)


def test_old_side_that_another_topology_lists_is_not_linked(nodes: list[Beam], tmp_path: Path) -> None:
    blue, green = nodes[:2], nodes[2:]
    run(blue, tmp_path)
    run(blue, tmp_path, topology="blue")
    assert former_members(run(green, tmp_path)) == []
    (warning,) = run(green, tmp_path, policy=HANDOVER)["warnings"]
    assert "not linked for a handover" in warning
    assert "'blue'" in warning
    wait_whole(blue)


def test_run_with_a_wrong_cookie_keeps_no_node_from_being_pruned(nodes: list[Beam], tmp_path: Path) -> None:
    *staying, leaving = nodes
    run(nodes, tmp_path)
    options = {"topology": "trial", "driver_config": {"cookie": "another-cookie"}}
    mistaken = topology([node.name for node in nodes], nodes[0].port, **options)
    assert "cookie" in run_once(mistaken, memory=str(tmp_path))["msg"]
    assert [one["node"] for one in run(staying, tmp_path, policy=NO_GUESTS)["pruned"]] == [leaving.name]


def test_former_member_that_has_joined_another_cluster_is_not_linked(nodes: list[Beam], tmp_path: Path) -> None:
    *staying, moved, foreign = nodes
    run(nodes[:3], tmp_path)
    moved.eval("global:disconnect()")
    wait_whole(staying)
    join([moved, foreign])
    result = run(staying, tmp_path, policy=HANDOVER)
    assert (result["changed"], former_members(result), len(result["members"])) == (False, [moved.name], 2)
    foreign.kill()
    run([moved], tmp_path, topology="other")
    assert not run(staying, tmp_path, policy=HANDOVER)["changed"]
    wait_whole(staying)


def test_node_that_was_listed_and_never_joined_is_not_linked(nodes: list[Beam], tmp_path: Path) -> None:
    join(nodes[:2])
    join(nodes[2:])
    assert not run(nodes[:3], tmp_path, paused_until="2100-01-01T00:00:00Z")["changed"]
    result = run(nodes[:2], tmp_path, policy=HANDOVER)
    assert (result["changed"], former_members(result)) == (False, [])


def test_node_that_a_run_with_another_state_has_fenced_is_not_linked(nodes: list[Beam], tmp_path: Path) -> None:
    run(nodes, tmp_path / "schedule")
    assert run(nodes[:3], tmp_path / "laptop", policy={"fence": True, **NO_GUESTS})["pruned"]
    assert not run(nodes[:3], tmp_path / "schedule", policy={**HANDOVER, "fence": True})["changed"]


def test_old_side_is_not_linked_after_the_time_of_the_handover(nodes: list[Beam], tmp_path: Path) -> None:
    for side in (nodes[:2], nodes[2:]):
        run(side, tmp_path)
    result = run(nodes[2:], tmp_path, policy={"handover_for": 0.001})
    assert (result["changed"], len(former_members(result))) == (False, 2)


def test_handover_without_state_keeps_the_member_and_says_why(nodes: list[Beam]) -> None:
    join(nodes)
    result = run(nodes[:3], Path("false"), policy={**HANDOVER, **NO_GUESTS})
    assert [(one["node"], one["reason"]) for one in result["refused"]] == [(nodes[3].name, "no_memory")]


def test_handover_links_the_old_side_until_its_time_is_over(nodes: list[Beam], tmp_path: Path) -> None:
    blue, green = nodes[:2], nodes[2:]
    run(blue, tmp_path)
    for has_changed in (True, False):
        result = run(green, tmp_path, policy=HANDOVER)
        assert (result["verdict"], result["changed"]) == ("whole", has_changed)
        named = [("old_side_linked", [node.name for node in blue])] if has_changed else []
        assert [(one["code"], one["nodes"]) for one in result["findings"]] == named
    wait_whole(nodes)
    assert lost_links(nodes) == {}

    over = {"handover_for": 0.001, "max_prune": 2, **NO_GUESTS}
    assert {one["node"] for one in run(green, tmp_path, policy=over)["pruned"]} == {node.name for node in blue}
    assert not run(green, tmp_path, policy=over)["changed"]
    wait_whole(green)
