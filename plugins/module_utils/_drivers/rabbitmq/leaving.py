# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The call by which a node is forgotten, and what its answer says (pure).

It is one script, which a member carries out to its end also if the run that sent it is killed.
"""

from __future__ import annotations

from typing import Any, Iterable, Optional, Sequence

from ..._erldist.calls import RemoteCall
from ..._erldist.terms import Atom
from .cluster_queries import at_risk_in, boolean
from .generated_scripts import FORGET
from .script_parts import atoms, atoms_in, refused, script_call

_IN_THE_WAY = {
    "copies_left": "{} quorum queues or streams do not give up their copy on it now",
    "critical": "{} of its queues or streams would have no quorum without it",
}


def forget_call(
    node: str, members: Iterable[str], store: str, runs: bool, accepted: Iterable[str], seconds: float
) -> RemoteCall:
    """The call on a member that takes the node's copies off, and then the node. One that runs serves no more clients
    first, and stops and deletes its data in the end; if something is in the way, it goes on as before.

    :param members: see :func:`join_call`.
    :param runs: whether it runs.
    :param accepted: the queues and streams that may be lost with it, as :func:`at_risk_in` names them.
    :param seconds: for each thing that is waited for.
    """
    return script_call(
        FORGET,
        node=Atom(node),
        members=atoms(members),
        store=Atom(store),
        is_running=boolean(runs),
        accepted_loss=[one.encode() for one in accepted],
        timeout=int(seconds * 1000),
    )


def lost_problem(lost: Sequence[str]) -> str:
    """
    :param lost: as :func:`at_risk_in` names them.
    """
    return f"by now these would be lost with it: {', '.join(lost[:3])}"


def forget_problem(answer: Any) -> Optional[str]:
    """Why the node was not forgotten, or None."""
    if answer == "ok" or "not_a_cluster_node" in atoms_in(answer):
        return None
    if answer == "runs":
        return "nothing was done: by now it runs"
    what, detail = answer if isinstance(answer, tuple) and len(answer) == 2 else (None, None)
    if what == "lost":
        return lost_problem(at_risk_in(detail))
    if what == "behind":
        return f"the other members do not have all of {at_risk_in(detail)[0]} yet"
    if what in _IN_THE_WAY:
        return _IN_THE_WAY[what].format(detail)
    return refused(answer)
