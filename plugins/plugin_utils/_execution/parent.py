# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ending the work of this process together with its parent, or when the parent was interrupted."""

from __future__ import annotations

import os
import signal
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.interruption import is_over
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.signal_masked_thread import SignalMaskedThread

_EVERY = 1.0


class _Signal:
    """``came_too_early``: it was sent before there was a process of a module that it could end."""

    came_too_early = False


_signal = _Signal()


@contextmanager
def ending_with_parent(has_runs_apart: bool = False) -> Iterator[None]:
    """Send this process SIGTERM when its parent is gone, or asks the runs to end.

    Ansible's workers have sessions of their own: if the terminal is closed or Ansible is killed, they stay. A loop in
    one would continue for days, unnoticed and next to the loop that is started later.

    :param has_runs_apart: whether they are in another process, which sees by itself that nobody waits for it. Then this
        one ends at once where its parent is gone: it would wait for ever for somebody to take the results.
    """
    parent = os.getppid()
    over = threading.Event()

    def look() -> None:
        was_sent = False
        while not over.wait(_EVERY):
            if has_runs_apart and os.getppid() != parent:
                os._exit(1)
            if (os.getppid() != parent or is_over()) and (_signal.came_too_early or not was_sent):
                was_sent, _signal.came_too_early = True, False
                os.kill(os.getpid(), signal.SIGTERM)

    thread = SignalMaskedThread(target=look)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()
        if has_runs_apart and os.getppid() != parent:
            os._exit(1)


def _has_children() -> bool:
    if sys.platform == "darwin":
        return True  # it cannot be asked
    try:
        os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)
    except ChildProcessError:
        return False
    return True


@contextmanager
def module_ending_alone() -> Iterator[None]:
    """Around a module in a process of its own: where the runs were asked to end, SIGTERM ends the module, and this
    worker returns its result.

    Ansible's handler ends the worker too. Then Ansible ends the play, and the results of all hosts are lost.
    """
    ansibles = signal.getsignal(signal.SIGTERM)

    def end(number: int, _frame: Any) -> None:
        if is_over() and not _has_children():
            _signal.came_too_early = True
        elif is_over():
            # This worker is in the group of its children.
            signal.signal(number, signal.SIG_IGN)
            os.killpg(0, number)
            signal.signal(number, ansibles)
        else:
            signal.signal(number, ansibles)
            os.kill(os.getpid(), number)

    signal.signal(signal.SIGTERM, end)
    try:
        yield
    finally:
        signal.signal(signal.SIGTERM, ansibles)
