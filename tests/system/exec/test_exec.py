# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of the exec driver's connects and prunes, on a cluster that is simulated with files."""

import asyncio
import json
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common import polling
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.registry import create_driver
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import PRUNE, Action

from tests.harness.erlang.clusters import run_once
from tests.harness.exec.files import FileCluster, shell
from tests.harness.messages import mentions
from tests.harness.outcomes import problem_of


def test_exec_driver_connects_every_pair_and_prunes_a_node_from_every_member(files: FileCluster) -> None:
    assert len(files.heal(check=True)["connected"]) == 6
    assert not any(files.peers(name) for name in files.names), "check mode changes nothing"
    result = files.heal()
    assert (result["changed"], result["converged"], result["islands"]) == (True, True, [files.names])
    assert files.is_whole
    assert files.heal()["changed"] is False

    *staying, stray = files.names
    assert files.heal(staying, driver_config={"reversible": True})["changed"] is False, "without a state, it is a guest"
    assert files.heal_after_deleting(staying)["refused"][0]["reason"] == "prune_live"
    assert (
        files.heal_after_deleting(staying, policy={"prune_live": False}, driver_config={"reversible": True})["changed"]
        is False
    )
    result = files.heal_after_deleting(staying, driver_config={"reversible": True})
    assert (result["converged"], {link["observer"] for link in result["pruned"]}) == (True, set(staying))
    assert not any(stray in files.peers(name) for name in staying)
    assert files.heal(staying)["changed"] is False


def test_disconnect_command_runs_once_if_the_cluster_propagates_the_removal(files: FileCluster) -> None:
    """A second call would fail here, as ``rm`` does for a file that is gone."""
    files.heal()
    *staying, stray = files.names
    calls = files.directory / "calls"
    spread = f'echo "$1" >>{calls}; (sleep 0.3; rm {files.directory}/*/"$2") >/dev/null 2>&1 &'
    options: dict[str, Any] = {"driver_config": {"reversible": True, "transitive": True}}
    result = files.heal_after_deleting(staying, disconnect=shell(spread, "{observer}", "{node}"), **options)
    assert (result["changed"], result["refused"], result["warnings"]) == (True, [], [])
    assert len(result["pruned"]) == 3
    assert calls.read_text().split() == [staying[0]]


