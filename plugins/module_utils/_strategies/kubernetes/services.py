# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries of Services and their pods: a Service's selector, running pods that its EndpointSlices omit, and advice.

All need RBAC permission to list Services. The last two are skipped without it.
"""

import contextlib
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any, NamedTuple

from ..._kubernetes.auth import ApiConnection
from ..._kubernetes.list_requests import ApiError, ListRequest, list_all_pages
from ..._model.addresses import canonical_ip
from ..._model.errors import ClusterError, DiscoveryError
from ..._model.nodes import Discovery, pod_of_node
from .parse import (
    GONE_PHASES,
    MALFORMED_OBJECT_ERRORS,
    NamingError,
    NodeNamingRules,
    describe_object,
    is_pending,
    is_ready,
)

_FORBIDDEN = 403
_MAX_SUGGESTIONS = 3
_NO_SELECTORS: Mapping[str, Any] = {"selector": None, "field_selector": None}
_FAMILIES = ("IPv4", "IPv6")


class Service(NamedTuple):
    """A Kubernetes Service. ``selector``: its pod selector, possibly empty. ``families``: IPv4, IPv6 or both."""

    name: str
    labels: Mapping[str, str]
    selector: Mapping[str, str]
    families: Sequence[str]

    @property
    def label_selector(self) -> str:
        return ",".join(f"{key}={value}" for key, value in self.selector.items())


class ApiReader(NamedTuple):
    """A Kubernetes API client that lists Services and pods, using a topology's connection and options."""

    connection: ApiConnection
    config: Mapping[str, Any]

    def list_services(self, namespace: str, name: str | None = None, pages: int | None = None) -> list[Service]:
        """List the Services in a namespace, or only the Service with this name.

        :raises DiscoveryError: the request failed, or a Service is malformed.
        """
        field = f"metadata.name={name}" if name else None
        return self._list_objects("services", namespace, None, field, lambda items: map(_parse_service, items), pages)

    def list_pods[T](
        self, namespace: str, labels: str, take: Callable[[list[Any]], Iterable[T]], pages: int | None = None
    ) -> list[T]:
        """List the pods that match a label selector.

        :param take: reduces the pods of one page to the data to keep.
        :raises DiscoveryError: the request failed.
        """
        return self._list_objects("pods", namespace, labels, None, take, pages)

    def _list_objects[T](
        self,
        what: str,
        namespace: str,
        labels: str | None,
        fields: str | None,
        take: Callable[[list[Any]], Iterable[T]],
        pages: int | None,
    ) -> list[T]:
        listing = ListRequest(what, namespace, labels, fields, self.config["page_size"], self.config["timeout"])
        kept = list_all_pages(self.connection, _NO_SELECTORS, listing, lambda items: list(take(items)), pages)
        return [one for page in kept for one in page]


def read_pod_selector(reader: ApiReader, namespace: str, name: str) -> str:
    """Return the label selector with which a Service chooses its pods.

    :raises DiscoveryError: the Service cannot be read, does not exist, or has no selector.
    """
    instead = "remove config.service_name, and choose the pods with config.selector"
    try:
        services = reader.list_services(namespace, name)
    except ApiError as error:
        if error.status != _FORBIDDEN:
            raise
        raise DiscoveryError(
            f"the Kubernetes account may not list services in namespace {namespace!r}, so the pods of Service {name!r} "
            f"are unknown. Grant the account the verb list on services, or {instead}"
        ) from None
    if not services:
        raise DiscoveryError(f"namespace {namespace!r} has no Service {name!r} (config.service_name)")
    if not services[0].selector:
        raise DiscoveryError(f"Service {namespace}/{name} has no selector. Remove config.lookup, or {instead}")
    return services[0].label_selector


