# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables that name removals or replace the policy for one run."""

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._topology.run_variables import (
    assign_names,
    parse_survey_answer,
)


def test_name_that_two_topologies_know_is_not_assigned():
    results = {"a": {"unknown_names": ["y"]}, "b": {"unknown_names": [], "members": ["x", "y"]}}
    assert assign_names(["y"], results) == {"b": ["y"]}
    with pytest.raises(ValueError, match="'x' is known in a.*b"):
        assign_names(["x"], results)
    with pytest.raises(ValueError, match="may belong to down"):
        assign_names(["y"], {**results, "down": {}})


@pytest.mark.parametrize(
    ("text", "parsed"),
    [
        ("['a@b', 'c']", ["a@b", "c"]),
        ("prune: true\nmax_prune: 2", {"prune": True, "max_prune": 2}),
        ("[fd00::1]:7000,1234", "[fd00::1]:7000,1234"),
        ("redis:7000", "redis:7000"),
    ],
)
def test_text_from_a_survey_is_parsed(text, parsed):
    assert parse_survey_answer(text) == parsed
