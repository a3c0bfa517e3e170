# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import json
import os
import resource
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._results.events_file import EventsFile

from tests.harness.messages import mentions

pytestmark = pytest.mark.timeout(60)


@contextmanager
def file_size_limit(size: int) -> Generator[None]:
    """Limit the size of files, to simulate a disk that fills up."""
    soft, hard = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (size, hard))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, (soft, hard))


def test_partly_written_event_does_not_corrupt_later_events(tmp_path: Path) -> None:
    file = tmp_path / "events"
    events = EventsFile("chat", str(file), lambda event: event)
    events.append({"event": "first"})
    with file_size_limit(file.stat().st_size + 10):
        events.append({"event": "cut off"})
        events.append({"event": "not at all"})
    assert len(events.findings) == 1
    assert mentions(events.findings[0].cause, "not be written", "events_file: ")
    events.append({"event": "second"})
    events.append({"event": "third"})
    first, _cut_off, *others = file.read_text(encoding="utf-8").splitlines()
    assert [json.loads(line)["event"] for line in (first, *others)] == ["first", "second", "third"]


def test_fifo_without_a_reader_does_not_block(tmp_path: Path) -> None:
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    with pytest.raises(OptionError, match="events_file: '.*pipe': No such device or address"):
        EventsFile("chat", str(pipe), lambda event: event)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    events = EventsFile("chat", str(pipe), lambda event: event)
    events.append({"event": "joined"})
    assert json.loads(os.read(reader, 1000)) == {"topology": "chat", "event": "joined"}
    os.close(reader)
    events.append({"event": "left"})
    (message,) = (one.cause for one in events.findings)
    assert mentions(message, "events_file: ", "No such device")
