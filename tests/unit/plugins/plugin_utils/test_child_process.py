# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the child process that sends results to its parent."""

import os
import signal

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._runner.child_process import ChildProcess, Send

pytestmark = pytest.mark.filterwarnings("ignore:.*multi-threaded:DeprecationWarning")  # pytest itself has threads


def test_results_sent_before_the_child_process_is_killed_are_kept() -> None:
    def work(send: Send) -> None:
        send("chat", {"verdict": "whole"})
        os.kill(os.getpid(), signal.SIGKILL)

    with ChildProcess(work) as runs:
        assert dict(runs.iter_results()) == {"chat": {"verdict": "whole"}}
    assert runs.killed_by == "SIGKILL"


def test_signal_to_the_parent_is_forwarded_to_the_child() -> None:
    def work(send: Send) -> None:
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
        send("chat", {})
        send(signal.Signals(signal.sigwait([signal.SIGTERM])).name, {})

    before = signal.getsignal(signal.SIGTERM)
    with ChildProcess(work) as runs:
        results = runs.iter_results()
        assert next(results) == ("chat", {})
        os.kill(os.getpid(), signal.SIGTERM)
        assert next(results) == ("SIGTERM", {})
    assert runs.killed_by is None
    assert signal.getsignal(signal.SIGTERM) is before


def test_child_process_exits_even_if_its_results_are_never_read() -> None:
    def work(send: Send) -> None:
        send("chat", {"members": ["app@127.0.0.1"] * 100_000})

    with ChildProcess(work) as runs:
        pass  # the results are never read
    assert runs.killed_by is None


def test_error_in_the_parent_terminates_the_child() -> None:
    def work(_send: Send) -> None:
        signal.pause()

    runs = ChildProcess(work)
    try:
        with runs:
            raise OSError
    except OSError:
        assert runs.killed_by == "SIGTERM"
