# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes, and what a source reports about them."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property
from types import MappingProxyType
from typing import Any, Mapping, NamedTuple, Optional, Sequence

READY = "ready"
NOT_READY = "not_ready"
TERMINATING = "terminating"
NODE_STATES = (READY, NOT_READY, TERMINATING)

ADDRESSES = "addresses"
"""The attribute that has every address of a node, where its source knows several."""

PORT_DETAILS = ("port_is_hint", "scheme", "peer_port")

COMPLETE = "complete"
PARTIAL = "partial"
FAILED = "failed"


class Node(NamedTuple):
    """One desired member: ``name`` is what the cluster calls it, ``address`` where the control side reaches it, and
    ``state`` one of NODE_STATES.

    ``port``: where the control side reaches the node. ``port_is_hint``: the source does not say which protocol the port
    serves, so a driver tries its usual port first. ``scheme``: ``http`` or ``https``, if the node was given as a URL.
    ``peer_port``: where other members reach the node, in a system that has a separate port for them.
    """

    name: str
    address: Optional[str] = None
    state: str = READY
    attributes: Mapping[str, Any] = MappingProxyType({})
    port: Optional[int] = None
    port_is_hint: bool = False
    scheme: Optional[str] = None
    peer_port: Optional[int] = None

    @property
    def known_port(self) -> Optional[int]:
        """The port, unless it is only a hint."""
        return None if self.port_is_hint else self.port

    def as_dict(self) -> dict[str, Any]:
        """Return the node as users see it. The details of its port are left out unless they are set."""
        found = {**self._asdict(), "attributes": dict(self.attributes)}
        return {key: value for key, value in found.items() if value or key not in PORT_DETAILS}


class Answered(NamedTuple):
    """One answer that a discovery was made from, of a source whose answers may come from a cache.

    ``question`` names the query and ``server`` the server that answered. ``asked`` is the time of the query, in seconds
    on the monotonic clock of the host that asked. ``ttl``: seconds for which the answer may be cached from then on.
    ``from_source``: the server says that it is the source itself, and that it asks no other.
    """

    question: str
    server: str
    asked: float
    ttl: float
    from_source: bool = False


@dataclass(frozen=True)
class Discovery:
    """The result of a strategy. Only the three constructors below make one, so that a status always has its reason.

    The first of several nodes with the same name wins. ``ttl``: its time to live in seconds, if the source gives one.
    ``answers``: the answers that it was made from, if a cache may have given them. ``still_running``: names that are
    missing from the source's list and that a second witness still lists; only a discovery that confirms another one
    asks for them. ``samples``: it is the union of answers each of which lacks a node of another one.
    ``notes``: messages for users although nothing is missing.
    """

    nodes: tuple[Node, ...]
    status: str
    reasons: tuple[str, ...] = ()
    authoritative: bool = True
    ttl: Optional[float] = None
    answers: tuple[Answered, ...] = ()
    still_running: frozenset[str] = frozenset()
    samples: bool = False
    notes: tuple[str, ...] = ()

    @classmethod
    def complete(cls, nodes: Sequence[Node], authoritative: bool = True) -> Discovery:
        """Everything that the source knows was read."""
        return cls(_first_of_each_name(nodes), COMPLETE, (), authoritative)

    @classmethod
    def partial(cls, nodes: Sequence[Node], reasons: Sequence[str], authoritative: bool = True) -> Discovery:
        """Something was read and something is known to be missing: it can connect, it never prunes."""
        if not reasons:
            raise ValueError("a partial discovery says why it is partial")
        return cls(_first_of_each_name(nodes), PARTIAL, tuple(reasons), authoritative)

    @classmethod
    def failed(cls, reasons: Sequence[str], authoritative: bool = True) -> Discovery:
        """Nothing is known. It has no nodes, and no plan is made from it."""
        if not reasons:
            raise ValueError("a failed discovery says why it failed")
        return cls((), FAILED, tuple(reasons), authoritative)

    @cached_property
    def names(self) -> frozenset[str]:
        return frozenset(node.name for node in self.nodes)


def _first_of_each_name(nodes: Sequence[Node]) -> tuple[Node, ...]:
    by_name: dict[str, Node] = {}
    for node in nodes:
        by_name.setdefault(node.name, node)
    return tuple(by_name.values())
