# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses lists of EndpointSlices, Endpoints or pods into nodes. Does no I/O.

Payloads are untrusted. A malformed object is reported as a problem: it never raises and is never skipped silently.
https://kubernetes.io/docs/reference/kubernetes-api/service-resources/endpoint-slice-v1/
https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/
"""

import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any

from ..._model.addresses import canonical_ip
from ..._model.endpoints import parse_port
from ..._model.errors import OptionError
from ..._model.host_templates import MODES, HostTemplate, dashed_ip, parse_host_form
from ..._model.limits import MAX_NAME_LENGTH, is_too_long
from ..._model.names import check_name, is_basename
from ..._model.nodes import NOT_READY, OTHER_ADDRESSES, PUBLISHED, READY, TERMINATING, Node
from .merge import Endpoint, FqdnSlice, PageContent, UnnamedEndpoint

OVER_CAPACITY = "endpoints.kubernetes.io/over-capacity"
SERVICE_LABEL = "kubernetes.io/service-name"
ZONE_LABEL = "topology.kubernetes.io/zone"
_NO_TARGET: Mapping[str, Any] = {}
GONE_PHASES = ("Failed", "Succeeded")
MALFORMED_OBJECT_ERRORS = (AttributeError, IndexError, KeyError, TypeError)
_MISSING_VALUES = {
    "hostname": "a hostname, but the pod or endpoint has none",
    "pod": "a pod's name, but the endpoint refers to no pod",
    "service": f"a Service, but neither config.service_name nor label {SERVICE_LABEL} is set",
}
_MANIFEST_KEY = re.compile(r"[/-](applied|last-applied.*|original)$")
"""The annotations of kubectl, kapp, Rancher and some operators. A value may be compressed."""


class NamingError(Exception):
    """No node name can be built for an address under the topology's naming. The message gives the reason."""


@dataclass(frozen=True)
class NodeNamingRules:
    """The rules for building node names from Kubernetes objects, compatible with libcluster.

    ``host_form``: the value of ``config.node_host`` or ``config.mode``.
    ``service_name``: the Service name to use in node names, or None to use the Service that owns each object.
    ``selects``: whether the topology selects specific Services.
    ``label``: the label that holds the basename (the part of a node name before the ``@``).
    ``label_problem``: the error message if that label is missing or invalid.
    ``port_name``: the name of the port that the nodes listen on.
    ``marks_published``: whether an unready pod that its Service publishes gets the attribute ``PUBLISHED``.
    """

    basename: str | None
    host_form: str
    cluster_domain: str
    service_name: str | None
    selects: bool = False
    label: str | None = None
    label_problem: str | None = None
    port_name: str | None = None
    marks_published: bool = False

    def with_basename_from_labels(self, labels: Mapping[str, Any]) -> NodeNamingRules:
        """Return these rules with the basename read from an object's labels, if ``node_basename_label`` is set."""
        if not self.label:
            return self
        value = labels.get(self.label)
        if is_basename(value):
            return replace(self, basename=value)
        value = str(value)[:63] if is_too_long(value) else value
        what = f"is {value!r}, which is not valid before the @ of a node name" if value else "is missing"
        return replace(self, label_problem=f"label {self.label!r} (config.node_basename_label) {what}"[:200])

    def select_port(self, ports: Any, key: str = "port") -> int | None:
        """Return the number of the TCP port named ``config.port_name``; without that option, of the only TCP port.

        :param key: the field of a port entry that holds the port number.
        """
        if not isinstance(ports, list):
            return None
        numbers = {
            parse_port(port.get(key))
            for port in ports
            if isinstance(port, dict) and port.get("protocol") in (None, "TCP")
            if not self.port_name or port.get("name") == self.port_name
        }
        return numbers.pop() if len(numbers) == 1 else None

    def needs_pod_ip(self, hostname: str | None) -> bool:
        """Return True if the node name of a pod with this host name is built from the pod's IP address.

        Otherwise, a pod without an IP address may be an existing member that is being rescheduled.
        """
        return self._template(hostname).uses_ip

    def _template(self, hostname: str | None) -> HostTemplate:
        return parse_host_form(self.host_form)[0 if hostname else -1]

    def name(self, ip: str, namespace: str, hostname: str | None, service: str | None, pod: str | None = None) -> str:
        """Build the node name for a pod or endpoint.

        :param ip: the address in canonical form; may be empty unless :meth:`needs_pod_ip` is true.
        :raises NamingError: the template needs a value that is missing, or the result is not a valid node name.
        """
        if self.label_problem:
            raise NamingError(self.label_problem)
        if self.host_form == "ip":
            # A validated basename plus an IP address is a valid name, unless it is too long.
            name = f"{self.basename}@{ip}" if self.basename else ip
            if len(name) <= MAX_NAME_LENGTH:
                return name
        template = self._template(hostname)
        values = {
            "hostname": hostname,
            "pod": pod,
            "ip": ip,
            "dashed_ip": dashed_ip(ip),
            "service": self.service_name or service,
            "namespace": namespace,
            "cluster_domain": self.cluster_domain,
        }
        for field in template.fields:
            if field in _MISSING_VALUES and not values[field]:
                setting = f"mode {self.host_form!r}" if self.host_form in MODES else "config.node_host"
                raise NamingError(f"{setting} needs {_MISSING_VALUES[field]}")
        host = template.render(values)
        try:
            return check_name("config", f"{self.basename}@{host}" if self.basename else host)
        except OptionError as error:
            raise NamingError(error.problem) from None


