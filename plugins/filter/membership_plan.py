# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter ``membership_plan``, which exposes the planner to playbooks with their own connect and prune tasks."""

# Ansible loads all filters together, and an older Python could not parse "lazy import".
__lazy_modules__ = [
    "ansible_collections.selfheal.cluster.plugins.module_utils._planner.gates",
    "ansible_collections.selfheal.cluster.plugins.module_utils._planner.plan",
    "ansible_collections.selfheal.cluster.plugins.module_utils._results.discovery_data",
    "ansible_collections.selfheal.cluster.plugins.module_utils._rules.declared",
]

from collections.abc import Mapping
from dataclasses import fields
from typing import Any

from ansible.errors import AnsibleFilterError

from ..module_utils._config.policy_options import (
    POLICY_SPEC,
    check_protect_patterns,
    check_scope_patterns,
    parse_policy,
)
from ..module_utils._config.unused_options import find_unused_in_policy, refuse_unused
from ..module_utils._model.errors import ClusterError
from ..module_utils._model.nodes import FAILED, Discovery
from ..module_utils._model.observation import Observation, Unreachable, View
from ..module_utils._model.options import DriverOptions
from ..module_utils._model.plan import KEEP, Plan
from ..module_utils._model.policy import Policy
from ..module_utils._planner.gates import NO_STORED_STATE
from ..module_utils._planner.plan import StoredFacts, plan
from ..module_utils._results.discovery_data import discovery_from_result
from ..module_utils._results.islands import find_islands
from ..module_utils._rules.declared import UserDeclaredClusterBehaviour, rules_from_facts_option
from ..plugin_utils._inventory.source_options import PluginError, validate_options


def membership_plan(
    desired: Any,
    views: Any = None,
    unreachable: Any = None,
    policy: Any = None,
    facts: Any = None,
    node_basename: str | None = None,
    include_not_ready: bool = False,
    authoritative: bool = True,
    confirmed: Any = 1,
    topology: str = "default",
    down: Any = None,
    holds: Any = None,
) -> dict[str, Any]:
    """Return the connects, prunes and refusals that would reconcile a cluster. See membership_plan.yml."""
    try:
        discovery = discovery_from_result(desired, authoritative)
        config = {"node_basename": node_basename, "include_not_ready": include_not_ready}
        checked_policy = parse_policy(
            validate_options(topology, POLICY_SPEC, _require_mapping("policy", policy)), config, discovery.is_generated
        )
        # The caller's nodes may have names of any form, such as URLs.
        if not any("/" in name for name in discovery.names):
            check_protect_patterns(checked_policy.protect)
            check_scope_patterns(checked_policy.scope)
        refuse_unused(find_unused_in_policy(vars(checked_policy), "the filter membership_plan", DriverOptions()))
        if discovery.status == FAILED:
            raise ValueError(f"cannot plan from a failed discovery: {'; '.join(discovery.reasons)}")
        observation = _build_observation(
            _parse_names_by_member("views", views),
            _parse_names_by_member("down", down),
            _parse_names_by_member("holds", holds),
            _require_mapping("unreachable", unreachable),
        )
        spec = {fact.name: {"type": "bool", "default": False} for fact in fields(UserDeclaredClusterBehaviour)}
        declared = validate_options(topology, spec, _require_mapping("facts", facts))
        rules = rules_from_facts_option(UserDeclaredClusterBehaviour(**declared))
        earlier = _simulate_earlier_polls(discovery, checked_policy, confirmed)
        return _plan_as_dict(
            plan(discovery, observation, checked_policy, rules, StoredFacts(NO_STORED_STATE), earlier), observation
        )
    except ClusterError as error:
        problem = f"topology {topology!r}: {error}"
    except (PluginError, ValueError) as error:
        problem = str(error)
    raise AnsibleFilterError(f"selfheal.cluster.membership_plan: {problem}")


def _build_observation(
    views: Mapping[str, frozenset[str]],
    down: Mapping[str, frozenset[str]],
    holds: Mapping[str, frozenset[str]],
    unreachable: Mapping[str, Any],
) -> Observation:
    for argument, by_observer in (("down", down), ("holds", holds)):
        if by_observer.keys() - views.keys():
            raise ValueError(
                f"the argument {argument} has an entry for node {min(by_observer.keys() - views.keys())!r}, which is "
                "not in views. Add the node to the argument views, or remove the entry"
            )
    return Observation(
        {
            observer: View(
                observer,
                (peers | down.get(observer, frozenset())) - {observer},
                down=down.get(observer, frozenset()) - {observer},
                holds=holds.get(observer, frozenset()),
            )
            for observer, peers in views.items()
        },
        {str(name): Unreachable(str(reason)) for name, reason in unreachable.items()},
    )


def _parse_names_by_member(argument: str, value: Any) -> dict[str, frozenset[str]]:
    """Validate an argument that maps each member to a list of node names, and return the lists as sets."""
    by_observer = _require_mapping(argument, value)
    for observer, names in by_observer.items():
        if not isinstance(names, (list, tuple)) or not all(isinstance(name, str) for name in names):
            raise ValueError(f"{argument}[{observer!r}] is not a list of names")
    return {str(observer): frozenset(names) for observer, names in by_observer.items()}


def _simulate_earlier_polls(discovery: Discovery, policy: Policy, confirmed: Any) -> tuple[Discovery, ...]:
    """Return copies of the current discovery that stand in for earlier polls of the source.

    The planner removes a member only after several polls agree that the member is gone.

    :param confirmed: the number of polls that agreed, or True for as many as the policy requires.
    """
    count = (policy.confirmations if confirmed else 1) if isinstance(confirmed, bool) else confirmed
    if not isinstance(count, int) or count < 1:
        raise ValueError(
            f"the argument confirmed must be true, false or the number of discoveries that agreed, not {confirmed!r}"
        )
    return (discovery,) * min(count - 1, policy.confirmations)


def _require_mapping(argument: str, value: Any) -> Mapping[str, Any]:
    if value is None:
        return {}
    if not isinstance(value, Mapping):
        raise ValueError(f"{argument} is not a dictionary")
    return value


def _plan_as_dict(planned: Plan, observation: Observation) -> dict[str, Any]:
    def action_dicts(*keys: str, of: Any) -> list[dict[str, Any]]:
        return [{**{key: getattr(action, key) for key in keys}, "reason": action.reason.value} for action in of]

    return {
        "connect": action_dicts("observer", "node", "reason", "detail", of=planned.connects),
        "prune": action_dicts("observer", "node", "reason", "detail", of=planned.prunes),
        "keep": action_dicts("node", "reason", "detail", of=planned.actions_of_kind(KEEP)),
        "refused": [
            {"node": action.node, "action": action.refused, "reason": action.reason.value, "detail": action.detail}
            for action in planned.refusals
        ],
        "islands": [list(island) for island in find_islands(observation, planned)],
        "converged": planned.converged,
    }


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"membership_plan": membership_plan}
