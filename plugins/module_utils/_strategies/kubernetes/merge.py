# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Merges Kubernetes endpoints into one node per pod. Does no I/O, and the result does not depend on input order.

A pod may be listed by several Services, in both address families, and by more than one slice of one Service at a time:
https://kubernetes.io/docs/concepts/services-networking/endpoint-slices/#duplicate-endpoints
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from operator import attrgetter
from typing import NamedTuple

from ..._model.nodes import NOT_READY, OTHER_ADDRESSES, PUBLISHED, READY, TERMINATING, Node

_STATE_RANK = {READY: 0, NOT_READY: 1, TERMINATING: 2}
FQDN_SLICE_PROBLEM = "an EndpointSlice has host names (addressType FQDN) instead of IP addresses"
SEVERAL_ADDRESSES = "one pod is listed at several addresses of the same IP family"
SEVERAL_BASENAMES = "one pod is listed with different values of the label in config.node_basename_label"


class Endpoint(NamedTuple):
    """One address listed in an EndpointSlice, Endpoints object or pod.

    ``instance`` identifies the pod or other ``targetRef`` object that has the address, as ``<namespace>/<uid>``. For an
    endpoint without a ``targetRef``, it is ``<namespace>/<address>``.
    """

    instance: str
    node: Node

    @property
    def has_target_reference(self) -> bool:
        return self.instance != f"{self.node.attributes['namespace']}/{self.node.address}"

    @property
    def is_ipv6(self) -> bool:
        return ":" in (self.node.address or "")


class UnnamedEndpoint(NamedTuple):
    """An endpoint for which no node name can be built. ``problem`` is the reason; ``where`` identifies the endpoint."""

    instance: str
    place: tuple[str, str]
    problem: str
    where: str


class FqdnSlice(NamedTuple):
    """An EndpointSlice that lists DNS names (addressType FQDN) instead of IP addresses.

    ``service``: the Service that owns the slice.
    ``selected``: whether the topology selects that Service.
    """

    service: tuple[str, str]
    selected: bool
    where: str


@dataclass
class PageContent:
    """The endpoints and problems parsed from one page of a Kubernetes list response.

    ``services``: for each Service, by namespace and name, whether the page lists any IP address for it.
    ``pending``: see ``Discovery.pending_pods``.
    ``problems``: for each error message, the Kubernetes objects to which it applies.
    """

    objects: int = 0
    endpoints: list[Endpoint] = field(default_factory=list)
    nameless: list[UnnamedEndpoint] = field(default_factory=list)
    names: list[FqdnSlice] = field(default_factory=list)
    services: dict[tuple[str, str], bool] = field(default_factory=dict)
    pending: list[str] = field(default_factory=list)
    problems: dict[str, list[str]] = field(default_factory=dict)

    def add_problem(self, what: str, where: str) -> None:
        self.problems.setdefault(what, []).append(where)


def merge_services(page_contents: Iterable[PageContent]) -> dict[tuple[str, str], bool]:
    """Merge the Services of all pages, recording for each Service whether it has any IP address."""
    services: dict[tuple[str, str], bool] = {}
    for page_content in page_contents:
        for service, has_addresses in page_content.services.items():
            services[service] = has_addresses or services.get(service, False)
    return services


def merge_pages(page_contents: Sequence[PageContent]) -> tuple[list[Node], list[str]]:
    """Merge the parsed pages. Return one node per pod, sorted by name, and a message for each problem."""
    merged = PageContent()
    for page_content in page_contents:
        for what, where in page_content.problems.items():
            merged.problems.setdefault(what, []).extend(where)
    listed = [endpoint for page_content in page_contents for endpoint in page_content.endpoints]
    single, repeated = _split_duplicate_endpoints(listed, [endpoint.instance for endpoint in listed])
    kept = [*single, *(one for endpoints in repeated for one in _merge_pod_endpoints(endpoints, merged))]
    # Names that differ in case only are one name (RFC 4343).
    alone, sharing = _split_duplicate_endpoints(kept, [endpoint.node.name.lower() for endpoint in kept])
    nodes = [endpoint.node for endpoint in alone]
    nodes += [_merge_same_name_endpoints(endpoints, merged).node for endpoints in sharing]
    nodes.sort(key=attrgetter("name"))
    _report_unnamed_endpoints(page_contents, listed, merged)
    _report_fqdn_slices(page_contents, merged)
    return nodes, [_problem_message(what, where) for what, where in sorted(merged.problems.items())]


def _split_duplicate_endpoints(
    endpoints: list[Endpoint], keys: Sequence[str]
) -> tuple[list[Endpoint], list[list[Endpoint]]]:
    """Split the endpoints into those with a unique key (nearly all) and groups that share a key.

    :param keys: the key of each endpoint, in the same order.
    """
    if len(set(keys)) == len(keys):
        return endpoints, []
    groups: dict[str, list[Endpoint]] = {}
    for key, endpoint in zip(keys, endpoints, strict=True):
        groups.setdefault(key, []).append(endpoint)
    alone = [group[0] for group in groups.values() if len(group) == 1]
    return alone, [group for group in groups.values() if len(group) > 1]


