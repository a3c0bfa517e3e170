# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which doubts refuse a step, and what accepts them."""

import json
import shlex

from ansible_collections.selfheal.cluster.plugins.module_utils._rules.doubts import (
    Doubt,
    describe_doubts,
    refuse_doubts,
    why_removal_would_lose_data,
)

DOUBTS = [
    Doubt("no room", ("memory:[::1]:6379",)),
    Doubt("unread", ("users:a", "users:b")),
    Doubt("unread", ("users:a",)),
]


def test_refusal_has_each_cause_and_each_entry_once_unless_it_is_accepted():
    refusal = refuse_doubts([Doubt("accepted", ("slots:1",)), *DOUBTS], ["slots:*", "users:b"])
    assert refusal.cause.startswith("no room. unread. To accept that risk, add memory:[::1]:6379, users:a to policy")
    assert (refusal.code, refusal.doubted) == ("data", ("memory:[::1]:6379", "users:a"))


def test_printed_variable_keeps_the_policy_and_accepts_all_doubts():
    advice, _, variables = describe_doubts(DOUBTS, ["slots:1"]).partition(" -e ")
    accepted = json.loads(*shlex.split(variables))["converge_policy_override"]["accept_loss"]
    assert " to policy.accept_loss, or run once, for this topology only" in advice
    assert (accepted[0], refuse_doubts(DOUBTS, accepted), describe_doubts(DOUBTS, accepted)) == ("slots:1", None, "")


def test_removal_is_refused_for_the_data_that_is_not_accepted():
    refusal = why_removal_would_lose_data(["logs", "mail"], ["logs"], "Copy it")
    assert (refusal.code, refusal.doubted, "logs" in refusal.cause) == ("last_copy", ("mail",), False)
    assert "if it runs. Copy it. To accept" in refusal.cause
    assert "if it runs. To accept" in why_removal_would_lose_data(["mail"], []).cause
    assert why_removal_would_lose_data(["logs"], ["logs"]) is None
