# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook ``rolling`` and the module ``maintenance`` on real etcd and Erlang nodes, as the guide shows them."""

import json
import os
import re
import shlex
import signal
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest

from tests.harness.ansible.background import run_playbook
from tests.harness.ansible.command import AS_MODULE, Ansible, Run, result_of
from tests.harness.docs.code_blocks import files, guide
from tests.harness.erlang.beam import COOKIE, Beam, beams, epmd, is_whole, join, running, write_cookie
from tests.harness.etcd import Member, Members, etcds, hex_ids
from tests.harness.loopback import loopback_addresses
from tests.harness.rolling import column, etcd_numbers, etcd_writer, maintain_once, service_hosts
from tests.harness.waiting import wait_until

ROLLING, OWN_PLAY, GIVE_UP = (shlex.split(block.text) for block in guide("rolling") if block.language == "shell")
MAINTENANCE = "selfheal.cluster.maintenance"


class Etcd:
    """The guide's files and a real cluster, whose members are killed as in a reboot and started without a wait.

    ``unsafe``: the members that were killed while another was not healthy. ``after_kill``: replaces a member's start.
    ``restart``: what ``systemctl restart`` does.
    """

    def __init__(self, ansible: Ansible, members: Members, stack: ExitStack) -> None:
        self.ansible, self.members, self.stack = ansible, members, stack
        self.restart: Callable[[Member], object] = self.restart_now
        self.unsafe: list[str] = []
        self.after_kill: dict[str, Callable[[], object]] = {}
        for name, text in files(guide("rolling")).items():
            content = re.sub(r"10\.0\.2\.(\d)", lambda found: members[int(found[1]) - 1].address, text)
            if not name.startswith("host_vars/"):  # these hosts have no bastion
                (ansible.home / name).write_text(content)
        with (ansible.home / "app.cluster.yml").open("a") as file:
            file.write("\ndiscover: true\n")
        (ansible.home / "hosts").write_text("[cluster_kv]\n[etcd:children]\ncluster_kv")
        restarts = {f"kv.{member.name}": lambda member=member: self.restart(member) for member in members}
        self._restarted = stack.enter_context(service_hosts(ansible.home, restarts))
        for member in members[1:]:
            if member.leads():
                member.call("maintenance/transfer-leadership", targetID=str(int(members[0].id, 16)))
        wait_until(members[0].leads, 10, "kv1 to lead")

    def restart_now(self, member: Member) -> None:
        others = [other for other in self.members if other is not member]
        if not member.ended() and not all(other.is_healthy() for other in others):
            self.unsafe.append(member.name)
        member.kill()
        self.after_kill.pop(member.name, member.start)()

    @property
    def restarted(self) -> list[str]:
        return [host.removeprefix("kv.") for host in self._restarted]

    def rolling(self, *arguments: str) -> Run:
        return self.ansible.run(*ROLLING, *arguments)

    def ok_to_stop(self) -> Any:
        run = self.ansible.task("selfheal.cluster.membership_info", "-i", "app.cluster.yml", topology="kv")
        return result_of(run.ok())["ok_to_stop"]


def avoid_elections(member: Member) -> None:
    """Keep the leader in place. Otherwise a restarted member, or a busy machine, can cause an election."""
    member.options |= {"pre-vote": "true", "election-timeout": 3000}


@pytest.fixture
def etcd(ansible: Ansible) -> Iterator[Etcd]:
    """Yield the cluster. Afterwards, check that no stop was unsafe and no acknowledged write was lost."""
    with etcds(3, configure=avoid_elections) as members, ExitStack() as stack:
        cluster = Etcd(ansible, members, stack)
        with etcd_writer(members, pause=0.1) as writer:
            yield cluster
        assert cluster.unsafe == []
        assert writer.acknowledged.keys() <= etcd_numbers(members[0])


def outcomes(output: str) -> dict[str, str]:
    """Parse the final table."""
    return column(output, "OUTCOME")


@pytest.mark.runs("rolling.rst", "text")
def test_documented_rolling_playbook_restarts_etcd_without_losing_a_write(etcd: Etcd) -> None:
    term = int(etcd.members[0].call("maintenance/status")["raftTerm"])
    run = etcd.rolling().ok()
    (shown,) = (block.text for block in guide("rolling") if block.language == "text")
    assert re.sub(r"\d+\.[\d.]+( s)? +", "", shown) in re.sub(r"\d+\.[\d.]+( s)? +", "", run.stdout)
    assert etcd.restarted == ["kv2", "kv3", "kv1"]
    operations = [one for line in run.results for one in line["result"].get("operations", ())]
    assert operations == ["record", "clear", "record", "clear", "record", "hand_over", "clear"]
    assert len(run.output.splitlines()) <= 49, run.output
    assert "{{" not in run.output
    assert "tolerates fewer failures" not in run.text
    assert int(etcd.members[0].call("maintenance/status")["raftTerm"]) > term


