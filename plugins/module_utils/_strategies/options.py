# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the strategies that are a single file. They are apart from the code, because every run loads them."""

from collections.abc import Collection, Mapping
from functools import partial
from typing import Any

from .._io.programs import ARGV
from .._model.errors import OptionError
from .._model.host_templates import (
    ADDRESS_FIELDS,
    MODES,
    SERVICE_SRV_FIELDS,
    SRV_FIELDS,
    check_host_template,
    derive_host_template,
    dns_placeholder_values,
    dns_record_host,
    find_ip_in_host,
    ip_placeholder_values,
)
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
_REMOVE_NODE_HOST = "remove config.node_host"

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
    reads_project=True,
    lists_full_names=lambda config: True,
)


def _check_dns_node_host(fields: Collection[str], option: str, text: str) -> None:
    """Raise :class:`OptionError` unless the text is one valid template with only these placeholders."""
    if "," in text:
        raise OptionError(option, "must be one template. Only the strategy 'kubernetes' accepts two")
    check_host_template(option, text, fields)


def _advise_on_dns_host(fields: Collection[str], config: Mapping[str, Any], node: Node, host: str) -> str:
    """Return the setting that gives a node exactly this host in its name, or "" if the host may be another node's."""
    if host == dns_record_host(fields, node):
        return _REMOVE_NODE_HOST
    try:
        values = dns_placeholder_values(fields, config, node)
    except OptionError:
        return ""
    if values.get("hostname") == values.get("dashed_ip"):
        values.pop("hostname", None)  # only some DNS servers name a pod without a host name after its address
    template = derive_host_template(host, values)
    if template:
        return f"set config.node_host: {template}"
    return "" if "hostname" in fields else _advise_on_other_records(config, values["ip"], host)


def _advise_on_other_records(config: Mapping[str, Any], address: str, host: str) -> str:
    """Return the advice for a host that cannot be built from the address in the node's A or AAAA record."""
    ip = find_ip_in_host(host)
    if not ip:
        return f"use a source that lists the host name {host}, which config.node_host cannot build from an address"
    template = derive_host_template(host, ip_placeholder_values(ip))
    if not template or (":" in ip) == (":" in address):
        return ""
    changes = [f"set config.types: [{'AAAA' if ':' in ip else 'A'}]"]
    if template != (config.get("node_host") or MODES["ip"]):
        changes.append(_REMOVE_NODE_HOST if template == MODES["ip"] else f"set config.node_host: {template}")
    return f"{' and '.join(changes)} (DNS must list {ip})"


def _check_single_name(option: str, text: str) -> None:
    if "," in text or text.startswith("["):  # Ansible converts a list to text
        raise OptionError(option, "must be one name. For an Erlang cluster, put each further name in extra_sources")


_DNS_NAME = Option(required=True, check=_check_single_name)


def _dns_options(name: dict[str, Option], fields: Collection[str], samples: bool, **more: Option) -> StrategyOptions:
    """Declare a DNS strategy. ``name`` has the options that form the queried name, ``fields`` the placeholders."""
    node_host = Option(check=partial(_check_dns_node_host, fields))
    return StrategyOptions(
        {**name, **BASENAME_OPTIONS, "node_host": node_host, **more, **_RESOLVER_OPTIONS},
        source=(*name, "node_basename"),
        samples=samples,
        has_ttl=True,
        advise_on_host=partial(_advise_on_dns_host, fields),
    )


DNS = _dns_options({"query": _DNS_NAME}, ADDRESS_FIELDS, samples=True, types=_ADDRESS_TYPES)
DNS_SRV = _dns_options({"query": _DNS_NAME}, SRV_FIELDS, samples=True)
KUBERNETES_DNS = _dns_options({"service": _DNS_NAME}, ADDRESS_FIELDS, samples=False, types=_ADDRESS_TYPES)
KUBERNETES_DNS_SRV = _dns_options(
    {"service": _DNS_NAME, "namespace": Option(required=True), "cluster_domain": Option(default="cluster.local")},
    SERVICE_SRV_FIELDS,
    samples=False,
)


def _advise_on_local_epmd_host(config: Mapping[str, Any], node: Node, host: str) -> str:
    return f"set config.node_host: {host}"


LOCAL_EPMD = StrategyOptions(
    {"node_host": Option(), "epmd_port": port_option(4369), "timeout": duration_option(5.0)},
    source=("node_host",),
    advise_on_host=_advise_on_local_epmd_host,
)

ERLANG_HOSTS = StrategyOptions(
    {"hosts_file": Option("path"), "epmd_port": port_option(4369), "timeout": duration_option(5.0)},
    reads_project=True,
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
    reads_project=True,
    may_be_written=True,
    advise_on_host=_advise_on_static_host,
)
