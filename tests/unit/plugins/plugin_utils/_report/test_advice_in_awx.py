# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that an AWX job advises only what its templates accept, and what the workflow ``remove`` proposes."""

import os

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.awx_job import TEMPLATES_VARIABLE
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import read_run_context
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code, Finding
from ansible_collections.selfheal.cluster.plugins.module_utils._results.findings import format_warnings
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.footer import removal_lines
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.proposals import (
    ANSWER_VARIABLE,
    removals_for_approval,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.report.results import names, result

GUEST, WAITING, REFUSED, SAMPLED, LISTED = NAMES = names(5)
ONLY_CONVERGE = {"converge": "heal"}
TEMPLATES = {**ONLY_CONVERGE, "remove": "heal remove", "pause": "heal pause", "rolling": "heal rolling"}


@pytest.fixture(autouse=True)
def awx_job(monkeypatch):
    monkeypatch.setattr(os, "environ", {**os.environ, "JOB_ID": "55", "AWX_HOST": "https://awx.example.net"})


def launch(templates, launch_type="manual", **variables):
    """Return the variables of a task in the job."""
    return {"awx_job_launch_type": launch_type, TEMPLATES_VARIABLE: templates, **variables}


def chat(**more):
    reasons = {WAITING: "not_yet", REFUSED: "max_prune", SAMPLED: "samples"}
    refused = [{"action": "prune", "node": name, "reason": reason} for name, reason in reasons.items()]
    data = result([NAMES], desired=[LISTED], refused=refused, removable=[GUEST, WAITING, REFUSED], **more)
    parsed = parse_result("chat", data)
    parsed.findings = [Finding("a guest", Code.GUESTS, nodes=(GUEST,))]
    return [parsed]


def proposed(job, results, answer=""):
    outcome = removals_for_approval(results, {**job, ANSWER_VARIABLE: answer})
    return outcome["msg"] if "failed" in outcome else outcome["ansible_stats"]["data"]["converge_remove"]["chat"]


@pytest.mark.parametrize(
    ("templates", "advice"),
    [
        (TEMPLATES, f'launch the workflow "heal remove" with the limit chat and the members {GUEST}'),
        (ONLY_CONVERGE, "add remove to schedule_awx_operations, apply the role, and launch the new workflow with"),
        (None, f'with the limit chat and the extra variables {{"converge_remove": "{GUEST}"}}. The template needs'),
    ],
)
def test_advice_to_remove_fits_the_templates(templates, advice):
    job = launch(templates)
    _for_members, for_guest = removal_lines(chat(), job)
    assert advice in for_guest.text


def test_advice_to_override_avoids_the_template_that_ignores_variables():
    job = launch(TEMPLATES)
    override = {"reason": "last_copy", "nodes": [REFUSED], "action": "prune", "variables": '{"converge_remove": []}'}
    *_others, line = removal_lines(chat(overrides=[override]), job)
    assert 'launch a copy of the template "heal" with the limit chat and the extra variables {"conv' in line.text


@pytest.mark.parametrize(
    ("template", "workflow", "answer", "approves"),
    [
        ("heal preview removals", "heal remove", "", [True, False]),
        ("heal preview removals", "heal remove", GUEST, [False, True]),
        ("heal preview removals", "", "", [False, False]),
        ("heal", "heal remove", "", [False, False]),
    ],
)
def test_only_the_preview_of_a_workflow_advises_to_approve_and_only_its_proposal(template, workflow, answer, approves):
    job = launch(TEMPLATES, awx_job_template_name=template, awx_workflow_job_name=workflow)
    assert [
        "approve the request" in line.text for line in removal_lines(chat(), {**job, ANSWER_VARIABLE: answer})
    ] == approves


@pytest.mark.parametrize(("launch_type", "expected"), [("manual", [WAITING, REFUSED]), ("scheduled", [REFUSED])])
def test_preview_without_names_proposes_no_guest_and_on_a_schedule_waits_for_a_delay(launch_type, expected):
    job = launch(TEMPLATES, "workflow", awx_workflow_job_launch_type=launch_type)
    assert proposed(job, chat()) == expected


def test_scheduled_preview_proposes_nothing_during_a_deploy():
    job = launch(TEMPLATES, "scheduled")
    assert proposed(job, chat(verdict="changing")) == "No removal is waiting for approval"
    assert proposed(job, chat(verdict="changing"), WAITING) == [WAITING]


def test_preview_proposes_exactly_the_named_members_whatever_keeps_them():
    job = launch(TEMPLATES)
    assert proposed(job, chat(), f" {GUEST}, {SAMPLED}") == [GUEST, SAMPLED]


@pytest.mark.parametrize("name", [LISTED, "typo"])
def test_preview_proposes_nothing_if_a_name_is_not_an_unlisted_member(name):
    job = launch(TEMPLATES)
    assert proposed(job, chat(), f"{GUEST},{name}").startswith(f"No removal is proposed, because {name} is not")


@pytest.mark.parametrize(
    ("template", "advice"),
    [
        ("state.claimed.edited", f'launch the workflow "heal remove" with the limit chat and the members {REFUSED}'),
        ("planner.unconfirmed.stale", 'launch the workflow "heal remove"'),
        ("state.new_cluster", 'launch a copy of the template "heal" with the limit chat and the extra variables {"c'),
        ("members.wait_during_pause", 'launch the template "heal pause" with the limit chat and for=0 in the survey'),
    ],
)
def test_messages_of_modules_name_the_template(template, advice):
    found = Finding.from_template(template, nodes=(REFUSED,))
    (warning,) = format_warnings("chat", [found], read_run_context(launch(TEMPLATES)))
    assert advice in warning