def test_member_stuck_in_the_leaving_state_is_reported_and_not_pruned(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A Serf agent stays in state ``leaving`` if it restarts from its snapshot after it was pruned."""
    monkeypatch.setattr(polling, "UNCHANGED_TIMEOUT", 0.5)
    members = [{"name": name, "status": status} for name, status in (("web1", "alive"), ("web2", "leaving"))]
    (tmp_path / "web1").write_text(json.dumps(members))
    (tmp_path / "web2").write_text(json.dumps([{**member, "status": "alive"} for member in members]))
    status = "[?status=='{}'].name".format
    shared: dict[str, Any] = {
        "strategy": "static",
        "driver": "exec",
        "driver_config": {"format": "json", "path": status("alive"), "unsettled_path": status("leaving")},
        "list_nodes": ["cat", f"{tmp_path}/{{observer}}"],
        "connect": ["false"],
        "disconnect": ["false"],
        "policy": {"scope": ["web*"], "max_prune": "100%", "confirmations": 1},
    }
    for names, policy, action in (
        (["web1", "web2"], {}, "connect"),
        (["web1"], {}, "prune"),
        (["web1"], {"prune_live": True}, "prune"),
    ):
        policy = {**shared["policy"], **policy}
        result = run_once(
            parse_topology({**shared, "policy": policy, "config": {"nodes": names}}), memory=str(tmp_path / "state")
        )
        assert (result["changed"], result["converged"], result["islands"]) == (False, False, [["web1", "web2"]])
        assert result["refused"] == [{"node": "web2", "action": action, "operation": None, "reason": "unsteady"}]


def prune_after_change(directory: Path, change: Callable[[Path], object], strays: tuple[str, ...] = ()) -> str | None:
    """Observe web3 as dead, apply ``change``, and return the error of pruning web3. No disconnect command may run."""
    wanted = parse_topology(
        {
            "strategy": "static",
            "config": {"nodes": ["web1", "web2"]},
            "driver": "exec",
            "driver_config": {"format": "json", "path": "[?up].name", "down_path": "[?!up].name", "transitive": True},
            "list_nodes": ["cat", f"{directory}/{{observer}}"],
            "connect": ["false"],
            "disconnect": ["touch", f"{directory}/disconnected"],
        }
    )
    members = [{"name": name, "up": name != "web3"} for name in ("web1", "web2", "web3", *strays)]
    for name in ("web1", "web2", *strays):
        (directory / name).write_text(json.dumps(members))

    async def prune() -> str | None:
        driver, nodes, gone = create_driver(wanted), [Node("web1"), Node("web2")], Action(PRUNE, "web3", "", "web1")
        assert (await driver.observe(nodes, lambda name: True)).down == {"web3"}
        change(directory)
        return await problem_of(driver, gone, nodes)

    outcome = asyncio.run(prune())
    assert not (directory / "disconnected").exists()
    return outcome


def test_node_that_is_alive_again_after_planning_is_not_pruned(tmp_path: Path) -> None:
    """Some disconnect commands would make the members forget a running node."""
    up = json.dumps([{"name": name, "up": True} for name in ("web1", "web2", "web3")])
    assert mentions(
        prune_after_change(tmp_path, lambda at: (at / "web2").write_text(up)), "nothing was done", "alive again"
    )


@pytest.mark.parametrize("silent", ["web1", "web2", "web4"])
def test_prune_is_refused_if_an_observed_member_stops_responding(tmp_path: Path, silent: str) -> None:
    """The member can be the prune's observer, another desired node, or another undesired node."""
    problem = prune_after_change(tmp_path, lambda at: (at / silent).unlink(), strays=("web4",))
    assert problem == f"nothing was done: {silent} stopped responding"


def test_node_that_returns_during_the_verification_is_left_alone(files: FileCluster) -> None:
    files.heal()
    *staying, stray = files.names
    link = files.directory / staying[0] / stray
    relink = shell(
        f'ls "$2/$1" && if [ "$1" = {staying[0]} ]; then touch "$3"; fi', "{observer}", str(files.directory), str(link)
    )
    result = files.heal(staying, list_nodes=relink, policy={"prune_live": True})
    assert (result["changed"], [one["reason"] for one in result["refused"]]) == (True, ["reconnects"])


def test_failed_prune_is_not_reported_as_done(files: FileCluster) -> None:
    files.heal()
    *staying, stray = files.names
    one_fails = shell('[ "$1" != 10.0.0.2 ] || { echo no >&2; exit 9; }', "{observer}")
    result = files.heal(staying, disconnect=one_fails, policy={"prune_live": True})
    assert (result["changed"], result["pruned"]) == (False, [])
    warnings = " ".join(result["warnings"])
    assert f"{stray} was not pruned: 10.0.0.1 still lists the node" in warnings
    assert f"{stray} was not pruned: disconnect (sh) failed with exit code 9: no" in warnings
    assert files.is_whole


@pytest.mark.parametrize("they_stay", [True, False])
def test_removal_of_several_nodes_is_verified_only_on_the_remaining_members(tmp_path: Path, they_stay: bool) -> None:
    """After their removal, the pruned nodes either keep listing each other or stop responding."""
    files = FileCluster(tmp_path, 6)
    files.heal()
    staying, strays = files.names[:4], files.names[4:]
    forget = 'cd "$1"; rm -f ' + ("10.0.0.[1-4]/$2 $2/10.0.0.[1-4]" if they_stay else "*/$2; rm -rf $2")
    options: dict[str, Any] = {"driver_config": {"reversible": True, "transitive": True}}
    result = files.heal_after_deleting(staying, disconnect=shell(forget, str(tmp_path), "{node}"), **options)
    assert (result["changed"], result["converged"], result["warnings"]) == (True, True, [])
    assert {link["node"] for link in result["pruned"]} == set(strays)
    left = [(event["event"], event["node"]) for event in result["events"] if event["node"] and "id" not in event]
    assert left == [("left", name) for name in strays]
    assert (tmp_path / strays[0]).exists() is they_stay
    assert files.heal(staying, **options)["changed"] is False


def test_single_failed_list_nodes_call_is_retried(files: FileCluster) -> None:
    """The failure hits the first read after all nodes are linked, on a node that runs no connect command."""
    one, two, new = files.names[:3]
    files.heal([one, two])
    once = files.directory / "once"
    script = f'''cd {files.directory}
        if [ "$1" = {two} ] && [ -e "$1/{new}" ] && [ ! -e {once} ]; then touch {once}; exit 1; fi
        ls "$1"'''
    result = files.heal([one, two, new], list_nodes=shell(script, "{observer}"), policy={"on_unreachable": "fail"})
    assert two not in {link["observer"] for link in result["connected"]}
    assert once.exists()
    assert (result["converged"], result["unreachable_nodes"], result["warnings"]) == (True, {}, [])


def test_connect_command_that_has_no_effect_is_reported_as_failed(files: FileCluster) -> None:
    result = files.heal(files.names[:2], connect=["true"])
    assert (result["changed"], result["converged"], result["connected"]) == (False, False, [])
    expected = r"10.0.0.\d is not listed by 10.0.0.\d: .*another name"
    assert re.search(expected, result["warnings"][0])
    assert [event["event"] for event in result["events"]] == ["connect_failed"]


def test_connect_that_takes_effect_late_is_verified(files: FileCluster) -> None:
    script = f'cd {files.directory}; (sleep 1; touch "$1/$2" "$2/$1") >/dev/null 2>&1 &'
    result = files.heal(connect=shell(script, "{observer}", "{node}"))
    assert (result["changed"], result["converged"], len(result["connected"])) == (True, True, 6)


def list_themselves(files: FileCluster) -> None:
    files.heal()
    for name in files.names:
        (files.directory / name / name).touch()


def test_a_live_member_is_not_pruned_under_its_other_name(files: FileCluster) -> None:
    list_themselves(files)
    *known, real = files.names
    (files.directory / "alias").symlink_to(real)
    options: dict[str, Any] = {
        "driver_config": {"reversible": True},
        "policy": {"scope": ["*"], "max_prune": "100%", "prune_live": True},
    }
    for _run in range(2):
        result = files.heal([*known, "alias"], **options)
        assert (result["pruned"], result["refused"]) == (
            [],
            [{"node": real, "action": "prune", "operation": None, "reason": "other_name"}],
        )
        assert "does not list itself" in result["unreachable_nodes"]["alias"]
    assert all(files.peers(name) >= set(files.names) for name in files.names)


def test_possible_alias_of_a_desired_member_is_not_pruned(files: FileCluster) -> None:
    list_themselves(files)
    *known, one, two = files.names
    (files.directory / "alias").symlink_to(two)
    options: dict[str, Any] = {
        "driver_config": {"reversible": True},
        "policy": {"scope": ["*"], "max_prune": "100%", "prune_live": True},
    }
    result = files.heal([*known, "alias"], **options)
    assert result["pruned"] == []
    assert mentions(" ".join(result["warnings"]), f"{one}, {two} were not pruned", "may be a desired node")
    assert f"another name for it ({one} or {two})" in result["unreachable_nodes"]["alias"]
    assert all(files.peers(name) >= set(files.names) for name in files.names)


def test_two_nodes_linked_only_through_an_undesired_node_are_connected_directly(files: FileCluster) -> None:
    one, two, stray = files.names[:3]
    for name in (one, two):
        (files.directory / name / stray).touch()
        (files.directory / stray / name).touch()
    result = files.heal_after_deleting([one, two])
    assert {link["node"] for link in result["connected"]} < {one, two}
    assert files.peers(one) == {two, stray}
    assert result["refused"] == [{"node": stray, "action": "prune", "operation": None, "reason": "prune_live"}]


def test_failed_connect_is_reported_and_the_other_nodes_are_linked(files: FileCluster) -> None:
    *good, bad = files.names
    script = f'[ "$2" != {bad} ] && [ "$1" != {bad} ] && cd {files.directory} && touch "$1/$2" "$2/$1"'
    result = files.heal(connect=shell(script, "{observer}", "{node}"))
    assert all(files.peers(name) == set(good) - {name} for name in good)
    assert (result["converged"], {event["node"] for event in result["events"]} >= {bad}) == (False, True)
    assert "could not connect 10.0.0.4: connect (sh) failed with exit code 1" in " ".join(result["warnings"])
