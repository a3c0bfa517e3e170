# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What another process hands over, however it ends."""

from __future__ import annotations

import os
import signal

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.child_process import ChildProcess, Send

pytestmark = pytest.mark.filterwarnings("ignore:.*multi-threaded:DeprecationWarning")  # the test's own process is


def test_what_was_handed_over_before_the_end_is_there() -> None:
    def work(send: Send) -> None:
        send("chat", {"verdict": "whole"})
        os.kill(os.getpid(), signal.SIGKILL)

    with ChildProcess(work) as runs:
        assert dict(runs.results()) == {"chat": {"verdict": "whole"}}
    assert runs.killed_by == "SIGKILL"


def test_a_signal_is_for_the_runs() -> None:
    def work(send: Send) -> None:
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
        send("chat", {})
        send(signal.Signals(signal.sigwait([signal.SIGTERM])).name, {})

    before = signal.getsignal(signal.SIGTERM)
    with ChildProcess(work) as runs:
        results = runs.results()
        assert next(results) == ("chat", {})
        os.kill(os.getpid(), signal.SIGTERM)
        assert next(results) == ("SIGTERM", {})
    assert runs.killed_by is None
    assert signal.getsignal(signal.SIGTERM) is before


def test_more_than_a_pipe_holds_keeps_nobody_waiting() -> None:
    def work(send: Send) -> None:
        send("chat", {"members": ["app@127.0.0.1"] * 100_000})

    with ChildProcess(work) as runs:
        pass  # nobody reads
    assert runs.killed_by is None


def test_what_is_wrong_here_ends_the_runs_too() -> None:
    def work(_send: Send) -> None:
        signal.pause()

    runs = ChildProcess(work)
    try:
        with runs:
            raise OSError
    except OSError:
        assert runs.killed_by == "SIGTERM"
