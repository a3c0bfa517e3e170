# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter that finds the files that a schedule's topologies read their nodes from."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleFilterError

from ..plugin_utils._inventory.source_options import PluginError, strip_ansible_tags
from ..plugin_utils._schedule.source_files import source_files


def schedule_sources(cluster_files: dict[str, str], name: str, secret_names: list[str] | None = None) -> dict[str, Any]:
    """Return the files to install, and the paths that must exist on the host. See schedule_sources.yml."""
    try:
        return source_files(strip_ansible_tags(cluster_files), secret_names or ())._asdict()
    except (OSError, PluginError) as error:
        problem = str(error)
    raise AnsibleFilterError(f"schedule {str(name)!r}: {problem}")


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"schedule_sources": schedule_sources}
