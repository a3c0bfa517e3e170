# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd driver on real members."""

import hashlib
import re
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd import changes, driver, gateway
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge

from tests.harness.certificates import CertificateAuthority
from tests.harness.etcd import Member, etcds, hex_ids
from tests.harness.etcd_runs import AT_ONCE, LIVE, heal, operations, refusals, warnings
from tests.harness.http_service import Fault, Handler, HttpService, dripping, raw, running, silence, status
from tests.harness.simulation.runs import Clock
from tests.harness.waiting import wait_until


class WebServer(HttpService):
    """A web server that listens on the client port."""

    def respond(self, handler: Handler) -> None:
        handler.answer(200, b"<html>welcome</html>", "text/html")


def test_dead_member_is_replaced_and_a_second_run_changes_nothing() -> None:
    with etcds(3) as members:
        healthy = heal(members)
        assert healthy["verdict"] == "whole"
        shown = {member["display_name"]: member for member in healthy["table"]["members"]}
        for member in members:
            own, status = shown[member.name], member.call("maintenance/status")
            assert own["role"] == ("leader" if member.leads() else "voter")
            assert (own["version"], own["endpoint"]) == (status["version"], f"http://{member.address}:2379")
            assert 0 < own["raft_term"] <= int(status["raftTerm"])
            assert 0 <= own["lag"] < own["raft_index"] <= int(status["raftIndex"])
            assert own["db_size"] >= 4096
        *staying, dead = members
        dead.kill()
        newcomer = members.newcomer()
        wanted = [*staying, newcomer]

        predicted = heal(wanted, check=True)
        assert len(hex_ids(staying[0])) == 3
        assert [link["node"] for link in predicted["pruned"]] == [dead.name]
        result = heal(wanted)
        assert predicted["pruned"] == result["pruned"]
        assert (result["verdict"], refusals(result)) == ("changing", {newcomer.name: "awaiting_start"})
        assert operations(predicted["steps"]) == operations(result["steps"]) == ["remove", "add_learner"]
        assert operations(result["refused"]) == ["promote"]
        assert operations(result["events"]) == ["add_learner", "remove"]
        assert f"--initial-advertise-peer-urls {newcomer.peer_url}" in warnings(result)

        newcomer.start(joins=staying)
        wait_until(newcomer.is_healthy, 30, "the newcomer")
        result = heal(wanted)
        assert [link["node"] for link in result["connected"]] == [newcomer.name]
        assert [event["event"] for event in result["events"]][0] == "joined"
        assert operations(result["steps"]) == operations(result["events"]) == ["promote"]
        assert result["verdict"] == "whole", result["warnings"]
        assert heal(wanted)["changed"] is False


