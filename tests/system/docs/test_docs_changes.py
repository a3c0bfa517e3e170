# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The example strategy and drivers of the guide "extending", applied to a copy of the checkout and run."""

from __future__ import annotations

import json
import os
import shlex
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from tests.harness.ansible.command import Ansible, copy_checkout
from tests.harness.docs.code_blocks import guide

_SCRIPT = "scripts/test "


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    place = tmp_path / "checkout"
    copy_checkout(place)
    _run(place, place / "scripts" / "link-collection")
    return place


def _run(checkout: Path, *command: object) -> str:
    environment = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST")}
    done = subprocess.run(
        [str(word) for word in command],
        cwd=checkout,
        env=environment,
        text=True,
        capture_output=True,
        timeout=120,
        check=False,
    )
    output = done.stdout + done.stderr
    assert done.returncode == 0, output
    return output


def _test(checkout: Path, command: str) -> str:
    """Run a scripts/test command line with the current Python."""
    assert command.startswith(_SCRIPT), command
    options = ("-q", "-p", "no:cacheprovider")
    return _run(checkout, sys.executable, "-m", "pytest", *options, *command.split()[1:])


@pytest.mark.long
def test_example_strategy_discovers_nodes(checkout: Path, tmp_path: Path) -> None:
    test, write, query = _apply_example(checkout, "strategy.patch")
    assert "3 passed" in _test(checkout, test)

    nodes = tmp_path / "nodes"
    _run(checkout, "sh", "-c", write.replace("/tmp/nodes", str(nodes)))
    ansible = Ansible(tmp_path, ANSIBLE_COLLECTIONS_PATH=str(checkout / ".build" / "collections"))
    arguments = shlex.split(query.replace("/tmp/nodes", str(nodes)))[1:]
    found = ansible.run("ansible", *arguments).ok().results[-1]["result"]
    assert [node["name"] for node in found["nodes"]] == ["chat@10.0.0.1", "chat@10.0.0.2"]
    assert found["status"] == "complete"

    nodes.write_text("chat@10.0.0.1\n")
    assert "is truncated" in ansible.run("ansible", *arguments).text
    documented = ansible.run("ansible-doc", "selfheal.cluster.nodes_info").ok()
    assert "lines_file" in documented.output


@pytest.mark.extended
def test_example_driver_connects_prunes_and_reports_unreachable_nodes(checkout: Path, tmp_path: Path) -> None:
    make, heal = _apply_example(checkout, "driver.patch")
    members = tmp_path / "members"
    _run(checkout, "sh", "-c", make.replace("/tmp/members", str(members)))
    ansible = Ansible(tmp_path, ANSIBLE_COLLECTIONS_PATH=str(checkout / ".build" / "collections"))

    def converge(command: str) -> dict[str, Any]:
        arguments = shlex.split(command.replace("/tmp/members", str(members)))[1:]
        return dict(ansible.run("ansible", *arguments).ok().results[-1]["result"])

    first, again = converge(heal), converge(heal)
    assert (first["changed"], first["converged"], len(first["connected"])) == (True, True, 3)
    assert (again["changed"], again["converged"]) == (False, True)

    pruned = converge(heal.replace("'a','b','c'", "'a','b'"))
    assert {link["node"] for link in pruned["pruned"]} == {"c"}
    assert {path.name: [link.name for link in path.iterdir()] for path in members.iterdir()} == {
        "a": ["b"],
        "b": ["a"],
        "c": [],
    }
    missing = converge(heal.replace("'c'", "'d'"))
    assert missing["unreachable_nodes"] == {"d": "No such file or directory: check driver_config.folder"}
    assert "driver_config" in ansible.run("ansible-doc", "selfheal.cluster.membership").ok().output


@pytest.mark.extended
def test_example_table_driver_adds_blank_nodes_and_removes_dead_member(checkout: Path, tmp_path: Path) -> None:
    roster = tmp_path / "roster"
    *setup, heal = (line.replace("/tmp/roster", str(roster)) for line in _apply_example(checkout, "table_driver.patch"))
    _run(checkout, "sh", "-ec", "\n".join(setup))
    ansible = Ansible(tmp_path, ANSIBLE_COLLECTIONS_PATH=str(checkout / ".build" / "collections"))

    def converge(command: str) -> tuple[str, list[tuple[str, str, str]]]:
        *arguments, options = shlex.split(command)[1:]
        result = ansible.run("ansible", *arguments, f"{options} memory={tmp_path / 'state'}").ok().results[-1]["result"]
        return result["verdict"], [(step["operation"], step["node"], step["state"]) for step in result["steps"]]

    assert converge(heal) == ("whole", [("join", "127.0.0.2", "done"), ("join", "127.0.0.3", "done")])
    assert converge(heal) == ("whole", [])
    (roster / "127.0.0.3").unlink()
    (roster / "127.0.0.4").write_text('{"id": "x", "members": {"x": "127.0.0.4"}}')
    assert converge(heal.replace("127.0.0.3", "127.0.0.4")) == ("not_whole", [("remove", "127.0.0.3", "done")])
    assert json.loads((roster / "127.0.0.2").read_text())["members"] == {"a": "127.0.0.1", "n2": "127.0.0.2"}


def _apply_example(checkout: Path, patch: str) -> list[str]:
    """Run the guide's command that applies the patch, and return the commands that follow it."""
    (block,) = [block for block in guide("extending") if f"/{patch}" in block.text]
    apply, *commands = block.text.replace("\\\n", " ").splitlines()
    _run(checkout, *apply.split())
    return commands