def parse_page(lookup: str, items: Iterable[Any], naming: NodeNamingRules) -> PageContent:
    """Parse the items of one list page into endpoints and problems."""
    page_content = PageContent()
    read = _READERS[lookup]
    for item in items:
        page_content.objects += 1
        try:
            read(item, naming, page_content)
        except MALFORMED_OBJECT_ERRORS:
            page_content.add_problem("an object is malformed", describe_object(item))
    return page_content


def is_ready(status: Mapping[str, Any]) -> bool:
    """Return True if the pod's status has the condition Ready."""
    conditions = status.get("conditions") or ()
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)


def is_pending(pod: Any) -> bool:
    """Return True for a pod that is still to start, such as one that waits for a machine or for its volume."""
    status = pod.get("status") or {}
    has_started = status.get("podIP") and status.get("phase") != "Pending"
    return not (has_started or status.get("phase") in GONE_PHASES or pod["metadata"].get("deletionTimestamp"))


def describe_object(item: Any) -> str:
    metadata = item.get("metadata") if isinstance(item, dict) else None
    if not isinstance(metadata, dict):
        return repr(item)[:80]
    return f"{metadata.get('namespace')}/{metadata.get('name')}"[:200]


def public_annotations(metadata: Mapping[str, Any]) -> dict[str, Any]:
    """Return a pod's annotations, without those in which a tool keeps the manifest and so its secret variables."""
    annotations = metadata.get("annotations") or {}
    return {
        key: one for key, one in annotations.items() if not (_MANIFEST_KEY.search(key) or '"containers"' in str(one))
    }


def _read_pod(pod: Any, naming: NodeNamingRules, page_content: PageContent) -> None:
    metadata, spec, status = pod["metadata"], pod.get("spec") or {}, pod.get("status") or {}
    ip = status.get("podIP")
    if status.get("phase") in GONE_PHASES or (not ip and naming.needs_pod_ip(spec.get("hostname"))):
        page_content.pending += [describe_object(pod)] if is_pending(pod) else ()
        return
    labels = metadata.get("labels") or {}
    terminating = bool(metadata.get("deletionTimestamp"))
    ready = is_ready(status)
    attributes = {
        "pod_name": metadata["name"],
        "pod_uid": metadata.get("uid"),
        "namespace": metadata["namespace"],
        "k8s_node": spec.get("nodeName"),
        "zone": labels.get(ZONE_LABEL),
        "hostname": spec.get("hostname"),
        "service_name": naming.service_name,
        "ready": ready,
        "serving": ready,
        "terminating": terminating,
        "phase": status.get("phase"),
        "labels": labels,
        "annotations": public_annotations(metadata),
    }
    if spec.get("hostNetwork"):
        attributes["host_network"] = True
    if others := [one["ip"] for one in status.get("podIPs") or () if one["ip"] != ip]:
        attributes[OTHER_ADDRESSES] = others
    port = naming.select_port(_container_ports(spec), "containerPort")
    if ip:
        _add_address(page_content, naming.with_basename_from_labels(labels), ip, attributes, metadata, port)
    else:
        _add_endpoint(page_content, naming.with_basename_from_labels(labels), "", attributes, metadata, port)


