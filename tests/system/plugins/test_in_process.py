# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that a task behaves the same inside Ansible's process and as an ordinary module."""

import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

from tests.harness.ansible.command import AS_MODULE, Ansible, Run
from tests.harness.erlang.beam import COOKIE, Beam, beams, join

INFO, MEMBERSHIP, NODES_INFO = (
    f"selfheal.cluster.{module}" for module in ("membership_info", "membership", "nodes_info")
)
VOLATILE_KEYS = {"invocation", "memory", "time", "timings"}
"""Result keys that differ between runs."""

PRUNE_OFF = {"policy": {"prune": False, "scope": ["app@*"]}}
CASES: dict[str, tuple[str, dict[str, Any]]] = {
    "whole": (INFO, {}),
    "nothing to do": (MEMBERSHIP, {"full": True}),
    "refused": (MEMBERSHIP, {"desired": 2, **PRUNE_OFF}),
    "a cookie that reads as a value": (INFO, {"cookie": "True"}),
    "failed discovery": (NODES_INFO, {"strategy": "dns", "config": {"query": "", "node_basename": "app"}}),
    "nodes": (NODES_INFO, {}),
    "wrong policy": (MEMBERSHIP, {"policy": {"max_prune": "most"}}),
    "wrong type": (MEMBERSHIP, {"max_rounds": "abc"}),
    "unknown option": (NODES_INFO, {"drivr": "erlang"}),
}
REJECTED_BY_THE_MODULE = ["wrong type", "unknown option"]


@pytest.fixture(scope="module")
def nodes() -> Iterator[list[Beam]]:
    with beams(3) as nodes:
        join(nodes)
        yield nodes


def topology(
    nodes: Sequence[Beam], module: str = INFO, desired: int = 3, cookie: str = COOKIE, **options: Any
) -> dict[str, Any]:
    source = {"topology": "chat", "strategy": "static", "config": {"nodes": [node.name for node in nodes[:desired]]}}
    if module == NODES_INFO:
        return {**source, **options}
    driver_config = {"cookie": cookie, "port": nodes[0].port}
    policy = {"scope": ["app@*"], "confirmation_interval": 0.1}
    return {**source, "driver_config": driver_config, "policy": policy, **options}


def play(ansible: Ansible, *tasks: dict[str, Any], **keywords: Any) -> Run:
    return ansible.playbook([{"hosts": "localhost", "gather_facts": False, "tasks": [*tasks], **keywords}], "-vvv").ok()


def times_packed(run: Run) -> int:
    return run.output.count("Using module file")


@pytest.fixture(scope="module")
def both(nodes: list[Beam], tmp_path_factory: pytest.TempPathFactory) -> tuple[Run, Run]:
    """Run all cases twice: inside Ansible's process, and as ordinary modules."""
    tasks = [
        {module: topology(nodes, module, **options), "name": name, "ignore_errors": True}
        for name, (module, options) in CASES.items()
    ]
    in_process, packed = (
        play(Ansible(tmp_path_factory.mktemp("home")), *tasks, **keywords) for keywords in ({}, AS_MODULE)
    )
    return in_process, packed


@pytest.mark.long
@pytest.mark.parametrize("case", CASES)
def test_in_process_execution_gives_the_same_result_as_normal_module_execution(
    both: tuple[Run, Run], case: str
) -> None:
    in_process, packed = (
        [line["result"] for line in run.results if line["task"] == case and line["result"]] for run in both
    )
    assert len(in_process) == 1
    assert [_plain(result) for result in in_process] == [_plain(result) for result in packed]


@pytest.mark.long
def test_in_process_execution_gives_the_same_warnings_and_errors_as_a_module(both: tuple[Run, Run]) -> None:
    in_process, packed = (
        [line for line in run.output.splitlines() if line.startswith(("[WARNING]", "[ERROR]"))] for run in both
    )
    assert len(in_process) >= 5
    assert [line.replace("Action failed", "Module failed") for line in in_process] == packed


