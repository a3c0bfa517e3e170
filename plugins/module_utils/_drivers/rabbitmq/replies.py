# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the replies of RabbitMQ nodes into immutable data. No I/O.

Each parser raises ``UnreachableError`` if the reply has an unexpected shape.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from ..._erldist.terms import parse_node_names
from ..._model.errors import UnreachableError
from ..._model.findings import Code
from ..._model.member_table import EmbeddedDatabaseReport
from ..._model.observation import View
from ..beam.table_systems import RABBITMQ

_PLUGIN_DATA_LABELS = {"exchange": "messages of exchange", "plugin": "messages of plugin"}
"""The kinds that ``plugin_data.erl`` returns, and their names in messages."""

MNESIA, KHEPRI = "mnesia", "khepri"
RUNNING = "running"
INACTIVE_STATES = ("absent", "stopped", "booting", "pause_minority", "pause_if_all_down", "autoheal")


class Definition(NamedTuple):
    """A RabbitMQ definition, such as a virtual host, user, policy or queue.

    ``value``: a hash of its content. It is 0 for a password that the node's configuration gives in clear text.
    """

    kind: str
    name: str
    value: int


class ReplicaProblem(NamedTuple):
    """A problem with the replicas of a queue or a stream, such as a replica that cannot vote.

    ``problem``: the kind of problem; ``scripts/replica_status.erl`` describes the kinds.
    ``queue``: the affected queue, such as ``queue:shop/orders``, ``stream:shop/log`` or ``coordinator:/``.
    ``path``: the queue's virtual host and name, for commands. Both may contain a slash.
    """

    problem: str
    node: str
    queue: str
    path: tuple[str, str] = ("", "")


class HandOnObstacle(NamedTuple):
    """A member that could take a leaving member's replica of ``queue``, which needs ``size`` bytes, but cannot now.

    ``cause``: why not; ``scripts/shared/heirs.erl`` and ``scripts/hand_on.erl`` describe the causes.
    """

    member: str
    cause: str
    size: int
    queue: str


@dataclass(frozen=True)
class ReplicaStatus:
    """The state of the quorum queues and streams of a cluster.

    ``lacking``: the members that are missing a replica of some queue or stream.
    ``held``: for each running member, how many queues and how many streams have a replica on it.
    ``incoming``: the bytes that would be copied to each node that joins or lacks replicas.
    ``tolerance``: the failures that every quorum queue, stream and mirrored queue survives, if they were read.
    ``obstacles``: for each running member that is not listed, what keeps the others from taking its replicas.
    ``error``: why the state could not be read; empty on success.
    """

    lacking: frozenset[str] = frozenset()
    problems: tuple[ReplicaProblem, ...] = ()
    held: Mapping[str, Mapping[str, int]] = field(default=frozendict(), compare=False)
    incoming: Mapping[str, int] = field(default=frozendict(), compare=False)
    tolerance: int | None = None
    obstacles: Mapping[str, tuple[HandOnObstacle, ...]] = field(default=frozendict(), compare=False)
    error: str = ""


@dataclass(frozen=True)
class NodeSettings:
    """The settings and resources of one node that decide what a join, a removal or a stop costs.

    ``preferred_nodes``: the list of ``pause_if_all_down``. The node pauses if all members in the list are down.
    ``disc_nodes``: the members that store Mnesia's metadata on disk. Empty with Khepri.
    ``cleanup_backend``: the peer discovery backend, if the node forgets the stopped members that it does not list.
    ``cleanup_keeps``: the nodes that this backend always lists.
    ``own_alarms``: the resources, such as memory or disk, that this node is short of.
    ``free_bytes``: the free disk space above ``disk_free_limit``, or None if RabbitMQ cannot measure it.
    ``can_drain``: whether the node supports maintenance mode.
    ``pauses_in_minority``: whether the node stops RabbitMQ while it reaches no majority (``pause_minority``).
    """

    preferred_nodes: frozenset[str] = frozenset()
    disc_nodes: frozenset[str] = frozenset()
    cleanup_backend: str = ""
    cleanup_keeps: frozenset[str] = frozenset()
    own_alarms: frozenset[str] = frozenset()
    free_bytes: int | None = field(default=None, compare=False)
    can_drain: bool = True
    pauses_in_minority: bool = False