def unlisted_live_pods(
    reader: ApiReader, naming: NodeNamingRules, services: Sequence[tuple[str, str]], listed: Discovery
) -> tuple[Discovery, list[str]]:
    """Find the live pods that belong to these Services but are missing from the discovery.

    The EndpointSlice controller can remove running pods from the slices, for example when their Node object is gone.

    :param services: the namespace and name of each Service whose slices or Endpoints were listed.
    :returns: the discovery with ``still_running`` and ``pending_pods``, and the namespaces in which RBAC forbids the
        requests. A live pod matches the selector of one of the Services, is not terminating, and is running and ready.
        A pod that is still waiting for an IP address also counts, if its node name does not depend on the address.
    :raises DiscoveryError: a request failed for a reason other than RBAC.
    """
    names: set[str] = set()
    pending: set[str] = set()
    forbidden = []
    for namespace in sorted({namespace for namespace, _name in services}):
        owners = [name for where, name in services if where == namespace]
        try:
            for service in reader.list_services(namespace, owners[0] if len(owners) == 1 else None):
                if service.name in owners and service.selector:
                    rules = naming.with_basename_from_labels(service.labels)
                    take = partial(_live_pod_node_names, rules, service, pending)
                    names.update(reader.list_pods(namespace, service.label_selector, take))
        except ApiError as error:
            if error.status != _FORBIDDEN:
                raise
            forbidden.append(namespace)
    pending.difference_update(map(pod_of_node, listed.nodes))
    return listed.derive(still_running=frozenset(names) - listed.names, pending_pods=frozenset(pending)), forbidden


def _live_pod_node_names(
    naming: NodeNamingRules, service: Service, pending: set[str], pods: Iterable[Any]
) -> Iterator[str]:
    """Yield the node name of each live pod of a Service, using the same naming rules as for EndpointSlices.

    Pods that were already discovered are included, because a dual-stack pod may be discovered under one address but be
    a cluster member under the other.

    :param pending: gets the pods that are still to start.
    :raises DiscoveryError: a pod is malformed.
    """
    for pod in pods:
        try:
            pending.update([describe_object(pod)] if is_pending(pod) else ())
            metadata, spec, status = pod["metadata"], pod.get("spec") or {}, pod.get("status") or {}
            addresses = _pod_addresses(status)
            waits = not (addresses or naming.needs_pod_ip(spec.get("hostname")) or status.get("phase") in GONE_PHASES)
            runs = status.get("phase") == "Running" and is_ready(status)
            if metadata.get("deletionTimestamp") or not (runs or waits):
                continue
            # A pod's host name resolves only under the Service that is its subdomain.
            hostname = spec.get("hostname") if spec.get("subdomain") in (None, service.name) else None
            address = next((one for one in addresses if _ip_family(one) in service.families), "")
            namespace = metadata["namespace"]
        except MALFORMED_OBJECT_ERRORS:
            raise DiscoveryError(f"the API server returned a malformed pod: {describe_object(pod)}") from None
        if address or waits:
            with contextlib.suppress(NamingError):
                yield naming.name(address, namespace, hostname, service.name, metadata.get("name"))


def _pod_addresses(status: Mapping[str, Any]) -> list[str]:
    """Return the pod's IP addresses with IPv4 first, because node names from EndpointSlices also prefer IPv4."""
    pod_ips = [one["ip"] for one in status.get("podIPs") or ()] or [status.get("podIP")]
    return sorted(filter(None, map(canonical_ip, pod_ips)), key=_ip_family)


def _ip_family(address: str) -> str:
    return _FAMILIES[":" in address]


def suggest_service_name(reader: ApiReader, namespace: str, selector: str) -> str:
    """Return a message suffix that names the Services whose pods match ``selector``.

    The suffix is empty if there are no such Services or a request fails. Only the first page of each list is read.
    """
    try:
        labels = reader.list_pods(
            namespace, selector, lambda pods: [pod["metadata"].get("labels") or {} for pod in pods], 1
        )
        services = reader.list_services(namespace, pages=1)
    except (ClusterError, *MALFORMED_OBJECT_ERRORS):
        return ""
    names = sorted(
        service.name
        for service in services
        if service.selector and any(service.selector.items() <= one.items() for one in labels)
    )
    if not names:
        return ""
    shown = " or ".join(map(repr, names[:_MAX_SUGGESTIONS])) + (
        f" or {len(names) - _MAX_SUGGESTIONS} more" if names[_MAX_SUGGESTIONS:] else ""
    )
    return f"; pods with these labels belong to Service {shown}, which you can set as config.service_name"


def _parse_service(item: Any) -> Service:
    try:
        metadata, spec = item["metadata"], item.get("spec") or {}
        service = Service(
            metadata["name"],
            metadata.get("labels") or {},
            spec.get("selector") or {},
            spec.get("ipFamilies") or _FAMILIES,
        )
        texts: Iterator[Any] = iter((service.name, *service.selector.keys(), *service.selector.values()))
        if all(isinstance(text, str) for text in texts) and isinstance(service.families, (list, tuple)):
            return service
    except MALFORMED_OBJECT_ERRORS:
        pass
    raise DiscoveryError("the API server returned a malformed Service")
