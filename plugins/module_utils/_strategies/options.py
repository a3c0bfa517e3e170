# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the strategies that are a single file. They are apart from the code, because every run loads them."""

from __future__ import annotations

from typing import Any, Mapping

from .._io.programs import ARGV
from .._model.addresses import canonical_ip
from .._model.errors import OptionError
from .._model.host_templates import check_host_template, derive_host_template
from .._model.nodes import Node
from .._model.options import BASENAME_OPTIONS, Option, StrategyOptions, duration_option, port_option

JSON, JSON_LINES, LINES = "json", "json_lines", "lines"
"""The output formats of the strategy ``command``."""
_RESOLVER_OPTIONS: Mapping[str, Option] = {
    "nameservers": Option("list", elements="str"),
    "port": port_option(53),
    "timeout": duration_option(5.0),
    "tcp": Option("bool", False),
}
_ADDRESS_TYPES = Option("list", ("A", "AAAA"), elements="str", choices=("A", "AAAA"))

COMMAND = StrategyOptions(
    {
        "argv": ARGV,
        "directory": Option("path"),
        "format": Option(default=JSON, choices=(JSON, JSON_LINES, LINES)),
        **BASENAME_OPTIONS,
        "timeout": duration_option(30.0),
        "verbatim": Option("bool"),
    },
    source=("argv", "node_basename"),
    lists_full_names=lambda config: True,
)


def _advise_on_address_family(config: Mapping[str, Any], node: Node, host: str) -> str:
    """Return the setting that matches a node whose real name has a host name, or an address of the other family."""
    if not canonical_ip(host):
        return "use a strategy that lists host names, such as dns_srv or inventory"
    if (":" in host) == (":" in (node.address or "")):
        return ""
    return f"set config.types: [{'AAAA' if ':' in host else 'A'}]"


DNS = StrategyOptions(
    {"query": Option(required=True), **BASENAME_OPTIONS, "types": _ADDRESS_TYPES, **_RESOLVER_OPTIONS},
    source=("query", "node_basename"),
    samples=True,
    has_ttl=True,
    advise_on_host=_advise_on_address_family,
)

DNS_SRV = StrategyOptions(
    {"query": Option(required=True), **BASENAME_OPTIONS, **_RESOLVER_OPTIONS},
    source=("query", "node_basename"),
    samples=True,
    has_ttl=True,
)


def _advise_on_kubernetes_dns_host(config: Mapping[str, Any], node: Node, host: str) -> str:
    if canonical_ip(host):
        return _advise_on_address_family(config, node, host)
    return "use the strategy kubernetes or kubernetes_dns_srv, whose option node_host sets the form of the names"


KUBERNETES_DNS = StrategyOptions(
    {"service": Option(required=True), **BASENAME_OPTIONS, "types": _ADDRESS_TYPES, **_RESOLVER_OPTIONS},
    source=("service", "node_basename"),
    lacks_not_ready=True,
    has_ttl=True,
    advise_on_host=_advise_on_kubernetes_dns_host,
)

_SRV_HOST_FIELDS = ("hostname", "service", "namespace", "cluster_domain")


def _check_node_host(option: str, text: str) -> None:
    if "," in text:
        raise OptionError(option, "must be one template. Only the strategy 'kubernetes' accepts two")
    check_host_template(option, text, _SRV_HOST_FIELDS)


def _advise_on_kubernetes_dns_srv_host(config: Mapping[str, Any], node: Node, host: str) -> str:
    hostname = node.attributes.get("hostname") or node.name.rpartition("@")[2].partition(".")[0]
    template = derive_host_template(host, {**config, "hostname": hostname, "ip": node.address})
    if template == "<ip>":
        return "use the strategy kubernetes_dns, which names nodes by IP address"
    return f"set config.node_host: {template}" if template else ""


KUBERNETES_DNS_SRV = StrategyOptions(
    {
        "service": Option(required=True),
        "namespace": Option(required=True),
        "cluster_domain": Option(default="cluster.local"),
        **BASENAME_OPTIONS,
        "node_host": Option(check=_check_node_host),
        **_RESOLVER_OPTIONS,
    },
    source=("service", "namespace", "cluster_domain", "node_basename"),
    lacks_not_ready=True,
    has_ttl=True,
    advise_on_host=_advise_on_kubernetes_dns_srv_host,
)


def _advise_on_local_epmd_host(config: Mapping[str, Any], node: Node, host: str) -> str:
    return f"set config.node_host: {host}"


LOCAL_EPMD = StrategyOptions(
    {"node_host": Option(), "epmd_port": port_option(4369), "timeout": duration_option(5.0)},
    source=("node_host",),
    advise_on_host=_advise_on_local_epmd_host,
)

ERLANG_HOSTS = StrategyOptions(
    {"hosts_file": Option("path"), "epmd_port": port_option(4369), "timeout": duration_option(5.0)}
)

RANCHER = StrategyOptions(
    {
        "host": Option(default="http://rancher-metadata"),
        "include_not_ready": Option("bool", True),
        **BASENAME_OPTIONS,
        "timeout": duration_option(5.0),
    },
    source=("host", "node_basename"),
)


def _advise_on_static_host(config: Mapping[str, Any], node: Node, host: str) -> str:
    return f"give its entry in config.nodes that name and address: {node.address}"


STATIC = StrategyOptions(
    {
        "nodes": Option("list", elements="raw", required=True, may_be_empty=True),
        **BASENAME_OPTIONS,
        "verbatim": Option("bool"),
    },
    # There is no ``source``: an edit of the list, or of how its names are written, keeps the state directory.
    lists_full_names=lambda config: True,
    advise_on_host=_advise_on_static_host,
)