@dataclass(frozen=True)
class RabbitNodeStatus(View):
    """The status and member list that one RabbitMQ node reported.

    ``state``: whether RabbitMQ is running, or else why not. If it is not running, only ``peers`` may be known.
    ``version``: the RabbitMQ version, such as 3.10.8.
    ``store``: the metadata store, Mnesia or Khepri.
    ``cluster_id``: the cluster's unique id, empty if the node has none.
    ``alarms``: the resources, such as memory or disk, that any member is short of.
    ``drained``: whether the node is in maintenance mode.
    ``reached``: the peers that the node reached in a quorum check, or None if no check was made.
    ``has_leader``: False if the node failed to reach the Khepri leader in the quorum check.
    ``data``: the data that a standalone node holds, such as queues with messages.
    ``has_plugin_messages``: whether ``data`` includes messages that a plugin keeps outside any queue.
    ``definitions``: users, policies and so on, or None if not queried. A standalone node omits RabbitMQ's defaults.
    ``imported``: the definitions that a standalone node imports from its files at each start.
    ``fingerprints``: the hashes of a standalone node's definitions, used to detect changes before it joins.
    """

    state: str = RUNNING
    version: str = ""
    store: str = MNESIA
    cluster_id: str = ""
    alarms: frozenset[str] = frozenset()
    drained: bool = False
    settings: NodeSettings = NodeSettings()
    reached: frozenset[str] | None = None
    has_leader: bool = True
    data: frozenset[str] = frozenset()
    has_plugin_messages: bool = False
    definitions: frozenset[Definition] | None = None
    imported: frozenset[Definition] = frozenset()
    fingerprints: tuple[int, ...] = ()

    @property
    def members(self) -> frozenset[str]:
        return self.peers | {self.observer}

    @property
    def release_series(self) -> str:
        return ".".join(self.version.split(".")[:2])


def parse_node_status(observer: str, answer: Any) -> RabbitNodeStatus:
    """Parse the reply of ``node_status.erl``."""
    if _is_tuple(answer, 2) and answer[0] in INACTIVE_STATES:
        view = RabbitNodeStatus(observer, parse_node_names(answer[1], "the query for members") - {observer})
        return replace(view, state=str(answer[0]))
    if not _is_tuple(answer, 9):
        raise UnreachableError("the node's reply to the status query is malformed")
    version, store, cluster_id, members, running, partitioned, alarms, drained, settings = answer
    peers = parse_node_names(members, "the query for members") - {observer}
    # Mnesia also reports a partition from a node that it has forgotten.
    partitions = None if partitioned == "unknown" else parse_node_names(partitioned, "the query for partitions") & peers
    return RabbitNodeStatus(
        observer=observer,
        peers=peers,
        down=peers - parse_node_names(running, "the query for running members"),
        table=EmbeddedDatabaseReport(RABBITMQ, partitions),
        version=_parse_text(version),
        store=str(store),
        cluster_id=_parse_text(cluster_id),
        drained=drained == "true",
        alarms=_parse_alarms(alarms),
        settings=_parse_settings(settings),
    )


def _parse_settings(answer: Any) -> NodeSettings:
    if not _is_tuple(answer, 7) or not _is_tuple(answer[2], 2):
        raise UnreachableError("the node's report on its settings is malformed")
    preferred, disc_nodes, (backend, kept), alarms, free_bytes, can_drain, pauses = answer
    return NodeSettings(
        parse_node_names(preferred, "the query for the nodes of pause_if_all_down"),
        parse_node_names(disc_nodes, "the query for disc nodes"),
        _parse_text(backend),
        parse_node_names(kept, "the query for the nodes of peer discovery"),
        _parse_alarms(alarms),
        free_bytes if isinstance(free_bytes, int) else None,
        can_drain == "true",
        pauses == "true",
    )


def _parse_alarms(term: Any) -> frozenset[str]:
    return frozenset(map(_parse_text, term if isinstance(term, list) else ()))


def merge_standalone_node_data(view: RabbitNodeStatus, answer: Any) -> RabbitNodeStatus:
    """Add a standalone node's data and definitions, as returned by ``lone_node_contents.erl``, to its status."""
    if answer == "joined":
        raise UnreachableError("the node joined a cluster while it was being queried")
    if answer == "no_members":
        raise UnreachableError("the node has no member list, as while Khepri restarts", code=Code.NO_MEMBER_LIST)
    if not _is_tuple(answer, 4) or not isinstance(answer[3], list):
        raise UnreachableError("the node returned a malformed list of its data and definitions")
    items = [(_parse_text(kind), _parse_text(name)) for kind, name in _require_tuple_list(answer[0], 2, "data")]
    return replace(
        view,
        data=frozenset(f"{_PLUGIN_DATA_LABELS.get(kind, kind)} {name}" for kind, name in items),
        has_plugin_messages=any(kind in _PLUGIN_DATA_LABELS for kind, _name in items),
        definitions=parse_definitions(answer[1]),
        imported=parse_definitions(answer[2]),
        fingerprints=tuple(answer[3]),
    )


