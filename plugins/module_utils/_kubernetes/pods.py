# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the pod of a cluster member from its node name, for members that the discovery does not list."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .._model.addresses import canonical_ip
from .._model.errors import DiscoveryError
from .._model.host_templates import FIELDS, ip_from_dashed, parse_host_form
from .auth import ApiConnection
from .list_requests import ListRequest, list_all_pages
from .names import LABEL

_POD_NAME = re.compile(rf"{LABEL}(?:\.{LABEL})*")
_FIELD_PATTERNS = {**dict.fromkeys(FIELDS, LABEL), "ip": "[0-9A-Fa-f.:]{2,45}", "dashed_ip": "[0-9A-Fa-f-]{2,45}"}
_PAGE_SIZE = 100
_GONE_PHASES = ("Failed", "Succeeded")
_NO_SELECTORS: Mapping[str, Any] = {"selector": None, "field_selector": None}


@dataclass(frozen=True)
class Pod:
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"pod '{self.namespace}/{self.name}'"


@dataclass(frozen=True)
class PodNameHints:
    """The pod details parsed from a node name: the pod's name or IP address, and sometimes its namespace."""

    ip: str | None = None
    pod_name: str | None = None
    namespace: str | None = None

    def candidate_namespaces(self, namespaces: list[str]) -> list[str]:
        """Filter the namespaces down to those that may contain the pod."""
        return [namespace for namespace in namespaces if self.namespace in (None, namespace)]


def is_pod_name(name: Any) -> bool:
    """Return True for a valid pod name, which is safe to put in a URL path."""
    return isinstance(name, str) and len(name) <= 253 and _POD_NAME.fullmatch(name) is not None


def pod_hints_from_node_name(host: str, form: str, cluster_domain: str) -> PodNameHints | None:
    """Extract the pod's name or IP address from a node's host name; return None if the name does not fit ``form``.

    :param host: the part of a node's name after the ``@``; untrusted.
    :param form: the value of ``config.node_host`` or ``config.mode``.
    """
    patterns = {**_FIELD_PATTERNS, "cluster_domain": re.escape(cluster_domain)}
    # A label such as 10-1-0-7 also fits <hostname>, and a pod of that name would seem to be gone.
    for template in sorted(parse_host_form(form), key=lambda one: not one.uses_ip):
        found = template.match(host, patterns) or {}
        # By default only StatefulSet pods have a host name, and it is the pod's name.
        pod_name = found.get("pod") or found.get("hostname")
        ip = canonical_ip(found.get("ip", "")) or ip_from_dashed(found.get("dashed_ip", ""))
        if ip if template.uses_ip else pod_name:
            return PodNameHints(ip, pod_name, found.get("namespace"))
    return None


def find_pod_by_ip(connection: ApiConnection, ip: str, namespaces: list[str], timeout: float) -> Pod | None:
    """Find a pod that has this IP address and has not finished.

    Pods with the same address, such as host-network pods, share one network, so any of them can forward a port.

    :param timeout: seconds for each page of each list.
    :raises DiscoveryError: a list could not be read.
    """
    for namespace in namespaces:
        listing = ListRequest("pods", namespace, None, f"status.podIP={ip}", _PAGE_SIZE, timeout)
        for names in list_all_pages(connection, _NO_SELECTORS, listing, _running_pod_names):
            if names:
                return Pod(namespace, names[0])
    return None


def _running_pod_names(pods: list[Any]) -> list[str]:
    try:
        running = [pod["metadata"]["name"] for pod in pods if pod["status"].get("phase") not in _GONE_PHASES]
    except AttributeError, KeyError, TypeError:
        running = [None]
    if not all(map(is_pod_name, running)):
        raise DiscoveryError("the API server returned a malformed pod")
    return running
