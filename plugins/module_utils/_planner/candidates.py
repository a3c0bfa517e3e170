# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the members that the source does not list. ``prune.py`` decides whether each may be pruned."""

from .._model.findings import Fact, Refusal
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._model.plan import KEEP, Action
from .._model.policy import Policy
from .._model.reasons import Reason
from .._rules.base import Rules, refuse_prune_for
from .protection import is_protected

OVERRIDABLE_REFUSALS = (
    Reason.CLAIMED,
    Reason.GUEST,
    Reason.MAX_PRUNE,
    Reason.NEVER_LISTED,
    Reason.NO_MEMORY,
    Reason.NOT_YET,
    Reason.PRUNE_LIVE,
    Reason.PRUNE_OFF,
    Reason.STILL_RUNNING,
    Reason.SUPERSEDED,
    Reason.TOO_FEW_DESIRED,
    Reason.UNPLACED,
)
"""The refusals that may not apply to a member which a person names for removal."""


def undesired_members(discovery: Discovery, observation: Observation) -> frozenset[str]:
    """Return the members that the source does not list but that are linked to a listed node.

    If the source lists no nodes, all members are returned. A link counts even if only one end reports it.
    """
    if not discovery.nodes:
        return observation.members
    lists, others = observation.peer_lists.items(), observation.members - discovery.names
    if not others:
        return others
    listed = frozenset().union(*(peers & others for name, peers in lists if name in discovery.names))
    return listed.union(name for name, peers in lists if name in others and not peers.isdisjoint(discovery.names))


def prune_candidates(discovery: Discovery, observation: Observation, policy: Policy) -> list[str]:
    """Return the members that the source does not list, except those that are exempt from pruning."""
    policy = policy.with_resolved_scope(discovery)
    return [name for name in undesired_members(discovery, observation) if not keep_if_exempt(name, observation, policy)]


def keep_if_exempt(name: str, observation: Observation, policy: Policy) -> Action | None:
    names = observation.member_aliases(name)
    if policy.scope and not policy.is_member_in_scope(*names):
        return keep(name, "planner.out_of_scope", patterns=", ".join(policy.scope))
    if any(is_protected(own, policy) for own in names):
        return keep(name, "planner.protected", patterns=", ".join(policy.protect))
    if observation.member_table and observation.member_table.is_self_managed:
        return keep(name, "planner.out_of_scope.self_managed")
    if name in observation.views and observation.views[name].stopping:
        return keep(name, "planner.terminating.unlisted")
    return None


def keep(name: str, template: str, **facts: Fact) -> Action:
    return refuse_prune_for(name, Refusal.from_template(template, **facts))._replace(kind=KEEP, refused=None)


def may_prune_running_members(policy: Policy, rules: Rules) -> bool:
    return rules.reversible if policy.prune_live is None else policy.prune_live
