# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines whether the scheduled jobs have begun to fail, have stopped, or work again, for the playbook ``alert``.

The jobs cannot determine that themselves: their state may be what fails, and a job may not start at all. An alert job
therefore reads AWX's job history, and passes what it has reported to the next alert job in an artifact.
"""

import re
import time
from collections.abc import Mapping
from datetime import datetime
from typing import Any, NamedTuple

from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._io.text import make_printable, truncate
from ..._inventory.escaping import escape_templates
from ..._report.host_outcomes import FAILURES_ARTIFACT
from .client import ACTIVE, PAGE_SIZE, AwxClient, AwxObject, Login, RequestError
from .failures import describe_failure
from .session import Result

ARTIFACT = "selfheal_cluster_alert"
WATCHED_VARIABLE = "__schedule_awx_watched"
"""The extra variable with the ``name`` and the ``id`` of the schedule."""
_NEWEST_ENDED = {"order_by": "-id", "status__in": "successful,failed,error"}
_FAILED_UPDATE = re.compile(r'Previous Task Failed: \{"job_type": "(\w+_update)", .*"job_id": "(\d+)"\}')
_WHOLE_JOB = ""
"""The key of a cause that is not one topology's."""
_MAX_CAUSES = 5
_MAX_CAUSE_LENGTH = 300
_MISSED_INTERVALS = 4
_SHORTEST_GAP = 900
_UNITS = {"MINUTELY": 60, "HOURLY": 3600, "DAILY": 86400}


class Report(NamedTuple):
    """The artifact of an alert job.

    ``text``: the notification, or empty if there is no news.
    ``failing``: the topologies that fail. None if the alert job itself failed.
    ``last_job``: the ID of the newest job that was considered, or 0.
    ``is_stopped``: whether an alert job has reported that no jobs run, and none has ended since.
    """

    text: str = ""
    failing: list[str] | None = None
    last_job: int = 0
    is_stopped: bool = False


def run_alert(variables: Mapping[str, Any], environment: Mapping[str, str]) -> Result:
    """Return a task result with the ``text`` to send, and with the report as an artifact."""
    host, token, username, password, verify = (
        environment.get(f"CONTROLLER_{name}", "")
        for name in ("HOST", "OAUTH_TOKEN", "USERNAME", "PASSWORD", "VERIFY_SSL")
    )
    if not (host and WATCHED_VARIABLE in variables and "awx_job_template_id" in variables):
        return {
            "failed": True,
            "msg": "This playbook runs only in the template that schedule_awx_alert_credential adds",
        }
    watched = variables[WATCHED_VARIABLE]
    client = AwxClient(Login(host, token, username, password, boolean(verify or True, strict=False)))
    try:
        client.find_root()
        report = compare_jobs(client, watched["id"], _read_previous_report(client, variables["awx_job_template_id"]))
    except RequestError as error:
        report = Report(
            f"failures are not reported, because the jobs cannot be read at {host}: {error}. Check the credential in "
            "schedule_awx_alert_credential"
        )
    text = escape_templates(make_printable(f"Schedule '{watched['name']}': {report.text}", " ")) if report.text else ""
    data = {ARTIFACT: report._replace(text=text)._asdict()}
    return {"text": text, "ansible_stats": {"data": data, "per_host": False, "aggregate": False}}


def compare_jobs(client: AwxClient, schedule: int, previous: Report) -> Report:
    """Return the report on the schedule's jobs that have ended since the previous report."""
    if stop := _describe_stop(client, schedule):
        return previous._replace(text="" if previous.is_stopped else stop, is_stopped=True)
    query = {"id__gt": previous.last_job, "page_size": PAGE_SIZE if previous.last_job else 1, **_NEWEST_ENDED}
    jobs = client.get(f"schedules/{schedule}/jobs", **query)["results"]
    if not jobs:
        return previous._replace(text="", failing=previous.failing or [])
    newest, failed = jobs[0], [job for job in jobs if job["status"] != "successful"]
    causes = _find_causes(client, failed[0]) if failed else {}
    failing = sorted(causes) if newest in failed else []
    if failing and previous.is_stopped:
        text = f"jobs run again, but are failing. {_describe(newest, causes)}"
    elif failing:
        text = f"jobs are failing. {_describe(newest, causes)}" if failing != previous.failing else ""
    elif previous.failing != [] or previous.is_stopped:
        text = f"jobs work again. AWX job {newest['id']} succeeded"
    elif failed:
        text = f"{len(failed)} of the last {len(jobs)} jobs failed, and jobs work again. {_describe(failed[0], causes)}"
    else:
        text = ""
    return Report(text, failing, newest["id"])