@pytest.mark.long
def test_documented_rolling_play_waits_for_a_lagging_member_and_restarts_all_members(etcd: Etcd) -> None:
    etcd.members[2].freeze()
    with run_playbook(etcd.ansible, *OWN_PLAY[1:]) as play:
        assert play.shows("kv1 may not stop yet"), play.output
        assert play.shows("behind: kv3"), play.output
        assert etcd.restarted == []
        etcd.members[2].thaw()
        assert play.shows("PLAY RECAP", 120), play.output
        play.ends()
    assert (play.process.returncode, etcd.restarted) == (0, ["kv1", "kv2", "kv3"])


@pytest.mark.long
def test_last_member_that_forces_a_new_cluster_fails_the_run(ansible: Ansible) -> None:
    with etcds(3, configure=avoid_elections) as members, ExitStack() as stack:
        etcd = Etcd(ansible, members, stack)
        members[0].variables = {"ETCD_FORCE_NEW_CLUSTER": "true"}
        run = etcd.rolling("-e", "rolling_wait_timeout=12")
        assert (etcd.restarted, hex_ids(members[0])) == (["kv2", "kv3", "kv1"], [members[0].id]), run.output
        assert (run.code, outcomes(run.stdout)["kv1"] == "done") == (2, False), run.output
        assert "has lost kv2, kv3" in run.text, run.output


@pytest.mark.long
def test_dead_member_is_restarted_first_and_blocks_the_others_until_it_is_back(etcd: Etcd) -> None:
    etcd.members[2].kill()
    predicted = outcomes(etcd.rolling("--check").ok().stdout)
    assert list(predicted.items()) == [
        ("kv3", "may stop now"),
        *((name, "would wait: no_quorum") for name in ("kv2", "kv1")),
    ]
    skipping = etcd.rolling("-e", "rolling_skip=kv3", "-e", "rolling_wait_timeout=1")
    assert (skipping.code, outcomes(skipping.stdout)["kv2"], etcd.restarted) == (2, "not stopped", [])
    assert skipping.text.count("kv2 may not stop after 1 s") == 1
    assert "behind: kv3. Nothing was changed" in skipping.text
    etcd.rolling().ok()
    assert etcd.restarted == ["kv3", "kv2", "kv1"]


@pytest.mark.long
def test_member_that_does_not_return_stops_the_rolling_restart_and_stays_in_maintenance(etcd: Etcd) -> None:
    etcd.after_kill["kv2"] = lambda: None
    run = etcd.rolling("-e", "rolling_wait_timeout=2")
    assert (run.code, outcomes(run.stdout)) == (2, {"kv2": "not back", "kv3": "not started", "kv1": "not started"})
    assert "kv2 stays in maintenance" in run.text
    assert "failed_when" not in run.text
    answers = etcd.ok_to_stop()
    assert answers["kv2"]["maintenance_until"]
    assert [one["reason"] for one in answers["kv1"]["reasons"]] == ["maintenance", "no_quorum"]
    assert result_of(etcd.ansible.run(*GIVE_UP).ok())["operations"] == ["clear"]


@pytest.mark.long
@pytest.mark.parametrize(
    "number",
    [
        pytest.param(signal.SIGINT, id="ctrl-c"),
        pytest.param(signal.SIGKILL, id="sigkill"),
    ],
)
def test_interrupted_rolling_restart_resumes_with_the_printed_skip_option(etcd: Etcd, number: int) -> None:
    etcd.after_kill["kv3"] = lambda: None
    with run_playbook(etcd.ansible, *ROLLING[1:]) as play:
        assert play.shows("kv3 is not back yet", 120), play.output
        play.descendants()
        os.killpg(play.process.pid, number)
        output = play.ends()
    if number == signal.SIGINT:
        assert outcomes(output) == {"kv2": "done", "kv3": "not back", "kv1": "not started"}
    (option,) = set(re.findall(r"-e (rolling_skip=[\w,]+)", output))
    etcd.rolling("-e", option).ok()
    assert etcd.restarted == ["kv2", "kv3", "kv3", "kv1"]


@pytest.mark.long
def test_two_concurrent_rolling_restarts_stop_only_one_member_at_a_time(etcd: Etcd) -> None:
    with run_playbook(etcd.ansible, *ROLLING[1:]) as one, run_playbook(etcd.ansible, *ROLLING[1:]) as other:
        for play in (one, other):
            assert play.shows("PLAY RECAP", 180), play.output
            play.ends()
    assert (one.process.returncode, other.process.returncode) == (0, 0), one.output + other.output
    assert sorted(etcd.restarted) == ["kv1", "kv1", "kv2", "kv2", "kv3", "kv3"]
    assert "in maintenance" in one.output + other.output


