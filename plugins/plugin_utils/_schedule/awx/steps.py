# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that the role's tasks for AWX call by name. Each takes the session and the task's ``data``."""

from collections.abc import Callable, Mapping
from typing import Any

from ..._inventory.source_options import PluginError
from . import account, healed, installation, notifications, operations, removal, sources, trial, trial_objects
from .client import DEFAULT_ROOT, RequestError
from .options import find_problems
from .playbooks import find_missing_playbooks
from .session import Result, Session

_ADVICE = {
    401: "authentication failed (HTTP 401). Check schedule_awx_token, or schedule_awx_username and "
    "schedule_awx_password",
    403: "permission denied (HTTP 403). Log in as an AWX administrator",
    404: "no AWX API was found there (HTTP 404). Use the base URL, such as https://awx.example.net",
}


def check_options(session: Session) -> Result:
    """Validate the options, and return the playbooks that the project lacks. This sends no request."""
    options = session.options
    if problems := list(find_problems(options)):
        raise PluginError("; ".join(problems))
    return find_missing_playbooks(options) if options.project_dir else {"missing": []}


def plan(session: Session) -> Result:
    """Find the API and the schedule's objects, and return what the role needs to create or remove them."""
    options, client = session.options, session.client
    if not options.login.host:
        raise RequestError("is empty. Set it to the URL of AWX, or set the environment variable CONTROLLER_HOST")
    client.find_root()
    found = session.find_named()
    if options.state_namespace and (credential := account.find_credential(session, found.get("job_template", {}))):
        found["state_credential"] = credential
    planned = (installation.plan_installation if options.is_present else removal.plan_removal)(session, found)
    state = account.describe_account(options, found.get("job_template", {}))
    account.report_abandoned_account(session, state["earlier_namespace"])
    return {
        "server": options.login.server,
        "root": client.root,
        "url": client.url,
        "environment": {"CONTROLLER_OPTIONAL_API_URLPATTERN_PREFIX": client.root}
        if client.root != DEFAULT_ROOT
        else {},
        "mark": options.mark,
        "found": {part: str(item["id"]) for part, item in found.items()},
        "account": state,
        **planned,
    }


_FUNCTIONS: tuple[Callable[..., Result], ...] = (
    *(check_options, plan, account.check_account, account.describe_credential),
    *(sources.plan_sources, sources.plan_updates, sources.check_topologies),
    *(sources.explain_project_update, sources.explain_source_update),
    *(installation.plan_schedule, installation.plan_alert_schedule, installation.list_missing_objects),
    *(notifications.plan_copies, operations.plan_operations, operations.find_workflow),
    *(trial.plan_trial, trial.judge_trial, trial_objects.find_trial_objects, healed.compare_healed),
    *(removal.find_pending_jobs, removal.find_unapproved_jobs),
    *(removal.find_obsolete_credentials, removal.inspect_organization),
)
STEPS = {function.__name__: function for function in _FUNCTIONS}


def run_step(name: str, session: Session, data: Mapping[str, Any]) -> Result:
    """Run a step.

    :raises PluginError: the step found a problem, or AWX could not be read.
    """
    try:
        return STEPS[name](session, **data)
    except RequestError as error:
        subject = filter(None, ("schedule_awx_host", session.options.login.host))
        raise PluginError(f"{': '.join(subject)}: {_ADVICE.get(error.status, error)}") from None
