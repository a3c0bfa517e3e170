# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter with which the roles compute values that must not become facts, or that only a template needs."""

# Ansible loads all filters together, and an older Python could not parse "lazy import".
__lazy_modules__ = [
    "ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule",
    "ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.kubernetes_files",
    "ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.kubernetes_yaml",
    "ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.pod_spec",
    "ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.project",
    "ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table",
]

import base64
import re
from collections.abc import Callable, Mapping
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible.utils.display import Display

from ..plugin_utils._inventory.source_options import PluginError, strip_ansible_tags
from ..plugin_utils._report.table import result_text
from ..plugin_utils._schedule import kubernetes_objects as objects
from ..plugin_utils._schedule.kubernetes_files import check_size, kustomize_files, place_files, secret_references
from ..plugin_utils._schedule.kubernetes_yaml import format_manifest
from ..plugin_utils._schedule.pod_spec import merge_pod_spec, rename_references, sidecar_warnings
from ..plugin_utils._schedule.project import Project, read_files
from ..plugin_utils._topology.hook_variables import explain_undefined_variable


def failure_text(result: Mapping[str, Any], no_log: Any) -> str:
    """Return why a task failed. With ``no_log``, the text quotes at most the name of an undefined variable."""
    items = result.get("results")
    failed = [one for one in items if isinstance(one, Mapping) and one.get("failed")] if isinstance(items, list) else []
    messages = [str(one["msg"]) for one in failed or [result] if one.get("msg")]
    text = "; ".join(dict.fromkeys(messages))
    # A message that goes on after these words has its own advice.
    bare = re.search(r"'\w+' is undefined$", text)
    undefined = explain_undefined_variable(bare[0]) if bare else ""
    if no_log:  # Ansible gives a rescue section the result without hiding anything
        return undefined or "a task with no_log failed"
    return text[: bare.start()] + undefined if bare else text or "a task failed"


def role_result(result: Any, topology: str, check_mode: bool) -> str | list[str]:
    return result_text(topology, result, check_mode)


def schedule_sources(
    project: dict[str, Any],
    loops: bool = False,
    secrets: dict[str, str] | None = None,
    own: dict[str, str] | None = None,
) -> list[dict[str, Any]]:
    """Return the option ``files`` of the module ``schedule_files``. ``own`` has the role's own files, by name."""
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


def schedule_pod_spec(own: dict[str, Any], name: str, fields: Any, is_trial: bool = False) -> dict[str, Any]:
    """Return the role's pod spec with the user's fields."""
    try:
        pod = merge_pod_spec(own, fields, is_trial)
        # The role deletes the trial's Job as soon as the schedule's own container has ended.
        for warning in () if is_trial else sidecar_warnings(pod):
            Display().warning(f"schedule {str(name)!r}: {warning}")
        return pod
    except PluginError as error:
        problem = str(error)
    raise AnsibleFilterError(f"schedule {str(name)!r}: {problem}")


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
    """Return the cron expression, file contents, RBAC rules and checksum of a schedule.

    :param roles: the RBAC rules for each namespace. By default they are derived from the files.
    :param has_volume: whether the state is on a volume by default, instead of in the API.
    :param ansible_cfg: the text of an ``ansible.cfg`` that replaces the project's.
    :param kustomize_in: the real path of a kustomization's directory, or empty if that is not on the controller.
    """
    try:
        project, secrets = Project(**strip_ansible_tags(found)), strip_ansible_tags(secrets or {})
        contents = {path: (path, content, is_program) for path, content, is_program in read_files(project, loop)}
        if ansible_cfg:
            project = project._replace(config=project.config or "ansible.cfg")
            contents[project.config] = (project.config, str(ansible_cfg).encode(), False)
        topologies = objects.parse_topologies(
            {path: _decode(path, contents[path][1]) for path in project.cluster_files}
        )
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
            "cron": None if loop else objects.cron_expression(interval),
            "files": texts,
            "binary_files": binary,
            "public_items": [] if is_flat else [file.to_volume_item() for file in public],
            "secret_items": [file.to_volume_item() for file in hidden],
            "secret_sources": encoded,
            "secret_references": secret_references(strip_ansible_tags(secret_refs or {}), secrets),
            "kustomize_files": [] if kustomize_in is None else kustomize_files(project, public, name, kustomize_in),
            "config": project.config,
            "topologies": sum(map(len, topologies.values())),
            "roles": objects.required_rbac_rules(topologies, namespace, loop, watch, wide_roles)
            if roles is None
            else objects.check_roles(strip_ansible_tags(roles)),
            "grace": objects.grace_period(topologies),
            "memory": objects.default_memory(topologies, "$(SELFHEAL_CLUSTER_POD_NAMESPACE)"),
            "state_roles": objects.state_rbac_rules(topologies, namespace, not has_volume, wide_roles),
            "unshared": objects.find_unshared_topologies(topologies),
            "hooks_of_each_pod": objects.find_hooks_of_each_pod(topologies),
            "checksum": objects.content_checksum(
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


_FUNCTIONS: Mapping[str, Callable[[], Callable[..., Any]]] = {
    "failure_text": lambda: failure_text,
    "role_result": lambda: role_result,
    "schedule_sources": lambda: schedule_sources,
    "schedule_pod_spec": lambda: schedule_pod_spec,
    "rename_references": lambda: rename_references,
    "schedule_kubernetes": lambda: schedule_kubernetes,
    "format_manifest": lambda: format_manifest,
}
"""Reading a lazily imported name runs its import, hence the lambdas."""


def role_value(given: Any, function: str, *arguments: Any, **options: Any) -> Any:
    return _FUNCTIONS[function]()(given, *arguments, **options)


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"role_value": role_value}
