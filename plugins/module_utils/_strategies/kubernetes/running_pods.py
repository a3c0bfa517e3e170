# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the running pods of a source with their containers, for an inventory that runs tasks in those pods.

Unlike a discovery, this keeps the pods that share a node name, as two pods with ``hostNetwork`` on one machine do.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ..._kubernetes.auth import build_api_connection
from ..._kubernetes.list_requests import ALL_NAMESPACES, list_all_pages
from ..._model.errors import DiscoveryError, OptionError
from .api_source import naming_rules, read_namespace, resolve_list_request, validate_kubernetes_names
from .merge import PageContent
from .naming_options import selects_pods_by_service
from .parse import parse_page, public_annotations
from .services import ApiReader

DEFAULT_CONTAINER = "kubectl.kubernetes.io/default-container"
_NAME_LABELS = ("app.kubernetes.io/name", "app")


def list_running_pods(config: Mapping[str, Any], allows_all_namespaces: bool) -> list[dict[str, Any]]:
    """Return each pod as a node's dictionary, sorted by namespace and name.

    :raises ClusterError: an option is wrong, or the list would be incomplete.
    """
    is_wide = allows_all_namespaces and config["namespace"] == ALL_NAMESPACES
    validate_kubernetes_names({**config, "namespace": None} if is_wide else config)
    if is_wide and selects_pods_by_service(config):
        raise OptionError("config.service_name", "needs one namespace with lookup 'pods'. Remove config.lookup")
    reader = ApiReader(build_api_connection(config), config)
    found: dict[tuple[str, str], dict[str, Any]] = {}
    for namespace in reader.connection.namespaces(config):
        pages, running = _read_pods(reader, namespace)
        for page in pages:
            problems = [f"{what}: {where[0]}" for what, where in page.problems.items()]
            if problems := problems + [f"{one.problem}: {one.where}" for one in page.nameless]:
                raise DiscoveryError(f"the pods cannot be listed: {problems[0]}")
        for endpoint in sorted((one for page in pages for one in page.endpoints), key=lambda one: one.is_ipv6):
            node = endpoint.node
            key = node.attributes["namespace"], node.attributes["pod_name"]
            if key in running:
                found.setdefault(key, {**node.as_dict(), "attributes": {**node.attributes, **running[key]}})
    return [found[key] for key in sorted(found)]


def _read_pods(reader: ApiReader, namespace: str) -> tuple[list[PageContent], dict[tuple[str, str], dict[str, Any]]]:
    """Return the endpoints that the source selects, and more attributes for each running pod."""
    config, running = reader.config, {}
    listing = replace(resolve_list_request(reader, namespace), needs_containers=True)

    def take(pods: list[Any]) -> PageContent:
        pods = [pod for pod in pods if (pod.get("status") or {}).get("phase") == "Running"]
        running.update(
            {(pod["metadata"]["namespace"], pod["metadata"]["name"]): _describe(pod, config) for pod in pods}
        )
        return parse_page("pods", pods if config["lookup"] == "pods" else (), naming_rules(config))

    if config["lookup"] == "pods":
        return list_all_pages(reader.connection, config, listing, take), running
    pages = read_namespace(reader, namespace)
    all_pods = replace(listing, lookup="pods", label_selector=None, field_selector=None)
    list_all_pages(reader.connection, config, all_pods, take)
    return pages, running


def _describe(pod: Mapping[str, Any], config: Mapping[str, Any]) -> dict[str, Any]:
    return {
        "labels": pod["metadata"].get("labels") or {},
        "annotations": public_annotations(pod["metadata"]),
        "containers": [one["name"] for one in pod["spec"]["containers"]],
        "container": _choose_container(pod, config),
    }


def _choose_container(pod: Mapping[str, Any], config: Mapping[str, Any]) -> str | None:
    """Return the application's container, or None. kubectl would take the first, which is often an injected sidecar."""
    names, metadata = [one["name"] for one in pod["spec"]["containers"]], pod["metadata"]
    hints = (
        (metadata.get("annotations") or {}).get(DEFAULT_CONTAINER),
        *map((metadata.get("labels") or {}).get, _NAME_LABELS),
        config["node_basename"],
        config["service_name"],
        names[0] if len(names) == 1 else None,
    )
    return next((str(one) for one in hints if one in names), None)