def _merge_pod_endpoints(endpoints: Sequence[Endpoint], merged: PageContent) -> Sequence[Endpoint]:
    """Reduce the endpoints of one pod to one endpoint per address, preferring IPv4.

    Normally one address remains. Just after a pod's address changes, EndpointSlices may list both the old and the new
    address. Both are then kept and the discovery is partial, because either could be current.
    """
    if len({endpoint.node.name.partition("@")[0] for endpoint in endpoints if "@" in endpoint.node.name}) > 1:
        merged.add_problem(SEVERAL_BASENAMES, min(map(_endpoint_display_name, endpoints)))
    ipv6 = {OTHER_ADDRESSES: sorted({str(one.node.address) for one in endpoints if one.is_ipv6})}
    if ipv6[OTHER_ADDRESSES]:
        endpoints = [
            one._replace(node=one.node._replace(attributes={**one.node.attributes, **ipv6}))
            for one in endpoints
            if not one.is_ipv6
        ] or endpoints
    if len(endpoints) == 1:
        return endpoints
    by_address: dict[str | None, list[Endpoint]] = {}
    for endpoint in endpoints:
        by_address.setdefault(endpoint.node.address, []).append(endpoint)
    kept = [_merge_same_address_endpoints(same) for same in by_address.values()]
    if len(kept) > 1:
        merged.add_problem(SEVERAL_ADDRESSES, min(map(_endpoint_display_name, kept)))
    return kept


def _merge_same_address_endpoints(endpoints: Sequence[Endpoint]) -> Endpoint:
    # The name is chosen before the state, so that a pod keeps its name when it becomes ready.
    name = min(endpoint.node.name for endpoint in endpoints)
    best = _preferred_endpoint([endpoint for endpoint in endpoints if endpoint.node.name == name])
    # Each Service of a pod has its own ports.
    ports = {(endpoint.node.port, endpoint.node.port_is_hint) for endpoint in endpoints if endpoint.node.port}
    port, is_hint = ports.pop() if len(ports) == 1 else (None, False)
    return best._replace(node=best.node._replace(port=port, port_is_hint=is_hint))


def _merge_same_name_endpoints(endpoints: Sequence[Endpoint], merged: PageContent) -> Endpoint:
    """Choose one of the endpoints with the same node name. The order of preference is: ready, not ready, terminating.

    A new pod thus wins over a terminating pod whose IP address it reuses. A tie between pods that are not terminating
    is reported as a problem.
    """
    winner = _preferred_endpoint(endpoints)
    state = winner.node.state
    count = _count_distinct_instances([endpoint for endpoint in endpoints if endpoint.node.state == state])
    if count > 1 and state != TERMINATING:
        merged.add_problem(
            f"{count} pods or endpoints share one node name, so only one of them is discovered", winner.node.name
        )
    return winner


def _count_distinct_instances(endpoints: Sequence[Endpoint]) -> int:
    """Count the distinct pods or other servers behind these endpoints.

    Each ``targetRef`` counts once. An endpoint without a ``targetRef`` counts only if no referenced pod has the same
    address. One IPv4 and one IPv6 endpoint without a ``targetRef`` count together as one dual-stack server.
    """
    targets = {endpoint.instance for endpoint in endpoints if endpoint.has_target_reference}
    known = {endpoint.node.address for endpoint in endpoints if endpoint.has_target_reference}
    others = {endpoint.node.address for endpoint in endpoints if endpoint.node.address} - known
    ipv6 = sum(":" in address for address in others)
    return len(targets) + max(ipv6, len(others) - ipv6)


def _preferred_endpoint(endpoints: Sequence[Endpoint]) -> Endpoint:
    """Return the best endpoint for a node: ready ones first, then IPv4. The input order does not matter."""
    orders = [_endpoint_preference_sort_key(endpoint) for endpoint in endpoints]
    least = min(orders)
    best = [endpoint for endpoint, order in zip(endpoints, orders, strict=True) if order == least]
    return best[0] if len(best) == 1 else min(best, key=lambda endpoint: repr(sorted(endpoint.node.attributes.items())))


def _endpoint_preference_sort_key(endpoint: Endpoint) -> tuple[int, bool, bool, str, str, str]:
    node = endpoint.node
    return (
        _STATE_RANK[node.state],
        endpoint.is_ipv6,
        PUBLISHED not in node.attributes,
        node.name,
        node.address or "",
        str(node.attributes["service_name"]),
    )


def _report_unnamed_endpoints(
    page_contents: Sequence[PageContent], listed: Sequence[Endpoint], merged: PageContent
) -> None:
    """Report endpoints without a node name, unless another object provides a name for the same pod.

    Most charts have both a headless Service, whose endpoints have host names, and a ClusterIP Service, whose endpoints
    have none.
    """
    nameless = [one for page_content in page_contents for one in page_content.nameless]
    if not nameless:
        return
    named = {endpoint.instance for endpoint in listed}
    places = {(endpoint.node.attributes["namespace"], endpoint.node.address) for endpoint in listed}
    for one in nameless:
        if one.instance not in named and one.place not in places:
            merged.add_problem(one.problem, one.where)


def _report_fqdn_slices(page_contents: Sequence[PageContent], merged: PageContent) -> None:
    """Report the topology's EndpointSlices of addressType FQDN, which are not parsed and so may hide nodes."""
    services = merge_services(page_contents)
    for page_content in page_contents:
        for one in page_content.names:
            if one.selected or services.get(one.service):
                merged.add_problem(FQDN_SLICE_PROBLEM, one.where)


def _endpoint_display_name(endpoint: Endpoint) -> str:
    node = endpoint.node
    return f"{node.attributes['namespace']}/{node.attributes['pod_name'] or node.address}"[:200]


def _problem_message(what: str, where: Sequence[str]) -> str:
    # Prefer a location of the form namespace/name as the example.
    first = min(where, key=lambda place: ("/" not in place, place))
    others = len(where) - 1
    return f"{what}: {first}" + (f" and {others} more" if others else "")
