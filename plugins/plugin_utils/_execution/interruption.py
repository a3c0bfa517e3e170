# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ctrl-C and SIGTERM end the runs of a play, and the play goes on to its table, its page and its task files.

Ansible's own handler ends the play in the moment of the signal: its workers are told, and nobody waits for what they
return. So another handler is put before it, in Ansible's main process. It asks the runs to end, and has the process end
by the signal once the play is over. A second signal is Ansible's, and so is any while no run is under way.
"""

from __future__ import annotations

import atexit
import os
import shutil
import signal
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from multiprocessing import get_context
from typing import Any

from ansible import constants as C


class _Play:
    """What the main process and the workers that it forks have in common."""

    def __init__(self) -> None:
        context = get_context("fork")
        self.runs = context.Value("i", 0)
        self.is_over = context.RawValue("b", 0)


_play: _Play | None = None


def let_runs_end_first() -> None:
    """Put the handler before Ansible's, once; for Ansible's main process, before it forks the workers."""
    global _play
    if _play or threading.current_thread() is not threading.main_thread():
        return
    _play = _Play()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, partial(_handle, _play, signal.getsignal(number)))


def is_over() -> bool:
    """Whether the runs were asked to end."""
    return bool(_play and _play.is_over.value)


@contextmanager
def run_under_way() -> Iterator[None]:
    """Around a run, in its worker."""
    if not _play:
        yield
        return
    with _play.runs.get_lock():
        _play.runs.value += 1
    try:
        yield
    finally:
        with _play.runs.get_lock():
            _play.runs.value -= 1


def _handle(play: _Play, ansibles: Any, number: int, _frame: Any) -> None:
    # Without its lock, which a worker may hold.
    if play.is_over.value or not play.runs.get_obj().value:
        signal.signal(number, ansibles)
        os.kill(os.getpid(), number)
        return
    play.is_over.value = 1
    atexit.register(_end_by, number)


def _end_by(number: int) -> None:
    """Whoever started this process is told that it was interrupted, as if nothing had handled the signal."""
    sys.stdout.flush()
    sys.stderr.flush()
    # Ansible would do so after this
    shutil.rmtree(C.DEFAULT_LOCAL_TMP, ignore_errors=True)
    signal.signal(number, signal.SIG_DFL)
    os.kill(os.getpid(), number)
