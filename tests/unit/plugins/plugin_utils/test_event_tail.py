# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for following an events file and formatting its events for the terminal."""

import json
import os
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._runner.event_tail import EventTailer, format_event

from tests.harness.waiting import wait_until

EVENT = {
    "topology": "chat",
    "time": "2026-11-22T14:03:07Z",
    "event": "joined",
    "node": "app@10.0.0.3",
    "reason": "the node is now in the largest island",
    "observer": "app@10.0.0.1",
}


def line(**changes):
    return json.dumps({**EVENT, **changes}).encode()


def test_event_is_formatted_as_one_line() -> None:
    assert format_event(line()) == "chat 14:03:07 joined app@10.0.0.3: the node is now in the largest island"
    assert (
        format_event(line(event="recovered", node=None))
        == "chat 14:03:07 recovered: the node is now in the largest island"
    )


def test_control_characters_in_an_event_are_replaced() -> None:
    assert format_event(line(reason="\x1b[2J\rgone\n\u202e")) == "chat 14:03:07 joined app@10.0.0.3: ?[2J?gone??"


@pytest.mark.parametrize("other", [b"", b"{", b"[]", b"{}", line(time=7), line(event=None)[:-3], b"[" * 100_000])
def test_line_that_is_not_an_event_is_skipped(other) -> None:
    assert format_event(other) is None


def test_appended_events_are_shown_once_and_only_when_complete(tmp_path: Path) -> None:
    reason = "x" * 30_000  # so that it takes more than one read
    file = tmp_path / "events"
    file.write_bytes(line(node="before") + b"\n")
    lines: list[str] = []
    with EventTailer(file, lines.append), file.open("ab") as appended:
        for number in range(50):
            appended.write(line(node=str(number), reason=reason) + b"\n")
        appended.write(line(node="half")[:40])
        appended.flush()
        assert appended.tell() > 1 << 20
    assert lines == [format_event(line(node=str(number), reason=reason)) for number in range(50)]


@pytest.mark.parametrize("rotate", ["away", "in place"])
def test_events_file_is_still_tailed_after_rotation(tmp_path: Path, rotate) -> None:
    file = tmp_path / "events"
    lines: list[str] = []

    def append(*nodes) -> None:
        with file.open("ab") as appended:
            appended.write(b"".join(line(node=node) + b"\n" for node in nodes))
        wait_until(lambda: lines[-1:] == [format_event(line(node=nodes[-1]))], 30, f"{nodes} after {lines}")

    with EventTailer(file, lines.append):
        append("1", "2", "3")
        if rotate == "away":
            file.rename(tmp_path / "events.1")
        else:
            os.truncate(file, 0)
        append("4")
        append("5")
    assert lines == [format_event(line(node=number)) for number in "12345"]


@pytest.mark.timeout(60)
def test_tailing_the_events_file_does_not_block_if_it_is_a_fifo(tmp_path: Path) -> None:
    pipe = tmp_path / "pipe"
    with EventTailer(pipe, pytest.fail):
        os.mkfifo(pipe)
    with pytest.raises(OSError, match="seek"):
        EventTailer(pipe, pytest.fail)
