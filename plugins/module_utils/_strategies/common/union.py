# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Combines the discoveries of a topology's sources into one, which is as doubtful as the most doubtful of them."""

from collections.abc import Sequence
from dataclasses import replace

from ..._model.findings import Code
from ..._model.nodes import COMPLETE, EXTRA_SOURCE, FAILED, NODE_STATES, Discovery, Node, SourceListing
from ..._model.options import Source

_EMPTY = "no nodes are listed. Check this source, or set allow_empty: true in its config if that is expected"


def unite(sources: Sequence[Source], discoveries: Sequence[Discovery]) -> Discovery:
    """Return the union of the sources' discoveries. It has failed if a source has, and no other lists a node."""
    listings = tuple(map(_build_listing, sources, discoveries, strict=True))
    found = [
        one.derive(problems=[_EMPTY]) if one.status == COMPLETE and not (one.nodes or listing.allow_empty) else one
        for listing, one in zip(listings, discoveries, strict=True)
    ]
    nodes, authoritative = _merge_nodes(found), all(one.authoritative for one in found)
    has_failed = not nodes and any(one.status == FAILED for one in found)
    code = Code.DISCOVERY_FAILED if has_failed else Code.DISCOVERY_PARTIAL
    problems = [
        replace(problem, cause=f"{source.label}: {problem.cause_or_summary}", code=code)
        for source, one in zip(sources, found, strict=True)
        for problem in one.problems
    ]
    if has_failed:
        return Discovery.failed(problems, authoritative)
    union = Discovery.complete(nodes, authoritative)
    return union.derive(
        problems=problems,
        ttl=min((one.ttl for one in found if one.ttl is not None), default=None),
        answers=tuple(answer for one in found for answer in one.answers),
        still_running=frozenset(name for one in found for name in one.still_running) - union.names,
        pending_pods=frozenset(pod for one in found for pod in one.pending_pods),
        notes=tuple(dict.fromkeys(note for one in found for note in one.notes)),
        is_generated=any(one.is_generated for one in found),
        listings=listings,
        has_only_spares=bool(problems) and not any(one.is_faulty for one in found),
    )


def _build_listing(source: Source, discovery: Discovery) -> SourceListing:
    return SourceListing(
        source.label,
        discovery.names,
        basename=source.config.get("node_basename"),
        sets_scope=bool(source.config.get("node_basename_label")),
        include_not_ready=bool(source.config.get("include_not_ready")),
        allow_empty=bool(source.config.get("allow_empty")),
        is_generated=discovery.is_generated,
    )


def _merge_nodes(discoveries: Sequence[Discovery]) -> list[Node]:
    """Return each node once, from the first source that gives it the best state."""
    nodes = {node.name: node for node in discoveries[0].nodes}
    for index, discovery in enumerate(discoveries[1:]):
        for node in discovery.nodes:
            known = nodes.get(node.name)
            if not known or NODE_STATES.index(node.state) < NODE_STATES.index(known.state):
                nodes[node.name] = node._replace(attributes={**node.attributes, EXTRA_SOURCE: index})
    return list(nodes.values())
