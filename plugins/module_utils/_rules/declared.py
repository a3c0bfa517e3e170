# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the membership rules for a system without a built-in driver, from the user's description of that system."""

from dataclasses import dataclass

from .base import Rules
from .links.exclusive import LeaveAndRejoinMeshRules
from .links.joins_alone import SingleNodeJoinRules
from .links.pairwise import ConnectEveryPairRules
from .links.transitive import AutoConnectMeshRules


@dataclass(frozen=True)
class UserDeclaredClusterBehaviour:
    """The user's description of how nodes join and leave a system that has no built-in driver.

    Each field is a key of the option ``facts``. See the documentation of the filter ``membership_plan``.
    """

    reversible: bool = False
    transitive: bool = False
    exclusive: bool = False
    prune_needs_answer: bool = False
    prune_spreads: bool = False
    joins_alone: bool = False
    comes_back: bool = False


def rules_from_facts_option(facts: UserDeclaredClusterBehaviour) -> Rules:
    """Build the rules for joining and leaving from the option ``facts``, in which the user describes the system.

    The fact ``exclusive`` is ignored unless ``transitive`` is also set, because no known system is only exclusive.
    """
    kind = _select_rules_class(facts)
    return kind(
        reversible=facts.reversible,
        leaves_itself=facts.prune_needs_answer,
        spreads=facts.prune_spreads,
        comes_back=facts.comes_back,
        by_link=frozenset(),
    )


def _select_rules_class(facts: UserDeclaredClusterBehaviour) -> type[Rules]:
    if facts.joins_alone:
        return SingleNodeJoinRules
    if not facts.transitive:
        return ConnectEveryPairRules
    return LeaveAndRejoinMeshRules if facts.exclusive else AutoConnectMeshRules
