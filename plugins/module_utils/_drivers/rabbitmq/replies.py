# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the replies of RabbitMQ nodes into immutable data. No I/O."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from typing import Any, Mapping, Optional

from ..._erldist.terms import parse_node_names
from ..._model.errors import UnreachableError
from ..._model.member_table import TableReport
from ..._model.observation import View
from ..common.beam.table_systems import RABBITMQ

MNESIA, KHEPRI = "mnesia", "khepri"
_STOPPED, _UNKNOWN, _JOINED = "stopped", "unknown", "joined"


@dataclass(frozen=True)
class ReplicaStatus:
    """The state of the quorum queues and streams of a cluster.

    ``lacking``: the members that lack a replica. ``stuck``: how many queues and streams have no majority of their
    replicas running. ``named``: the names of a few of those queues and streams. ``held``: the number of
    queues and of streams with a replica on each running member.
    """

    lacking: frozenset[str] = frozenset()
    stuck: int = 0
    named: tuple[str, ...] = ()
    held: Mapping[str, Mapping[str, int]] = field(default_factory=dict, compare=False)


NO_QUEUES = ReplicaStatus()


@dataclass(frozen=True)
class RabbitView(View):
    """The view of a RabbitMQ node.

    ``version``: such as 3.10.8. ``store``: MNESIA or KHEPRI. ``alarms``: the resources that any member is short of.
    ``drained``: the node is in maintenance mode and serves no clients. ``replicas``: None if it was not queried.

    Only a node without peers has ``data``, which joining would delete, and ``declared``, the definitions that the
    cluster must also have. ``declared`` maps a description of each definition to a hash of its value.
    """

    version: str = ""
    store: str = MNESIA
    data: frozenset[str] = frozenset()
    declared: Mapping[str, int] = field(default_factory=dict)
    alarms: frozenset[str] = frozenset()
    drained: bool = False
    replicas: Optional[ReplicaStatus] = None

    @property
    def series(self) -> str:
        return ".".join(self.version.split(".")[:2])


def view_in(observer: str, answer: Any) -> RabbitView:
    """Parse the reply to the view query.

    :raises UnreachableError: RabbitMQ does not run there, or the answer has an unexpected shape.
    """
    if answer == _STOPPED:
        raise UnreachableError(
            f"RabbitMQ does not run on {observer}, although its Erlang does: rabbitmqctl start_app (after "
            "rabbitmqctl reset if the members have forgotten it)"
        )
    if not isinstance(answer, tuple) or len(answer) != 7:
        raise UnreachableError("its answer to the query for its view is malformed")
    version, store, members, running, parted, alarms, drained = answer
    known = parse_node_names(members, "its list of members") - {observer}
    linked = parse_node_names(running, "its list of running members") & known
    partitions: Optional[frozenset[str]] = (
        None if parted == _UNKNOWN else parse_node_names(parted, "its list of partitions")
    )
    return RabbitView(
        observer=observer,
        peers=known,
        down=known - linked,
        table=TableReport(RABBITMQ, partitions),
        version=text_in(version),
        store=str(store),
        drained=drained == "true",
        alarms=frozenset(map(text_in, alarms if isinstance(alarms, list) else ())),
    )


def with_own(view: RabbitView, answer: Any) -> RabbitView:
    """Add to the view of a node without peers the data and definitions that the node holds.

    :raises UnreachableError: it has joined others meanwhile, or the answer has an unexpected shape.
    """
    if answer == _JOINED:
        raise UnreachableError("it joined others while it was asked")
    if not isinstance(answer, tuple) or len(answer) != 2:
        raise UnreachableError("what it says of its own data is malformed")
    data, declared = answer
    return replace(view, data=data_in(data), declared=definitions_in(declared))


def data_in(answer: Any) -> frozenset[str]:
    """Parse a list of data into descriptions such as ``queue orders``.

    :raises UnreachableError: the answer has an unexpected shape.
    """
    if not isinstance(answer, list) or not all(isinstance(pair, tuple) and len(pair) == 2 for pair in answer):
        raise UnreachableError("its list of what it holds is malformed")
    return frozenset(f"{text_in(kind)} {text_in(name)}" for kind, name in answer)


def definitions_in(answer: Any) -> dict[str, int]:
    """Parse a list of definitions, see ``declared`` of :class:`RabbitView`.

    :raises UnreachableError: the answer has an unexpected shape.
    """
    if not isinstance(answer, list) or not all(isinstance(one, tuple) and len(one) == 3 for one in answer):
        raise UnreachableError("its list of definitions is malformed")
    if not all(isinstance(value, int) for _kind, _name, value in answer):
        raise UnreachableError("its list of definitions has no numbers")
    return {f"{text_in(kind)} {text_in(name)}": value for kind, name, value in answer}


def text_in(answer: Any) -> str:
    """Parse a binary, or a string given as a list of characters or bytes.

    :raises UnreachableError: the term is neither.
    """
    try:
        if isinstance(answer, (bytes, list)):
            return bytes(answer).decode("utf-8", "replace")
    except (TypeError, ValueError):
        pass
    raise UnreachableError("it gave something else where a text was due")