@pytest.mark.long
def test_invalid_rolling_option_gives_one_error_and_restarts_no_member(etcd: Etcd) -> None:
    (etcd.ansible.home / "roles" / "etcd").mkdir(parents=True)
    for variable, expected in {
        "rolling_tasks=role.yml": "roles_path",
        "rolling_tasks=restrat.yml": "rolling_tasks: there is no file",
        "rolling_tasks=upgrade.yml": "not a playbook",
        "rolling_wait_timeout=soon": "rolling_wait_timeout: 'soon' is not a duration",
        "rolling_skip=kv4": "rolling_skip: kv4 is not a member",
    }.items():
        run = etcd.rolling("-e", variable)
        assert (run.code, run.output.count("[ERROR]")) == (2, 1), run.output
        assert expected in run.text
    mistakes = [{"topology": "kvv", "node": "kv1"}, {"topology": "kv", "node": "kv4"}, {"topology": "kv"}]
    tasks = [{MAINTENANCE: options, "ignore_errors": True} for options in mistakes]
    run = etcd.ansible.playbook(
        [{"hosts": "localhost", "gather_facts": False, "tasks": tasks}], "-i", "app.cluster.yml"
    )
    for line, expected in zip(run.results, ("no such topology", "'kv4' matches no member", "required"), strict=True):
        assert expected in line["result"]["msg"]
    assert etcd.restarted == []


@pytest.mark.long
def test_several_topologies_need_a_limit_and_a_restart_needs_its_host(etcd: Etcd) -> None:
    file = etcd.ansible.home / "app.cluster.yml"
    content = yaml.safe_load(file.read_text())
    content["topologies"]["other"] = content["topologies"]["kv"]
    file.write_text(json.dumps(content))
    unlimited = [word for word in ROLLING if word not in ("--limit", "kv")]
    refused = etcd.ansible.run(*unlimited)
    assert (refused.code, etcd.restarted) == (2, [])
    assert "2 topologies (kv, other), and the run has no limit" in refused.text

    (etcd.ansible.home / "restart.yml").write_text(
        "- ansible.builtin.service: {name: no-such-service, state: restarted}"
    )
    refused = etcd.ansible.run(*ROLLING)
    assert (refused.code, "has no delegate_to" in refused.text, "Wait until" in refused.text) == (2, True, False)

    (etcd.ansible.home / "restart.yml").write_text("- ansible.builtin.import_tasks: nested.yml")
    (etcd.ansible.home / "nested.yml").write_text("- ansible.builtin.debug: {msg: 'ran on {{ rolling_node.name }}'}")
    run = etcd.ansible.run(*unlimited, "--limit", "all", "-e", "rolling_skip=kv1,kv2").ok()
    assert (run.output.count("ran on kv3"), "{{" in run.output) == (2, False), run.output


@pytest.mark.long
def test_maintenance_module_runs_on_the_controller_even_for_a_remote_host(etcd: Etcd) -> None:
    options = yaml.safe_load((etcd.ansible.home / "app.cluster.yml").read_text())["topologies"]["kv"]
    # Any use of the host's connection would fail.
    remote = {"ansible_connection": "ssh", "ansible_ssh_executable": "/bin/false", "ansible_become": True}
    tasks = [
        {MAINTENANCE: {"topology": "kv", "node": etcd.members[1].address}, "vars": remote},
        {MAINTENANCE: {"topology": "kv", **options, "node": etcd.members[1].id, "state": "absent"}, **AS_MODULE},
    ]
    run = etcd.ansible.playbook([{"hosts": "kv.kv2", "gather_facts": False, "tasks": tasks}], "-i", "app.cluster.yml")
    results = [(line["result"]["node"], line["result"]["operations"]) for line in run.ok().results]
    assert results == [("kv2", ["record"]), ("kv2", ["clear"])]


@pytest.mark.long
def test_erlang_nodes_are_connected_again_before_the_next_one_stops(ansible: Ansible, tmp_path: Path) -> None:
    peers_at_stop = []

    def restart(node: Beam) -> None:
        peers_at_stop.append(len(node.peers()))
        node.restart()

    with beams(3) as nodes:
        join(nodes)
        topology = {
            "strategy": "static",
            "config": {"nodes": [node.name for node in nodes]},
            "driver_config": {"cookie_file": str(write_cookie(tmp_path, COOKIE)), "port": nodes[0].port},
            "policy": {"min_nodes": 2},
        }
        inventory = {"plugin": "selfheal.cluster.nodes", "topologies": {"kv": topology}}
        (tmp_path / "app.cluster.yml").write_text(yaml.safe_dump(inventory))
        (tmp_path / "restart.yml").write_text(files(guide("rolling"))["restart.yml"])
        with service_hosts(tmp_path, {f"kv.{node.name}": partial(restart, node) for node in nodes}):
            run = ansible.run(*ROLLING).ok()
        assert outcomes(run.stdout) == {node.name: "done" for node in nodes}
        assert set(column(run.stdout, "RESTARTED").values()) == {"yes"}
        assert all(version.startswith("Erlang/OTP ") for version in column(run.stdout, "VERSION").values())
        assert peers_at_stop == [2, 2, 2]
        for node in nodes:
            node.wait_ready()
        assert is_whole(nodes)


