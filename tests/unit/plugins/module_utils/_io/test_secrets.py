# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Masking secrets in result data."""

import pytest
from ansible.module_utils.secrets import register_secret
from ansible_collections.selfheal.cluster.plugins.module_utils._io.programs import sanitize_program_message
from ansible_collections.selfheal.cluster.plugins.module_utils._io.secrets import mask
from ansible_collections.selfheal.cluster.plugins.module_utils._io.text import summarize_output


def test_secret_is_masked_in_nested_strings() -> None:
    data = {"reasons": ["no hunter2 here"], "views": {"a@h": ("hunter2", "b@h")}}
    assert mask(data, {"hunter2"}) == {"reasons": ["no ******** here"], "views": {"a@h": ["********", "b@h"]}}


def test_secret_that_contains_another_secret_is_masked_completely() -> None:
    assert mask("key abc-def", ["abc", "abc-def"]) == "key ********"


def test_booleans_numbers_and_none_are_not_masked() -> None:
    data = {"changed": True, "rounds": 3, "verdict": None}
    assert mask(data, {"True", "3", "None", ""}) == data


def test_secret_that_ansible_tracks_is_masked_in_messages_and_names_stay_usable() -> None:
    register_secret("rabbit")
    event = {"node": "rabbit@mq1", "reason": "the user rabbit is unknown"}
    assert mask(event, ()) == {"node": "rabbit@mq1", "reason": "the user ******** is unknown"}


@pytest.mark.parametrize("padding", [0, 190, 390])
def test_secret_that_ansible_tracks_is_masked_before_the_output_of_a_program_is_reformatted_or_cut(
    padding: int,
) -> None:
    secret = register_secret("open  sesame\nand salt")
    text = f"{'.' * padding} {secret}"
    shown = sanitize_program_message(text), summarize_output(text.encode())
    assert "open" not in str(shown)


def test_output_with_a_long_traceback_is_summarized_by_the_last_exception() -> None:
    frames = "Traceback (most recent call last):\n" + '  File "x.py", line 1, in f\n    login("hunter2")\n' * 500
    text = f"Starting\n{frames}KeyError: 1\n\nDuring handling of the above exception:\n\n{frames}OSError: no route\n"
    assert sanitize_program_message(text) == summarize_output(text.encode()) == "OSError: no route"
