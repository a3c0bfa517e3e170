# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of the exec driver on real Serf agents, using the topology from the driver's guide."""

import json
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge, inspect_cluster

from tests.harness.ansible.command import RUNNER, Ansible
from tests.harness.clock import within
from tests.harness.erlang.clusters import run_once, with_warnings
from tests.harness.exec.serf import Agent, agents, documented_inventory, is_whole, join, topology, wait_failed
from tests.harness.rolling import maintain_once

MEMBERSHIP = "selfheal.cluster.membership"


def heal(nodes: Sequence[Agent], *, check: bool = False, **options: Any) -> dict[str, Any]:
    return with_warnings(converge(parse_topology(topology(nodes, **options)), check, 5))


def statuses(name: str, observers: Sequence[Agent]) -> set[str | None]:
    return {node.members().get(name) for node in observers}


def test_membership_module_joins_separate_serf_agents_into_one_cluster(ansible: Ansible) -> None:
    with agents(3) as nodes:
        predicted = heal(nodes, check=True)
        assert all(set(node.members()) == {node.name} for node in nodes), "check mode changes nothing"
        result = ansible.module(MEMBERSHIP, **topology(nodes))
        assert (result["changed"], result["converged"]) == (True, True)
        assert result["connected"][:2] == predicted["connected"]
        assert result["diff"]["after"] == predicted["diff"]["after"]
        assert is_whole(nodes)
        again = ansible.module(MEMBERSHIP, **topology(nodes))
        assert (again["changed"], again["converged"]) == (False, True)
        assert again["picture"] == [
            "default: 3 desired, 3 members, 1 island",
            "",
            "  web1    ● ●",
            "  web2  ●   ●",
            "  web3  ● ●",
        ]


@pytest.mark.long
@pytest.mark.runs("exec.rst", "web.cluster.yml")
def test_playbooks_work_with_the_documented_inventory(ansible: Ansible, tmp_path: Path) -> None:
    with agents(3) as nodes:
        inventory = documented_inventory()
        inventory["topologies"]["pool"]["config"]["nodes"] = [node.node for node in nodes]
        file = tmp_path / "web.cluster.yml"
        file.write_text(yaml.safe_dump(inventory))
        shown = ansible.playbook("selfheal.cluster.status", "-i", str(file)).ok()
        assert shown.of("pool", RUNNER)["picture"] == [
            "pool: 3 desired, 3 members, 3 islands",
            "",
            "  web1    · ·",
            "",
            "  web2  ·   ·  apart",
            "",
            "  web3  · ·    apart",
        ]
        run = ansible.playbook("selfheal.cluster.converge", "-i", str(file)).ok()
        assert run.of("pool", MEMBERSHIP)["converged"]
        assert is_whole(nodes)


@pytest.mark.long
def test_two_separate_serf_clusters_are_merged() -> None:
    with agents(5) as nodes:
        join(nodes[:3])
        join(nodes[3:])
        assert [len(island) for island in inspect_cluster(parse_topology(topology(nodes))).values["islands"]] == [3, 2]
        one_join = [{"observer": "web1", "node": "web4"}]
        assert heal(nodes, check=True)["connected"] == one_join
        result = heal(nodes)
        assert result["converged"]
        assert result["connected"][:1] == one_join, "further joins are only for agents that gossip missed"
        assert is_whole(nodes)


def test_failed_agent_is_pruned_only_when_discovery_stops_listing_it() -> None:
    with agents(5) as nodes:
        join(nodes)
        *staying, kept, gone = nodes
        for node in (kept, gone):
            node.kill()
        for node in (kept, gone):
            wait_failed(node, staying)

        result = heal(nodes)
        assert (result["changed"], result["converged"], result["pruned"]) == (False, False, [])
        assert set(result["unreachable_nodes"]) == {kept.name, gone.name}
        assert "connection refused" in result["unreachable_nodes"][kept.name]
        assert {one["name"] for one in result["nodes"] if one["state"] != "member"} == {kept.name, gone.name}
        silent = {"query": "web.test", "nameservers": ["127.0.0.1"], "port": 1}
        with pytest.raises(RoundError, match="discovery failed, so nothing was changed"):
            heal(staying, strategy="dns", config=silent)
        assert statuses(gone.name, staying) == {"failed"}

        wanted = [*staying, kept]
        predicted = heal(wanted, check=True)
        assert statuses(gone.name, staying) == {"failed"}, "check mode changes nothing"
        result = heal(wanted)
        assert {pruned["node"] for pruned in result["pruned"]} == {gone.name}
        assert (result["pruned"], result["refused"]) == (predicted["pruned"], [])
        assert statuses(gone.name, staying) == {"left"}
        assert statuses(kept.name, staying) == {"failed"}
        assert {event["event"] for event in result["events"]} >= {"left", "connect_failed"}

        assert heal(wanted)["changed"] is False
        assert heal(staying, policy={"prune": False})["changed"] is False
        assert statuses(kept.name, staying) == {"failed"}