@pytest.mark.long
def test_next_learner_is_added_even_if_the_previous_learner_sees_its_promotion_late(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A busy member applies its promotion after the leader has confirmed it, and calls itself a learner until then."""
    real, promoted_at = gateway.Gateway.call, []

    async def call(self: gateway.Gateway, what: str, seconds: float, **content: Any) -> Any:
        answer = await real(self, what, seconds, **content)
        if what == "cluster/member/promote":
            promoted_at.append(time.monotonic())
        is_late = promoted_at and time.monotonic() < promoted_at[0] + 1
        if is_late and what == "maintenance/status" and f"//{self.host}:" in first.peer_url:
            return {**answer, "isLearner": True}
        return answer

    with etcds(1) as members:
        first, second = members.newcomer(), members.newcomer()
        wanted = [*members, first, second]
        heal(members)
        heal(wanted)
        first.start(joins=[members[0]])
        wait_until(first.is_healthy, 30, "the newcomer")
        monkeypatch.setattr(gateway.Gateway, "call", call)
        result = heal(wanted)
        assert promoted_at
        assert refusals(result) == {second.name: "awaiting_start"}, result["warnings"]


def test_no_node_is_added_while_a_listed_voter_is_dead() -> None:
    with etcds(3) as members:
        members[2].kill()
        newcomer = members.newcomer()
        result = heal([*members, newcomer])
        assert (result["changed"], refusals(result)) == (False, {newcomer.name: "changing"})
        assert f"voting member {members[2].name} does not respond" in warnings(result)


@pytest.mark.long
def test_a_frozen_member_is_queried_once_in_a_run(monkeypatch: pytest.MonkeyPatch) -> None:
    """The run observes the cluster several times, because it also removes a dead member."""
    real, hosts = gateway.Gateway.call, []

    async def call(self: gateway.Gateway, what: str, seconds: float, **content: Any) -> Any:
        hosts.append(self.host)
        return await real(self, what, seconds, **content)

    with etcds(5) as members:
        frozen, dead, *_others = (member for member in members if not member.leads())
        members[0].wait_for_changes()
        frozen.freeze()
        dead.kill()
        monkeypatch.setattr(gateway.Gateway, "call", call)
        result = heal([member for member in members if member is not dead])
        assert [link["node"] for link in result["pruned"]] == [dead.name], result["warnings"]
        assert frozen.name in result["unreachable_nodes"]
        assert hosts.count(frozen.address) == 1 < hosts.count(dead.address)


@pytest.mark.long
def test_two_dead_members_of_five_are_removed_one_at_a_time() -> None:
    with etcds(5) as members:
        *staying, one, other = members
        one.kill()
        other.kill()
        assert refusals(heal(staying)) == {one.name: "max_prune", other.name: "max_prune"}
        result = heal(staying, policy={**AT_ONCE, "max_prune": "2"})
        assert {link["node"] for link in result["pruned"]} == {one.name, other.name}
        assert result["verdict"] == "whole"


def test_running_member_is_removed_only_if_the_policy_allows_and_after_the_dead_member() -> None:
    with etcds(5) as members:
        *staying, live, dead = members
        assert refusals(heal([*staying, dead])) == {live.name: "prune_live"}
        assert refusals(heal([*staying, dead], policy={**AT_ONCE, "prune_live": True})) == {live.name: "drain"}
        dead.kill()
        result = heal(staying, policy={**LIVE, "max_prune": "2"})
        assert [link["node"] for link in result["pruned"]] == [dead.name, live.name], result["warnings"]
        assert result["verdict"] == "whole"
        wait_until(live.ended, 20, "the removed member to end")


@pytest.mark.long
def test_leader_transfers_leadership_before_it_is_removed() -> None:
    with etcds(3) as members:
        leader = next(member for member in members if member.leads())
        staying = [member for member in members if member is not leader]
        result = heal(staying, policy=LIVE)
        assert [link["node"] for link in result["pruned"]] == [leader.name], result["warnings"]
        assert result["verdict"] == "whole"
        wait_until(leader.ended, 20, "the old leader to end")


def test_without_a_quorum_nothing_is_removed() -> None:
    with etcds(3) as members:
        survivor, *frozen = members
        for member in frozen:
            member.freeze()
        result = heal([survivor, frozen[0]], driver_config={"timeout": 1})
        assert result["verdict"] == "no_quorum"
        assert refusals(result) == {frozen[1].name: "no_quorum"}
        for member in frozen:
            member.thaw()
        for member in members:
            member.wait_until_healthy()
        assert heal(members)["verdict"] == "whole"


@pytest.mark.long
def test_unstarted_member_added_by_another_tool_is_kept() -> None:
    with etcds(3) as members:
        foreign = members.newcomer()
        members[0].wait_for_changes()
        members[0].call("cluster/member/add", peerURLs=[foreign.peer_url], isLearner=True)
        result = heal(members)
        assert (result["changed"], refusals(result)) == (False, {foreign.address: "unstarted"})


@pytest.mark.long
def test_added_learner_is_removed_if_discovery_drops_it_before_it_starts() -> None:
    with etcds(3) as members:
        newcomer = members.newcomer()
        assert refusals(heal([*members, newcomer])) == {newcomer.name: "awaiting_start"}
        assert len(hex_ids(members[0])) == 4
        result = heal(members)
        assert (len(hex_ids(members[0])), result["verdict"]) == (3, "whole"), result["warnings"]


@pytest.mark.long
def test_timed_out_removal_blocks_other_changes_until_its_outcome_is_known(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The follower is frozen just before the request, so the removal is committed only after it resumes."""
    with etcds(3) as members:
        dead = next(member for member in members if not member.leads())
        staying = [member for member in members if member is not dead]
        follower = next(member for member in staying if not member.leads())
        newcomer = members.newcomer()
        dead.kill()
        staying[0].wait_for_leader()

        async def remove(*arguments: Any) -> Any:
            follower.freeze()
            return await changes.remove_member(*arguments)

        monkeypatch.setattr(driver, "remove_member", remove)
        wanted = [*staying, newcomer]
        result = heal(wanted, driver_config={"timeout": 1})
        assert (result["pruned"], result["verdict"]) == ([], "no_quorum"), result["warnings"]
        assert "is unknown, so nothing more is changed" in warnings(result)
        result = heal(wanted, driver_config={"timeout": 1})
        assert not result["changed"]
        assert set(refusals(result).values()) <= {"unknown", "no_quorum"}, refusals(result)

        follower.thaw()
        monkeypatch.undo()
        wait_until(lambda: len(hex_ids(staying[0])) == 2, 20, "the removal to be carried out after all")
        assert refusals(heal(wanted)) == {newcomer.name: "awaiting_start"}


@pytest.mark.long
def test_learner_from_a_timed_out_add_request_stays_until_it_is_declared_lost(monkeypatch: pytest.MonkeyPatch) -> None:
    with etcds(3) as members:
        newcomer = members.newcomer()
        members[0].wait_for_changes()
        leader, *followers = sorted(members, key=lambda member: not member.leads())

        async def add(*arguments: Any) -> Any:
            for follower in followers:
                follower.freeze()
            return await changes.add_learner(*arguments)

        monkeypatch.setattr(driver, "add_learner", add)
        heal([*members, newcomer], driver_config={"timeout": 1})
        monkeypatch.undo()
        # Together, the followers could elect a leader whose log lacks the request.
        followers[0].thaw()
        wait_until(lambda: len(hex_ids(leader)) == 4, 30, "the newcomer to be on the list")
        followers[1].thaw()
        for member in members:
            member.wait_until_healthy()
        (added,) = set(hex_ids(leader)) - {member.id for member in members}
        wait_until(lambda: f"add {added} to driver_config.lost" in warnings(heal(members)), 60, "the advice")
        assert added in hex_ids(leader)
        wait_until(lambda: heal(members, driver_config={"lost": [added]})["verdict"] == "whole", 60, "the removal")
        assert len(hex_ids(leader)) == 3


def test_alarms_are_reported_and_corruption_blocks_removals() -> None:
    with etcds(3) as members:
        *staying, full = members
        alarm = {"memberID": full.call("maintenance/status")["header"]["member_id"]}
        full.call("maintenance/alarm", action="ACTIVATE", alarm="NOSPACE", **alarm)
        result = heal(members)
        assert f"the database of {full.name} has reached its quota (NOSPACE)" in warnings(result)
        assert result["verdict"] == "not_whole"

        full.call("maintenance/alarm", action="ACTIVATE", alarm="CORRUPT", **alarm)
        result = heal(staying, policy=LIVE)
        assert (result["changed"], result["verdict"], len(hex_ids(full))) == (False, "not_whole", 3)
        assert f"the data of {full.name} " in warnings(result)


def test_member_with_an_ipv6_address_is_added() -> None:
    # Linux refuses to connect to a link-local address without an interface, so no packet leaves the host.
    with etcds(1, addresses=["::1", "fe80::7"]) as members:
        newcomer = members.newcomer()
        assert heal(members)["verdict"] == "whole"
        members[0].wait_for_changes()
        result = heal([*members, newcomer])
        assert refusals(result) == {newcomer.name: "awaiting_start"}
        assert "--initial-advertise-peer-urls http://[fe80::7]:2380" in warnings(result)


@pytest.mark.long
def test_members_are_managed_over_https_with_a_client_certificate(tmp_path: Path) -> None:
    authority = CertificateAuthority(tmp_path)
    ours = authority.issue("us")
    tls = {"ca_cert": str(authority.certificate), "client_cert": str(ours)}
    with etcds(3, authority) as members:
        assert heal(members, driver_config={"tls": tls})["verdict"] == "whole"
        urls = {"nodes": [member.url for member in members]}
        assert heal(members, check=True, config=urls, driver_config={"tls": tls})["verdict"] == "whole"
        with pytest.raises(RoundError, match="not signed by a trusted CA"):
            heal(members, check=True, config=urls)
        for config, problem in (
            ({}, r"(?i)set driver_config\.tls"),
            ({"tls": {**tls, "client_cert": None}}, r"Set driver_config\.tls\.client_cert"),
            ({"tls": {"client_cert": str(ours)}}, r"Set driver_config\.tls\.ca_cert"),
        ):
            with pytest.raises(RoundError, match="none of the 3 desired nodes answered") as error:
                heal(members, driver_config=config)
            assert re.search(problem, str(error.value)), str(error.value)

        # The peers do not use TLS here.
        newcomer = members.newcomer()
        wanted = [*members, newcomer]
        assert refusals(heal(wanted, driver_config={"tls": tls})) == {newcomer.name: "awaiting_start"}
        newcomer.start(joins=members)
        wait_until(newcomer.is_healthy, 30, newcomer.log())
        assert heal(wanted, driver_config={"tls": tls})["verdict"] == "whole"


@pytest.mark.long
def test_removing_an_etcd_member_requires_the_root_user_and_its_password() -> None:
    with etcds(3) as members:
        first, _second, dead = members
        first.wait_for_changes()
        members.enable_authentication("a-password-of-the-tests", "ann")
        dead.kill()
        secret = {"password": "a-password-of-the-tests"}
        assert "etcdserver: permission denied" in _denial(members[:2], {"username": "ann", **secret})
        with pytest.raises(RoundError, match="authentication failed") as wrong:
            heal(members[:2], driver_config={"username": "root", "password": "another-one"})
        assert "another-one" not in str(wrong.value)
        assert [link["node"] for link in heal(members[:2], driver_config={"username": "root", **secret})["pruned"]] == [
            dead.name
        ]


def _denial(nodes: Sequence[Member], driver_config: dict[str, str]) -> str:
    """Return the messages of a run that may not remove a member. etcd 3.5.30 also refuses to let it read the status."""
    try:
        result = heal(nodes, driver_config=driver_config)
    except RoundError as error:
        return str(error)
    assert result["pruned"] == []
    return warnings(result)


@pytest.mark.long
def test_wiped_member_is_added_again_after_its_id_is_declared_lost() -> None:
    """With the default policy, the member has to be absent for ten minutes."""
    clock = Clock()
    with etcds(3) as members:
        broken = members[2]
        number = broken.id
        lost = {"lost": [number]}
        assert heal(members, driver_config=lost, policy={}, clock=clock)["verdict"] == "whole", "the member responds"
        broken.kill()
        broken.wipe()
        assert heal(members, policy={}, clock=clock)["changed"] is False
        for _run in range(3):
            result = heal(members, driver_config=lost, policy={}, clock=clock)
            assert refusals(result)[f"{broken.name} ({number})"] == "not_yet"
            assert "lost since" in warnings(result)
            clock.advance(200)
        result = heal(members, driver_config=lost, policy={}, clock=clock)
        assert ([link["node"] for link in result["pruned"]], refusals(result)) == (
            [f"{broken.name} ({number})"],
            {broken.name: "awaiting_start"},
        )
        broken.start(joins=members)
        wait_until(broken.is_healthy, 30, broken.log())
        assert heal(members, driver_config=lost)["verdict"] == "whole"
        assert number not in hex_ids(members[0])


@pytest.mark.long
def test_no_etcd_member_is_removed_if_the_backup_snapshot_cannot_be_saved(tmp_path: Path) -> None:
    folder = tmp_path / "snapshots"
    with etcds(3) as members:
        *staying, dead = members
        dead.kill()
        folder.write_text("")
        config = {"backup": str(folder), "backup_keep": 1}
        result = heal(staying, driver_config=config)
        assert (result["pruned"], len(hex_ids(staying[0]))) == ([], 3)
        assert "snapshot could not be saved (driver_config.backup)" in warnings(result)

        folder.unlink()
        predicted = heal(staying, check=True, driver_config=config)
        assert f"a real run would save a snapshot in {folder}" in warnings(predicted)
        assert not folder.exists()
        folder.mkdir(0o700)
        for name in ("kv-20200101T000000Z.db", "other-20200101T000000Z.db"):
            (folder / name).write_text("")
        assert heal(staying, driver_config=config)["pruned"]
        other, snapshot = sorted(folder.iterdir(), key=lambda path: path.stat().st_size)
        assert (other.name, snapshot.name[:3]) == ("other-20200101T000000Z.db", "kv-")
        content = snapshot.read_bytes()
        assert hashlib.sha256(content[:-32]).digest() == content[-32:]
        assert snapshot.stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize(
    ("fault", "problem"),
    [
        (None, "is not etcd's JSON gateway \\(HTTP 200\\)"),
        (silence, "no reply from "),
        (dripping(b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n" + b" " * 99, 0.2), "no reply from "),
        (raw(b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{"), "truncated"),
        (raw(b"220 mail.example.net ESMTP\r\n"), "it does not speak HTTP"),
        (status(503), "is not etcd's JSON gateway \\(HTTP 503\\)"),
    ],
    ids=["HTML", "silence", "dripping", "cut off", "no HTTP", "HTTP 503"],
)
def test_server_that_is_not_etcd_is_reported(fault: Fault | None, problem: str) -> None:
    with running(WebServer()) as other:
        other.fault = fault
        host, port = other.server_address[:2]
        params = {
            "strategy": "static",
            "config": {"nodes": [{"name": "kv1", "address": host}]},
            "driver": "etcd",
            "driver_config": {"client_port": port, "timeout": 1},
        }
        with pytest.raises(RoundError, match=problem):
            converge(parse_topology(params), False, 1)
