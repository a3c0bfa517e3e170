# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ctrl-C while Ansible still prepares a module: it comes too early for the module, and must end it all the same."""

from __future__ import annotations

import os
import signal
import subprocess
from multiprocessing import get_context
from multiprocessing.connection import Connection

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution import interruption

pytestmark = pytest.mark.filterwarnings("ignore:.*multi-threaded:DeprecationWarning")  # the test's own process is


def _work(sending: Connection) -> None:
    """As one of Ansible's workers, in a session of its own."""
    os.setsid()
    with interruption.supervising_module():
        os.kill(os.getpid(), signal.SIGTERM)
        sending.send(subprocess.run(["sleep", "60"], check=False).returncode)


def test_a_module_that_starts_after_the_signal_is_ended_too(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(interruption, "is_interrupted", lambda: True)
    fork = get_context("fork")
    receiving, sending = fork.Pipe(duplex=False)
    worker = fork.Process(target=_work, args=(sending,))
    worker.start()
    try:
        assert receiving.poll(30)
        assert receiving.recv() == -signal.SIGTERM
    finally:
        worker.kill()
        worker.join()
