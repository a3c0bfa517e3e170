# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter that derives a schedule's Kubernetes settings, such as RBAC rules, from its inventory files."""

from __future__ import annotations

import os
from typing import Any

from ansible.errors import AnsibleFilterError

from ..plugin_utils._inventory.source_options import PluginError, strip_ansible_tags
from ..plugin_utils._schedule.kubernetes_objects import (
    check_roles,
    content_checksum,
    cron_expression,
    parse_topologies,
    required_rbac_rules,
)
from ..plugin_utils._schedule.source_files import check_no_plain_secret, source_files


def schedule_kubernetes(
    paths: list[str],
    name: str,
    namespace: str,
    interval: float,
    loop: bool = False,
    watch: bool | str = "auto",
    roles: dict[str, Any] | None = None,
    secrets: dict[str, str] | None = None,
) -> dict[str, Any]:
    """Return the cron expression, file contents, RBAC rules and checksum of a schedule. See schedule_kubernetes.yml."""
    try:
        texts = {path: _read_text_file(path) for path in strip_ansible_tags(paths)}
        files = {os.path.basename(path): text for path, text in texts.items()}
        topologies = parse_topologies(files)
        sources = {source: _read_text_file(path) for source, path in source_files(texts).copied.items()}
        for source, text in sources.items():
            check_no_plain_secret(source, text)
        return {
            "cron": None if loop else cron_expression(interval),
            "files": files,
            "sources": sources,
            "topologies": sum(len(found) for found in topologies.values()),
            "roles": required_rbac_rules(topologies, namespace, loop, watch)
            if roles is None
            else check_roles(strip_ansible_tags(roles)),
            "checksum": content_checksum(
                {**files, **sources}, strip_ansible_tags(secrets or {}), f"{namespace}/{name}"
            ),
        }
    except (OSError, PluginError) as error:
        problem = str(error)
    raise AnsibleFilterError(f"schedule {str(name)!r}: {problem}")


def _read_text_file(path: str) -> str:
    """Return the text of a file.

    :raises PluginError: the file is not valid UTF-8.
    """
    try:
        with open(path, encoding="utf-8") as file:
            return file.read()
    except UnicodeDecodeError:
        raise PluginError(f"{path}: is not valid UTF-8") from None


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"schedule_kubernetes": schedule_kubernetes}
