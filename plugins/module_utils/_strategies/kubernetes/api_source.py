# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``kubernetes``: lists and watches EndpointSlices, Endpoints or pods on the API server."""

import asyncio
import random
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ..._io.tasks import run_until_first_error
from ..._io.threads import to_thread
from ..._kubernetes.auth import ApiConnection, build_api_connection
from ..._kubernetes.list_requests import ALL_NAMESPACES, ApiError, ListRequest, list_all_pages
from ..._kubernetes.names import is_dns_label
from ..._kubernetes.shared_watches import watch_list
from ..._kubernetes.stream import Backoff
from ..._kubernetes.watch import WatchErrorReporter
from ..._model.errors import DiscoveryError, OptionError
from ..._model.names import abbreviate_names
from ..._model.nodes import Discovery
from .merge import PageContent, merge_pages, merge_services
from .naming_options import selects_pods_by_service
from .parse import NodeNamingRules, parse_page
from .services import ApiReader, read_pod_selector, suggest_service_name, unlisted_live_pods

_DOMAIN = re.compile(r"[A-Za-z0-9]([A-Za-z0-9.-]{0,251}[A-Za-z0-9])?")


def discover(config: Mapping[str, Any], attempt: int) -> Discovery:
    """List the EndpointSlices, Endpoints or pods in each namespace, and return their nodes.

    The discovery is partial if only some namespaces could be read, and fails if none could. A namespace with no
    matching EndpointSlice or Endpoints counts as a failure, because the usual cause is a misspelt namespace or a wrong
    selector.

    :param attempt: the number of this poll, from 0. Later polls confirm a member's removal, so they also check the
        result against the Services' pods.
    :raises DiscoveryError: nothing could be read, or the result is doubtful.
    :raises OptionError: an option is wrong: the kubeconfig, its context, a selector, a name, a certificate file.
    :raises MissingLibraryError: the kubernetes client is not installed.
    """
    validate_kubernetes_names(config)
    reader = ApiReader(build_api_connection(config), config)
    page_contents: list[PageContent] = []
    failures: list[str] = []
    namespaces = reader.connection.namespaces(config)
    for position, namespace in enumerate(namespaces):
        try:
            page_contents += read_namespace(reader, namespace)
        except DiscoveryError as error:
            failures.append(str(error))
            if isinstance(error, ApiError) and error.affects_all_namespaces:
                failures += [
                    f"namespace {other!r}: skipped after the previous error" for other in namespaces[position + 1 :]
                ]
                break
    if not page_contents:
        raise DiscoveryError("; ".join(failures))
    nodes, problems = merge_pages(page_contents)
    reasons = [*failures, *problems]
    lacking = [node.name for node in nodes if not node.port] if config.get("port_name") else []
    if lacking:
        more = f" and {len(lacking) - 1} more" if len(lacking) > 1 else ""
        reasons.append(
            f"config.port_name: expected exactly one TCP port named {config['port_name']!r} on {lacking[0]}{more}"
        )
    if reasons:
        return Discovery.partial(nodes, reasons)
    pending = frozenset(pod for page_content in page_contents for pod in page_content.pending)
    discovery = Discovery.complete(nodes).derive(pending_pods=pending)
    return (
        _cross_check_with_pods(reader, discovery, page_contents)
        if attempt and config["lookup"] != "pods"
        else discovery
    )


def _cross_check_with_pods(reader: ApiReader, discovery: Discovery, page_contents: Sequence[PageContent]) -> Discovery:
    try:
        checked, forbidden = unlisted_live_pods(
            reader, naming_rules(reader.config), list(merge_services(page_contents)), discovery
        )
    except DiscoveryError as error:
        return discovery.derive(
            problems=[f"could not list the Services' pods to confirm that the members to prune are gone: {error}"],
        )
    skipped = (
        f"the Kubernetes account may not list services or pods in namespace {abbreviate_names(forbidden)}, so members "
        "are pruned without checking that their pods are gone. Grant the account the verb list on services and pods"
    )
    return checked.derive(notes=(skipped,) if forbidden else ())


def validate_kubernetes_names(config: Mapping[str, Any]) -> None:
    if config["namespace"] == ALL_NAMESPACES:
        raise OptionError(
            "config.namespace", "may be '*' only in a file with pod_hosts: true and topology_hosts: false"
        )
    for option in ("namespace", "service_name"):
        if config[option] and not is_dns_label(config[option]):
            raise OptionError(f"config.{option}", f"{config[option]!r} is not a valid Kubernetes name")
    for namespace in config["namespaces"] or ():
        if not is_dns_label(namespace):
            raise OptionError("config.namespaces", f"{namespace!r} is not a valid Kubernetes name")
    if not _DOMAIN.fullmatch(config["cluster_domain"]):
        raise OptionError("config.cluster_domain", f"{config['cluster_domain']!r} is not a domain name")


