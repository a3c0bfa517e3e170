# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The alerts that report when the scheduled jobs in AWX begin to fail, and when they work again."""

import json
from datetime import UTC, datetime, timedelta

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.awx.alerts import WATCHED_VARIABLE, run_alert

from tests.harness.awx.api import now
from tests.harness.awx.notifications import message_problems, notify_of_job


class History:
    def __init__(self, site):
        self.awx, self.token = site.awx, site.awx.token
        site.template["timeout"] = 300
        self.settings = site.add("schedules", "heal", unified_job_template=site.template["id"], dtstart=None)
        self.schedule, self.template = self.settings["id"], site.add_template("heal alert")["id"]
        self.edit("FREQ=MINUTELY;INTERVAL=1")

    def edit(self, rule="", enabled=True):
        rrule = f"DTSTART:20260101T000000Z RRULE:{rule}" if rule else self.settings["rrule"]
        self.settings |= {"rrule": rrule, "enabled": enabled, "modified": now(), "next_run": now() if enabled else None}

    def wait(self, minutes):
        """Move the history into the past, and return what an alert job then reports."""
        for item in (self.settings, *self.awx.all("jobs")):
            for key in filter(item.get, ("created", "modified", "started", "finished")):
                item[key] = (datetime.fromisoformat(item[key]) - timedelta(minutes=minutes)).astimezone(UTC).isoformat()
        return self.alert()

    def active(self, status):
        started = now() if status == "running" else None
        return self.awx.add("jobs", {"schedule": self.schedule, "status": status, "started": started})

    def job(self, kind="jobs", explanation="", **failures):
        fields = {"status": "failed" if failures or explanation else "successful", "job_explanation": explanation}
        artifacts = {"selfheal_cluster_failures": failures}
        return self.awx.add(kind, {"schedule": self.schedule, "artifacts": artifacts, "finished": now(), **fields})

    def alert(self):
        variables = {WATCHED_VARIABLE: {"name": "heal", "id": self.schedule}, "awx_job_template_id": self.template}
        result = run_alert(variables, {"CONTROLLER_HOST": self.awx.url, "CONTROLLER_OAUTH_TOKEN": self.token})
        fields = {"status": "failed" if result["text"] else "successful", "artifacts": result["ansible_stats"]["data"]}
        self.awx.add("jobs", {"job_template": self.template, **fields})
        return result["text"].removeprefix("Schedule 'heal': ")


@pytest.fixture
def history(site):
    return History(site)


def test_lasting_failure_is_reported_when_it_begins_spreads_and_ends(history):
    assert history.alert() == ""
    history.job()
    assert history.alert() == ""
    job = history.job(chat="HTTP 401")
    assert history.alert() == f"jobs are failing. AWX job {job['id']}: topology 'chat': HTTP 401"
    assert history.alert() == ""
    history.job(chat="HTTP 401, in other words")
    history.active("running")
    assert history.alert() == ""
    history.job(chat="HTTP 401", web="no cookie")
    assert "topology 'web': no cookie" in history.alert()
    job = history.job()
    assert (history.alert(), history.alert()) == (f"jobs work again. AWX job {job['id']} succeeded", "")


def test_failure_between_two_alert_jobs_is_reported_once(history):
    history.job()
    history.alert()
    history.job(chat="the step did harm")
    history.job()
    assert history.alert().startswith("1 of the last 2 jobs failed, and jobs work again. AWX job ")
    assert history.alert() == ""


@pytest.mark.parametrize(
    ("rule", "minutes"),
    [("FREQ=MINUTELY;INTERVAL=1", 15), ("FREQ=MINUTELY;INTERVAL=1440", 5760), ("INTERVAL=2;FREQ=HOURLY", 480)],
)
@pytest.mark.parametrize("is_fresh", [True, False])
def test_jobs_that_stop_are_reported_once_and_again_when_they_return(history, rule, minutes, is_fresh):
    history.edit(rule)
    job = None if is_fresh else history.job()
    assert history.wait(minutes - 1) == ""
    text = history.wait(1)
    since = f" since {datetime.fromisoformat(job['finished']):%Y-%m-%d %H:%M} UTC" if job else ""
    assert text.startswith(f"no scheduled job has run{since}, so nothing heals")
    assert history.wait(minutes) == ""
    job = history.job()
    assert (history.alert(), history.alert()) == (f"jobs work again. AWX job {job['id']} succeeded", "")


def test_schedule_that_stays_turned_off_is_reported_once(history):
    history.job(chat="HTTP 401")
    history.alert()
    history.edit(enabled=False)
    assert history.wait(14) == ""
    assert history.wait(1).endswith("The schedule is turned off. Turn it on in AWX")
    history.edit(enabled=True)
    assert history.alert() == "", "no job has run yet"
    history.job(chat="HTTP 401")
    assert history.alert().startswith("jobs run again, but are failing. AWX job ")
    assert history.alert() == ""


