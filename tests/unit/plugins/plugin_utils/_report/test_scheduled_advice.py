# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the advice in a scheduled run or a trial fits the schedule."""

import asyncio
import os
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import SCHEDULE_VARIABLE
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Finding
from ansible_collections.selfheal.cluster.plugins.module_utils._results.findings import finding_to_result
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.lock import FileLock
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.vault import describe_missing_password
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.footer import healing_lines, removal_lines
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import format_report_table
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.trial import explain_stateless_refusals

from tests.harness.report.results import names, result

NAMES = names(3)


def test_removal_command_has_the_paths_of_the_project(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv(SCHEDULE_VARIABLE, "selfheal")
    monkeypatch.chdir(tmp_path)
    sources = [f"{tmp_path}/inventory/prod/hosts.ini", "app.cluster.yml"]
    results = [parse_result("chat", result([NAMES], removable=NAMES[:1]))]
    (line,) = removal_lines(results, {"ansible_inventory_sources": sources})
    assert "ansible-playbook -i inventory/prod/hosts.ini -i app.cluster.yml --limit chat" in line.text


@pytest.mark.parametrize("is_volume", [False, True])
@pytest.mark.parametrize(("directory", "printed"), [("ops", "../inventory/prod"), (".", "inventory/prod")])
def test_removal_command_has_the_path_from_the_working_directory(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, is_volume: bool, directory: str, printed: str
) -> None:
    for name in ("ops", "inventory"):
        (tmp_path / ("..2026_01_01.1" if is_volume else "") / name).mkdir(parents=True)
        if is_volume:
            (tmp_path / name).symlink_to(f"..2026_01_01.1/{name}")
    monkeypatch.setenv(SCHEDULE_VARIABLE, "selfheal")
    monkeypatch.chdir(tmp_path / directory)
    results = [parse_result("chat", result([NAMES], removable=NAMES[:1]))]
    (line,) = removal_lines(results, {"ansible_inventory_sources": [f"{tmp_path}/inventory/prod"]})
    assert f"ansible-playbook -i {printed} --limit chat" in line.text


def test_trial_does_not_advise_a_state_directory() -> None:
    refused = [
        {"action": "prune", "node": NAMES[0], "reason": "no_memory", "detail": "set the option memory"},
        {"action": "prune", "node": NAMES[1], "reason": "prune_live", "detail": "the member is still running"},
    ]
    causes = [{**one, "nodes": [one["node"]]} for one in refused]
    finding = replace(Finding.from_template("planner.no_memory"), nodes=(NAMES[0],), action="prune")
    keys = {"refused": refused, "refusal_causes": causes, "findings": [finding_to_result(finding)]}
    results = [parse_result("chat", result([NAMES], **keys))]
    explain_stateless_refusals(results)
    text = " ".join(line.text for line in format_report_table(results))
    assert "the trial stores no state" in text
    assert "the member is still running" in text
    assert "option memory" not in text


@pytest.mark.parametrize("schedule", ["", "selfheal"])
def test_remedy_for_a_missing_vault_password_fits_the_run(monkeypatch: pytest.MonkeyPatch, schedule: str) -> None:
    monkeypatch.setenv(SCHEDULE_VARIABLE, schedule)
    message = describe_missing_password()
    assert ("schedule_secrets" in message, "--ask-vault-pass" in message) == (bool(schedule), not schedule)


@pytest.fixture
def awx_job(monkeypatch):
    monkeypatch.setattr(os, "environ", {**os.environ, "JOB_ID": "55", "AWX_HOST": "https://awx.example.net"})


@pytest.mark.usefixtures("awx_job")
def test_lock_names_the_awx_job_that_holds_it(tmp_path):
    held = FileLock(str(tmp_path), "noon")
    assert asyncio.run(held.acquire(0)) is None
    assert FileLock(str(tmp_path), "later").describe_current_holder() == "AWX job 55 (started at noon)"
    held.release()


@pytest.mark.parametrize(
    ("more", "is_advised"),
    [
        ({}, True),
        ({"refused": [{"action": "prune", "node": "a", "reason": "unconfirmed"}]}, False),
        ({"unreachable": {"c": "no reply"}}, False),
    ],
)
def test_converge_is_advised_only_if_it_would_connect_a_node_and_remove_none(more, is_advised):
    given = result(["ab", "c"], plan=[{"action": "connect", "node": "c", "observer": "a"}], **more)
    assert bool(list(healing_lines([parse_result("chat", given)], {}))) == is_advised
