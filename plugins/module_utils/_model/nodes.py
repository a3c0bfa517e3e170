# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Data types for nodes and for the result of discovering them from a source."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from functools import cached_property
from typing import Any, NamedTuple

from .findings import Code, Finding

READY = "ready"
NOT_READY = "not_ready"
TERMINATING = "terminating"
NODE_STATES = (READY, NOT_READY, TERMINATING)
INCLUDE_NOT_READY = "set config.include_not_ready: true if the strategy has that option, or list the node as ready"

ADDRESSES = "addresses"
"""The node attribute that lists all of a node's addresses, if the source reports several."""

OTHER_ADDRESSES = "other_addresses"
"""The node attribute that lists further addresses and host names, which identify the node but are never contacted."""

ADDRESS_CANDIDATES = "address_candidates"
"""The node attribute that maps inventory variables to further addresses, one of which the cluster may use."""

CLUSTER_IP_OF = "cluster_ip_of"
"""The node attribute with the name of the Kubernetes Service whose virtual IP the node's address is."""

MEMBER_NAME = "member_name"
"""The node attribute with the name that the node gets when it becomes a member."""

PUBLISHED = "published"
"""The node attribute of an unready pod whose Service lists it for its peers (``publishNotReadyAddresses``)."""

EXTRA_SOURCE = "extra_source"
"""The node attribute with the position in ``extra_sources`` of the source that lists the node."""

PORT_DETAILS = ("port_is_hint", "scheme", "peer_port", "peer_address")

COMPLETE = "complete"
PARTIAL = "partial"
FAILED = "failed"


class Node(NamedTuple):
    """A node that the discovery source lists, and that should therefore be a cluster member.

    ``name``: the node's name in the cluster.
    ``address``, ``port``: where the controller connects to the node.
    ``state``: whether the node is ready, not ready or terminating.
    ``port_is_hint``: whether the port may belong to another protocol, so that the driver tries its default port first.
    ``scheme``: ``http`` or ``https``, if the node was given as a URL.
    ``peer_port``: the port to which other members connect, in systems that have a separate one.
    ``peer_address``: the address to which other members connect, if they use another network. Commas separate several
    addresses.
    """

    name: str
    address: str | None = None
    state: str = READY
    attributes: Mapping[str, Any] = frozendict()
    port: int | None = None
    port_is_hint: bool = False
    scheme: str | None = None
    peer_port: int | None = None
    peer_address: str | None = None

    @property
    def known_port(self) -> int | None:
        """The node's port, or None if the port is unset or may belong to another protocol (``port_is_hint``)."""
        return None if self.port_is_hint else self.port

    def as_dict(self) -> dict[str, Any]:
        """Return the node as a dictionary for module results, omitting optional port fields that are unset."""
        fields = {**self._asdict(), "attributes": dict(self.attributes)}
        return {key: value for key, value in fields.items() if value or key not in PORT_DETAILS}


class DnsAnswerMetadata(NamedTuple):
    """The metadata of one DNS answer, used to detect whether the answer came from a cache.

    ``question``, ``server``: the query, and the server that answered it.
    ``asked``: the time of the query, in seconds on the querying host's monotonic clock.
    ``ttl``: how many seconds after the query the answer may stay cached.
    ``from_source``: whether the server claims to be authoritative and does not forward queries.
    """

    question: str
    server: str
    asked: float
    ttl: float
    from_source: bool = False


class SourceListing(NamedTuple):
    """The nodes that one of several sources lists, with the settings of that source that the planner needs.

    ``label``: the source's name in messages.
    ``basename``: its ``node_basename``, which may be a pattern.
    ``sets_scope``: whether the basenames of its nodes belong to the default scope (``node_basename_label``).
    ``is_generated``: see ``Discovery``.
    """

    label: str
    names: frozenset[str]
    basename: str | None = None
    sets_scope: bool = False
    include_not_ready: bool = False
    allow_empty: bool = False
    is_generated: bool = False


