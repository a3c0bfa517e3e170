# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for task files that replace the driver, using the role guide's example on real Serf agents."""

import re
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.harness.ansible.command import Ansible, Run
from tests.harness.docs.code_blocks import files, guide
from tests.harness.exec.serf import Agent, agents, is_whole, join, wait_failed

CONVERGE = "selfheal.cluster.converge"
STATUS = "selfheal.cluster.status"
TASK_FILES = ("list_nodes_tasks", "connect_tasks", "disconnect_tasks")
UNREACHABLE_SOURCE = {"strategy": "dns", "config": {"query": "web.test", "nameservers": ["127.0.0.1"], "port": 1}}


def write(directory: Path, nodes: Sequence[Agent], **options: Any) -> Path:
    """Write the guide's files for these nodes, with no wait between confirmations, and return the inventory file.

    :param options: other options of the topology. None removes an option.
    """
    documented = files(guide("role"))
    shown = yaml.safe_load(documented["web.cluster.yml"])
    topology = {
        **shown["topologies"]["pool"],
        "config": {"nodes": [node.node for node in nodes]},
        "on_join": "hook.yml",
        "on_leave": "hook.yml",
        **options,
    }
    topology["policy"] = {**topology["policy"], "confirmation_interval": 0}
    (directory / "serf").mkdir(exist_ok=True)
    for name in ("list", "connect", "disconnect"):
        (directory / "serf" / f"{name}.yml").write_text(documented[f"serf/{name}.yml"])
    event = "{{ converge_event.event }} {{ converge_event.node }}"
    hook = {"ansible.builtin.shell": f"echo '{event}' >> {directory}/events"}
    (directory / "hook.yml").write_text(yaml.safe_dump([hook]))
    given = {key: value for key, value in topology.items() if value is not None}
    file = directory / "web.cluster.yml"
    file.write_text(yaml.safe_dump({**shown, "topologies": {"pool": given}}))
    return file


def logged_events(directory: Path) -> list[str]:
    return (directory / "events").read_text().splitlines() if (directory / "events").exists() else []


def result(run: Run, topology: str = "pool") -> dict[str, Any]:
    """Return the topology's last ``converge_result``."""
    facts = [line["result"].get("ansible_facts", {}) for line in run.results if line["host"] == topology]
    return dict([fact["converge_result"] for fact in facts if fact.get("converge_result")][-1])


@pytest.mark.long
@pytest.mark.runs("role.rst", "web.cluster.yml", "serf/list.yml", "serf/connect.yml")
def test_documented_task_files_heal_the_cluster_and_a_second_run_changes_nothing(
    ansible: Ansible, tmp_path: Path
) -> None:
    with agents(3) as nodes:
        file = write(tmp_path, nodes)
        checked = ansible.playbook(STATUS, CONVERGE, "-v", "-i", str(file), "--check", "--diff").ok()
        shown = [
            "pool: 3 desired, 3 members, 3 islands",
            "",
            "  web1    · ·",
            "",
            "  web2  ·   ·  apart",
            "",
            "  web3  · ·    apart",
            "",
            "connect web2 from web1 (island)",
            "connect web3 from web1 (island)",
        ]
        assert "\n".join(shown) in checked.stdout

        predicted = result(checked)
        assert (predicted["changed"], predicted["events"], predicted["rounds"]) == (True, [], 1)
        assert "changed=1" in checked.stdout
        assert "would join web2, web3" in checked.text
        assert "+web2: member" in checked.stdout
        assert set(nodes[0].members()) == {"web1"}

        run = ansible.playbook(CONVERGE, "-i", str(file)).ok()
        done = result(run)
        assert is_whole(nodes)
        assert (done["changed"], done["converged"], done["status"]) == (True, True, "complete")
        assert done["connected"] == predicted["connected"]
        assert done["islands"] == [["web1", "web2", "web3"]]
        assert logged_events(tmp_path) == ["joined web2", "joined web3"]
        assert "pool: whole: 3 of 3 connected; joined web2, web3" in run.text
        assert "WARNING" not in run.output

        again = ansible.playbook(CONVERGE, "-i", str(file)).ok()
        assert "changed=0" in again.stdout
        assert (result(again)["changed"], result(again)["converged"]) == (False, True)
        assert len(logged_events(tmp_path)) == 2


