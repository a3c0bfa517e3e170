# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter that reads the files of a schedule, as arguments for the module ``schedule_files``."""

from __future__ import annotations

import base64
from typing import Any

from ansible.errors import AnsibleFilterError

from ..plugin_utils._inventory.source_options import PluginError, strip_ansible_tags
from ..plugin_utils._schedule.project import Project, read_files


def schedule_sources(
    project: dict[str, Any],
    loops: bool = False,
    secrets: dict[str, str] | None = None,
    own: dict[str, str] | None = None,
) -> list[dict[str, Any]]:
    """Return the path, the content and the execute permission of each file. See schedule_sources.yml."""
    try:
        files = list(read_files(Project(**strip_ansible_tags(project)), loops))
    except PluginError as error:
        raise AnsibleFilterError(str(error)) from None
    texts = {**{f"{name}.secret": text for name, text in (secrets or {}).items()}, **(own or {})}
    files += [(name, str(text).encode(errors="surrogateescape"), name == "run") for name, text in texts.items()]
    return [
        {"path": name, "content": base64.b64encode(content).decode(), "executable": is_executable}
        for name, content, is_executable in files
    ]


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"schedule_sources": schedule_sources}
