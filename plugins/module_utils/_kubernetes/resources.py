# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the Kubernetes resources that discovery lists, and parses the pages of a list. Does no I/O.

https://kubernetes.io/docs/reference/using-api/api-concepts/#retrieving-large-results-sets-in-chunks
"""

import re
from typing import Any, NamedTuple

from .._model.errors import DiscoveryError
from .stream import get_resource_version

_PEEK_BYTES = 8192
_LEADING_CONTINUE_TOKEN = re.compile(rb'\{[^{}]*"metadata": ?\{[^{}]*"continue": ?"([\w=-]+)"')
_UNUSED_FIELDS = frozenset(("managedFields", "containers", "initContainers", "volumes", "tolerations"))


class Resource(NamedTuple):
    group: str
    prefix: str
    plural: str
    kind: str


RESOURCES = {
    "endpoint_slices": Resource("discovery.k8s.io", "/apis/discovery.k8s.io/v1", "endpointslices", "EndpointSliceList"),
    "endpoints": Resource("", "/api/v1", "endpoints", "EndpointsList"),
    "pods": Resource("", "/api/v1", "pods", "PodList"),
    "services": Resource("", "/api/v1", "services", "ServiceList"),
}


def parse_list_page(payload: Any, resource: Resource) -> tuple[list[Any], str]:
    """Return the items of one page of a list, and its continue token (empty on the last page).

    :raises DiscoveryError: the payload is not a list of this resource. Missing ``items`` is an error, never an empty
        list.
    """
    if not isinstance(payload, dict) or payload.get("kind") != resource.kind:
        kind = payload.get("kind") if isinstance(payload, dict) else type(payload).__name__
        raise DiscoveryError(f"the API server answered with {str(kind)[:80]!r} instead of {resource.kind!r}")
    items, metadata = payload.get("items"), payload.get("metadata")
    token = metadata.get("continue") if isinstance(metadata, dict) else None
    if not isinstance(items, list) or not isinstance(token, (str, type(None))):
        raise DiscoveryError(f"the API server's {resource.kind} has no valid 'items' or 'metadata'")
    return items, token or ""


def list_resource_version(payload: Any, resource: Resource) -> str:
    """Return the resourceVersion of a list page, from which a watch can start.

    :raises DiscoveryError: the payload is not a list of this resource, or has no valid resourceVersion.
    """
    parse_list_page(payload, resource)
    version = get_resource_version(payload.get("metadata"))
    if version is None:
        raise DiscoveryError(f"the API server's {resource.kind} has no valid 'resourceVersion'")
    return version


def peek_continue_token(body: bytes) -> str:
    """Extract the continue token from a page without decoding its JSON.

    The token is found only if it comes before the items, as it does in Kubernetes 1.34. Otherwise the result is empty.
    """
    match = _LEADING_CONTINUE_TOKEN.match(body, 0, _PEEK_BYTES)
    return match[1].decode() if match else ""


def drop_unused_fields(decoded: dict[str, Any], kept: str = "") -> dict[str, Any]:
    """Delete large unused fields, such as ``managedFields``, from a decoded Kubernetes object to save memory.

    This function is a JSON ``object_hook``, so it is called for every nested object. A field is deleted only if its
    value is a list, so that a label with the same name is kept.

    :param kept: a field that this list does need.
    """
    if decoded and not _UNUSED_FIELDS.isdisjoint(decoded):  # managedFields is mostly empty objects
        for key in _UNUSED_FIELDS:
            if key != kept and isinstance(decoded.get(key), list):
                del decoded[key]
    return decoded