def test_deleted_schedule_is_reported_once(history, site):
    history.awx.remove("schedules", history.schedule)
    assert ("was deleted in AWX" in history.alert(), history.alert()) == (True, "")
    history.schedule = site.add("schedules", "heal", rrule=history.settings["rrule"])["id"]
    history.job()
    assert history.alert().startswith("jobs work again")


@pytest.mark.parametrize(("timeout", "slices"), [(3600, 1), (1200, 3), (0, 1)])
def test_long_job_is_no_stop(history, site, timeout, slices):
    site.template |= {"timeout": timeout, "job_slice_count": slices}
    long, _queued = history.active("running"), history.active("pending")
    assert history.wait(70) == ""
    long |= {"status": "successful", "finished": now()}
    assert history.wait(1) == ""


def test_jobs_that_only_queue_up_are_a_stop(history):
    history.job()
    first = history.active("pending")
    assert history.wait(19) == ""
    history.active("pending")
    assert f"AWX job {first['id']} is still pending" in history.wait(1)


def test_first_job_after_an_outage_of_awx_is_awaited(history):
    history.job()["finished"] = history.settings["modified"] = "2026-01-01T00:00:00Z"
    history.active("pending")
    assert history.alert() == ""


def test_gap_that_the_schedule_asks_for_is_no_stop(history):
    history.edit("FREQ=MINUTELY;INTERVAL=5;BYDAY=MO,TU,WE,TH,FR")
    assert history.wait(2880) == ""
    history.edit(enabled=False)
    assert "turned off" in history.wait(15)


def test_alert_job_after_a_failed_one_does_not_call_stopped_jobs_working(history):
    history.job()
    history.token = "expired"
    history.wait(20)
    history.token = history.awx.token
    assert history.alert().startswith("no scheduled job has run since")


def test_job_that_did_not_start_is_explained_by_its_failed_update(history):
    log = "[WARNING]: Failed to parse inventory with 'auto' plugin: strategy: 'dnss' is wrong\n[ERROR]: No inventory"
    update = history.awx.add("inventory_updates", {"status": "failed", "stdout": log})["id"]
    dependency = {"job_type": "inventory_update", "job_name": "a.cluster.yml", "job_id": str(update)}
    history.job(explanation=f"Previous Task Failed: {json.dumps(dependency)}")
    assert history.alert().endswith(f": the inventory update {update} failed: strategy: 'dnss' is wrong")


def test_sliced_job_is_explained_by_its_failed_slices(history):
    workflow = history.job("workflow_jobs", "No error handling path")["id"]
    for failures in ({}, {"web": "no cookie"}):
        part = history.awx.add("jobs", {"failed": bool(failures), "artifacts": {"selfheal_cluster_failures": failures}})
        history.awx.add("workflow_job_nodes", {"workflow_job": workflow, "job": part["id"]})
    assert history.alert() == f"jobs are failing. AWX job {workflow}: topology 'web': no cookie"


def test_alert_job_that_cannot_read_the_jobs_says_so(history):
    history.job()
    history.token = "expired"
    assert "failures are not reported" in history.alert()
    history.token = history.awx.token
    assert history.alert().startswith("jobs work again")


@pytest.mark.parametrize(("own", "key"), [(None, "body"), ('{"content": "{{ job.job_explanation }}"}', "content")])
def test_webhook_gets_the_alert_as_json(site, own, key):
    messages = {"error": {"body": own}}
    site.add("notification_templates", "hook", description="", notification_type="webhook", messages=messages)
    site.configure(notify=["hook"], alert_credential="reader")
    (copy,) = site.run("plan_copies")["missing"]
    assert message_problems(copy["messages"]) == []
    sender = site.add("notification_templates", copy["name"], notification_type="webhook", messages=copy["messages"])
    template = {"name": "heal alert", "notification_templates_error": [sender["id"]]}
    job = {"id": 1, "name": "heal alert", "status": "failed", "job_explanation": 'Previous Task Failed: {"a": 1}'}
    for artifacts in ({"selfheal_cluster_alert": {"text": 'a "quoted" cause'}}, {}):
        notify_of_job(site.awx, template, {**job, "artifacts": artifacts})
    news, broken = site.awx.sent
    assert news.body[key].startswith('a "quoted" cause')
    assert news.message.startswith('a "quoted" cause. Alert: http')
    assert 'may be failing too. Previous Task Failed: {"a": 1}' in broken.body[key]
