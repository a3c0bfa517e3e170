# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``remove``: finds the members that a person has named, and explains why any of them is still there."""

from collections.abc import Callable, Iterator, Mapping, Set
from dataclasses import replace

from .._model.member_table import MemberDetails
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._model.plan import PRUNE, Plan
from .._model.policy import Policy
from .._model.reasons import Reason
from .candidates import OVERRIDABLE_REFUSALS

_DRAIN_FIRST = (
    "Take it out of the source first, and keep it running until it has been removed. For a pod, see 'Scale down a "
    "StatefulSet' in docs/docsite/rst/kubernetes.rst"
)


def find_members(given: str, observation: Observation, known: Mapping[str, str]) -> list[str]:
    """Return the members that have this ID or, if there are none, this name.

    :param known: maps member IDs to their names in the source.
    """
    details = observation.member_table.details if observation.member_table else {}
    members = sorted(observation.members)

    def other_names(name: str) -> tuple[str | None, ...]:
        display_name = details.get(name, MemberDetails()).display_name
        return observation.name_in_source(name, known), display_name, *observation.member_aliases(name)

    return (
        [name for name in members if observation.member_key(name) == given]
        or [name for name in members if name == given]
        or [name for name in members if given in other_names(name)]
    )


def find_members_of_pod(
    given: str, discovery: Discovery, observation: Observation, pods: Mapping[str, str]
) -> list[str]:
    """Return the members that ran in this pod. A former member comes before the one that now has the pod's name.

    :param pods: maps members (see ``member_key``) to their pods, as ``namespace/name``.
    """
    ran_in = {name: pods.get(observation.member_key(name), "") for name in sorted(observation.members)}
    found = [name for name, pod in ran_in.items() if pod and given in (pod, pod.partition("/")[2])]
    return [name for name in found if name not in discovery.names] or found


def explain_kept_members(
    keys: Set[str], discovery: Discovery, observation: Observation, plan: Plan, is_prediction: bool
) -> Iterator[str]:
    """Yield the reason for each of these members (see ``member_key``) that is still in the cluster.

    :param is_prediction: whether the plan's removals, and those that only wait for them, count as done.
    """
    actions = {action.node: action for action in plan.actions}
    for name in sorted(one for one in observation.members if observation.member_key(one) in keys):
        action = actions.get(name)
        if name in discovery.names:
            yield f"{name} stays, because the source lists it. {_DRAIN_FIRST}"
        elif not action or (is_prediction and (action.kind == PRUNE or action.reason == Reason.CHANGING)):
            continue
        elif action.kind == PRUNE:
            yield f"the removal of {name} has not finished. Run again"
        else:
            advice = ". Repeat this run once that change has ended" if action.reason == Reason.CHANGING else ""
            yield f"{name} stays ({action.reason}): {action.detail}{advice}"


def find_removable_members(
    planned: Plan, observation: Observation, policy: Policy, plan_with: Callable[[Policy], Plan]
) -> list[str]:
    """Return the ID or name of each guest and refused member that a run would remove if ``remove`` named them all."""
    refused = {one.node for one in planned.refusals if one.refused == PRUNE and one.reason in OVERRIDABLE_REFUSALS}
    refused.update(one.node for one in planned.actions if one.reason == Reason.GUEST)
    if not refused or policy.remove is not None:
        return []
    named = plan_with(replace(policy, confirmations=1, remove=tuple(map(observation.member_key, refused))))
    # A member that waits for a refused step would not leave, or would leave out of order if it alone were named.
    waits = (Reason.CHANGING,) if named.connects or named.prunes else ()
    leaving = {one.node for one in named.actions if one.kind == PRUNE or one.reason in waits}
    return [observation.member_key(name) for name in sorted(refused & leaving)]


def describe_bad_name(given: str, members: list[str], observation: Observation) -> str | None:
    """Return an error message unless exactly one member matches the name."""
    if len(members) > 1:
        keys = ", ".join(map(observation.member_key, members))
        return f"{given!r} matches {len(members)} members. Name one of: {keys}"
    return None if members else f"{given!r} is not a member, and neither the source nor the history shows that name"
