# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes Ctrl-C and SIGTERM stop only the reconciliation, so that the play still calls hooks and prints its report.

Ansible's own handler ends the play at once and discards the workers' results. Our handler, in Ansible's main process,
signals the runs to stop and raises the signal again when the playbook ends. A second signal goes straight to Ansible's
handler, as does a signal that arrives while no run is active.
"""

import atexit
import os
import shutil
import signal
import sys
import threading
from collections.abc import Callable, Generator
from contextlib import contextmanager
from functools import partial
from multiprocessing import get_context
from typing import Any

from ansible import constants as C

from .exit_report import print_exit_reports

_POLL_SECONDS = 1.0


class _SharedPlayState:
    """Memory that Ansible's main process shares with the workers that it forks."""

    def __init__(self) -> None:
        context = get_context("fork")
        self.main_process = os.getpid()
        self.active_runs = context.Value("i", 0)
        self.is_interrupted = context.RawValue("b", 0)


_play: _SharedPlayState | None = None


class SignalMaskedThread(threading.Thread):
    """A daemon thread in which all signals are blocked. Do not spawn processes from it: they inherit the blocked mask.

    The system delivers a signal to any thread that does not block it, and only the main thread runs Python's handlers.
    If another thread gets the signal while the main thread waits, the main thread is not woken: Ctrl-C would be lost.
    """

    def start(self) -> None:
        self.daemon = True
        before = signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        try:
            super().start()
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, before)


def install_signal_handler() -> None:
    """Install a signal handler that takes precedence over Ansible's.

    Call this function in Ansible's main process, before the workers fork.
    """
    global _play
    if _play or threading.current_thread() is not threading.main_thread():
        return
    _play = _SharedPlayState()
    atexit.register(print_exit_reports)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, partial(_handle_signal, _play, signal.getsignal(number)))


def is_interrupted() -> bool:
    return bool(_play and _play.is_interrupted.value)


@contextmanager
def forward_interrupts_to_runner() -> Generator[None]:
    """Forward Ctrl-C and SIGTERM from an Ansible worker to its child process, which runs the topologies.

    If Ansible's main process has exited, the worker exits too: it would otherwise block forever while sending its
    results. The child process stops when it sees that the worker is gone.
    """
    parent, was_sent = os.getppid(), False

    def exit_if_orphaned() -> None:
        if os.getppid() != parent:
            os._exit(1)

    def check_for_interrupt() -> None:
        nonlocal was_sent
        exit_if_orphaned()
        if is_interrupted() and not was_sent:
            was_sent = True
            os.kill(os.getpid(), signal.SIGTERM)

    try:
        with _track_active_run(check_for_interrupt):
            yield
    finally:
        exit_if_orphaned()


@contextmanager
def stop_module_on_interrupt() -> Generator[None]:
    """Stop the module that a worker is waiting for if the play is interrupted or Ansible has exited.

    Ansible workers run in their own sessions, so a looping module would otherwise keep running after the terminal
    closes. The worker itself is not stopped, because that would end the play and lose all results.
    """
    parent, was_sent, ansibles_handler = os.getppid(), False, signal.getsignal(signal.SIGTERM)

    def check_for_interrupt() -> None:
        nonlocal was_sent
        if (os.getppid() != parent or is_interrupted()) and not was_sent:
            was_sent = True
            os.kill(os.getpid(), signal.SIGTERM)

    def handle_worker_signal(number: int, _frame: Any) -> None:
        nonlocal was_sent
        if not is_interrupted():
            signal.signal(number, ansibles_handler)
            os.kill(os.getpid(), number)
        elif _has_children():
            signal.signal(number, signal.SIG_IGN)  # this worker is in the module's process group
            os.killpg(0, number)
            signal.signal(number, ansibles_handler)
        else:
            was_sent = False  # the module has not started yet, so the next poll tries again

    signal.signal(signal.SIGTERM, handle_worker_signal)
    try:
        with _track_active_run(check_for_interrupt):
            yield
    finally:
        signal.signal(signal.SIGTERM, ansibles_handler)


@contextmanager
def _track_active_run(poll: Callable[[], None]) -> Generator[None]:
    """Count a topology run as active inside the ``with`` block, and call the given function every second."""
    finished = threading.Event()

    def poll_until_finished() -> None:
        while not finished.wait(_POLL_SECONDS):
            poll()

    thread = SignalMaskedThread(target=poll_until_finished)
    thread.start()
    _adjust_active_run_count(1)
    try:
        yield
    finally:
        _adjust_active_run_count(-1)
        finished.set()
        thread.join()


def _adjust_active_run_count(change: int) -> None:
    if _play:
        with _play.active_runs.get_lock():
            _play.active_runs.value += change


def _has_children() -> bool:
    try:
        os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)
    except ChildProcessError:
        return False
    return True


def _handle_signal(play: _SharedPlayState, ansibles_handler: Any, number: int, _frame: Any) -> None:
    # The counter is read without its lock, which a worker may hold.
    if play.is_interrupted.value or not play.active_runs.get_obj().value:
        if number == signal.SIGTERM and os.getpid() == play.main_process:  # Ansible then exits without clean-up
            print_exit_reports()
        signal.signal(number, ansibles_handler)
        os.kill(os.getpid(), number)
        return
    play.is_interrupted.value = 1
    atexit.register(_exit_with_signal, number)


def _exit_with_signal(number: int) -> None:
    """Terminate this process with the signal, so that its parent sees that it was interrupted."""
    print_exit_reports()
    sys.stdout.flush()
    sys.stderr.flush()
    shutil.rmtree(C.DEFAULT_LOCAL_TMP, ignore_errors=True)  # Ansible's own clean-up would come too late
    signal.signal(number, signal.SIG_DFL)
    os.kill(os.getpid(), number)
