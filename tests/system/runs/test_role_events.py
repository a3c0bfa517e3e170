# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests on real nodes that each hook runs once per event, even if something else fails."""

from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.harness.ansible import inventories
from tests.harness.ansible.command import Ansible
from tests.harness.docs.recipes import Recipe
from tests.harness.erlang.beam import Beam, beams, is_whole, join, static_mesh
from tests.harness.http_service import running, status
from tests.harness.receiver import Receiver

CONVERGE = "selfheal.cluster.converge"
EVENT_LOG = "events.txt"

pytestmark = pytest.mark.long


def _topology(nodes: list[Beam], **options: Any) -> dict[str, Any]:
    policy = {"scope": ["app@*"], "confirmation_interval": 0, **options.pop("policy", {})}
    return static_mesh(nodes, policy=policy, **options)


def _inventory(directory: Path, **topology: Any) -> Path:
    return inventories.write(directory, {"chat": topology}, discover=False)


def _logging_hook(directory: Path, name: str, *more: dict[str, Any]) -> str:
    """Write a hook that logs each event through a nested task file, and return its relative path."""
    text = "{{ converge_event.event }} {{ converge_event.node }} {{ converge_event.observer }}"
    write = {"ansible.builtin.shell": f"echo '{text}' >> {directory / EVENT_LOG}"}
    (directory / "hooks").mkdir(exist_ok=True)
    (directory / "hooks" / f"write_{name}").write_text(yaml.safe_dump([write]))
    (directory / "hooks" / name).write_text(yaml.safe_dump([{"include_tasks": f"write_{name}"}, *more]))
    return f"hooks/{name}"


def _logged_events(directory: Path) -> list[str]:
    return (directory / EVENT_LOG).read_text().splitlines() if (directory / EVENT_LOG).exists() else []


def test_each_event_runs_its_hook_once_and_check_mode_runs_none(ansible: Ansible, tmp_path: Path) -> None:
    where = {"ansible.builtin.debug": {"msg": "{{ converge_event.address }} {{ converge_event.host }}"}}
    files = {key: _logging_hook(tmp_path, f"{key}.yml", where) for key in ("on_join", "on_leave")}
    with beams(4) as nodes:
        hub, *newcomers, stray = nodes
        first, second, third = (node.name.partition("@")[2] for node in (*newcomers, stray))
        (tmp_path / "hosts").write_text(f"web1 ip={first}\nweb3 ansible_host={third}\n")
        join([hub, stray])
        file = _inventory(
            tmp_path, **_topology([hub, *newcomers], **files, policy={"max_prune": "1", "prune_live": True})
        )

        checked = ansible.playbook(CONVERGE, "-i", str(file), "--check").ok()
        assert checked.of("chat", "selfheal.cluster.membership")["changed"] is True
        assert checked.of("chat", "selfheal.cluster.membership")["events"] == []
        assert _logged_events(tmp_path) == []

        run = ansible.playbook(CONVERGE, "-i", str(file), "-i", str(tmp_path / "hosts")).ok()
        places = {line["result"]["msg"] for line in run.results if line["action"] == "ansible.builtin.debug"}
        assert places == {f"{first} web1", f"{second} {second}", f"{third} web3"}
        assert is_whole([hub, *newcomers])
        assert _logged_events(tmp_path) == [
            *(f"joined {node.name} {hub.name}" for node in newcomers),
            f"left {stray.name} {stray.name}",
        ]

        again = ansible.playbook(CONVERGE, "-i", str(file)).ok()
        assert "changed=0" in again.stdout
        assert len(_logged_events(tmp_path)) == 3


def test_failed_hook_or_failed_run_does_not_skip_other_hooks(ansible: Ansible, tmp_path: Path) -> None:
    with beams(4) as nodes:
        hub, first, second, dead = nodes
        dead.kill()
        fails = {
            "ansible.builtin.fail": {"msg": "the balancer is away"},
            "when": f"converge_event.node == '{first.name}'",
            "loop": [1, 2],
        }
        hidden = {"ansible.builtin.fail": {"msg": "token hunter2 has expired"}, "no_log": True}
        # fmt: off
        topology = _topology(
            nodes, policy={"on_unreachable": "fail"}, on_join=_logging_hook(tmp_path, "joined.yml", fails, hidden)
        )
        # fmt: on
        play = {
            "hosts": "localhost",
            "gather_facts": False,
            "vars": {f"topology_{key}": value for key, value in topology.items()},
            "tasks": [
                {
                    "block": [{"include_role": {"name": "selfheal.cluster.converge"}}],
                    "rescue": [
                        {"ansible.builtin.debug": {"msg": "{{ [converge_result.msg, ansible_failed_result.msg] }}"}}
                    ],
                }
            ],
        }
        run = ansible.playbook([play]).ok()
        assert sorted(_logged_events(tmp_path)) == sorted(f"joined {node.name} {hub.name}" for node in (first, second))
        run_error, role_error = run.of("localhost", "ansible.builtin.debug")["msg"]
        assert "policy.on_unreachable is 'fail'" in run_error
        assert f"on_join for {first.name} failed: the balancer is away; on_join for {second.name}" in role_error
        assert f"{second.name} failed: a task with no_log failed" in role_error
        assert "hunter2" not in role_error
        assert is_whole([hub, first, second])


@pytest.mark.parametrize("key", ["on_join", "list_nodes_tasks"])
def test_missing_task_file_is_an_error_before_any_change(ansible: Ansible, tmp_path: Path, key: str) -> None:
    with beams(2) as nodes:
        file = _inventory(tmp_path, **_topology(nodes, **{key: "hooks/nowhere.yml"}))
        run = ansible.playbook(CONVERGE, "-i", str(file))
        assert run.code != 0
        assert f"{key}: the file {tmp_path}/hooks/nowhere.yml does not exist" in run.text
        assert not nodes[0].peers()


def test_webhook_from_the_guide_posts_no_join_and_hides_its_url(ansible: Ansible, tmp_path: Path) -> None:
    with beams(3, basename="chat") as nodes, running(Receiver()) as webhook:
        recipe = Recipe(ansible, tmp_path, "webhook", nodes)
        for number, node in enumerate(nodes, 1):
            recipe.replace(f"chat@10.0.0.{number}", node.name)
        join(nodes[:2])
        verdict = _logging_hook(tmp_path, "verdict.yml")
        command = (CONVERGE, "-e", f"chat_webhook={webhook.url}/token topology_on_verdict={tmp_path / verdict}")
        recipe.run(*command).ok()
        assert webhook.requests == []
        webhook.fault = status(503)
        failed = recipe.run("selfheal.cluster.test_event", *command[1:])
        assert (failed.code, "/token" in failed.output) == (2, False)
    assert [line.split()[0] for line in _logged_events(tmp_path)] == ["verdict_changed"]
