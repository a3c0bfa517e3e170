# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The planner, for tests that have no stored state."""

from collections.abc import Sequence
from dataclasses import replace

from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import AbsenceEvidence, Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Verdict
from ansible_collections.selfheal.cluster.plugins.module_utils._planner import plan as planner
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.gates import NO_STORED_STATE, ChangeBlockers
from ansible_collections.selfheal.cluster.plugins.module_utils._results.nodes import build_records
from ansible_collections.selfheal.cluster.plugins.module_utils._results.verdict import find_verdicts
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.base import Rules


def plan(
    discovery: Discovery,
    observation: Observation,
    policy: Policy,
    rules: Rules,
    earlier: Sequence[Discovery] = (),
    recently_pruned: frozenset[str] = frozenset(),
    absence: AbsenceEvidence | None = None,
    *,
    gates: ChangeBlockers = NO_STORED_STATE,
    guests: frozenset[str] = frozenset(),
    written: frozenset[str] = frozenset(),
) -> Plan:
    """Plan for a cluster whose members, except ``guests``, were all listed at some time.

    :param written: the members that a written list has had. Only a generated source has listed the others.
    """
    members = observation.members
    absence = replace(absence or AbsenceEvidence(), once_listed=members - guests, only_generated=members - written)
    facts = planner.StoredFacts(gates, absence, recently_pruned)
    return planner.plan(discovery, observation, policy, rules, facts, earlier)


def verdicts_of(discovery: Discovery | None, observation: Observation, planned: Plan | None) -> tuple[Verdict, ...]:
    records = build_records(discovery, observation, planned) if discovery else {}
    return find_verdicts(records.values(), discovery, observation, planned)
