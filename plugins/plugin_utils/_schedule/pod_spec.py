# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Merges the user's fields into a schedule's pod spec, as a strategic merge patch of Kubernetes does.

https://kubernetes.io/docs/tasks/manage-kubernetes-objects/update-api-object-kubectl-patch/
"""

from collections.abc import Collection, Mapping
from typing import Any

from .._inventory.source_options import PluginError
from .mentions import values_in_data
from .plain_secrets import find_secret_argument, find_secret_line, find_secret_url_line

_OPTION = "schedule_kubernetes_pod_spec"
_MERGE_KEYS = {
    "containers": "name",
    "env": "name",
    "ports": "containerPort",
    "volumeMounts": "mountPath",
    "volumes": "name",
}
"""The key that identifies the items of each list that the role fills. Any other list is replaced."""
_PROBES = ("livenessProbe", "readinessProbe", "startupProbe")
_HANDLERS = {"exec", "grpc", "httpGet", "tcpSocket"}
_ALTERNATIVES = (_HANDLERS, {"value", "valueFrom"})
"""Kubernetes accepts only one key of each set, so the user's key replaces the role's."""


def merge_pod_spec(own: Mapping[str, Any], given: Any, is_trial: bool = False) -> dict[str, Any]:
    """Return the role's pod spec with the user's fields. A field whose value is None is removed.

    :param is_trial: whether to leave out the probes of the schedule's container, which are meant for a loop.
    :raises PluginError: the fields cannot be merged or have a secret, or a container lacks its image or a handler.
    """
    if not isinstance(given, Mapping):
        raise PluginError(f"{_OPTION}: is not a dictionary")
    for value in values_in_data(given):
        if find_secret_url_line(value.text):
            raise PluginError(
                f"{_OPTION}.{'.'.join(value.keys)}: has a URL with a credential, which would be in the pod's manifest. "
                "Keep the URL in a Secret, and give it to the container with valueFrom.secretKeyRef"
            )
    merged = _merge_fields(own, given, _OPTION)
    _refuse_plain_secrets(given)
    for container in merged.get("containers", ()):
        if not container.get("image"):
            raise PluginError(
                f"{_OPTION}.containers: {container['name']!r} has no image. To change the schedule's own container, "
                f"use the name {own['containers'][0]['name']!r}"
            )
        for probe in _PROBES:
            if is_trial and container["name"] == own["containers"][0]["name"]:
                container.pop(probe, None)
            elif isinstance(container.get(probe), Mapping) and not _HANDLERS & container[probe].keys():
                raise PluginError(
                    f"{_OPTION}.containers[{container['name']}].{probe}: needs one of {', '.join(sorted(_HANDLERS))}. "
                    "The role provides only a readiness and a liveness probe, and only with schedule_loop"
                )
    return merged


def rename_references(value: Any, kinds: Collection[str], old: str, new: str, parent: str = "") -> Any:
    """Return a pod spec in which each reference to a ConfigMap or a Secret of these kinds has the new name."""
    if isinstance(value, Mapping):
        is_reference = any(parent.lower().removesuffix("ref").removesuffix("key") == kind.lower() for kind in kinds)
        return {
            key: new
            if is_reference and key in ("name", "secretName") and one == old
            else rename_references(one, kinds, old, new, key)
            for key, one in value.items()
        }
    return [rename_references(one, kinds, old, new) for one in value] if isinstance(value, list) else value


def sidecar_warnings(pod: Mapping[str, Any]) -> list[str]:
    """Return a warning for each container that may keep a Job from ending, given a merged pod spec.

    This is not an error, because such a container may exit by itself.
    """
    if pod.get("restartPolicy", "Always") == "Always":
        return []
    return [
        f"{_OPTION}.containers: a Job cannot end while {container['name']!r} runs, and no other Job starts meanwhile. "
        "Unless that container exits by itself, move it to initContainers and give it restartPolicy: Always"
        for container in pod.get("containers", ())[1:]
    ]


def _merge_fields(own: Mapping[str, Any], given: Mapping[str, Any], path: str) -> dict[str, Any]:
    replaced = {key for keys in _ALTERNATIVES if any(given.get(one) is not None for one in keys) for key in keys}
    merged = {key: value for key, value in own.items() if key in given or key not in replaced}
    for key, value in given.items():
        if value is None:
            merged.pop(key, None)
        elif key in _MERGE_KEYS and isinstance(own.get(key), list):
            merged[key] = _merge_items(key, own[key], value, f"{path}.{key}")
        elif isinstance(own.get(key), (list, Mapping)) and not isinstance(value, (list, Mapping)):
            raise PluginError(f"{path}.{key}: must be a {'list' if isinstance(own[key], list) else 'dictionary'}")
        elif key == "tolerations" and isinstance(value, list):
            merged[key] = [*value, *own.get(key, ())]  # the first one that matches a taint applies
        elif isinstance(value, Mapping) and isinstance(own.get(key), Mapping):
            merged[key] = _merge_fields(own[key], value, f"{path}.{key}")
        else:
            merged[key] = value
    return merged


def _merge_items(field: str, own: list[dict[str, Any]], given: Any, path: str) -> list[dict[str, Any]]:
    key = _MERGE_KEYS[field]
    if not isinstance(given, list) or not all(
        isinstance(item, Mapping) and isinstance(item.get(key), (str, int)) for item in given
    ):
        raise PluginError(f"{path}: must be a list of dictionaries that each have the key {key!r}")
    items = {item[key]: item for item in own}
    for item in given:
        earlier = items.get(item[key], {})
        if field == "volumes" and earlier.keys() != item.keys():  # a volume has only one source
            earlier = {}
        items[item[key]] = _merge_fields(earlier, item, f"{path}[{item[key]}]")
    return list(items.values())


def _refuse_plain_secrets(given: Mapping[str, Any]) -> None:
    for container in (*(given.get("containers") or ()), *(given.get("initContainers") or ())):
        places = [
            f"the variable {one.get('name')}"
            for one in container.get("env") or ()
            if (value := str(one.get("value") or "")) and find_secret_line(f"{one.get('name')}={value}")
            if not value.startswith("/")  # the path of a secret
        ]
        if find_secret_argument([*(container.get("command") or ()), *(container.get("args") or ())]) is not None:
            places.append("an argument")
        if places:
            raise PluginError(
                f"{_OPTION}: {places[0]} of {container.get('name')!r} has a secret, which would be in the pod's "
                "manifest. Keep it in a Secret, and give it to the container with valueFrom.secretKeyRef"
            )
