# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A test for Ctrl-C that arrives while Ansible is still preparing a module."""

import os
import signal
import subprocess
from multiprocessing import get_context
from multiprocessing.connection import Connection

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._runner import interruption

pytestmark = pytest.mark.filterwarnings("ignore:.*multi-threaded:DeprecationWarning")  # pytest itself has threads


def _work(sending: Connection) -> None:
    """Act as an Ansible worker in its own session, which gets the signal before it starts the module."""
    os.setsid()
    with interruption.stop_module_on_interrupt():
        os.kill(os.getpid(), signal.SIGTERM)
        sending.send(subprocess.run(["sleep", "60"], check=False).returncode)


def test_module_process_started_after_an_interruption_is_terminated(monkeypatch: pytest.MonkeyPatch) -> None:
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