@pytest.mark.long
def test_task_with_invalid_arguments_falls_back_to_normal_module_execution(both: tuple[Run, Run]) -> None:
    assert [times_packed(run) for run in both] == [len(REJECTED_BY_THE_MODULE), len(CASES)]


@pytest.mark.long
@pytest.mark.parametrize(
    "keywords",
    [
        pytest.param({"environment": {"A": "b"}}, id="environment"),
        pytest.param({"timeout": 60}, id="timeout"),
        pytest.param(
            {"become": True, "become_method": "ansible.builtin.su", "become_exe": "{{ home }}/su"}, id="become"
        ),
        pytest.param({"async": 60, "poll": 1, "vars": {"ansible_async_dir": "{{ home }}/async"}}, id="async"),
        pytest.param({"vars": {"ansible_python_interpreter": "{{ home }}/python"}}, id="another Python"),
    ],
)
def test_task_keywords_that_affect_execution_force_normal_module_execution(
    ansible: Ansible, nodes: list[Beam], keywords: dict[str, Any]
) -> None:
    (ansible.home / "python").symlink_to(Path(sys.executable).resolve())
    su = ansible.home / "su"
    su.write_text('#!/bin/sh\nfor command; do :; done\nexec /bin/sh -c "$command"\n')
    su.chmod(0o755)
    task = {INFO: topology(nodes), "failed_when": "not result.converged", "register": "result", **keywords}
    assert times_packed(play(ansible, task, vars={"home": str(ansible.home)})) > 0


@pytest.mark.long
def test_task_keywords_that_do_not_affect_execution_keep_the_task_in_process(
    ansible: Ansible, nodes: list[Beam]
) -> None:
    task: dict[str, Any] = {INFO: topology(nodes), "failed_when": "not result.converged", "register": "result"}
    defaults = {"module_defaults": {"group/selfheal.cluster.cluster": {"topology": "other"}}}
    given: list[dict[str, Any]] = [
        {"delegate_to": "localhost"},
        {"check_mode": True},
        {"no_log": True},
        {"become": False},
        defaults,
    ]
    assert times_packed(play(ansible, *({**task, **keywords} for keywords in given))) == 0


@pytest.mark.long
def test_relative_paths_and_vault_values_work_in_process_and_as_a_module(ansible: Ansible, nodes: list[Beam]) -> None:
    place = ansible.home / "plays"
    place.mkdir()
    (place / "cookie").write_text(COOKIE)
    (place / "cookie").chmod(0o600)
    (ansible.home / "password").write_text("open sesame")
    vault = VaultLib([("default", VaultSecret(b"open sesame"))]).encrypt(COOKIE).decode()
    (place / "secrets.yml").write_text("cookie: !vault |\n" + "".join(f"  {line}\n" for line in vault.splitlines()))
    port = nodes[0].port
    configs = [{"cookie_file": "cookie", "port": port}, {"cookie": "{{ cookie }}", "port": port}]
    tasks = [
        {
            INFO: topology(nodes, driver_config=config),
            "failed_when": "not result.converged",
            "register": "result",
            **way,
        }
        for config in configs
        for way in ({}, AS_MODULE)
    ]
    plays = [{"hosts": "localhost", "gather_facts": False, "vars_files": ["secrets.yml"], "tasks": tasks}]
    (place / "play.yml").write_text(yaml.safe_dump(plays))
    run = ansible.playbook(
        str(place / "play.yml"), "-vvv", "--vault-password-file", str(ansible.home / "password")
    ).ok()
    assert times_packed(run) == len(configs)
    assert COOKIE not in run.output


def _plain(result: dict[str, Any]) -> dict[str, Any]:
    plain = {key: value for key, value in result.items() if key not in VOLATILE_KEYS}
    if "nodes" in plain and "verdict" in plain:
        plain["nodes"] = [{**one, "since": bool(one["since"])} for one in plain["nodes"]]
    return plain
