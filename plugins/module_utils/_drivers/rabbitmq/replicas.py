# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the calls that restore the replicas of a member that lost its disk, and parses their replies. No I/O.

scripts/remove_replicas.erl explains why the replicas are removed before the member joins, and added afterwards.
"""

from __future__ import annotations

from typing import Any, Iterable, Optional

from ..._erldist.calls import RemoteCall
from ..._erldist.terms import Atom
from .cluster_queries import boolean
from .generated_scripts import ADD_REPLICAS, CLEAR_PENDING_REPLICAS, REMOVE_REPLICAS
from .script_parts import atoms, refused, script_call


def remove_replicas_call(node: str, members: Iterable[str], store: str) -> RemoteCall:
    """Build the call in which a member removes the replicas of a node that lost its disk, and records them as pending.

    With Khepri, this also ends the node's membership.

    :param members: see :func:`join_call`.
    :param store: where the cluster keeps its members.
    """
    return script_call(REMOVE_REPLICAS, node=Atom(node), members=atoms(members), store=Atom(store))


def remove_replicas_problem(answer: Any) -> Optional[str]:
    """Return why the node must not join yet, or None."""
    if answer == "ok":
        return None
    if isinstance(answer, tuple) and answer[:1] == ("copies_left",):
        return f"{answer[1]} quorum queues do not give up the copy that it lost now"
    if answer == "no_leader":
        return "nothing was done: a quorum queue that had a copy on it has no leader now"
    if answer == "not_alone":
        return "nothing was done: by now it lists other members"
    return refused(answer)


def add_replicas_call(node: str, members: Iterable[str], grow: bool) -> RemoteCall:
    """Build the call in which a member adds replicas on the node.

    :param members: see :func:`join_call`.
    :param grow: add a replica of every quorum queue and stream, not only of those that the node had.
    """
    return script_call(ADD_REPLICAS, node=Atom(node), members=atoms(members), grow=boolean(grow))


def clear_pending_replicas_call(node: str, members: Iterable[str]) -> RemoteCall:
    """Build the call in which a member discards the pending replicas of a forgotten node.

    :param members: see :func:`join_call`.
    """
    return script_call(CLEAR_PENDING_REPLICAS, node=Atom(node), members=atoms(members))
