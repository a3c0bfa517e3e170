# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Masking secrets in result data."""

from __future__ import annotations

from ansible_collections.selfheal.cluster.plugins.module_utils._io.secrets import mask


def test_secret_is_masked_in_nested_strings() -> None:
    data = {"reasons": ["no hunter2 here"], "views": {"a@h": ("hunter2", "b@h")}}
    assert mask(data, {"hunter2"}) == {"reasons": ["no ******** here"], "views": {"a@h": ["********", "b@h"]}}


def test_secret_that_contains_another_secret_is_masked_completely() -> None:
    assert mask("key abc-def", ["abc", "abc-def"]) == "key ********"


def test_booleans_numbers_and_none_are_not_masked() -> None:
    data = {"changed": True, "rounds": 3, "verdict": None}
    assert mask(data, {"True", "3", "None", ""}) == data
