# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd driver on real members whose settings are not the defaults."""

import base64
import subprocess
from collections import Counter
from collections.abc import Sequence
from itertools import permutations
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd import connection, driver, gateway

from tests.harness.etcd import Member, etcds, hex_ids
from tests.harness.etcd_runs import LIVE, heal, may_stop, refusals, start_options, warnings
from tests.harness.loopback import loopback_addresses
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long

MIB = 1 << 20
QUOTA = "ETCD_QUOTA_BACKEND_BYTES"


def put(member: Member, size: int) -> Any:
    return member.call("kv/put", key="a2V5", value=base64.b64encode(bytes(size)).decode())


def restart(member: Member) -> None:
    member.kill()
    member.start()
    member.wait_until_healthy()


def reasons(members: Sequence[Member]) -> dict[str, list[str]]:
    return {name: [one["reason"] for one in answer["reasons"]] for name, answer in may_stop(members).items()}


def test_new_member_inherits_the_quota_and_the_limits_of_the_voters() -> None:
    def configure(member: Member) -> None:
        member.variables = {QUOTA: str(8 << 30)}
        member.options = {"max-request-bytes": 3 * MIB, "auto-compaction-retention": "1h", "enable-v2": "true"}

    with etcds(1, configure=configure) as members:
        newcomer = members.newcomer()
        result = heal([*members, newcomer])
        assert f"--enable-v2=true --max-request-bytes {3 * MIB} --quota-backend-bytes {8 << 30}" in warnings(result)
        assert start_options(result)["ETCD_AUTO_COMPACTION_RETENTION"] == "1h"
        newcomer.start_with(start_options(result))
        result = heal([*members, newcomer])
        assert (result["verdict"], result["warnings"]) == ("whole", [])
        assert "header" in put(newcomer, 2 * MIB)


def test_learner_with_a_quota_below_the_database_is_promoted_only_after_a_restart_with_a_larger_one() -> None:
    with etcds(1) as members:
        (first,), learner = members, members.newcomer()
        wanted = [first, learner]
        assert QUOTA not in start_options(heal(wanted))
        learner.variables = {QUOTA: str(MIB)}
        learner.start(joins=[first])
        learner.wait_until_healthy()
        assert "header" in put(first, MIB)
        wait_until(lambda: first.call("maintenance/alarm", action="GET").get("alarms"), 20, "NOSPACE")
        wait_until(lambda: int(learner.call("maintenance/status")["dbSize"]) > MIB, 20, "the database to grow")
        result = heal(wanted)
        assert (result["verdict"], refusals(result)) == ("not_whole", {learner.name: "data"})
        assert f"Restart the learner with --quota-backend-bytes {2 << 30}" in warnings(result)
        assert f"the database of {learner.name} uses at least 90 % of its quota" in warnings(result)

        learner.kill()
        learner.variables = {QUOTA: str(2 << 30)}
        learner.start()
        first.call("maintenance/alarm", action="DEACTIVATE", alarm="NOSPACE", memberID=alarmed(first))
        learner.wait_until_healthy()
        assert heal(wanted)["verdict"] == "whole"


def alarmed(member: Member) -> str:
    return str(member.call("maintenance/alarm", action="GET")["alarms"][0]["memberID"])


def test_member_with_force_new_cluster_blocks_growth_and_may_not_stop() -> None:
    with etcds(1) as members:
        (first,), second, third = members, members.newcomer(), members.newcomer()
        first.options = {"force-new-cluster": "true"}
        restart(first)
        assert heal([first])["verdict"] == "whole"
        result = heal([first, second])
        assert (refusals(result), len(hex_ids(first))) == ({second.name: "data"}, 1)

        first.call("cluster/member/add", peerURLs=[second.peer_url], isLearner=True)
        second.start(joins=[first])
        second.wait_until_healthy()
        third.start_with(start_options(heal([first, second, third])))
        result = heal([first, second, third])
        assert (result["verdict"], refusals(result)) == ("not_whole", {})
        assert f"{first.name} runs with --force-new-cluster" in warnings(result)
        assert reasons([first, second, third]) == {first.name: ["split"], second.name: [], third.name: []}

        first.options = {}
        restart(first)
        wait_until(lambda: heal([first, second, third])["verdict"] == "whole", 30, "a whole cluster")


def test_member_that_has_split_off_with_force_new_cluster_is_a_partition() -> None:
    with etcds(3) as members:
        *others, forced = sorted(members, key=lambda member: int(member.id, 16))  # its member list is the trusted one
        forced.kill()
        # The others would exit if they reached its peer port.
        forced.options = {"listen-peer-urls": f"http://{forced.address}:2390"}
        forced.variables = {"ETCD_FORCE_NEW_CLUSTER": "true"}
        forced.start()
        for member in (forced, *others):
            member.wait_until_healthy()
        result = heal(members, policy=LIVE)
        assert (result["verdict"], result["changed"]) == ("partitioned", False)
        assert f"a start of {forced.name} with --force-new-cluster" in warnings(result)
        assert "move its data directory away" not in warnings(result)


