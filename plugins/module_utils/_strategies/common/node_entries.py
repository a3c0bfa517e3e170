# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses one entry of a list of nodes: a name, or a dictionary with a name and details."""

from collections.abc import Mapping
from typing import Any

from ..._model.addresses import normalize_address, normalize_host
from ..._model.endpoints import Endpoint, has_credentials, parse_endpoint, parse_port, try_parse_endpoint
from ..._model.errors import OptionError
from ..._model.names import check_field_length, check_name, check_node_name, has_port
from ..._model.nodes import NODE_STATES, READY, Node
from ..._model.suggestions import did_you_mean, join_problems

_KEYS = ("name", "address", "port", "peer_port", "peer_address", "state", "attributes")
_FORMAT_ADVICE = "write it as 10.0.0.1:2379, [fd00::1]:2379, https://kv1.example.net:2379 or app@10.0.0.1:4371"


def parse_node(option: str, entry: Any, verbatim: bool, basename: str | None = None) -> Node:
    """Parse one entry of a node list into a Node. The entry is a node name, or a dictionary with a name and details.

    :param basename: turns a name without ``@`` into ``<basename>@<host>``.
    :raises OptionError: the entry is not a node.
    """
    for field in (*entry, *entry.values()) if isinstance(entry, Mapping) else (entry,):
        check_field_length(option, field)
    node = (_parse_node_from_mapping if isinstance(entry, Mapping) else _parse_node_from_name)(option, entry, verbatim)
    if not basename or "@" in node.name:
        return node
    host = node.name if verbatim else _parse_node_from_name(option, node.name, verbatim).address
    return node._replace(name=check_node_name(option, f"{basename}@{host}"))


def _parse_node_from_name(option: str, text: Any, verbatim: bool) -> Node:
    """Build a node from a string such as ``app@host``, ``host:port`` or a URL.

    A ``host:port`` node keeps the port in its name, so several nodes can share a host.
    """
    if not isinstance(text, str):
        check_name(option, text)
    if has_credentials(text):
        raise OptionError(option, "contains a user name or a password; move them to driver_config")
    base, at, place = text.rpartition("@")
    if "://" not in place and not place.startswith("[") and (verbatim or not has_port(place.partition("/")[0])):
        return Node(check_name(option, text), place, port=(try_parse_endpoint(place) or Endpoint(place)).port)
    try:
        endpoint = parse_endpoint(place)
    except ValueError as error:
        raise OptionError(option, f"{error}: {_FORMAT_ADVICE}") from None
    name = check_name(option, f"{base}@{endpoint.host}") if at else endpoint.host_and_port
    return Node(name, endpoint.host, port=endpoint.port, scheme=endpoint.scheme)


def _parse_node_from_mapping(option: str, entry: Mapping[str, Any], verbatim: bool) -> Node:
    unknown = [str(key) for key in entry if key not in _KEYS]
    if unknown:
        first, *others = unknown
        problem = f"is not a valid key in a node entry (valid keys: {', '.join(_KEYS)}){did_you_mean(first, _KEYS)}"
        more = (f"{option}.{key}: is not valid either{did_you_mean(key, _KEYS)}" for key in others)
        raise OptionError(f"{option}.{first}", join_problems([problem, *more]))
    given = {key: value for key, value in entry.items() if value is not None}
    if "name" not in given:
        raise OptionError(f"{option}.name", "is required")
    node = _parse_node_from_name(f"{option}.name", given["name"], verbatim)
    if "address" in given:
        node = _set_node_address(f"{option}.address", node, given["address"], verbatim)
    node = _set_node_port(f"{option}.port", node, _parse_port_field(option, given, "port"))
    state = given.get("state", READY)
    if state not in NODE_STATES:
        raise OptionError(f"{option}.state", f"{state!r} is not one of {', '.join(NODE_STATES)}")
    attributes = given.get("attributes", {})
    if not isinstance(attributes, Mapping):
        raise OptionError(f"{option}.attributes", f"{attributes!r} is not a dictionary")
    node = node._replace(
        peer_port=_parse_port_field(option, given, "peer_port"), peer_address=_parse_peer_address(option, given)
    )
    return node._replace(state=state, attributes=dict(attributes))


def _parse_peer_address(option: str, given: Mapping[str, Any]) -> str | None:
    """Validate a node entry's ``peer_address``, and return it as a comma-separated string; None if it is not set."""
    if "peer_address" not in given:
        return None
    value = given["peer_address"]
    texts = value if isinstance(value, (list, tuple)) else [value]
    if not texts or not all(isinstance(text, str) and text.strip() and "@" not in text for text in texts):
        raise OptionError(
            f"{option}.peer_address",
            "must be a host, host:port or URL, or a list of these, and must not contain a user name",
        )
    return ",".join(texts)


def _set_node_address(option: str, node: Node, address: Any, verbatim: bool) -> Node:
    """Set a node's address. An address that is not a host, host:port or URL, such as a socket path, is kept as is."""
    if not isinstance(address, str) or not address.strip():
        raise OptionError(option, f"{address!r} is not an address")
    endpoint = try_parse_endpoint(address)
    if not endpoint and not verbatim and (has_port(address) or address.lower().startswith(("http://", "https://"))):
        try:
            parse_endpoint(address)
        except ValueError as error:
            raise OptionError(option, f"{error}: write a host, host:port, or a URL without a path") from None
    host, port, scheme = endpoint or Endpoint(address)
    # If the node also has an address, a name such as kv:1 may be only a label, not host:port.
    is_label = node.port is not None and has_port(node.name.rpartition("@")[2]) and not node.scheme
    node = node._replace(address=address if verbatim else host, scheme=scheme or node.scheme, port_is_hint=is_label)
    return _set_node_port(option, node, port)


def _set_node_port(option: str, node: Node, port: int | None) -> Node:
    if port and node.known_port not in (None, port):
        raise OptionError(
            option,
            f"sets port {port} for {node.name!r}, which already has port {node.port}: specify the port only once",
        )
    return node._replace(port=port, port_is_hint=False) if port else node


def _parse_port_field(option: str, given: Mapping[str, Any], key: str) -> int | None:
    if key in given and parse_port(given[key]) is None:
        raise OptionError(f"{option}.{key}", "is not a number from 1 to 65535")
    return parse_port(given.get(key))


def name_comparison_key(name: str) -> str:
    """Return a key for comparing node names, so that different spellings of one host or IP address are equal.

    This applies to ``name@host``, IP addresses and ``host:port``. Any other name is returned unchanged, because it may
    be case-sensitive.
    """
    base, at, host = name.rpartition("@")
    if at:
        return f"{base}@{normalize_host(host)}"
    endpoint = try_parse_endpoint(name)
    return (
        f"{normalize_address(endpoint.host)} {endpoint.port}" if endpoint and endpoint.port else normalize_address(name)
    )
