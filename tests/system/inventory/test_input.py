# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files and values as people write them, through Ansible and on real nodes."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.ansible.inventories import evaluate, static, without_unsafe_marks, write
from tests.harness.erlang.beam import COOKIE, Beam, beams, is_whole, join
from tests.harness.erlang.clusters import run_once, topology

CONVERGE = "selfheal.cluster.converge"


@pytest.fixture(scope="module")
def nodes() -> Iterator[list[Beam]]:
    with beams(3) as running:
        join(running)
        yield running


def test_inventory_file_with_crlf_anchors_and_comma_lists_converges_the_cluster(
    ansible: Ansible, tmp_path: Path, nodes: list[Beam]
) -> None:
    text = f"""plugin: selfheal.cluster.nodes
x-driver: &driver
  port: {nodes[0].port}
  timeout: 30s
  cookie: |
    {COOKIE}
topologies:
  chat:
    strategy: static
    config:
      nodes: {nodes[0].name}, {nodes[1].name}
    driver_config: *driver
    policy:
      scope: web@*, app@*
      protect: app@127.0.0.9, {nodes[2].name}
      confirmation_interval: 100ms
    fail_on: split, not_whole
    lock_timeout: 1 minute
    duration: PT1S
    interval: 500ms
    watch: true
"""
    (tmp_path / "cluster.yml").write_bytes(text.replace("\n", "\r\n").encode("utf-8-sig"))
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars" / "all.yml").write_text("topology_zone: a\nreport_pages: 3\n")
    run = ansible.playbook(CONVERGE, "-i", "cluster.yml", "-e", "report_page=page.html report_refresh=1m").ok()
    assert is_whole(nodes)
    assert COOKIE not in run.output
    facts = ("cannot be watched", "report_pages")
    # The loop notes its finding when it appears, and its result warns of it.
    assert ([run.text.count(fact) for fact in facts], run.text.count("[WARNING]")) == ([2, 1], 2), run.output
    assert 'content="60"' in (tmp_path / "page.html").read_text()


def test_cluster_can_be_paused_until_a_date_or_for_a_duration(
    ansible: Ansible, tmp_path: Path, nodes: list[Beam]
) -> None:
    file = write(tmp_path, f"""chat:
  strategy: static
  config: {{nodes: [{nodes[0].name}]}}
  driver_config: {{cookie: {COOKIE}, port: {nodes[0].port}}}
  paused_until: 2127-01-24
""", "app-cluster.yml")  # fmt: skip
    assert "2127-01-24 00:00 UTC" in ansible.playbook("selfheal.cluster.status", "-i", str(file)).ok().text
    write(tmp_path, {"chat": static(nodes[0].name)}, file.name)
    pause = ("selfheal.cluster.pause", "-i", str(file), "-e")
    assert "no changes are made until" in ansible.playbook(*pause, "for=1h30m").ok().text
    assert "is resumed" in ansible.playbook(*pause, "for=0s").ok().text


def test_cookie_that_yaml_turned_into_a_number_is_rejected_with_advice(ansible: Ansible, nodes: list[Beam]) -> None:
    options = static(nodes[0].name, driver_config={"cookie": 0o1234567, "port": nodes[0].port})
    run = ansible.task("selfheal.cluster.membership_info", **options)
    assert run.code != 0
    assert "Quote it" in run.text
    assert "matches the node's cookie" not in run.text


@pytest.mark.parametrize("cookie", ["1234567", "ends-in-a-blank "])
def test_cookie_that_is_numeric_or_ends_in_a_space_is_accepted(cookie: str) -> None:
    with beams(1) as (node,):
        node.eval(f"erlang:set_cookie(node(), '{cookie}')")
        assert run_once(topology([node.name], node.port, driver_config={"cookie": cookie}))["verdict"] == "whole"


def test_host_vars_of_an_ipv6_node_apply_under_either_spelling(ansible: Ansible, tmp_path: Path) -> None:
    inventory = tmp_path / "inventory"
    for place, name, text in (
        (inventory, "web.chat@fd00::1.yml", "old: 1\nboth: colons\n"),
        (inventory, "web.chat@fd00--1.yml", "both: dashes\n"),
        (tmp_path, "web.chat@fd00::1.yml", "beside_playbook: '{{ old + 1 }}'\n"),
    ):
        (place / "host_vars").mkdir(parents=True, exist_ok=True)
        (place / "host_vars" / name).write_text(text)
    file = write(inventory, {"web": static("chat@fd00::1")})
    assert without_unsafe_marks(evaluate(ansible, file, "web.chat@fd00--1", "[old, both, beside_playbook]")) == [
        1,
        "dashes",
        2,
    ]


def test_unrelated_yaml_inventory_is_left_to_another_inventory_plugin(ansible: Ansible, tmp_path: Path) -> None:
    file = tmp_path / "cluster.yml"
    file.write_text("# not for selfheal.cluster.nodes\nall: {hosts: {web1: {}}}\n")
    assert ansible.inventory(file, ANSIBLE_INVENTORY_ENABLED="selfheal.cluster.nodes,yaml")["ungrouped"]["hosts"] == [
        "web1"
    ]


@pytest.mark.long
def test_role_runs_again_after_a_failed_connect_task(ansible: Ansible, tmp_path: Path) -> None:
    (tmp_path / "list.yml").write_text("- set_fact: {converge_views: {a: [], b: []}}\n")
    (tmp_path / "fail.yml").write_text("- fail: {msg: the connect failed}\n")
    tasks = {"list_nodes_tasks": "list.yml", "connect_tasks": "fail.yml", "disconnect_tasks": "fail.yml"}
    file = write(tmp_path, {"web": static("a", "b", max_rounds=1, **tasks)})
    role = {"ansible.builtin.include_role": {"name": "selfheal.cluster.converge"}}
    run = ansible.playbook(
        [{"hosts": "localhost", "gather_facts": False, "vars": {"topology_name": "web"}, "tasks": [role, role]}],
        "-i",
        str(file),
    )
    assert sum(line["action"] == "fail" for line in run.ok().results) == 2
