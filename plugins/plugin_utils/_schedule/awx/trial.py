# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the trial's job template, and judges the trial's job by its artifact."""

from collections.abc import Mapping
from typing import Any, NoReturn

from ..._inventory.source_options import PluginError
from ..._report.trial import TRIAL_ARTIFACT, TRIAL_VARIABLE, TrialOutcome, is_ssh_failure, read_outcome
from .failures import describe_failure
from .session import Result, Session
from .state import refuse_stateless

_SHOWN_LINES = 40
_SSH_ADVICE = (
    "A hook that uses SSH needs your inventory in schedule_awx_inventories, and a machine credential with the user "
    "name in schedule_awx_credentials. "
)
_SCHEDULE_STAYS = "The earlier schedule still runs, and was not changed. "


def plan_trial(session: Session, variables: Mapping[str, Any]) -> Result:
    """Return the playbook and the extra variables. ``variables`` are those of a trial with any backend."""
    options = session.options
    own = {
        **variables,
        TRIAL_VARIABLE: {**variables[TRIAL_VARIABLE], "artifact": True, "joins_only": options.joins_only},
    }
    return {
        "playbook": options.playbook_of("status"),
        "variables": {**options.survey_defaults, **options.job_variables, **own},
    }


def judge_trial(session: Session, template: Mapping[str, Any], launch: Mapping[str, Any], state_host: str) -> Result:
    """Show the trial's table, and return in ``tried`` what the trial found about each topology.

    :param template: the result of the module that created the trial's template.
    :param launch: the result of the module that launched the job and waited for it.
    :param state_host: the address at which the jobs reach their state, if the role has set that up.
    :raises PluginError: the job did not run, failed, found a mistake, or cannot read a cluster or keep its state.
    """
    has_schedule = session.client.first("schedules", name=session.options.name, description=session.options.mark)
    consequence = _SCHEDULE_STAYS if has_schedule else "No schedule was installed. "

    def fail(problem: str, advice: str) -> NoReturn:
        cause = problem.rstrip(".")
        raise PluginError(f"the trial run failed: {cause}. {consequence}{advice}, and run the role again.")

    if "id" not in template:
        fail(str(template.get("msg")), f"Check that the project has {session.options.playbook_of('status')}")
    if "id" not in launch:
        fail(str(launch.get("msg")), f"Correct the cause in AWX ({session.link('jobs')})")
    path, page = f"jobs/{launch['id']}", session.link(f"jobs/playbook/{launch['id']}")
    job = session.client.get(path)
    if job["status"] not in ("successful", "failed"):
        cause = describe_failure(session.client, path) or "it has no output"
        fail(f"the job has the status {job['status']}: {cause}", f"The job is at {page}. Correct the cause")
    outcome = read_outcome((job.get("artifacts") or {}).get(TRIAL_ARTIFACT))
    output = session.client.read_output(path) if not outcome or job["status"] == "failed" else ""
    session.output += outcome.table if outcome and not output else output.strip().splitlines()[-_SHOWN_LINES:]
    if problem := _find_problem(job, outcome):
        advice = f"If the jobs cannot reach {state_host} for their state, set schedule_awx_state_host. "
        advice = _SSH_ADVICE if is_ssh_failure(problem) else advice * bool(state_host)
        fail(problem, f"{advice}The job is at {page}. Correct the project")
    if not outcome:
        fail("the job published no result that this release of the collection can read", "Update the image")
    refuse_stateless(session.options, outcome.stateless, consequence)
    if unread := "; ".join(f"topology {name!r}: {text}" for name, text in outcome.warnings.items()):
        fail(
            unread,
            f"The job is at {page}. Correct the cause above, or set schedule_trial: false if the cluster is down",
        )
    return {"tried": dict(outcome.clusters)}


def _find_problem(job: Mapping[str, Any], outcome: TrialOutcome | None) -> str:
    if outcome and outcome.mistakes:
        return "; ".join(f"topology {name!r}: {text.rstrip('.')}" for name, text in outcome.mistakes.items())
    if job["status"] == "successful":
        return ""
    return str(job.get("job_explanation") or "the job failed, see the output above").rstrip(".")
