# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns the differences between successive discoveries of a topology into events. It does no I/O."""

from collections.abc import Mapping
from typing import Any

from ...module_utils._model.nodes import COMPLETE, FAILED, Discovery, Node
from .._inventory.escaping import escape_templates

STARTED = "started"
CHANGED = "changed"
UNCHANGED = "unchanged"
DISCOVERY_FAILED = "discovery_failed"
RECOVERED = "discovery_recovered"

EMPTY_SOURCE_MESSAGE = (
    "The source lists no nodes. Departed nodes are not reported until the source lists at least one node."
)

type SourceEvent = dict[str, Any]


class MembershipDiff:
    """Tracks the known nodes of one topology and reports what each discovery changes.

    A node is reported as gone only when a complete, non-empty discovery omits it. Sources that can miss running nodes
    (non-authoritative sources) never report a node as gone.
    """

    def __init__(self, topology: str, authoritative: bool) -> None:
        self._topology = topology
        self._authoritative = authoritative
        self._known: Mapping[str, Node] | None = None
        self._last: Discovery | None = None

    @property
    def is_failing(self) -> bool:
        return self._last is not None and self._last.status == FAILED

    @property
    def is_empty(self) -> bool:
        """Whether the last discovery was complete and listed no nodes.

        No node is reported as gone in this case, because the empty list may be a mistake, such as a renamed
        Kubernetes label. A rulebook would act on the event without any confirmation.
        """
        last = self._last
        return last is not None and last.status == COMPLETE and self._authoritative and not last.nodes

    def record_discovery(self, discovery: Discovery) -> SourceEvent | None:
        """Record a discovery. Return an event that describes what changed since the previous discovery, or None."""
        was_failing, was_empty, self._last = self.is_failing, self.is_empty, discovery
        if discovery.status == FAILED:
            return None if was_failing else self._build_event(DISCOVERY_FAILED)
        before = self._known
        current = {node.name: node for node in discovery.nodes}
        can_remove_nodes = discovery.status == COMPLETE and not self.is_empty
        self._known = current if can_remove_nodes else {**(before or {}), **current}
        if before is None:
            return self._build_event(STARTED)
        differences = self._find_node_differences(before)
        if was_failing:
            return self._build_event(RECOVERED, **differences)
        return self._build_event(CHANGED, **differences) if differences or self.is_empty != was_empty else None

    def build_unchanged_event(self) -> SourceEvent | None:
        """Return an "unchanged" event that lists the known nodes again.

        Return None if the source has not been polled yet, or if the last poll failed.
        """
        return None if self._known is None or self.is_failing else self._build_event(UNCHANGED)

    def _find_node_differences(self, before: Mapping[str, Node]) -> dict[str, list[dict[str, Any]]]:
        now = self._known or {}
        joined = [_node_as_dict(node) for name, node in now.items() if name not in before]
        left = [_node_as_dict(node) for name, node in before.items() if name not in now] if self._authoritative else []
        updated = [
            {**_node_as_dict(node), "previous_state": before[name].state}
            for name, node in now.items()
            if name in before and _compared_fields(node) != _compared_fields(before[name])
        ]
        return {key: nodes for key, nodes in (("joined", joined), ("left", left), ("updated", updated)) if nodes}

    def _build_event(self, kind: str, **differences: list[dict[str, Any]]) -> SourceEvent:
        event: SourceEvent = {"topology": self._topology, "event": kind}
        if self._last is not None:
            event["status"] = self._last.status
            event["reasons"] = [escape_templates(reason) for reason in self._last.reasons]
        if self.is_empty:
            event["empty"] = True
            event["reasons"].append(EMPTY_SOURCE_MESSAGE)
        if kind != DISCOVERY_FAILED:
            event["desired"] = sorted(self._known or ())
        # ansible-rulebook limits what it runs for the event to these hosts.
        return {**event, **differences, "meta": {"hosts": self._topology}}


def _node_as_dict(node: Node) -> dict[str, Any]:
    """Return a node as it appears in an event, without its attributes.

    Anyone who can write to the source controls the attributes, and ansible-rulebook passes events as extra variables,
    which Ansible evaluates as templates.
    """
    return {"name": node.name, "address": node.address and escape_templates(node.address), "state": node.state}


def _compared_fields(node: Node) -> tuple[str, str | None, int | None]:
    return node.state, node.address, node.known_port
