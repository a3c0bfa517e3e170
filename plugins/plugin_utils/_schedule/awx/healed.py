# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the clusters that a schedule in AWX heals, from the topologies that AWX has imported.

An import does not show the nodes of an inventory or the values of templates. The trial finds them, and an extra
variable of the job template keeps them for the next installation.
"""

import json
import re
from base64 import b64decode, b64encode
from collections.abc import Mapping
from typing import Any

from ....module_utils._state.identity.schedules import ScheduleRecord
from ..installed import MAX_RECORD_SIZE
from ..replacement import refuse_replacement
from ..scheduled_cluster import describe_schedule
from .client import PAGE_SIZE, AwxObject
from .options import is_cluster_path
from .session import Result, Session, parse_variables

type Tried = Mapping[str, Mapping[str, Any]]

_TRIED_VARIABLE = "__schedule_awx_tried"
_BESIDE_PATH = re.compile(r"^(\w+://[^/]*|[^/]*:)/*|/?(\.git)?/?(\?.*)?$")
"""The parts of a repository's URL that may have credentials, or that differ between two URLs of one repository."""


def describe_installed(session: Session, found: Mapping[str, AwxObject]) -> Result:
    """Return the record of the installed schedule (``installed``), and what its last trial found (``tried``)."""
    if not {"job_template", "project", "inventory"} <= found.keys():
        return {"installed": None, "tried": {}}
    try:
        tried = json.loads(b64decode(parse_variables(found["job_template"], "extra_vars").get(_TRIED_VARIABLE, "")))
    except ValueError, TypeError:
        tried = {}
    files, written = _read_imported(session, found["project"], found["inventory"]["id"])
    return {
        "installed": describe_schedule(session.options.name, "AWX", files, written, tried)._asdict(),
        "tried": tried,
    }


def compare_healed(
    session: Session, installed: Mapping[str, Any] | None, earlier: Tried, tried: Tried | None
) -> Result:
    """Return the ``record`` of the session's inventory, and the extra ``variables`` that keep what the trial found.

    :param earlier: what the installed schedule's trial found. ``tried`` is None without a new trial.
    :raises PluginError: the trial's inventory has none of the installed schedule's clusters.
    """
    name, old = session.options.name, ScheduleRecord(**installed) if installed else None
    project = session.client.get(f"projects/{session.ids['project']}")
    files, written = _read_imported(session, project, session.ids["inventory"])
    if tried is None:
        kept = earlier if old and list(old.files) == files else {}
    else:
        imported = describe_schedule(name, "AWX", files, written).clusters
        facts = {key: _select_fact(one) for key, one in tried.items() if key in imported}
        kept = {key: one for key, one in facts.items() if one != _select_fact(imported[key])}
    record = describe_schedule(name, "AWX", files, written, kept)
    if session.is_trial:
        refuse_replacement(old, record)
    # In Base64, no name of a node can be taken for a template.
    text = b64encode(json.dumps(kept, sort_keys=True).encode()).decode()
    return {
        "record": record._asdict(),
        "variables": {_TRIED_VARIABLE: text} if kept and len(text) <= MAX_RECORD_SIZE else {},
    }


def _select_fact(cluster: Mapping[str, Any]) -> dict[str, Any]:
    return {"nodes": dict(cluster["nodes"])} if cluster.get("nodes") else {"sources": cluster.get("sources", "")}


def _read_imported(session: Session, project: AwxObject, inventory: int) -> tuple[list[str], dict[str, Any]]:
    """Return the labels of an inventory's cluster files, and the options of each topology."""
    repository = _BESIDE_PATH.sub("", project.get("scm_url", ""))
    branch = f", branch {project['scm_branch']}" if project["scm_branch"] else ""
    files, written = [], {}
    for source in session.client.all(f"inventories/{inventory}/inventory_sources", page_size=PAGE_SIZE):
        if not (session.options.owns(source) and is_cluster_path(source["source_path"])):
            continue
        files.append(f"{source['source_path']} of {repository}{branch}")
        for host in session.client.all(f"inventory_sources/{source['id']}/hosts", page_size=PAGE_SIZE):
            variables = _unwrap(parse_variables(host, "variables"))
            if options := {
                key.removeprefix("topology_"): one for key, one in variables.items() if key.startswith("topology_")
            }:
                written[host["name"]] = options
    return sorted(files), written


def _unwrap(value: Any) -> Any:
    """Return imported data in the form in which a cluster file is read."""
    match value:
        case {"__ansible_unsafe": text}:
            return text
        case {"__ansible_vault": _}:
            return "!vault"
        case dict():
            return {key: _unwrap(one) for key, one in value.items()}
        case list():
            return list(map(_unwrap, value))
    return value
