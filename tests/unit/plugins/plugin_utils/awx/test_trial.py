# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The role's judgement of a trial job in AWX."""

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.trial import TrialOutcome

OUTCOME = TrialOutcome(["chat whole"], ["chat"], {}, {}, None, [], [], {})._asdict()


def judge(site, status, outcome=None, **fields):
    artifacts = {"selfheal_cluster_trial": outcome} if outcome else {}
    job = site.awx.add("jobs", {"status": status, "artifacts": artifacts, **fields})
    return site.run("judge_trial", template={"id": 1}, launch=job, state_host="")["tried"]


def test_table_is_shown(site):
    assert (judge(site, "successful", {**OUTCOME, "newer": 1}), site.session.output) == ({}, ["chat whole"])


@pytest.mark.parametrize(
    ("status", "outcome", "fields", "problem"),
    [
        ("successful", {**OUTCOME, "mistakes": {"chat": 'write "{{ x }}"'}}, {}, 'write "{{ x }}"'),
        ("successful", {**OUTCOME, "warnings": {"chat": "no node answers"}}, {}, "'chat': no node answers"),
        ("failed", OUTCOME, {}, "the job failed"),
        ("failed", None, {"job_explanation": "Job terminated due to timeout"}, "due to timeout"),
    ],
)
def test_mistake_or_failed_job_fails_the_trial(site, status, outcome, fields, problem):
    with pytest.raises(PluginError) as caught:
        judge(site, status, outcome, **fields)
    assert problem in str(caught.value)


@pytest.mark.parametrize(
    ("status", "outcome", "fields", "problem"),
    [
        ("successful", None, {}, "no result .* Update the image"),
        ("successful", {key: OUTCOME[key] for key in OUTCOME if key != "stateless"}, {}, "Update the image"),
        ("error", None, {"result_traceback": "Traceback:\nno such image"}, "the status error: no such image"),
    ],
)
def test_trial_without_a_result_fails(site, status, outcome, fields, problem):
    with pytest.raises(PluginError, match=problem):
        judge(site, status, outcome, **fields)


def test_trial_that_cannot_be_created_or_launched_fails(site):
    with pytest.raises(PluginError, match=r"Playbook not found\. No schedule was installed\. .* has status\.yml"):
        site.run("judge_trial", template={"msg": "Playbook not found."}, launch={}, state_host="")
    site.add("schedules", "heal")
    with pytest.raises(PluginError, match=r"no capacity\. The earlier schedule still runs"):
        site.run("judge_trial", template={"id": 1}, launch={"msg": "no capacity"}, state_host="")


def test_output_has_the_backslashes_that_the_job_printed(site):
    with pytest.raises(PluginError):
        judge(site, "failed", stdout='a \\"quote')
    assert site.session.output == ['a \\"quote']
