# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The calls by which a node joins, and what their answers say (pure).

A node that joins deletes what it had. Until 3.13 its RabbitMQ has to be stopped for it, and is started again.
"""

from __future__ import annotations

from typing import Any, Iterable, Optional

from ..._erldist.calls import RemoteCall
from ..._erldist.terms import Atom
from .cluster_queries import boolean
from .generated_scripts import FORGET_EMPTIED, JOIN
from .script_parts import atoms, refused, script_call


def join_call(member: str, members: Iterable[str], listed: bool, seconds: float) -> RemoteCall:
    """The call on the node that joins. It looks once more whether it has anything.

    :param members: all that run, of which none is asked for another change meanwhile.
    :param listed: whether the members still have it on their list, from before it lost what it had. Mnesia then has to
        forget it first.
    :param seconds: for the member to forget it.
    """
    return script_call(
        JOIN, seed=Atom(member), members=atoms(members), is_listed=boolean(listed), timeout=int(seconds * 1000)
    )


def forget_emptied_call(node: str, members: Iterable[str]) -> RemoteCall:
    """The call on a member that takes a node off Mnesia's list which lost its disk and runs alone since.

    :param members: see :func:`join_call`.
    """
    return script_call(FORGET_EMPTIED, node=Atom(node), members=atoms(members))


def join_problem(answer: Any) -> Optional[str]:
    """Why the node did not join, or None."""
    if answer == "ok" or answer == ("ok", "already_member"):
        return None
    if answer == "not_alone":
        return "nothing was done: by now it lists other members, or has data"
    return refused(answer)