def _container_ports(spec: Mapping[str, Any]) -> list[Any]:
    try:
        return [port for container in spec.get("containers") or () for port in container.get("ports") or ()]
    except MALFORMED_OBJECT_ERRORS:
        return []


def _read_endpoint_slice(slice_: Any, naming: NodeNamingRules, page_content: PageContent) -> None:
    metadata = slice_["metadata"]
    _check_endpoints_truncated(metadata, page_content)
    namespace, labels = metadata["namespace"], metadata.get("labels") or {}
    own_service = labels.get(SERVICE_LABEL)
    endpoints = _get_list(slice_, "endpoints")
    has_addresses = slice_["addressType"] in ("IPv4", "IPv6")
    if own_service:
        _record_service(page_content, namespace, own_service, has_addresses and bool(endpoints))
    if not has_addresses:
        if endpoints and own_service:
            page_content.names.append(FqdnSlice((namespace, own_service), naming.selects, describe_object(slice_)))
        return
    naming, service = naming.with_basename_from_labels(labels), own_service or naming.service_name
    port = naming.select_port(slice_.get("ports"))
    for endpoint in endpoints:
        try:
            conditions = endpoint.get("conditions") or {}
            serving = conditions.get("serving")
            # The API specifies that an unset ready condition means ready, and that an unset serving condition equals
            # ready. Manually written slices often leave ready unset, so testing for true would lose live members. With
            # publishNotReadyAddresses every pod is marked ready, and only serving shows its real state.
            ready = conditions.get("ready") is not False and serving is not False
            target = endpoint.get("targetRef") or _NO_TARGET
            is_pod = target.get("kind") == "Pod"
            attributes = {
                "pod_name": target.get("name") if is_pod else None,
                "pod_uid": target.get("uid") if is_pod else None,
                "namespace": namespace,
                "k8s_node": endpoint.get("nodeName"),
                "zone": endpoint.get("zone"),
                "hostname": endpoint.get("hostname"),
                "service_name": service,
                "ready": ready,
                "serving": ready if serving is None else bool(serving),
                "terminating": conditions.get("terminating") is True,
            }
            if naming.marks_published and conditions.get("ready") is True and not ready:
                attributes[PUBLISHED] = True
            # The API specifies that only the first address is used.
            _add_address(page_content, naming, endpoint["addresses"][0], attributes, target, port)
        except MALFORMED_OBJECT_ERRORS:
            page_content.add_problem("an endpoint is malformed", describe_object(slice_))


def _read_endpoints(endpoints: Any, naming: NodeNamingRules, page_content: PageContent) -> None:
    metadata = endpoints["metadata"]
    _check_endpoints_truncated(metadata, page_content)
    namespace, service = metadata["namespace"], metadata["name"]
    naming, subsets = naming.with_basename_from_labels(metadata.get("labels") or {}), _get_list(endpoints, "subsets")
    _record_service(page_content, namespace, service, bool(subsets))
    for key, ready in (("addresses", True), ("notReadyAddresses", False)):
        for subset in subsets:
            try:
                addresses = _get_list(subset, key)
            except MALFORMED_OBJECT_ERRORS:
                page_content.add_problem("a subset is malformed", describe_object(endpoints))
                continue
            port = naming.select_port(subset.get("ports"))
            for address in addresses:
                try:
                    target = address.get("targetRef") or _NO_TARGET
                    is_pod = target.get("kind") == "Pod"
                    attributes = {
                        "pod_name": target.get("name") if is_pod else None,
                        "pod_uid": target.get("uid") if is_pod else None,
                        "namespace": namespace,
                        "k8s_node": address.get("nodeName"),
                        "zone": None,
                        "hostname": address.get("hostname"),
                        "service_name": service,
                        "ready": ready,
                        "serving": ready,
                        "terminating": False,
                    }
                    _add_address(page_content, naming, address["ip"], attributes, target, port)
                except MALFORMED_OBJECT_ERRORS:
                    page_content.add_problem("an address is malformed", describe_object(endpoints))