def merge_quorum_check_result(view: RabbitNodeStatus, answer: Any) -> RabbitNodeStatus:
    """Add the result of the quorum check ``prove_quorum.erl`` to a member's status."""
    match answer:
        case tuple((reached, leader)):
            return replace(view, reached=parse_node_names(reached, "the quorum check"), has_leader=leader == "true")
    raise UnreachableError("the node's reply to the quorum check is malformed")


def parse_definitions(answer: Any) -> frozenset[Definition]:
    """Parse the reply of ``cluster_definitions.erl``."""
    rows = _require_tuple_list(answer, 3, "definitions")
    if not all(isinstance(value, int) for _kind, _name, value in rows):
        raise UnreachableError("the node's list of definitions (users, policies and so on) is malformed")
    return frozenset(Definition(_parse_text(kind), _parse_text(name), value) for kind, name, value in rows)


def parse_queue_names(answer: Any) -> tuple[str, ...]:
    """Parse a list of queues and streams into names such as ``queue:shop/orders``."""
    return tuple(
        f"{_parse_text(kind)}:{_parse_text(host)}/{_parse_text(name)}"
        for kind, host, name in _require_tuple_list(answer, 3, "queues")
    )


def parse_function_names(answer: Any) -> tuple[str, ...]:
    """Parse the reply of ``missing_functions.erl``."""
    if not isinstance(answer, list):
        raise UnreachableError("the node's list of missing functions is malformed")
    return tuple(map(_parse_text, answer))


def parse_replica_status(answer: Any) -> ReplicaStatus:
    """Parse the reply of ``replica_status.erl``."""
    if not _is_tuple(answer, 6) or not isinstance(answer[4], int):
        raise UnreachableError("the node's report on queue replicas is malformed")
    counts = _require_tuple_list(answer[2], 3, "replica counts")
    sizes = _require_tuple_list(answer[3], 2, "replica sizes")
    if not all(isinstance(number, int) for row in counts + sizes for number in row[1:]):
        raise UnreachableError("the node's report on queue replicas is malformed")
    return ReplicaStatus(
        parse_node_names(answer[0], "the query for members that lack replicas"),
        parse_replica_problems(answer[1]),
        {str(node): {"queues": queues, "streams": streams} for node, queues, streams in counts},
        {str(node): size for node, size in sizes},
        answer[4],
        {str(node): parse_hand_on_obstacles(rows) for node, rows in _require_tuple_list(answer[5], 2, "obstacles")},
    )


def parse_hand_on_obstacles(answer: Any) -> tuple[HandOnObstacle, ...]:
    """Parse a list of ``{Member, Cause, Bytes, {Kind, VHost, Name}}``."""
    rows = _require_tuple_list(answer, 4, "obstacles")
    if not all(isinstance(row[2], int) for row in rows):
        raise UnreachableError("the node's list of obstacles is malformed")
    return tuple(
        HandOnObstacle(str(member), str(cause), size, *parse_queue_names([queue]))
        for member, cause, size, queue in rows
    )


def parse_replica_problems(answer: Any) -> tuple[ReplicaProblem, ...]:
    """Parse a list of ``{Problem, Node, {Kind, VHost, Name}}``."""
    return tuple(
        sorted(
            ReplicaProblem(str(problem), str(node), name, (_parse_text(queue[1]), _parse_text(queue[2])))
            for problem, node, queue in _require_tuple_list(answer, 3, "replicas")
            for name in parse_queue_names([queue])
        )
    )


def _is_tuple(term: Any, size: int) -> bool:
    return isinstance(term, tuple) and len(term) == size


def _require_tuple_list(term: Any, size: int, what: str) -> list[Any]:
    """Check that an Erlang term is a list of tuples of the given size."""
    if not isinstance(term, list) or not all(_is_tuple(row, size) for row in term):
        raise UnreachableError(f"the node's list of {what} is malformed")
    return term


def _parse_text(term: Any) -> str:
    """Convert an Erlang binary, or an Erlang string (a list of bytes), to text."""
    try:
        if isinstance(term, (bytes, list)):
            return bytes(term).decode("utf-8", "replace")
    except TypeError, ValueError:
        pass
    raise UnreachableError("the node's reply has a value of the wrong type where text was expected")