def test_members_restored_from_different_snapshots_are_not_whole(tmp_path: Path) -> None:
    def etcdctl(*arguments: object) -> None:
        subprocess.run(["etcdctl", *map(str, arguments)], check=True, capture_output=True)

    with etcds(3) as members:
        for name in ("older", "newer"):
            etcdctl("--endpoints", members[0].url, "put", name, "value")
            etcdctl("--endpoints", members[0].url, "snapshot", "save", tmp_path / name)
        for member in members:
            member.kill()
        cluster = ",".join(f"{one.name}={one.peer_url}" for one in members)
        for member, name in zip(members, ("older", "newer", "newer"), strict=False):
            member.wipe()
            own = f"--name={member.name}", f"--initial-advertise-peer-urls={member.peer_url}"
            etcdctl(
                "snapshot",
                "restore",
                tmp_path / name,
                f"--data-dir={member.directory}",
                f"--initial-cluster={cluster}",
                *own,
            )
            member.start()
        for member in members:
            member.wait_until_healthy()
        results = []

        def is_reported() -> bool:
            results.append(heal(members))
            return "hold different data" in warnings(results[-1])

        wait_until(is_reported, 60, "the difference to be reported")
        assert results[-1]["verdict"] == "not_whole"


def test_risky_settings_are_warnings_and_cost_one_request_for_each_member(monkeypatch: pytest.MonkeyPatch) -> None:
    def configure(member: Member) -> None:
        if member.name == "kv3":
            member.options = {"unsafe-no-fsync": "true", "quota-backend-bytes": 64 * MIB, "max-txn-ops": 500}

    real, paths, blocked = connection.Connection.request, Counter[str](), set[str]()

    async def request(self: connection.Connection, path: str, *more: Any) -> tuple[int, bytes]:
        paths[path] += 1
        return (403, b"Forbidden") if path in blocked else await real(self, path, *more)

    (address,) = loopback_addresses(1)
    with etcds(3, addresses=[address] * 4, ports=(2379, 2479, 2579, 2679), configure=configure) as members:
        config = {"nodes": [{"name": member.name, "address": member.endpoint} for member in members]}
        wait_until(lambda: all(one.is_connected_to(two.id) for one, two in permutations(members, 2)), 20, "all peers")
        monkeypatch.setattr(connection.Connection, "request", request)
        answers = may_stop(members, config=config)
        # Each member's metrics are read once more, to see whether it is sending a backup.
        assert (paths["/debug/vars"], 3 * (paths["/metrics"] - len(members))) == (
            paths["/v3/maintenance/status"],
            2 * paths["/debug/vars"],
        )
        assert all(answer["ok"] for answer in answers.values())
        assert "--unsafe-no-fsync" in answers["kv3"]["warnings"][0]
        result = heal(members, config=config)
        assert result["verdict"] == "whole"
        for text in (
            "kv3 runs with --unsafe-no-fsync",
            f"kv3: {64 * MIB}), and the smallest quota",
            "--max-txn-ops differs (kv1: not set, kv2: not set, kv3: 500)",
            f"3 of 3 voters run on {address}",
        ):
            assert text in warnings(result)

        blocked.update(("/debug/vars", "/metrics"))
        assert "could not be read" not in warnings(heal(members, config=config))
        answer = may_stop(members, config=config)["kv1"]
        assert not answer["ok"]
        assert all(text in str(answer["reasons"]) for text in ("GET /debug/vars", "flags:kv1"))
        answers = may_stop(members, config=config, policy={"accept_loss": ["flags:kv1"]})
        assert [name for name, one in answers.items() if one["ok"]] == ["kv1"]
        result = heal(members, check=True, config={"nodes": [*config["nodes"], members.newcomer().endpoint]})
        assert result["changed"]
        assert "GET /metrics" in warnings(result)
        assert "GET /debug/vars" in warnings(result)
        members[2].kill()
        wait_until(lambda: may_stop(members, config=config)["kv3"]["ok"], 20, "the stopped member to count as down")


def test_quorum_is_kept_without_the_strict_reconfiguration_check() -> None:
    with etcds(3, configure=lambda member: member.options.update({"strict-reconfig-check": "false"})) as members:
        leader, follower, dead = sorted(members, key=lambda member: not member.leads())
        dead.kill()
        newcomer = members.newcomer()
        assert refusals(heal([*members, newcomer])) == {newcomer.name: "changing"}
        assert refusals(heal([leader, dead], policy=LIVE)) == {follower.name: "no_quorum"}
        assert len(hex_ids(leader)) == 3


def test_leader_stays_if_it_cannot_transfer_its_leadership(monkeypatch: pytest.MonkeyPatch) -> None:
    real = driver.transfer_leadership
    with etcds(3) as members:
        leader, *staying = sorted(members, key=lambda member: not member.leads())
        monkeypatch.setattr(
            driver, "transfer_leadership", lambda etcd, step, successor: real(etcd, step, successor._replace(id="1"))
        )
        result = heal(staying, policy=LIVE)
        assert (result["pruned"], len(hex_ids(leader))) == ([], 3)
        assert "could not transfer its leadership" in warnings(result)


def test_learner_is_promoted_only_after_it_has_applied_the_log(monkeypatch: pytest.MonkeyPatch) -> None:
    real = gateway.Gateway.call

    async def call(self: gateway.Gateway, what: str, seconds: float, **content: Any) -> Any:
        answer = await real(self, what, seconds, **content)
        return {**answer, "raftAppliedIndex": "1"} if answer.get("isLearner") else answer

    with etcds(1) as members:
        wanted = [*members, members.newcomer()]
        wanted[1].start_with(start_options(heal(wanted)))
        with monkeypatch.context() as patch:
            patch.setattr(gateway.Gateway, "call", call)
            patch.setattr(driver, "_CATCH_UP_SECONDS", 0.5)
            assert heal(wanted)["connected"] == []
        assert heal(wanted)["verdict"] == "whole"
