# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Creates the guide's list of AWX objects exactly as it is written."""

import json
import re
import urllib.request
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from tests.harness.awx.api import API, TOKEN, Awx
from tests.harness.docs.code_blocks import GUIDES
from tests.harness.waiting import wait_until

_SECTION = (GUIDES / "awx.rst").read_text().partition("Creating the AWX objects by hand\n---")[2]
_FIELDS = {
    "Source Control Type": "scm_type",
    "Source Control URL": "scm_url",
    "Update Revision on Launch": "scm_update_on_launch",
    "Cache Timeout": "scm_update_cache_timeout",
    "Inventory file": "source_path",
    "Overwrite variables": "overwrite_vars",
    "Cache timeout (seconds)": "update_cache_timeout",
    "Source variables": "source_vars",
    "Limit, Prompt on launch": "ask_limit_on_launch",
    "Variables, Prompt on launch": "ask_variables_on_launch",
}
"""The API's field for each label in AWX's forms, where the two differ."""
_CHOICES = {"Git": "git", "Sourced from a Project": "scm", "Minute": "MINUTELY", "on": True}


def create_listed_objects(controller: Awx, repository: Path, sources: Sequence[str]) -> None:
    """Write the playbook, and create the objects with a source for each path. The template's name is "by hand"."""
    objects = _read_objects()
    assert len(objects) == 6
    controller.repositories[objects["project"]["Source Control URL"]] = repository
    ((playbook, content),) = re.findall(r"push a ``(.+?)`` that has only ``(.+?)``", _SECTION)
    (repository / playbook).write_text(content)
    ids = {"organization": controller.add("organizations", {"name": "Team"})["id"]}
    for kind, settings in objects.items():
        for own in [{"Name": one, "Inventory file": one} for one in sources] if kind == "inventory source" else [{}]:
            _create(controller, kind, settings | own, ids)


def _read_objects() -> dict[str, dict[str, str]]:
    """Return the settings of each listed object, by their labels."""
    items = re.findall(r"^\d\. An? \*\*(.+?)\*\*(.*?)(?=^\S)", _SECTION, re.MULTILINE | re.DOTALL)
    return {
        kind: dict(" ".join(line.replace("``", "").split()).split(": ", 1) for line in text.split("\n   - ")[1:])
        for kind, text in items
    }


def _create(controller: Awx, kind: str, settings: dict[str, str], ids: dict[str, int]) -> None:
    """Send the request that AWX's form would send."""
    data: dict[str, Any] = {"name": "by hand", "organization": ids["organization"]}
    for label, text in settings.items():
        field = _FIELDS.get(label, label.lower().replace(" ", "_"))
        data[field] = (
            ids[label.lower()] if text == "yours" else int(text) if text.isdigit() else _CHOICES.get(text, text)
        )
    if kind == "inventory source":
        data |= {"inventory": ids["inventory"], "source_project": data.pop("project")}
    if kind == "schedule":
        rule = f"DTSTART:20260101T000000Z RRULE:INTERVAL={data.pop('run_every')};FREQ={data.pop('repeat_frequency')}"
        data |= {"unified_job_template": ids["job template"], "rrule": rule}
    path = "inventories" if kind == "inventory" else f"{kind.replace(' ', '_')}s"
    ids[kind] = _request(controller, path, data)["id"]
    if kind == "project":
        wait_until(lambda: _request(controller, f"projects/{ids[kind]}")["status"] == "successful", 10, "the update")


def _request(controller: Awx, path: str, data: object = None) -> Any:
    body = None if data is None else json.dumps(data).encode()
    request = urllib.request.Request(f"{controller.url}{API}{path}/", body, {"Authorization": f"Bearer {TOKEN}"})
    with urllib.request.urlopen(request, timeout=10) as response:
        return json.load(response)
