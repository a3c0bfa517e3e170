# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run respects what a person has done with redis-cli, and a person can follow a run's advice."""

import json
import re
import shlex
import subprocess
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import (
    ClusterBefore,
    MaintenanceRequest,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError

from tests.harness.ansible.command import Ansible
from tests.harness.docs.code_blocks import files, guide
from tests.harness.erlang.clusters import run_once
from tests.harness.loopback import loopback_addresses
from tests.harness.redis_cluster import (
    LIVE,
    PATIENCE,
    RedisNode,
    Writer,
    cheap_drain,
    maintenance,
    messages,
    redis_cluster,
    server_program,
    two_on_each_machine,
    wait_healthy,
)
from tests.harness.redis_migration import fill_slot_with_lists, open_slots
from tests.harness.rolling import maintain_once, service_hosts
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long

BATCH = (16382, 16383)


def write_cluster_file(ansible: Ansible, topology: dict[str, Any]) -> None:
    content = {"plugin": "selfheal.cluster.nodes", "topologies": {topology.pop("topology"): topology}}
    (ansible.home / "app.cluster.yml").write_text(json.dumps(content))


@pytest.mark.parametrize("work", ["finished", "undone", "redirected"])
def test_slots_of_a_killed_run_stay_where_a_person_has_put_them(work: str) -> None:
    with cheap_drain(keys=0) as cluster:
        third, target, source = cluster
        keys = fill_slot_with_lists(source, BATCH[-1], 20)
        open_slots(source, target, BATCH)
        if work != "redirected":
            source.call("MIGRATE", target.address, target.port, "", 0, 60000, "KEYS", *keys[:15])
        if work == "finished":
            source.call("MIGRATE", target.address, target.port, "", 0, 60000, "KEYS", *keys[15:])
            program = server_program().replace("server", "cli")
            subprocess.run([program, "--cluster", "fix", source.name], check=True, stdin=subprocess.DEVNULL)
        elif work == "undone":
            source.pipeline([("CLUSTER", "SETSLOT", slot, "STABLE") for slot in BATCH])
            assert "Clients cannot read moved keys" in messages(cluster.status())
        else:
            open_slots(source, third, BATCH)
            source.call("MIGRATE", third.address, third.port, "", 0, 60000, "KEYS", *keys)
            for node in (third, source, target):
                node.pipeline([("CLUSTER", "SETSLOT", slot, "NODE", third.id) for slot in BATCH])
        owner = {"finished": target, "undone": source, "redirected": third}[work]

        cluster.heal_until_whole(cluster, LIVE)
        wait_healthy(cluster)
        assert (tuple(owner.slots[-2:]), sorted(owner.call("KEYS", "*"))) == (BATCH, sorted(keys))
        assert not cluster.heal(cluster, LIVE)["changed"]


def test_receiver_serves_again_after_a_person_has_failed_over_the_sender_of_a_killed_run() -> None:
    with cheap_drain(replicas=1, keys=0) as cluster:
        target, source, successor = cluster[1], cluster[2], cluster[5]
        keys = fill_slot_with_lists(source, BATCH[-1], 20)
        open_slots(source, target, BATCH)
        source.call("MIGRATE", target.address, target.port, "", 0, 60000, "KEYS", *keys[:15])
        successor.call("CLUSTER", "FAILOVER")
        wait_until(lambda: target.lines()[source.id][3] == successor.id, PATIENCE, "the failover")

        result = cluster.heal(cluster, LIVE)
        assert target.open_slots == [], messages(result)
        wait_healthy(cluster)
        owner = target if BATCH[-1] in target.slots else successor  # Valkey's replicas inherit the migration
        assert sorted(owner.call("KEYS", "*")) == sorted(keys)


@pytest.mark.parametrize("left", ["closed on the sender", "closed on the receiver", "with two receivers"])
def test_advice_for_a_slot_that_another_tool_has_divided_keeps_every_key(left: str) -> None:
    with cheap_drain(keys=0) as cluster:
        owner, receiver, third = cluster
        keys = fill_slot_with_lists(owner, 0, 20)
        if left == "with two receivers":
            open_slots(owner, third, [0])
            owner.call("MIGRATE", third.address, third.port, "", 0, 60000, "KEYS", keys[-1])
        open_slots(owner, receiver, [0])
        owner.call("MIGRATE", receiver.address, receiver.port, "", 0, 60000, "KEYS", *keys[:15])
        if left.startswith("closed"):
            (owner if left.endswith("sender") else receiver).call("CLUSTER", "SETSLOT", 0, "STABLE")
        (fix,) = set(re.findall("first gather the keys.*?`(.*?)`", messages(cluster.status())))

        for node in (receiver, third):
            node.call("CLUSTER", "SETSLOT", 0, "IMPORTING", owner.id)
        chosen = receiver if owner.open_slots else owner
        for node in cluster:
            if node is not chosen and (found := node.call("CLUSTER", "GETKEYSINSLOT", 0, 100)):
                node.call("MIGRATE", chosen.address, chosen.port, "", 0, 60000, "KEYS", *found)
        subprocess.run(["sh", "-c", fix], check=True, stdin=subprocess.DEVNULL)
        wait_healthy(cluster)
        assert chosen.pipeline([("LLEN", key) for key in keys]) == [1] * 20


def test_advice_for_slots_without_an_owner_keeps_their_keys() -> None:
    with cheap_drain() as cluster:
        cluster[0].call("CLUSTER", "DELSLOTSRANGE", 300, 599)
        wait_until(lambda: "cluster_state:fail" in cluster[0].call("CLUSTER", "INFO"), PATIENCE, "the state fail")
        result = cluster.heal(cluster, create=True)
        down = [one["name"] for one in result["table"]["members"] if not one["serving"]]
        assert (result["verdict"], result["changed"], down) == ("not_whole", False, [cluster[0].name])
        (bounds,) = set(re.findall(r"claims slots (\d+)-(\d+).*ADDSLOTSRANGE there", messages(result)))
        cluster[0].call("CLUSTER", "ADDSLOTSRANGE", *bounds)
        wait_healthy(cluster)
        assert cluster.missing() == []


def test_advice_for_a_member_with_keys_but_no_slots_saves_the_keys(tmp_path: Path) -> None:
    with cheap_drain(keys=0) as cluster:
        owner, leaving = cluster[0], cluster.newcomer()
        for node in cluster:
            leaving.call("CLUSTER", "MEET", node.address, node.port)
        wait_healthy(cluster.made)
        (key,) = fill_slot_with_lists(owner, 0, 1)
        open_slots(owner, leaving, [0])
        owner.call("MIGRATE", leaving.address, leaving.port, key, 0, 60000)
        for node in (owner, leaving):
            node.call("CLUSTER", "SETSLOT", 0, "STABLE")
        (save,) = set(re.findall("keys but no slots.*?`(.*?)`", messages(cluster.heal(cluster, LIVE))))
        subprocess.run(["sh", "-c", save], check=True, cwd=tmp_path)
        assert [key.encode() in file.read_bytes() for file in tmp_path.glob("*.rdb")] == [True]
        leaving.call("FLUSHALL")
        cluster.heal_until_whole(cluster, LIVE)
        assert leaving.id not in owner.lines()


def test_terminating_primary_with_the_only_copy_is_drained_as_the_warning_says() -> None:
    with cheap_drain() as cluster:
        leaving, *staying = cluster
        result = cluster.heal([{"name": leaving.name, "state": "terminating"}, *staying], {})
        assert "copy of slots 0-599. The primary's keys are lost when it stops" in messages(result)
        topology, state = cluster.topology(staying, {"confirmation_interval": 0.1}), str(cluster.home / "state")
        (override,) = run_once(parse_topology(topology), inspects=True, memory=state)["overrides"]
        given = {name.removeprefix("converge_"): value for name, value in json.loads(override["variables"]).items()}
        result = run_once(parse_topology({**topology, **given}), memory=state)
        assert leaving.slots == [], messages(result)
        leaving.kill()
        assert cluster.missing() == []


def test_one_printed_command_removes_a_whole_shard(ansible: Ansible) -> None:
    with cheap_drain(replicas=1) as cluster:
        shard = [cluster[0], *(one for one in cluster if one.primary_id == cluster[0].id)]
        arguments = "-i", "app.cluster.yml", "selfheal.cluster.converge"
        write_cluster_file(ansible, cluster.topology(cluster, {}))
        ansible.playbook(*arguments).ok()
        write_cluster_file(ansible, cluster.topology([one for one in cluster if one not in shard], {}))
        (command,) = re.findall("To remove .* ansible-playbook (.*)", ansible.playbook(*arguments).output)
        with Writer(cluster) as writer:
            ansible.playbook(*shlex.split(command)).ok()
        assert (len(shard), len(cluster[1].lines()), writer.lost()) == (2, 4, [])


def test_node_stops_only_after_its_backup(tmp_path: Path) -> None:
    with redis_cluster() as cluster:
        source, cli = cluster[3], server_program().replace("server", "cli")
        source.configure(**{"repl-diskless-sync": "yes", "repl-diskless-sync-delay": 8})
        with subprocess.Popen([cli, "-h", source.address, "-p", str(source.port), "--rdb", tmp_path / "dump"]):
            wait_until(lambda: "state=wait" in str(source.call("INFO", "replication")), PATIENCE, "the backup")
            for node in (source, *(one for one in cluster if one.id == source.primary_id)):
                with pytest.raises(RoundError, match="is sending a full copy"):
                    maintenance(cluster, node, True, wait=0)
            assert not maintenance(cluster, source, True).get("failed")
            source.kill()
        assert (tmp_path / "dump").read_bytes().startswith((b"REDIS", b"VALKEY"))


def test_cluster_survives_the_loss_of_a_host_after_a_rolling_restart(ansible: Ansible) -> None:
    slots_at_stop = []

    def reboot(address: str) -> None:
        for node in (one for one in cluster if one.address == address):
            slots_at_stop.extend(node.slots)
            node.kill()
            node.start()

    addresses = loopback_addresses(3)
    with (
        redis_cluster(keys=300, configure=two_on_each_machine(addresses)) as cluster,
        service_hosts(ansible.home, {address: partial(reboot, address) for address in addresses}) as restarted,
    ):
        write_cluster_file(ansible, cluster.topology(cluster))
        (ansible.home / "hosts").write_text("\n".join(addresses))
        (ansible.home / "restart.yml").write_text(files(guide("rolling"))["restart.yml"])
        options = ("-i", "hosts", "-i", "app.cluster.yml", "-e", "rolling_tasks=restart.yml rolling_unit=machine")
        with Writer(cluster, interval=0.05) as writer:
            run = ansible.playbook("selfheal.cluster.rolling", *options).ok()
        assert (sorted(restarted), slots_at_stop) == (sorted(addresses), []), run.output
        assert sorted(node.address for node in cluster if node.slots) == sorted(addresses), run.output
        assert "To spread the primaries" not in run.text
        assert "asked former primaries to take over again" in run.text
        wait_healthy(cluster)
        cluster.wait_replicated()
        for node in (one for one in cluster if one.address == addresses[0]):
            node.kill()
        wait_until(lambda: sum(bool(node.slots) for node in cluster.running) == 3, PATIENCE, "the failover")
        cluster.wait_served()
        assert writer.lost() == []


def test_command_in_the_warning_about_a_failed_hand_back_restores_the_tolerance() -> None:
    with redis_cluster(keys=30, configure=two_on_each_machine(loopback_addresses(3))) as cluster:
        former, before = cluster[0], ClusterBefore(1, [node.name for node in cluster[:3]])
        maintenance(cluster, former, True)
        wait_healthy(cluster)
        former.call("ACL", "SETUSER", "default", "-cluster|failover")
        request = MaintenanceRequest(former.name, False, PATIENCE, before=before)
        result = maintain_once(parse_topology(cluster.topology(cluster)), cluster.home / "state", request)
        assert "msg" not in result
        assert re.search(r"\(0 instead of 1\).*share a host.*attempt failed.*NOPERM", messages(result))

        former.call("ACL", "SETUSER", "default", "+@all")
        (command,) = re.findall("`(.*?)`", messages(result))
        subprocess.run(["sh", "-c", command], check=True)
        wait_until(lambda: cluster.status()["table"]["tolerance"] == 1, PATIENCE, "the failover")


@pytest.mark.parametrize("job", ["hand-back", "hand-over", "removal"])
def test_node_that_has_just_been_elected_takes_over_only_with_a_new_election(job: str) -> None:
    """With the votes of its last election, Redis 7 promotes a node for a moment, and then loses that node's writes."""
    a, b, c = loopback_addresses(3)
    places = iter([(b, 7001), (b, 7000), (c, 7000), (a, 7000), (c, 7001), (a, 7001)])

    def place(node: RedisNode) -> None:
        node.address, node.port = next(places)

    with redis_cluster(keys=30, configure=place) as cluster:
        crowding, elected = cluster[0], cluster[3]
        for node in (elected, crowding):
            node.call("CLUSTER", "FAILOVER")
            wait_until(lambda one=node: bool(one.slots), PATIENCE, "the failover")
            wait_healthy(cluster)
        before = ClusterBefore(1, [node.name for node in cluster[1:4]])
        request = MaintenanceRequest(crowding.name, job == "hand-over", PATIENCE, before=before)
        with Writer(cluster) as writer:
            if job == "removal":
                result = cluster.heal_until_whole(cluster[1:], {**LIVE, "min_tolerance": 0}, replicas=0)[-1]
            else:
                result = maintain_once(parse_topology(cluster.topology(cluster)), cluster.home / "state", request)
        wait_healthy(cluster[1:] if job == "removal" else cluster)
        assert (bool(elected.slots), writer.lost()) == (True, []), messages(result)
        assert (elected.directory / "log").read_text().count("Failover election won") == 2
        assert "Manual failover timed out" not in (elected.directory / "log").read_text()
