# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers that wait for a condition instead of sleeping for a fixed time."""

import os
import time
from collections.abc import Callable

from tests.harness.clock import BUSY


def scaled(seconds: float) -> float:
    """Return the time limit on a busy machine for something that must happen within ``seconds`` on an idle one."""
    return seconds * BUSY


def wait_until(condition: Callable[[], bool], timeout: float, what: str, *, exact: bool = False) -> None:
    """Poll until ``condition`` returns True, or raise AssertionError after ``scaled(timeout)`` seconds.

    :param exact: do not scale, because the wait may run out, or must end before another timer has the same effect.
    """
    timeout = timeout if exact else scaled(timeout)
    deadline = time.monotonic() + timeout
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {timeout:g} s for {what}")
        time.sleep(0.05)


def wait_frozen(pid: int) -> None:
    """Wait until all threads of a child have stopped after SIGSTOP. Until then it may still respond."""
    os.waitid(os.P_PID, pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
