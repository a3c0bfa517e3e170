# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the absence timers survive the conversion to and from the state file."""

from __future__ import annotations

import json

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.absence import MissingMember, PollHistory
from ansible_collections.selfheal.cluster.plugins.module_utils._state.clock import ClockReading
from ansible_collections.selfheal.cluster.plugins.module_utils._state.schema import State, decode_state, encode_state

NOW = ClockReading("boot", 100.0, 1e9)


def encode_first_absence(counted):
    return encode_state(State(polls=PollHistory(counted, 100.0, missing={"a": MissingMember(counted, 100.0)})), NOW)


def seconds_absent(content):
    polls = decode_state(content, NOW).polls
    return polls.counted - polls.missing["a"].counted_from


@pytest.mark.parametrize("counted", [1.2344, 1.2346, 0.1 + 0.2])
def test_first_absence_is_read_back_as_zero_seconds(counted):
    assert seconds_absent(encode_first_absence(counted)) == 0


def test_absence_in_a_state_with_a_rounded_total_is_not_negative():
    stored = json.loads(encode_first_absence(1.2344))
    stored["looks"]["counted"] = 1.234
    assert seconds_absent(json.dumps(stored).encode()) == 0
