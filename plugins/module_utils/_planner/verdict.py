# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The verdict: one word for a topology, the same wherever it is shown (pure)."""

from __future__ import annotations

from typing import Optional

from .._model.nodes import FAILED, PARTIAL, READY, Discovery
from .._model.observation import Observation
from .._model.plan import Plan
from .._model.reasons import Reason, Verdict

_CHANGING = (Reason.AWAITING_START, Reason.CHANGING, Reason.UNKNOWN)
"""Reasons of refusals that end once a change under way has come to its end."""


def verdicts(
    discovery: Optional[Discovery], observation: Observation, plan: Optional[Plan], under_way: bool = False
) -> tuple[Verdict, ...]:
    """All verdicts that hold, in the order of ``Verdict``; empty if the run ended before it saw the cluster.

    :param plan: what is outstanding after the run; None if none was made.
    :param under_way: whether an action of the run is pending, or its outcome is unknown.
    """
    if discovery and discovery.status == FAILED:
        return (Verdict.DISCOVERY_FAILED,)
    if not discovery or not plan:
        return ()
    answered = bool(observation.views)
    holds = {
        Verdict.NO_NODE_ANSWERS: bool(observation.unreachable) and not answered,
        Verdict.EMPTY: not discovery.nodes,
        Verdict.PARTITIONED: answered and _is_partitioned(observation, plan),
        Verdict.NO_QUORUM: answered and _lacks_quorum(observation),
        Verdict.SPLIT: answered and _is_split(discovery, plan),
        Verdict.CHANGING: under_way or any(action.reason in _CHANGING for action in plan.refusals),
        Verdict.NOT_WHOLE: not plan.converged or _lacks(discovery, observation),
    }
    return tuple(word for word in Verdict if holds.get(word)) or (Verdict.WHOLE,)


def _is_partitioned(observation: Observation, plan: Plan) -> bool:
    """Whether members of one cluster disagree on who is in it: by their own report, or by their lists."""
    return any(table.partitions for table in observation.tables.values()) or any(
        action.reason == Reason.PARTITIONED for action in plan.refusals
    )


def _lacks_quorum(observation: Observation) -> bool:
    return observation.member_table is not None and not observation.member_table.agrees


def _is_split(discovery: Discovery, plan: Plan) -> bool:
    """Whether ready nodes are in more than one island. A node that is not ready may not have joined yet."""
    ready = frozenset(node.name for node in discovery.nodes if node.state == READY)
    return sum(1 for island in plan.islands if not ready.isdisjoint(island)) > 1


def _lacks(discovery: Discovery, observation: Observation) -> bool:
    """Whether some of the cluster is not known: nodes of the source, or a ready node without an answer."""
    return discovery.status == PARTIAL or any(
        node.state == READY and node.name in observation.unreachable for node in discovery.nodes
    )
