# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter that derives a schedule's Kubernetes settings, such as RBAC rules, from its inventory files."""

from __future__ import annotations

import base64
from typing import Any

from ansible.errors import AnsibleFilterError

from ..plugin_utils._inventory.source_options import PluginError, strip_ansible_tags
from ..plugin_utils._schedule.kubernetes_files import check_size, kustomize_files, place_files, secret_references
from ..plugin_utils._schedule.kubernetes_objects import (
    check_roles,
    content_checksum,
    cron_expression,
    default_memory,
    find_hooks_of_each_pod,
    find_unshared_topologies,
    grace_period,
    parse_topologies,
    required_rbac_rules,
    state_rbac_rules,
)
from ..plugin_utils._schedule.project import Project, read_files


def schedule_kubernetes(
    found: dict[str, Any],
    name: str,
    namespace: str,
    interval: float,
    loop: bool = False,
    watch: bool | str = "auto",
    roles: dict[str, Any] | None = None,
    secrets: dict[str, str] | None = None,
    sources_in_secret: bool = False,
    creates_secret: bool = True,
    has_volume: bool = False,
    ansible_cfg: str = "",
    wide_roles: bool = False,
    secret_refs: dict[str, Any] | None = None,
    kustomize_in: str | None = None,
) -> dict[str, Any]:
    """Return the cron expression, file contents, RBAC rules and checksum of a schedule. See schedule_kubernetes.yml."""
    try:
        project, secrets = Project(**strip_ansible_tags(found)), strip_ansible_tags(secrets or {})
        contents = {path: (path, content, is_program) for path, content, is_program in read_files(project, loop)}
        if ansible_cfg:
            project = project._replace(config=project.config or "ansible.cfg")
            contents[project.config] = (project.config, str(ansible_cfg).encode(), False)
        topologies = parse_topologies({path: _decode(path, contents[path][1]) for path in project.cluster_files})
        files = place_files(project, list(contents.values()), secrets, sources_in_secret, kustomize_in is not None)
        public, hidden = ([file for file in files if file.is_in_secret == wanted] for wanted in (False, True))
        check_size("ConfigMap", {file.path: file.content for file in public})
        values = {key: (value or "").encode() for key, value in secrets.items()}
        check_size("Secret", {**values, **{file.path: file.content for file in hidden}})
        texts = {file.key: file.content.decode() for file in public if _is_utf8(file.content)}
        binary = {file.key: base64.b64encode(file.content).decode() for file in public if file.key not in texts}
        encoded = {file.key: base64.b64encode(file.content).decode() for file in hidden}
        is_flat = all(file.key == file.path and not file.is_executable for file in public)
        return {
            "cron": None if loop else cron_expression(interval),
            "files": texts,
            "binary_files": binary,
            "public_items": [] if is_flat else [file.to_volume_item() for file in public],
            "secret_items": [file.to_volume_item() for file in hidden],
            "secret_sources": encoded,
            "secret_references": secret_references(strip_ansible_tags(secret_refs or {}), secrets),
            "kustomize_files": [] if kustomize_in is None else kustomize_files(project, public, name, kustomize_in),
            "config": project.config,
            "topologies": sum(map(len, topologies.values())),
            "roles": required_rbac_rules(topologies, namespace, loop, watch, wide_roles)
            if roles is None
            else check_roles(strip_ansible_tags(roles)),
            "grace": grace_period(topologies),
            "memory": default_memory(topologies, "$(SELFHEAL_CLUSTER_POD_NAMESPACE)"),
            "state_roles": state_rbac_rules(topologies, namespace, not has_volume, wide_roles),
            "unshared": find_unshared_topologies(topologies),
            "hooks_of_each_pod": find_hooks_of_each_pod(topologies),
            "checksum": content_checksum(
                {**texts, **binary}, {**secrets, **encoded} if creates_secret else {}, f"{namespace}/{name}"
            ),
        }
    except (OSError, PluginError) as error:
        problem = str(error)
    raise AnsibleFilterError(f"schedule {str(name)!r}: {problem}")


def _decode(path: str, content: bytes) -> str:
    """Return the text of a cluster file, with its own line endings.

    :raises PluginError: the file is not valid UTF-8.
    """
    if not _is_utf8(content):
        raise PluginError(f"{path}: is not valid UTF-8")
    return content.decode()


def _is_utf8(content: bytes) -> bool:
    return content.decode(errors="replace").encode() == content


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"schedule_kubernetes": schedule_kubernetes}