def test_live_serf_agent_is_not_pruned(tmp_path: Path) -> None:
    with agents(4) as nodes:
        join(nodes)
        *staying, stray = nodes
        run_once(parse_topology(topology(nodes)), inspects=True, memory=str(tmp_path))
        result = run_once(parse_topology(topology(staying)), memory=str(tmp_path))
        assert (result["changed"], result["pruned"]) == (False, [])
        assert result["refused"] == [{"node": stray.name, "action": "prune", "operation": None, "reason": "prune_live"}]
        assert "no address for web4" in result["unreachable_nodes"][stray.name]
        assert heal(staying, policy={"scope": None, "prune_live": True})["refused"][0]["reason"] == "no_scope"

        result = heal(staying, policy={"prune_live": True})
        assert (result["changed"], result["pruned"]) == (False, [])
        assert "still lists the node" in " ".join(result["warnings"])
        assert "left" not in statuses(stray.name, nodes)


def test_agent_that_was_force_removed_while_running_is_detected() -> None:
    """The other agents no longer list it and never add it back, while it still lists all of them."""
    with agents(2) as nodes:
        join(nodes)
        one, forgotten = nodes
        one.serf("force-leave", "-prune", forgotten.name)
        one.serf("join", f"{forgotten.address}:7946")
        result = with_warnings(inspect_cluster(parse_topology(topology(nodes))))
        assert result["views"] == {one.name: [], forgotten.name: [one.name]}
        assert (result["converged"], [line["node"] for line in result["plan"]]) == (False, [forgotten.name])


def test_serf_force_leave_accepts_unknown_names_and_null_members_fail_the_run() -> None:
    """``force-leave`` succeeds for an unknown name, and ``members`` prints null if no member matches."""
    with agents(1) as (lone,):
        lone.serf("force-leave", "nobody")
        assert json.loads(lone.serf("members", "-format=json", "-name=nobody")) == {"members": None}
        filtered = [*documented_inventory()["topologies"]["pool"]["list_nodes"], "-name=nobody"]
        with pytest.raises(RoundError, match=r"driver_config\.path finds nothing in the output of list_nodes"):
            heal([lone], list_nodes=filtered)


@pytest.mark.long
def test_frozen_agents_delay_each_phase_by_only_one_timeout() -> None:
    with agents(6) as nodes:
        # With a third responsive agent, gossip might miss it, which would cost a second round of timeouts.
        staying, frozen = nodes[:2], nodes[2:]
        for node in frozen:
            node.freeze()
        with within(2 * 4):  # one timeout to list members, and one to join
            result = heal(nodes, driver_config={"timeout": 4})
        assert is_whole(staying)
        assert result["unreachable_nodes"] == {
            node.name: "list_nodes (serf) did not finish within 4 s" for node in frozen
        }


def test_run_fails_without_changes_if_serf_names_differ_from_discovered_names() -> None:
    with agents(3) as nodes:
        join(nodes)
        by_address: dict[str, Any] = {"config": {"nodes": [node.address for node in nodes]}, "policy": {"scope": ["*"]}}
        with pytest.raises(RoundError, match="use different node names"):
            heal(nodes, **by_address)
        assert is_whole(nodes)


def test_serf_agent_discovered_under_a_wrong_name_is_reported_and_not_pruned() -> None:
    with agents(3) as nodes:
        join(nodes[:2])
        wanted = [*(node.node for node in nodes[:2]), {"name": "webX", "address": nodes[2].address}]
        options: dict[str, Any] = {
            "config": {"nodes": wanted},
            "driver_config": {"reversible": True},
            "policy": {"max_prune": "100%", "prune_live": True},
        }
        first = heal(nodes, **options)
        assert is_whole(nodes), "it was joined, by its address"
        for result in (first, heal(nodes, **options)):
            assert (result["changed"], result["connected"], result["pruned"]) == (False, [], [])
            assert "webX is not listed by web1" in " ".join(result["warnings"])
        assert result["refused"] == [{"node": "web3", "action": "prune", "operation": None, "reason": "other_name"}]
        assert "another name for it (web3)" in result["unreachable_nodes"]["webX"]
        assert is_whole(nodes)


@pytest.mark.long
def test_agent_is_joined_again_when_its_maintenance_ends(tmp_path: Path) -> None:
    with agents(3) as nodes:
        join(nodes)
        web, old = parse_topology(topology(nodes)), nodes[2]
        assert maintain_once(web, tmp_path, MaintenanceRequest(old.name, True, 60)).get("operations") == ["record"]
        old.serf("leave")
        old.process.wait(60)
        nodes[2] = new = Agent(old.name, old.address)
        try:
            new.wait_ready()
            ended = maintain_once(web, tmp_path, MaintenanceRequest(new.name, False, 60))
            assert (ended.get("msg"), statuses(new.name, nodes)) == (None, {"alive"})
        finally:
            new.kill()
