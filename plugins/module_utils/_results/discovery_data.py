# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Converts a discovery to the result of ``nodes_info``, and back.

The result always has ``nodes``, ``status`` and ``reasons``. It has ``answers``, ``still_running`` and ``notes`` only if
they are not empty.
"""

import math
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from .._model.nodes import (
    COMPLETE,
    FAILED,
    NODE_STATES,
    PARTIAL,
    PORT_DETAILS,
    READY,
    Discovery,
    DnsAnswerMetadata,
    Node,
)

_MAX_ENTRIES = 10000
"""The maximum length of each of ``answers``, ``still_running`` and ``notes``."""


def discovery_to_result(discovery: Discovery) -> dict[str, Any]:
    """Convert a discovery to the result of ``nodes_info``."""
    extras = {
        "answers": [answered._asdict() for answered in discovery.answers],
        "still_running": sorted(discovery.still_running),
        "notes": list(discovery.notes),
        "generated": discovery.is_generated,
    }
    return {
        "nodes": [node.as_dict() for node in discovery.nodes],
        "status": discovery.status,
        "reasons": list(discovery.reasons),
        **{key: extra for key, extra in extras.items() if extra},
    }


def discovery_from_result(listing: Any, authoritative: bool = True) -> Discovery:
    """Parse a result of ``nodes_info`` into a discovery.

    :raises ValueError: the value is not such a result. A plain list of names is rejected, because it does not state
    whether it is complete.
    """
    if not isinstance(listing, Mapping) or not {"nodes", "status"} <= set(listing):
        raise ValueError(
            "expected the result of selfheal.cluster.nodes_info, a dictionary with 'nodes', 'status' and 'reasons'. "
            "A plain list of nodes is not accepted, because it may be incomplete"
        )
    reasons = [str(reason) for reason in listing.get("reasons") or []]
    status = listing["status"]
    if status == FAILED:
        return Discovery.failed(reasons, authoritative)
    if status not in (COMPLETE, PARTIAL):
        raise ValueError(f"status {status!r} is not one of {COMPLETE}, {PARTIAL}, {FAILED}")
    if not isinstance(listing["nodes"], (list, tuple)):
        raise ValueError("'nodes' is not a list")
    nodes = [_parse_node(node) for node in listing["nodes"]]
    discovery = (
        Discovery.complete(nodes, authoritative)
        if status == COMPLETE
        else Discovery.partial(nodes, reasons, authoritative)
    )
    return replace(
        discovery,
        answers=tuple(_parse_source_answer(answer) for answer in _parse_list(listing, "answers")),
        still_running=frozenset(_parse_strings(listing, "still_running")),
        notes=_parse_strings(listing, "notes"),
        is_generated=bool(listing.get("generated") or listing.get("answers")),
    )


def _parse_list(listing: Mapping[str, Any], key: str) -> list[Any]:
    values = listing.get(key)
    if values is None:
        return []
    if not isinstance(values, (list, tuple)) or len(values) > _MAX_ENTRIES:
        raise ValueError(f"{key!r} is not a list of at most {_MAX_ENTRIES} entries")
    return list(values)


def _parse_strings(listing: Mapping[str, Any], key: str) -> tuple[str, ...]:
    values = _parse_list(listing, key)
    for text in values:
        if not isinstance(text, str) or not text:
            raise ValueError(f"{key!r}: {text!r} is not a non-empty string")
    return tuple(str(text) for text in values)


def _parse_source_answer(answer: Any) -> DnsAnswerMetadata:
    if not isinstance(answer, Mapping) or {"from_source", *answer} != set(DnsAnswerMetadata._fields):
        raise ValueError(
            f"{answer!r} is not a valid entry of 'answers': expected a dictionary with "
            f"{', '.join(DnsAnswerMetadata._fields)}"
        )
    for key in ("question", "server"):
        if not isinstance(answer[key], str):
            raise ValueError(f"answer: {key} {answer[key]!r} is not a string")
    for key in ("asked", "ttl"):
        if (
            isinstance(answer[key], bool)
            or not isinstance(answer[key], (int, float))
            or not _is_valid_seconds(answer[key])
        ):
            raise ValueError(f"answer: {key} {answer[key]!r} is not a non-negative number of seconds")
    from_source = answer.get("from_source", False)
    if not isinstance(from_source, bool):
        raise ValueError(f"answer: from_source {from_source!r} is neither true nor false")
    return DnsAnswerMetadata(
        str(answer["question"]), str(answer["server"]), float(answer["asked"]), float(answer["ttl"]), from_source
    )


def _is_valid_seconds(seconds: float) -> bool:
    return math.isfinite(seconds) and seconds >= 0


def _parse_node(node: Any) -> Node:
    if not isinstance(node, Mapping) or not isinstance(node.get("name"), str) or not node["name"]:
        raise ValueError(f"{node!r} is not a node: expected a dictionary with at least 'name'")
    state = node.get("state") or READY
    if state not in NODE_STATES:
        raise ValueError(f"node {node['name']!r}: state {state!r} is not one of {', '.join(NODE_STATES)}")
    ports = {key: node[key] for key in ("port", *PORT_DETAILS) if key in node}
    return Node(node["name"], node.get("address"), state, dict(node.get("attributes") or {}), **ports)