@dataclass(frozen=True)
class Discovery:
    """The result of querying a source. Build it with ``complete``, ``partial`` or ``failed``, or with ``derive``.

    If several nodes have the same name, the first is kept.

    ``problems``: why the discovery failed or is partial. The constructors accept a cause in place of a finding.
    ``ttl``: the time to live in seconds, if the source gives one.
    ``answers``: the raw answers of a source that may be cached, such as DNS.
    ``still_running``: nodes that the source omits but that a second query (the cross-check) finds running. That query
    is made only when a removal is being confirmed.
    ``pending_pods``: the selected pods that are still to start and are not listed yet, as ``namespace/name``.
    ``samples``: whether the nodes were merged from several answers that each listed only some of them.
    ``is_generated``: whether no person writes the list, which may therefore change without an edit.
    ``notes``: messages for users that do not make the discovery partial.
    ``listings``: what each source lists, if the topology has several.
    ``has_only_spares``: whether all problems are spare hosts, which block removals but are no fault of the cluster.
    """

    nodes: tuple[Node, ...]
    status: str
    problems: tuple[Finding, ...] = ()
    authoritative: bool = True
    ttl: float | None = None
    answers: tuple[DnsAnswerMetadata, ...] = ()
    still_running: frozenset[str] = frozenset()
    pending_pods: frozenset[str] = frozenset()
    samples: bool = False
    notes: tuple[str, ...] = ()
    is_generated: bool = field(default=False, compare=False)
    listings: tuple[SourceListing, ...] = ()
    has_only_spares: bool = False

    @classmethod
    def complete(cls, nodes: Sequence[Node], authoritative: bool = True) -> Discovery:
        """Build the result of a discovery that read the source's whole node list."""
        return cls(_deduplicate_nodes_by_name(nodes), COMPLETE, (), authoritative)

    @classmethod
    def partial(cls, nodes: Sequence[Node], reasons: Sequence[Finding | str], authoritative: bool = True) -> Discovery:
        """Build a discovery with an incomplete node list. It allows adding members, but never removing them."""
        if not reasons:
            raise ValueError("a partial discovery needs at least one reason")
        return cls(
            _deduplicate_nodes_by_name(nodes), PARTIAL, _as_findings(reasons, Code.DISCOVERY_PARTIAL), authoritative
        )

    @classmethod
    def failed(cls, reasons: Sequence[Finding | str], authoritative: bool = True) -> Discovery:
        """Build the result of a failed discovery. The result has no nodes, and the planner rejects it."""
        if not reasons:
            raise ValueError("a failed discovery needs at least one reason")
        return cls((), FAILED, _as_findings(reasons, Code.DISCOVERY_FAILED), authoritative)

    def derive(
        self,
        nodes: Sequence[Node] | None = None,
        problems: Sequence[Finding | str] = (),
        reword: Callable[[Finding], Finding] = lambda problem: problem,
        **details: Any,
    ) -> Discovery:
        """Return a changed copy whose status is no better. Use only this method to make one discovery from another.

        :param nodes: the new nodes. A failed discovery stays without nodes.
        :param problems: further problems, which make a complete discovery partial.
        :param reword: rewrites each existing problem.
        :param details: new values of other fields, except ``status`` and ``authoritative``.
        """
        return replace(
            self,
            nodes=self.nodes if nodes is None or self.status == FAILED else _deduplicate_nodes_by_name(nodes),
            status=PARTIAL if problems and self.status == COMPLETE else self.status,
            problems=(*map(reword, self.problems), *_as_findings(problems, Code.DISCOVERY_PARTIAL)),
            authoritative=self.authoritative,
            **{"has_only_spares": self.has_only_spares and not problems, **details},
        )

    @property
    def reasons(self) -> tuple[str, ...]:
        """The text of each problem."""
        return tuple(one.reason for one in self.problems)

    @property
    def is_faulty(self) -> bool:
        """Whether the source needs a repair."""
        return self.status != COMPLETE and not self.has_only_spares

    @cached_property
    def names(self) -> frozenset[str]:
        return frozenset(node.name for node in self.nodes)

    @cached_property
    def published(self) -> frozenset[str]:
        """The names of the nodes that the source offers to their peers before they are ready."""
        return frozenset(node.name for node in self.nodes if node.attributes.get(PUBLISHED) is True)

    @property
    def parts(self) -> Sequence[SourceListing]:
        """What each source lists, even if the topology has only one."""
        return self.listings or (SourceListing("", self.names, is_generated=self.is_generated),)

    def possible_sources(self, member: str) -> Sequence[SourceListing]:
        """Return the listings from which a member may be missing, judging by its basename. In doubt, that is all."""
        basename = member.partition("@")[0]
        matching = [
            one
            for one in self.listings
            if fnmatchcase(basename, one.basename or "*") or any(name.startswith(f"{basename}@") for name in one.names)
        ]
        return matching or self.listings

    def may_generate(self, member: str) -> bool:
        """Return True if a source that could list the member is not written by a person."""
        return any(one.is_generated for one in self.possible_sources(member) or self.parts)

    def may_be_written(self, member: str) -> bool:
        """Return True if a person writes a source that could list the member."""
        return not all(one.is_generated for one in self.possible_sources(member) or self.parts)


def pod_of_node(node: Node | None) -> str:
    name = node and node.attributes.get("pod_name")
    return f"{node.attributes.get('namespace')}/{name}" if node and name else ""


def _as_findings(reasons: Sequence[Finding | str], code: Code) -> tuple[Finding, ...]:
    return tuple(one if isinstance(one, Finding) else Finding(one, code) for one in reasons)


def _deduplicate_nodes_by_name(nodes: Sequence[Node]) -> tuple[Node, ...]:
    by_name: dict[str, Node] = {}
    for node in nodes:
        by_name.setdefault(node.name, node)
    return tuple(by_name.values())


def node_host(node: Node) -> str:
    """Return the node's address, or the part of its name after the last ``@``."""
    return node.address or node.name.rpartition("@")[2]
