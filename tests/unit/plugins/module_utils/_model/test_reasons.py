# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reasons and verdicts print as their values, and leave the core as plain strings."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason, Verdict
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    info_result,
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import PreviousRunEndState, RunRecord

from tests.harness.planner import plan

from .._planner.plans import AT_ONCE, EXCLUSIVE, discovered, mesh


def types_in(value: object) -> set[type]:
    """Return the types of all scalars in a nested value."""
    if isinstance(value, dict):
        return types_in([*value, *value.values()])
    if isinstance(value, (list, tuple)):
        return set().union(*map(types_in, value))
    return {type(value)}


PLAIN = {str, int, float, bool, type(None)}


def test_reason_and_verdict_enums_print_as_their_values() -> None:
    for member in (*Reason, *Verdict):
        printed = [str(member), f"{member}"]
        assert printed == [member.name.lower()] * 2 == [member.value] * 2
        assert types_in(printed) == {str}


@pytest.mark.parametrize("max_prune", ["0", "1"])
def test_results_events_and_stored_verdict_contain_plain_strings_instead_of_enums(max_prune: str) -> None:
    discovery, observation = discovered(1, 2, 4), mesh((1, 2, 3), (4,))
    planned = plan(discovery, observation, replace(AT_ONCE, max_prune=max_prune), EXCLUSIVE)
    record = RunRecord("chat", True, earlier=PreviousRunEndState(verdict="whole"))
    record.record_plan(discovery, observation, planned, EXCLUSIVE)
    assert membership_result(record)["events"]
    assert (
        types_in(
            [
                membership_result(record),
                info_result(record),
                record.baseline_for_next_run.verdict,
                record.applicable_verdicts,
            ]
        )
        <= PLAIN
    )
