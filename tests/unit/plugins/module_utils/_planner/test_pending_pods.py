# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A member of a table is not absent while its pod waits for an address."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import AbsenceEvidence, Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules

from tests.harness.planner import plan

from .plans import listing, table

POLICY = Policy(scope=("*",), confirmations=1, max_prune="100%", prune_live=True)
DEAD, PENDING = table("ab", dead="c"), {"pending_pods": frozenset({"ns/kv-2"})}


@pytest.mark.parametrize(
    ("found", "seen", "pods", "remove", "stays"),
    [
        pytest.param(PENDING, DEAD, {"c": "ns/kv-2"}, None, True, id="its pod"),
        pytest.param(PENDING, DEAD, {}, None, True, id="its pod is unknown"),
        pytest.param(PENDING, DEAD, {"c": "ns/kv-9"}, None, False, id="another pod"),
        pytest.param(PENDING, DEAD, {"c": ""}, None, False, id="it ran on a machine"),
        pytest.param(PENDING, DEAD, {}, ("c",), False, id="named"),
        pytest.param(PENDING, table("ab", dead="c", c={"lost": True}), {}, None, False, id="declared lost"),
        pytest.param(PENDING, table("abc"), {}, None, False, id="it runs elsewhere"),
        pytest.param({}, DEAD, {}, None, False, id="no pod waits"),
        pytest.param({"still_running": frozenset("c")}, DEAD, {}, None, True, id="a stable name"),
        pytest.param({"still_running": frozenset("c")}, DEAD, {}, ("c",), False, id="a stable name, named"),
    ],
)
def test_member_stays_if_a_pending_pod_may_have_its_data(found, seen, pods, remove, stays):
    absence, policy = AbsenceEvidence(pods=pods, clock=float), replace(POLICY, remove=remove)
    planned = plan(listing("ab").derive(**found), seen, policy, VotingRules(reversible=False), absence=absence)
    assert ("still_running" in [one.reason for one in planned.refusals]) == stays