@pytest.mark.long
@pytest.mark.runs("role.rst", "serf/disconnect.yml")
def test_task_files_prune_a_failed_serf_agent_only_after_discovery_drops_it(ansible: Ansible, tmp_path: Path) -> None:
    with agents(3) as nodes:
        join(nodes)
        *staying, gone = nodes
        gone.kill()
        wait_failed(gone, staying)
        listed = result(ansible.playbook(CONVERGE, "-i", str(write(tmp_path, nodes))).ok())
        assert listed["pruned"] == []
        assert "connection refused" in listed["unreachable_nodes"]["web3"]
        assert [event["event"] for event in listed["events"]] == ["connect_failed"]

        pruned = result(ansible.playbook(CONVERGE, "-i", str(write(tmp_path, staying))).ok())
        assert {action["node"] for action in pruned["pruned"]} == {"web3"}
        assert (pruned["converged"], staying[0].members()["web3"]) == (True, "left")
        assert logged_events(tmp_path) == ["left web3"]


READ_NOTHING = [{"ansible.builtin.debug": {"msg": "nothing is set"}}]
FAILS = [{"ansible.builtin.fail": {"msg": "the switch is locked"}}]
NO_LIST = [{"ansible.builtin.set_fact": {"converge_views": {"web1": "web2"}}}]
NONE_RESPONDS = [{"ansible.builtin.set_fact": {"converge_views": {}, "converge_unreachable": {"web1": "it is off"}}}]

WRONG: dict[str, tuple[Any, str]] = {
    "one-missing": ({"connect_tasks": None}, "connect_tasks: is required together with"),
    "with-driver": ({"driver_config": {"port": 1}}, "driver_config: cannot be combined with"),
    "facts-alone": (dict.fromkeys(TASK_FILES), "facts: applies only with list_nodes_tasks"),
    "no-file": ({"on_join": "nowhere.yml"}, "on_join: the file "),
    "no-round": ({"max_rounds": 0}, "max_rounds: 0 is less than 1"),
    "policy": ({"policy": {"max_prune": "few"}}, "policy.max_prune: 'few'"),
    "strategy": ({"strategy": "nowhere"}, "'nowhere' is unknown"),
    "unanswered": (UNREACHABLE_SOURCE, "discovery failed, so nothing was changed: "),
    "fails": (FAILS, "list_nodes_tasks failed, so nothing was changed: the switch is locked"),
    "sets-nothing": (READ_NOTHING, "so nothing was changed: converge_views is not set"),
    "no-list": (NO_LIST, "so nothing was changed: converge_views['web1'] is not a list of names"),
    "none-responds": (
        NONE_RESPONDS,
        "no answer from web1: it is off none-responds: no answer from web2: the list_nodes tasks",
    ),
}


@pytest.mark.long
def test_invalid_options_and_failing_task_files_are_reported_without_changes(ansible: Ansible, tmp_path: Path) -> None:
    file = write(tmp_path, [], config={"nodes": ["web1", "web2"]})
    inventory = yaml.safe_load(file.read_text())
    base = inventory["topologies"].pop("pool")
    for name, (wrong, _expected) in WRONG.items():
        if isinstance(wrong, list):
            (tmp_path / f"{name}.yml").write_text(yaml.safe_dump(wrong))
            wrong = {"list_nodes_tasks": f"{name}.yml"}
        options = {key: value for key, value in {**base, **wrong}.items() if value is not None}
        inventory["topologies"][name] = options
    file.write_text(yaml.safe_dump(inventory))
    run = ansible.playbook(CONVERGE, "-i", str(file))
    assert run.code != 0
    for name, (_wrong, expected) in WRONG.items():
        assert " ".join(expected.split()) in run.text, name
    assert not re.search(r"step_(dis)?connect\.yml", run.output)
    assert result(run, "unanswered")["status"] == "failed"
    assert "Traceback" not in run.output
