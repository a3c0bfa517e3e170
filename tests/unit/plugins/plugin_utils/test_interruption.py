# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for which signals stop the runs and which reach Ansible's own handler."""

import atexit
import os
import signal
from collections.abc import Iterator

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._runner import interruption as _interruption
from ansible_collections.selfheal.cluster.plugins.plugin_utils._runner.interruption import (
    _track_active_run,
    install_signal_handler,
    is_interrupted,
)


@pytest.fixture
def ansible_signals(monkeypatch: pytest.MonkeyPatch) -> Iterator[list[int]]:
    """Install our handler, and yield the list of signals that reach Ansible's handler."""
    got: list[int] = []
    both = (signal.SIGINT, signal.SIGTERM)
    before = {number: signal.signal(number, lambda number, _frame: got.append(number)) for number in both}
    monkeypatch.setattr(_interruption, "_play", None)
    monkeypatch.setattr(atexit, "register", lambda *_arguments: None)
    try:
        install_signal_handler()
        install_signal_handler()
        yield got
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


def test_signal_is_passed_to_ansible_if_no_run_is_active(ansible_signals: list[int]) -> None:
    with _track_active_run(lambda: None):
        pass
    os.kill(os.getpid(), signal.SIGINT)
    assert (ansible_signals, is_interrupted()) == ([signal.SIGINT], False)


def test_first_signal_interrupts_active_runs_and_the_second_is_passed_to_ansible(ansible_signals: list[int]) -> None:
    with _track_active_run(lambda: None):
        os.kill(os.getpid(), signal.SIGINT)
        assert (ansible_signals, is_interrupted()) == ([], True)
        os.kill(os.getpid(), signal.SIGTERM)
        assert ansible_signals == [signal.SIGTERM]
