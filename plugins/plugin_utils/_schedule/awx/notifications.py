# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the role's copies of the user's notification templates current. AWX resolves the Jinja in this file.

A notification shows a job's artifacts only with a custom message, which would also apply to the user's other jobs. The
preview of removals and the alerts therefore each get a copy of each template.
"""

from collections.abc import Callable
from typing import Any, NamedTuple

from .alerts import ARTIFACT
from .client import AwxObject
from .session import Result, Session, brief

# A preview that is launched by hand may list other members than the approval that waits.
_PROPOSAL = (
    "{% set proposal = ('Proposed removals: ' if job.launch_type == 'workflow' else "
    "'Only a preview, not part of an approval: ') ~ job.artifacts.get('selfheal_cluster_removals', []) | join('; ') %}"
)
_ALERT = (
    f"{{% set alert = job.artifacts.get('{ARTIFACT}', {{}}).get('text') or ('The job ' ~ job.name "
    "~ ' could not check the scheduled jobs, which may be failing too. ' ~ job.job_explanation) | trim('. ') %}"
)


def _proposal_json(own: str) -> str:
    """Return a body in which the proposal takes the place of the approval's name."""
    return (
        _PROPOSAL + "{% set approval_node_name = (proposal | tojson)[1:-1] %}{% set workflow_url = url %}"
        "{% set approval_status = 'running' %}"
        + (own if "approval_node_name" in own else '{"body": "{{ approval_node_name }}. Preview: {{ workflow_url }}"}')
    )


def _alert_json(own: str) -> str:
    """Return a body in which the alert takes the place of the job's explanation."""
    return (
        _ALERT
        + "{% set job = dict(job, job_explanation=(alert | tojson)[1:-1]) %}"
        + (own or '{"body": "{{ job.job_explanation }}. Alert: {{ url }}"}')
    )


class _Purpose(NamedTuple):
    """How the copies for one job template differ from their originals.

    ``to_json``: makes a webhook's body from the custom body at ``own_body`` in the original's messages, because a
    webhook's receiver expects one shape of JSON.
    """

    event: str
    message: str
    own_body: tuple[str, ...]
    to_json: Callable[[str], str]


_PURPOSES = {
    "preview_removals": _Purpose(
        "success", _PROPOSAL + "{{ proposal }}. Preview: {{ url }}", ("workflow_approval", "running"), _proposal_json
    ),
    "alert": _Purpose("error", _ALERT + "{{ alert }}. Alert: {{ url }}", ("error",), _alert_json),
}


def plan_copies(session: Session) -> Result:
    """Return the copies that are ``current``, ``outdated`` and ``missing``. A missing copy's body can hold a key."""
    options, copies = session.options, session.list_own("notification_templates")
    parts = [part for part in _PURPOSES if options.is_present and part in options.templates]
    originals = [one for name in dict.fromkeys(options.notify) if parts for one in _find_originals(session, name)]
    current, missing = [], []
    for part, original in ((part, original) for part in parts for original in originals):
        name, purpose = f"{original['name']} ({options.name_of(part)})", _PURPOSES[part]
        # AWX does not reveal a template's secrets, so a template that was edited is copied again.
        matching = [
            [part, one["id"]]
            for one in copies
            if one["name"] == name
            and one["created"] >= original["modified"]
            and _dig(one, "messages", purpose.event, "message") == purpose.message
        ]
        current += matching
        if not matching:
            missing.append({**brief(original, "organization"), "name": name, "part": part, **_adapt(original, purpose)})
    kept = {number for _part, number in current}
    outdated = [brief(one, "organization") for one in copies if one["id"] not in kept]
    has_secret = any(one["has_own_body"] for one in missing)
    return {"current": current, "outdated": outdated, "missing": missing, "has_secret": has_secret}


def _find_originals(session: Session, name: str) -> list[AwxObject]:
    return session.client.all("notification_templates", or__name=name, **({"or__id": name} if name.isdigit() else {}))


def _adapt(original: AwxObject, purpose: _Purpose) -> Result:
    own = _dig(original, "messages", *purpose.own_body, "body") or ""
    bodies = {"email": purpose.message, **dict.fromkeys(("webhook", "awssns"), purpose.to_json(own))}
    texts = {"message": purpose.message, "body": bodies.get(original["notification_type"])}
    return {"messages": {purpose.event: texts}, "has_own_body": bool(own)}


def _dig(value: Any, *keys: str) -> Any:
    for key in keys:
        value = (value or {}).get(key)
    return value
