# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The directory through which a loop passes events to the playbook that runs its hook.

The playbook creates the file ``ready`` when it can take an event. The loop replaces that file with ``event``.
"""

import fcntl
import json
import os
import shutil
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

POLL_SECONDS = 0.02
PREFIX = "selfheal-hook-"


class Mailbox:
    """The loop's side. It holds a lock on the directory, by which the playbook sees that the loop is alive."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self._lock = os.open(directory, os.O_RDONLY)
        fcntl.flock(self._lock, fcntl.LOCK_EX)

    @property
    def is_taken(self) -> bool:
        return (self.directory / "taken").exists()

    @property
    def is_done(self) -> bool:
        return (self.directory / "ready").exists()

    def send(self, event: Mapping[str, Any]) -> None:
        (self.directory / "ready").unlink(missing_ok=True)
        (self.directory / "draft").write_text(json.dumps(event))
        (self.directory / "draft").replace(self.directory / "event")

    def close(self) -> None:
        os.close(self._lock)


def receive(directory: Path, is_first: bool) -> Any:
    """Report that the last event is finished, and wait for the next one. Return None if no further event will come."""
    if is_first:
        (directory / "extra.yml").unlink()  # Ansible has read it, and it may hold secrets
    (directory / "ready").touch()
    while not _is_closed(directory):
        with suppress(FileNotFoundError):
            return json.loads((directory / "event").replace(directory / "taken").read_text())
        time.sleep(POLL_SECONDS)
    return None


def remove_leftovers(parent: Path) -> None:
    """Remove this user's mailboxes whose loop and playbook were killed. A new mailbox may not be locked yet."""
    for directory in parent.glob(f"{PREFIX}*"):
        with suppress(OSError):
            status = directory.lstat()
            if status.st_uid == os.geteuid() and status.st_mtime < time.time() - 60 and _is_closed(directory):
                shutil.rmtree(directory)


def _is_closed(directory: Path) -> bool:
    lock = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    finally:
        os.close(lock)
    return True
