# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collects the names and addresses that a source gives for a node, and finds the member that they may describe."""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from .addresses import shorten_host
from .host_templates import find_ip_in_host
from .names import has_port, spelling_insensitive_key
from .nodes import Node

_ADDRESS = "address"
_WORD = re.compile(r"[^\s,]+")
_SCHEME_OR_PATH = re.compile(r"^\w+://|/.*")


class Alias(NamedTuple):
    """A text that may name a node. ``origin`` is ``name``, ``address``, ``peer_address`` or ``attribute <key>``."""

    node: Node
    origin: str
    text: str


def node_aliases(node: Node) -> Iterator[Alias]:
    """Yield every name and address that the source gives for a node. Any word of any attribute may be one."""
    values = {"name": node.name, _ADDRESS: node.address, "peer_address": node.peer_address}
    values.update((f"attribute {key}", value) for key, value in node.attributes.items())
    for origin, value in values.items():
        yield from (Alias(node, origin, word) for text in nested_strings(value) for word in _WORD.findall(text))


def nested_strings(value: Any) -> Iterator[str]:
    """Yield the strings in a value, at any depth of lists and dictionaries."""
    pending = [value]
    while pending:
        value = pending.pop()
        if isinstance(value, str):
            yield value
        elif isinstance(value, (list, tuple, Mapping)):
            pending.extend(value.values() if isinstance(value, Mapping) else value)


def map_strings(value: Any, change: Callable[[str], str]) -> Any:
    """Return a copy of a value with each string changed, at any depth. The keys of dictionaries stay as they are."""
    if isinstance(value, str):
        return change(value)
    if isinstance(value, Mapping):
        return {key: map_strings(item, change) for key, item in value.items()}
    return [map_strings(item, change) for item in value] if isinstance(value, (list, tuple)) else value


class AliasIndex:
    """The aliases of some nodes, indexed by host. Use a match only to keep a member, never to remove one."""

    def __init__(self, nodes: Iterable[Node]) -> None:
        self._by_short_host: dict[str, list[Alias]] = {}
        for node in sorted(nodes, key=lambda node: node.name):
            for alias in node_aliases(node):
                self._by_short_host.setdefault(shorten_host(host_of(alias.text)), []).append(alias)

    def find_match(self, names: Sequence[str]) -> Alias | None:
        """Return an alias that matches one of a member's names or hosts, with or without the host's domain."""
        for name in names:
            own = host_of(name)
            for host in filter(None, (own, find_ip_in_host(own))):
                for alias in self._by_short_host.get(shorten_host(host), ()):
                    shorter, longer = sorted((host, host_of(alias.text)), key=len)
                    if f"{longer}.".startswith(f"{shorter}.") and not _is_neighbour(alias, names):
                        return alias
        return None


def _is_neighbour(alias: Alias, names: Sequence[str]) -> bool:
    """Return True if the source lists the node as another process on the member's host, by its name or its port."""
    node, ports = alias.node, {name.rpartition(":")[2] for name in names if has_port(name)}
    if alias.origin == _ADDRESS and node.known_port and ports:
        return str(node.known_port) not in ports
    if "@" in node.name and node.attributes.get("pod_name"):
        return False  # the source lists one node for each pod, and may have its basename wrong
    is_members_name = alias.text in names and (alias.origin == "name" or "@" in alias.text)
    return not is_members_name and host_of(node.name) in map(host_of, names)


def host_of(text: str) -> str:
    """Return the normalised host of a node name, ``host:port``, URL or address with a prefix length."""
    return spelling_insensitive_key(_SCHEME_OR_PATH.sub("", text)).rpartition("@")[2]
