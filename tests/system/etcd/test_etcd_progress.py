# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each run of the etcd driver makes progress, or names the option or command that lets it."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd import changes, driver
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.etcd import etcds, hex_ids
from tests.harness.etcd_runs import LIVE, _topology, heal, operations, refusals, start_options, warnings
from tests.harness.rolling import maintain_once

pytestmark = pytest.mark.long


def test_unlisted_running_learner_is_removed_so_that_another_node_can_be_added() -> None:
    with etcds(1) as members:
        learner, other = members.newcomer(), members.newcomer()
        learner.start_with(start_options(heal([*members, learner])))
        result = heal([*members, other])
        assert (result["verdict"], refusals(result)) == ("not_whole", {"kv2": "prune_live", "kv3": "changing"})
        assert "policy.prune_live" in warnings(result)
        predicted, result = heal([*members, other], check=True, policy=LIVE), heal([*members, other], policy=LIVE)
        assert operations(predicted["steps"]) == operations(result["steps"]) == ["remove", "add_learner"]
        assert refusals(result) == {other.name: "awaiting_start"}


def test_dead_member_is_replaced_while_a_running_member_is_also_unlisted() -> None:
    with etcds(3) as members:
        staying, unlisted, dead = sorted(members, key=lambda member: not member.leads())
        dead.kill()
        result = heal([staying], policy={**LIVE, "max_prune": "2"})
        assert (result["changed"], set(refusals(result).values())) == (False, {"too_few_desired"})
        assert unlisted.id in result["removable"]

        wanted = [staying, members.newcomer(), members.newcomer()]
        result = heal(wanted, policy=LIVE)
        assert (result["verdict"], refusals(result)[dead.name]) == ("not_whole", "max_prune")
        policy = {**LIVE, "max_prune": "2"}
        result = heal(wanted, policy=policy)
        assert operations(result["steps"]) == ["remove", "add_learner"], warnings(result)
        for newcomer in wanted[1:]:
            newcomer.start_with(start_options(result))
            result = heal(wanted, policy=policy)
        assert ([one["node"] for one in result["pruned"]], result["verdict"]) == ([unlisted.name], "whole")


def test_wiped_member_is_reported_with_advice_to_declare_its_id_lost() -> None:
    with etcds(3) as members:
        wiped = next(member for member in members if not member.leads())
        advice = f"add {wiped.id} to driver_config.lost"
        wiped.kill()
        wiped.wipe()
        result = heal(members)
        assert (result["verdict"], advice in result["unreachable_nodes"][wiped.name]) == ("not_whole", True)
        not_ready = [{**one.node, "state": "not_ready"} if one is wiped else one.node for one in members]
        assert heal(members, config={"nodes": not_ready})["verdict"] == "not_whole"

        wiped.start(new=[wiped])
        wiped.wait_until_healthy()
        result = heal(members)
        assert (result["changed"], refusals(result)) == (False, {wiped.name: "other_cluster"})
        assert advice in warnings(result)


@pytest.mark.parametrize("is_learner", [True, False], ids=["learner", "voter"])
def test_member_that_never_started_is_removed_after_its_id_is_declared_lost(is_learner: bool) -> None:
    with etcds(1 if is_learner else 2) as members:
        members[0].wait_for_changes()
        added = members[0].call("cluster/member/add", peerURLs=[members.newcomer().peer_url], isLearner=is_learner)
        number = f"{int(added['member']['ID']):x}"
        result = heal(members)
        assert (result["changed"], list(refusals(result).values())) == (False, ["unstarted"])
        command = f"ETCDCTL_ENDPOINTS={members[0].url} etcdctl member remove {number}"
        assert f"add {number} to driver_config.lost, or run: `{command}`" in warnings(result)
        result = heal(members, driver_config={"lost": [number]})
        assert (result["verdict"], number in hex_ids(members[0])) == ("whole", False), warnings(result)


def test_source_that_gives_the_peer_port_gets_no_start_command_that_cannot_work() -> None:
    with etcds(1) as members:
        newcomer = members.newcomer()
        members[0].wait_for_changes()
        members[0].call("cluster/member/add", peerURLs=[newcomer.peer_url], isLearner=True)
        nodes = [members[0].node, {**newcomer.node, "port": 2380}]
        advice = warnings(heal(members, config={"nodes": nodes}))
        assert ("give the client port instead" in advice, "--listen-peer-urls" in advice) == (True, False), advice


def test_member_that_was_added_with_its_client_port_is_explained_and_added_again() -> None:
    with etcds(1) as members:
        newcomer = members.newcomer()
        members[0].wait_for_changes()
        added = members[0].call("cluster/member/add", peerURLs=[f"http://{newcomer.address}:2379"], isLearner=True)
        number = f"{int(added['member']['ID']):x}"
        advice = warnings(heal([*members, newcomer]))
        assert (f"add {number} to driver_config.lost" in advice, "--listen-peer-urls" in advice) == (True, False)
        result = heal([*members, newcomer], driver_config={"lost": [number]})
        assert f"--listen-peer-urls {newcomer.peer_url}" in warnings(result)


def test_run_waits_only_once_for_a_lagging_learner_to_catch_up(monkeypatch: pytest.MonkeyPatch) -> None:
    """A real learner with little data is never behind for long, so its promotion is refused here."""
    waits: list[float] = []

    async def promote(members: object, step: object, learner: object, seconds: float) -> object:
        waits.append(seconds)
        return await changes.promote_learner(members, step, learner, min(seconds, 0.2))

    async def refuse(*_arguments: object) -> bool:
        return False

    with etcds(1) as members:
        learner = members.newcomer()
        learner.start_with(start_options(heal(members.made)))
        monkeypatch.setattr(driver, "promote_learner", promote)
        monkeypatch.setattr(changes, "_try_promote", refuse)
        result = heal(members.made)
        assert (result["verdict"], "behind the leader" in warnings(result)) == ("changing", True)
        assert [seconds for seconds in waits if seconds] == [30]


def test_member_that_lost_its_disk_in_a_failed_rolling_restart_is_replaced_as_advised() -> None:
    with etcds(3) as members:
        broken, state = members[2], members[2].directory.parent / "memory"
        number, topology = broken.id, _topology(members, {})
        request = MaintenanceRequest(broken.name, True, 60, holder="1:0@elsewhere", rolling="running")
        assert not maintain_once(topology, state, request).get("msg")
        broken.kill()
        broken.wipe()
        lost = {"driver_config": {"lost": [number]}}
        assert not heal(members, **lost)["changed"]  # the restart goes on
        ending = MaintenanceRequest(broken.name, False, 0, holder=request.holder, force=True, check_mode=True)
        assert "is in driver_config.lost" in str(maintain_once(_topology(members, lost), state, ending))

        open_state(topology, str(state)).maintenance.abandon_records(request.holder)
        assert f"add {number} to driver_config.lost" in str(heal(members))
        result = heal(members, **lost)
        assert operations(result["steps"]) == ["remove", "add_learner"], warnings(result)
