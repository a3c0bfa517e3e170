# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which signals are for the runs, and which for Ansible."""

from __future__ import annotations

import atexit
import os
import signal
from collections.abc import Iterator

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution import interruption as _interruption
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.interruption import (
    _active_run,
    install_handler,
    is_interrupted,
)


@pytest.fixture
def ansibles(monkeypatch: pytest.MonkeyPatch) -> Iterator[list[int]]:
    """The signals that Ansible's own handler got."""
    got: list[int] = []
    both = (signal.SIGINT, signal.SIGTERM)
    before = {number: signal.signal(number, lambda number, _frame: got.append(number)) for number in both}
    monkeypatch.setattr(_interruption, "_play", None)
    monkeypatch.setattr(atexit, "register", lambda *_arguments: None)
    try:
        install_handler()
        install_handler()
        yield got
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


def test_without_a_run_each_signal_is_ansibles(ansibles: list[int]) -> None:
    with _active_run(lambda: None):
        pass
    os.kill(os.getpid(), signal.SIGINT)
    assert (ansibles, is_interrupted()) == ([signal.SIGINT], False)


def test_the_first_signal_ends_the_runs_and_the_second_is_ansibles(ansibles: list[int]) -> None:
    with _active_run(lambda: None):
        os.kill(os.getpid(), signal.SIGINT)
        assert (ansibles, is_interrupted()) == ([], True)
        os.kill(os.getpid(), signal.SIGTERM)
        assert ansibles == [signal.SIGTERM]
