# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a discovery from the node entries that a program lists. Entries have the format of the strategy ``static``.

An invalid entry makes the discovery partial, because it may describe a running member. It is not an option error,
because the program's next output may be valid. If every entry is invalid, the discovery fails.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ..._io.programs import sanitize_program_message
from ..._model.addresses import canonical_ip, parse_ip, why_address_is_unusable
from ..._model.errors import DiscoveryError, OptionError
from ..._model.names import why_host_is_invalid
from ..._model.nodes import Discovery, Node
from .node_entries import name_comparison_key, parse_node

_MAX_REASONS = 10


def discovery_from_node_entries(
    entries: Iterable[tuple[str, Any]], config: Mapping[str, Any], doubts: Sequence[str], skipped: Sequence[str] = ()
) -> Discovery:
    """Parse a program's node entries into a discovery.

    :param entries: pairs of an entry's label in messages, and the entry.
    :param doubts: problems found before parsing. Any such problem makes the discovery partial.
    :param skipped: the reasons for the entries that the caller could not convert.
    :raises DiscoveryError: there are entries, but no usable one. That is a mistake, and not an empty cluster.
    """
    invalid, reasons = list(skipped), list(doubts)
    seen: dict[str, tuple[Node, str]] = {}
    for label, entry in entries:
        try:
            node = _parse_listed_node(label, entry, config["node_basename"], bool(config["verbatim"]))
        except OptionError as error:
            key = error.option[len(label) :].lstrip(".") if error.option.startswith(label) else error.option
            problem = f"{key}: {error.problem}" if key else error.problem
            invalid.append(f"{label} is skipped: {sanitize_program_message(problem)}")
            continue
        first, first_label = seen.setdefault(name_comparison_key(node.name), (node, label))
        if first is not node:
            reasons.append(f"{first_label} and {label} both refer to the node {node.name}. List each node once")
    nodes = [node for node, _label in seen.values()]
    if config.get("erlang_names") or (not config["verbatim"] and any("@" in node.name for node in nodes)):
        # A bare address among Erlang node names would make the member at that address look unlisted.
        invalid += [
            f"{label} is skipped: {node.name!r} is not a name such as app@10.0.0.1. Set config.node_basename to the "
            "part before the @"
            for node, label in seen.values()
            if "@" not in node.name
        ]
        nodes = [node for node in nodes if "@" in node.name]
    if invalid and not nodes:
        count = f"none of the source's {len(invalid)} entries" if invalid[1:] else "no entry of the source"
        raise DiscoveryError("; ".join([f"{count} is a usable node: {invalid[0]}", *doubts[:_MAX_REASONS]]))
    reasons[len(doubts) : len(doubts)] = invalid
    if len(reasons) > _MAX_REASONS:
        reasons[_MAX_REASONS:] = [f"and {len(reasons) - _MAX_REASONS} more problems"]
    return Discovery.partial(nodes, reasons) if reasons else Discovery.complete(nodes)


def _parse_listed_node(label: str, entry: Any, basename: str | None, verbatim: bool) -> Node:
    """Parse a node entry. A name without ``@`` becomes ``<basename>@<host>`` if ``node_basename`` is set.

    :raises OptionError: the entry is invalid.
    """
    node = parse_node(label, entry, verbatim, basename)
    address = node.address or ""
    if not verbatim and (problem := _why_address_is_invalid(address)):
        raise OptionError(label, f"its address {problem}")
    return node


def _why_address_is_invalid(address: str) -> str | None:
    if any(character.isspace() or character in "/@{" for character in address):
        return "is not a host, host:port or URL"
    if canonical_ip(address):
        return (
            f"{address} is not a unicast address that can be reached"
            if why_address_is_unusable(parse_ip(address))
            else None
        )
    problem = why_host_is_invalid(address)
    return f"{address!r} {problem}" if problem else None