def _describe_stop(client: AwxClient, number: int) -> str:
    """Return why no scheduled job runs, or nothing if none is overdue."""
    try:
        schedule = client.get(f"schedules/{number}")
    except RequestError as error:
        if error.status != 404:
            raise
        return "no job runs, because the schedule was deleted in AWX. Run the role schedule again"
    ended = client.first(f"schedules/{number}/jobs", page_size=1, **_NEWEST_ENDED)
    # The wait starts again when someone creates, edits or turns on the schedule. AWX's scheduler keeps ``modified``.
    since = max(map(_seconds, (schedule["modified"], schedule["dtstart"], ended.get("finished"))))
    if active := client.first(f"schedules/{number}/jobs", page_size=1, order_by="id", status__in=ACTIVE):
        # The job, or one that it waits for, may use all of its time limit. Slices may run one after another.
        template = client.get(f"job_templates/{schedule['unified_job_template']}")
        limit = (template["timeout"] or float("inf")) * max(template["job_slice_count"], 1)
        since = max(since, _seconds(active["started"] or active["created"]) + limit)
    if time.time() - since < max(_MISSED_INTERVALS * _find_interval(schedule), _SHORTEST_GAP):
        return ""
    if not schedule["enabled"]:
        cause = "The schedule is turned off. Turn it on in AWX"
    elif active:
        cause = f"AWX job {active['id']} is still {active['status']}. Check that job and its instance group"
    else:
        cause = "Check the schedule and its job template in AWX"
    last = f" since {ended['finished'][:16].replace('T', ' ')} UTC" if ended else ""
    return f"no scheduled job has run{last}, so nothing heals the clusters. {cause}"


def _find_interval(schedule: AwxObject) -> float:
    """Return the seconds between two jobs. A rule that was edited to leave gaps, such as weekends, has no limit."""
    rule = schedule["rrule"].upper()
    parts = dict(re.findall(r"(\w+)=(\w+)", rule))
    if parts["FREQ"] in _UNITS and rule.count("RULE:") == 1 and not any(key.startswith("BY") for key in parts):
        return _UNITS[parts["FREQ"]] * int(parts["INTERVAL"])
    return float("inf") if schedule["next_run"] else 0


def _seconds(moment: str | None) -> float:
    return datetime.fromisoformat(moment).timestamp() if moment else 0


def _read_previous_report(client: AwxClient, template: int) -> Report:
    job = client.first(f"job_templates/{template}/jobs", page_size=1, **_NEWEST_ENDED)
    if not job:
        return Report(failing=[])
    stored = _read_artifact(client, job["id"], ARTIFACT)
    return Report(**{key: stored[key] for key in Report._fields if key in stored})


def _read_artifact(client: AwxClient, job: int, name: str) -> dict[str, Any]:
    return dict((client.get(f"jobs/{job}").get("artifacts") or {}).get(name) or {})


def _find_causes(client: AwxClient, job: AwxObject) -> dict[str, str]:
    """Return the cause of each failure in a job, by topology. A sliced job is a workflow with a job for each slice."""
    parts = [job]
    if job["type"] == "workflow_job":
        nodes = client.all("workflow_job_nodes", workflow_job=job["id"], job__failed=True, page_size=PAGE_SIZE)
        parts = [client.get(f"jobs/{node['job']}") for node in nodes]
    causes: dict[str, str] = {}
    for part in parts:
        causes |= _read_artifact(client, part["id"], FAILURES_ARTIFACT) or {_WHOLE_JOB: _explain_job(client, part)}
    return causes or {_WHOLE_JOB: job.get("job_explanation") or ""}


def _explain_job(client: AwxClient, job: AwxObject) -> str:
    """Return why a job failed before its report."""
    explanation = job.get("job_explanation") or ""
    if found := _FAILED_UPDATE.search(explanation):
        cause = describe_failure(client, f"{found[1]}s/{found[2]}")
        return f"the {found[1].replace('_', ' ')} {found[2]} failed" + (f": {cause}" if cause else "")
    return explanation or "the job's output has the cause"  # Ansible's error may quote a secret


def _describe(job: AwxObject, causes: Mapping[str, str]) -> str:
    parts = [
        (f"topology {name!r}: " if name else "") + (truncate(cause, _MAX_CAUSE_LENGTH).rstrip(".") or "unknown cause")
        for name, cause in sorted(causes.items())
    ]
    more = [f"and {len(parts) - _MAX_CAUSES} more"] if len(parts) > _MAX_CAUSES else []
    return f"AWX job {job['id']}: {'; '.join(parts[:_MAX_CAUSES] + more)}"