def naming_rules(config: Mapping[str, Any]) -> NodeNamingRules:
    service = config["service_name"]
    selects = bool(service or config["selector"])
    basename, label = config["node_basename"], config["node_basename_label"]
    return NodeNamingRules(
        basename,
        config["mode"],
        config["cluster_domain"],
        service,
        selects,
        label,
        port_name=config.get("port_name"),
        marks_published=config["include_not_ready"] is None,
    )


def read_namespace(reader: ApiReader, namespace: str) -> list[PageContent]:
    """List and parse the topology's EndpointSlices, Endpoints or pods in one namespace.

    :raises DiscoveryError: the namespace cannot be read, or no object in it matches the selection.
    """
    connection, config = reader
    lookup, naming = config["lookup"], naming_rules(config)
    listing = resolve_list_request(reader, namespace)
    page_contents = list_all_pages(connection, config, listing, lambda items: parse_page(lookup, items, naming))
    if lookup != "pods" and not any(page_content.objects for page_content in page_contents):
        raise DiscoveryError(_empty_namespace_reason(reader, namespace, listing.resource.plural))
    return page_contents


def _empty_namespace_reason(reader: ApiReader, namespace: str, plural: str) -> str:
    """Return the error message for a namespace that has no matching EndpointSlice or Endpoints object.

    The message does not blame missing pods, because a Service without pods still has such an object.
    """
    service, selector = reader.config["service_name"], reader.config["selector"]
    if service:
        return (
            f"namespace {namespace!r} has no {plural} of a Service {service!r} (config.service_name): the Service "
            "does not exist, or a selector excludes it"
        )
    if selector:
        return (
            f"namespace {namespace!r} has no {plural} that match config.selector {selector!r}. The selector is matched "
            "against the labels of the Service, not of its pods. Label the Service, set config.service_name, or "
            f"set config.lookup to 'pods'{suggest_service_name(reader, namespace, selector)}"
        )
    fields = reader.config["field_selector"]
    which = f" that config.field_selector {fields!r} selects" if fields else ""
    return f"namespace {namespace!r} has no {plural}{which}; check the namespace's name and that the Service exists"


def resolve_list_request(reader: ApiReader, namespace: str) -> ListRequest:
    """Return the request for the topology's objects. The pods of a Service are those that its selector matches.

    :raises DiscoveryError: the Service's selector is needed, and cannot be read.
    """
    listing = build_list_request(reader.config, namespace)
    if not selects_pods_by_service(reader.config):
        return listing
    selector = read_pod_selector(reader, namespace, reader.config["service_name"])
    return replace(listing, label_selector=_join_selectors(selector, listing.label_selector))


def build_list_request(config: Mapping[str, Any], namespace: str) -> ListRequest:
    lookup, service = config["lookup"], config["service_name"]
    label_selector, field_selector = config["selector"], config["field_selector"]
    if service and lookup == "endpoint_slices":
        label_selector = _join_selectors(f"kubernetes.io/service-name={service}", label_selector)
    if service and lookup == "endpoints":
        field_selector = _join_selectors(f"metadata.name={service}", field_selector)
    return ListRequest(
        lookup,
        namespace,
        label_selector,
        field_selector,
        config["page_size"],
        config["timeout"],
        bool(config.get("port_name")),
    )


def _join_selectors(first: str, second: str | None) -> str:
    return f"{first},{second}" if second else first


async def watch(config: Mapping[str, Any], changed: Callable[[], None], on_message: Callable[[str], None]) -> None:
    """Watch the topology's EndpointSlices, Endpoints or pods in each namespace, until cancelled.

    See :func:`registry.watch` for the callbacks.
    """
    validate_kubernetes_names(config)
    reporter = WatchErrorReporter(on_message)
    namespaces = (await _connect_with_retries(config, reporter)).namespaces(config)
    listings = [replace(build_list_request(config, namespace), page_size=1) for namespace in namespaces]
    await run_until_first_error(watch_list(config, listing, changed, reporter) for listing in listings)


async def _connect_with_retries(config: Mapping[str, Any], reporter: WatchErrorReporter) -> ApiConnection:
    backoff = Backoff(random.SystemRandom().random)
    while True:
        try:
            connection = await to_thread(lambda: build_api_connection(config))
        except DiscoveryError as error:
            reporter.report_error("watch", error)
            await asyncio.sleep(backoff.next_delay())
        else:
            reporter.report_recovery("watch")
            return connection
