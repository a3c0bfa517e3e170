# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects leaked threads, sockets and objects in the test process.

before = Held()
...
before.wait_until_released()
"""

import contextlib
import gc
import os
import threading
from collections import Counter

from tests.harness.waiting import wait_until

_RELEASE_TIMEOUT = 60
_TRACKED_MODULES = (
    "ansible_collections.selfheal.",
    "asyncio",
    "_asyncio",
    "socket",
    "_socket",
    "ssl",
    "_ssl",
    "threading",
)


class ResourceSnapshot:
    """A snapshot of the number of threads and sockets, to check later that neither has grown."""

    def __init__(self) -> None:
        gc.collect()
        self.threads = threading.active_count()
        self.sockets = sockets()

    def wait_until_released(self) -> None:
        """Wait until the thread and socket counts are at most those of the snapshot, or raise AssertionError."""
        self.await_threads()
        wait_until(self._sockets_released, _RELEASE_TIMEOUT, f"no more than {self.sockets} sockets", exact=True)

    def await_threads(self) -> None:
        wait_until(
            lambda: threading.active_count() <= self.threads, _RELEASE_TIMEOUT, f"{self.threads} threads", exact=True
        )

    def _sockets_released(self) -> bool:
        gc.collect()
        return sockets() <= self.sockets


def sockets(process: int | str = "self") -> int:
    """Return the number of sockets that a process has open."""
    count = 0
    for descriptor in os.listdir(f"/proc/{process}/fd"):
        with contextlib.suppress(OSError):  # the descriptor may be closed by now, like listdir's own
            count += os.readlink(f"/proc/{process}/fd/{descriptor}").startswith("socket:")
    return count


def objects() -> Counter[str]:
    """Count the live objects of each type from the collection, asyncio, socket, ssl and threading."""
    gc.collect()
    types = (type(one) for one in gc.get_objects())
    return Counter(
        f"{one.__module__}.{one.__qualname__}" for one in types if str(one.__module__).startswith(_TRACKED_MODULES)
    )