@pytest.mark.long
def test_node_that_returns_under_the_name_of_a_new_build_is_back_and_connected(tmp_path: Path) -> None:
    (address,) = loopback_addresses(1)

    def start(*names: str) -> Any:
        return running(lambda home: (Beam(f"{n}@{address}", address, home, port=None, epmd_port=port) for n in names))

    with epmd(address) as port, start("shop-1a", "shop-1b") as (old, other):
        join([old, other])
        config = {"argv": ["echo", f'["{address}"]'], "node_basename": "shop-*"}
        shop = parse_topology(
            {
                "topology": "shop",
                "strategy": "command",
                "config": config,
                "driver_config": {"cookie": COOKIE, "epmd_port": port},
            }
        )
        assert maintain_once(shop, tmp_path, MaintenanceRequest(old.name, True, 60))["operations"] == ["record"]
        old.kill()
        assert "is not back" in maintain_once(shop, tmp_path, MaintenanceRequest(old.name, False, 0))["msg"]
        with start("shop-2a") as (new,):
            ended = maintain_once(shop, tmp_path, MaintenanceRequest(old.name, False, 60))
            assert (ended["node"], ended["operations"], ended["until"]) == (new.name, ["connect", "clear"], None)
            assert is_whole([new, other])


@pytest.mark.long
def test_hosts_that_take_turns_need_no_serial_and_ctrl_c_in_the_tasks_prints_the_table(
    etcd: Etcd, tmp_path: Path
) -> None:
    gate = {"topology": "kv", "node": "{{ inventory_hostname }}"}
    tasks = [{MAINTENANCE: gate}, {MAINTENANCE: {**gate, "state": "absent"}}]
    (etcd.ansible.home / "turn.yml").write_text(yaml.safe_dump(tasks))
    turns = [
        {"block": tasks, "when": "node_name == 'kv2'"},
        {"include_tasks": "turn.yml", "when": "node_name == item", "loop": ["kv3"]},
    ]
    run = etcd.ansible.playbook(
        [{"hosts": "cluster_kv", "gather_facts": False, "tasks": turns}], "-i", "app.cluster.yml"
    )
    assert [line["result"]["node"] for line in run.ok().results if line["result"].get("changed")] == [
        "kv2",
        "kv2",
        "kv3",
        "kv3",
    ]

    started = tmp_path / "started"
    task = {"name": "Wait for long", "shell": f"touch {started}; sleep 600", "delegate_to": "localhost"}
    (etcd.ansible.home / "restart.yml").write_text(yaml.safe_dump([task]))
    with run_playbook(etcd.ansible, *ROLLING[1:]) as play:
        assert play.shows("Wait for long", 120), play.output
        # Ansible prints a task's name just before it forks, and Python discards a Ctrl-C that arrives during a fork.
        wait_until(started.exists, 60, "the task to start")
        play.descendants()
        os.killpg(play.process.pid, signal.SIGINT)
        assert outcomes(play.ends())["kv2"] == "the tasks did not finish"


@pytest.mark.long
def test_two_members_restart_with_the_documented_policy_while_the_other_member_is_healthy(tmp_path: Path) -> None:
    (accepting,) = (yaml.safe_load(block.text) for block in guide("rolling") if "accept_loss" in block.text)
    with etcds(2, configure=avoid_elections) as members:
        source = {"topology": "kv", "strategy": "static", "config": {"nodes": [one.node for one in members]}}

        def maintain(member: Member, is_present: bool, wait: float, options: dict[str, Any]) -> dict[str, Any]:
            topology = parse_topology({**source, "driver": "etcd", **options})
            return maintain_once(topology, tmp_path, MaintenanceRequest(member.name, is_present, wait))

        leader, follower = sorted(members, key=lambda one: not one.leads())
        assert "accept_loss: [majority]" in maintain(leader, True, 0, {})["msg"]
        begun = maintain(leader, True, 60, accepting)
        assert (begun["operations"], follower.leads()) == (["record", "hand_over"], True), begun
        assert [one["code"] for one in begun["findings"] if "accepts this outage" in str(one)] == ["stop_risk"]
        leader.kill()
        assert "no_quorum" in str(maintain(follower, True, 0, accepting)["reasons"])
        leader.start()
        assert maintain(leader, False, 60, accepting)["operations"] == ["clear"]
