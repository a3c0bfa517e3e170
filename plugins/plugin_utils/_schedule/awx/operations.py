# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the job templates and the workflow that operators launch by hand, and the template of the alerts."""

from collections.abc import Mapping, Sequence
from typing import Any

from ..._report.proposals import ANSWER_VARIABLE
from .alerts import WATCHED_VARIABLE
from .attachments import list_credentials
from .options import CONVERGING, AwxOptions
from .session import Result, Session

_YES_OR_NO = {
    "type": "multiplechoice",
    "choices": ["false", "true"],
}


def _question(variable: str, text: str, **settings: Any) -> dict[str, Any]:
    return {"variable": variable, "question_name": text, "type": "text", "required": False, **settings}


SURVEYS = {
    "status": [_question("node", "Explain this node", default="")],
    "pause": [
        _question("for", "How long? 0 ends the pause", required=True, default="1h"),
        _question("why", "Why?", default=""),
    ],
    "remove": [_question(ANSWER_VARIABLE, "Members, separated by commas (default: all that await approval)")],
    # An answer is an extra variable, so a default would override what the project sets.
    "rolling": [
        _question("rolling_tasks", "The task file in the project", required=True),
        _question("rolling_skip", "Members to skip, separated by commas"),
        _question("rolling_wait_timeout", "The time limit for each wait (default: 10m)"),
        _question("rolling_expires_after", "When a member's maintenance expires (default: 1h)"),
        _question("rolling_expect_restart", "Must a member restart if the tasks change something?", **_YES_OR_NO),
        _question("rolling_take_over", "Continue the maintenance that a failed job has left?", **_YES_OR_NO),
        _question("rolling_leader_first", "Restart the leader first, if a changed setting needs that?", **_YES_OR_NO),
        _question(
            "rolling_will_return", "Members that may stop despite the refusal cannot_return, separated by commas"
        ),
    ],
}
_OWN_VARIABLES = {
    "clear_holds": {"converge_clear_holds": True},
}


def plan_operations(
    session: Session, notify: Mapping[str, Mapping[str, Sequence[str]]], copies: Sequence[tuple[str, int]]
) -> Result:
    """Return the settings of the job templates, and of the workflow if there is one.

    :param notify: the notification templates by part and event, without the role's copies.
    :param copies: the part and the ID of each copy. In check mode, a new copy has the ID 0.
    """
    options = session.options

    def attach(part: str) -> dict[str, list[str]]:
        own = [str(number) for user, number in copies if user == part and number]
        return {event: [*own, *names] for event, names in notify.get(part, {}).items()}

    can_alert = {"alert_inventory", "schedule"} <= session.ids.keys()
    workflow = None
    if "remove" in options.operations:
        # The module reports a change whenever it gets an approval node.
        nodes = [] if _has_all_nodes(session) else _describe_nodes(options)
        workflow = {"notify": attach("remove"), "nodes": nodes, "survey": SURVEYS["remove"]}
    return {
        "templates": [
            {**_describe_template(session, part), "notify": attach(part)}
            for part in options.templates
            if part != "alert" or can_alert
        ],
        "workflow": workflow,
        "approvers": list(options.approvers),
        "approver_teams": list(options.approver_teams),
    }


def find_workflow(session: Session) -> Result:
    """Return the ID of the workflow, if it exists. The module that creates it returns the ID of its last node."""
    numbers = [session.ids["remove"]] if "remove" in session.ids else []
    numbers = numbers or [one["id"] for one in session.list_own("workflow_job_templates")]
    return {"id": str(numbers[0])} if numbers else {}


def _describe_template(session: Session, part: str) -> dict[str, Any]:
    options = session.options
    variables = {
        # These jobs must see the nodes that scheduled jobs see.
        **(options.survey_defaults if part in (*CONVERGING, "preview_removals", "status") else {}),
        **options.job_variables,
        **_OWN_VARIABLES.get(part, {}),
        **({WATCHED_VARIABLE: {"name": options.name, "id": session.ids["schedule"]}} if part == "alert" else {}),
    }
    return {
        "part": part,
        "name": options.name_of(part),
        "playbook": options.playbook_of(part),
        "inventory": str(session.ids["alert_inventory" if part == "alert" else "inventory"]),
        "credentials": list_credentials(session, part),
        "variables": variables,
        "survey": SURVEYS.get(part, []),
    }


def _approval_name(options: AwxOptions) -> str:
    """Return the name of the approval, which is all that its notification shows."""
    return f"Remove the members that the job '{options.name_of('preview_removals')}' of this workflow lists?"


def _describe_nodes(options: AwxOptions) -> list[dict[str, Any]]:
    """Return the workflow's nodes.

    The preview fails if there is nothing to remove. The status job then ends the workflow, and shows real failures.
    AWX passes the preview's artifact ``converge_remove`` on to the last job, which runs the schedule's own template.
    """

    def job(name: str) -> dict[str, Any]:
        return {"type": "job_template", "organization": {"name": options.organization}, "name": name}

    approval = {
        "name": _approval_name(options),
        "description": "The names and reasons are at the end of that job's output, and in its notification. To open "
        "the job, you need the role Read on its template.",
        "type": "workflow_approval",
        "timeout": 86400,
    }
    return [
        {
            "identifier": "preview",
            "unified_job_template": job(options.name_of("preview_removals")),
            "related": {"success_nodes": [{"identifier": "ask"}], "failure_nodes": [{"identifier": "status"}]},
        },
        {"identifier": "status", "unified_job_template": job(options.name_of("status"))},
        {
            "identifier": "ask",
            "unified_job_template": approval,
            "related": {"success_nodes": [{"identifier": "remove"}]},
        },
        {"identifier": "remove", "unified_job_template": job(options.name), "job_slice_count": 1},
    ]


def _has_all_nodes(session: Session) -> bool:
    if "remove" not in session.ids:
        return False
    nodes = session.client.all("workflow_job_template_nodes", workflow_job_template=session.ids["remove"])
    linked = [node for node in nodes if node["unified_job_template"]]
    return len(linked) >= len(_describe_nodes(session.options)) and any(
        node["identifier"] == "ask"
        and node["summary_fields"]["unified_job_template"]["name"] == _approval_name(session.options)
        and node.get("success_nodes")
        for node in linked
    )
