# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A shortened message has each command whole, or not at all."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.text import truncate
from hypothesis import given
from hypothesis import strategies as st


@pytest.mark.parametrize("before", ["the replica's link is down. To repair it, run ", "down: ", "repair it:\n", "use "])
@pytest.mark.parametrize(
    "command",
    [
        "`redis-cli -h 10.0.0.14 -p 6379 --cacert '/etc/a. b, c' CLUSTER FAILOVER TAKEOVER`",
        """ansible-playbook converge -e '{"accept_loss": ["slots:0-5460", "slots:7000"]}' --limit cache""",
        "rabbitmqctl forget_cluster_node rabbit@mq12",
    ],
)
def test_command_is_not_cut_at_any_length(before: str, command: str) -> None:
    text = f"{before}{command}. Then check the result of that command"
    for length in range(20, len(text)):
        short = truncate(text, length)
        assert command in short or before.startswith(short.rstrip(" …")), short


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("x" * 40, "x" * 40),
        ("x" * 41, "x" * 39 + "…"),
        ("the run failed: " + "x" * 40, "the run failed: " + "x" * 23 + "…"),
        ("the node has old keys. Run FLUSHALL, but only after a backup", "the node has old keys. …"),
    ],
)
def test_long_cause_is_kept_and_a_command_does_not_lose_its_condition(text: str, expected: str) -> None:
    assert truncate(text, 40) == expected


@given(st.text("a .,`'\n-"), st.integers(1, 20))
def test_result_is_a_start_of_the_text_within_the_limit(text: str, length: int) -> None:
    short = truncate(text, length)
    assert len(short) <= length
    assert text.lstrip().startswith(short.rstrip("…").strip())