def _get_list(object_: Any, key: str) -> Any:
    """Return the list under ``key``, empty if it is missing; raise TypeError if the value is not a list."""
    value = object_.get(key) or ()
    if not isinstance(value, (list, tuple)):
        raise TypeError(key)
    return value


def _record_service(page_content: PageContent, namespace: str, name: str, has_addresses: bool) -> None:
    if not isinstance(namespace, str) or not isinstance(name, str):
        raise TypeError("metadata")
    service = namespace, name
    page_content.services[service] = has_addresses or page_content.services.get(service, False)


def _add_address(
    page_content: PageContent,
    naming: NodeNamingRules,
    ip: Any,
    attributes: dict[str, Any],
    target: Mapping[str, Any],
    port: int | None,
) -> None:
    """Add an endpoint for this IP address to the parsed page, or record a problem if the address is invalid."""
    address = None if is_too_long(ip) else canonical_ip(ip)
    if address is None:
        place = f"{attributes['namespace']}/{attributes['pod_name'] or ip}"[:200]
        page_content.add_problem("an endpoint's address is not an IP address", place)
        return
    _add_endpoint(page_content, naming, address, attributes, target, port)


def _add_endpoint(
    page_content: PageContent,
    naming: NodeNamingRules,
    address: str,
    attributes: dict[str, Any],
    target: Mapping[str, Any],
    port: int | None,
) -> None:
    """Build the node name of an endpoint, and add the endpoint to the parsed page.

    :param address: the IP address; empty for a pod that has none yet.
    :param target: the pod's metadata or ``targetRef``. Its ``uid``, or else ``name``, links the addresses of one pod.
    """
    namespace = attributes["namespace"]
    if not isinstance(namespace, str):
        raise TypeError("namespace")
    if is_too_long(namespace, attributes["pod_name"], attributes["hostname"], attributes["service_name"]):
        place = f"{namespace[:63]}/{address}"
        page_content.add_problem(f"a name is longer than the limit of {MAX_NAME_LENGTH} characters", place)
        return
    reference = target.get("uid") or target.get("name")
    instance = f"{namespace}/{reference or address}"
    try:
        name = naming.name(
            address, namespace, attributes["hostname"], attributes["service_name"], attributes["pod_name"]
        )
    except NamingError as error:
        place = f"{namespace}/{attributes['pod_name'] or address}"[:200]
        page_content.nameless.append(UnnamedEndpoint(instance, (namespace, address), str(error), place))
        return
    state = TERMINATING if attributes["terminating"] else READY if attributes["ready"] else NOT_READY
    is_hint = port is not None and not naming.port_name
    page_content.endpoints.append(Endpoint(instance, Node(name, address or None, state, attributes, port, is_hint)))


def _check_endpoints_truncated(metadata: Mapping[str, Any], page_content: PageContent) -> None:
    if (metadata.get("annotations") or {}).get(OVER_CAPACITY) == "truncated":
        page_content.add_problem(
            f"Kubernetes left out some addresses ({OVER_CAPACITY}: truncated)", describe_object({"metadata": metadata})
        )


_READERS: Mapping[str, Callable[[Any, NodeNamingRules, PageContent], None]] = {
    "endpoint_slices": _read_endpoint_slice,
    "endpoints": _read_endpoints,
    "pods": _read_pod,
}
