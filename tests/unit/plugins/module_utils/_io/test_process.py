# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests what happens to a command's processes when the process that started it ends."""

import asyncio
import os
import signal
import subprocess
import sys
from pathlib import Path

from ansible_collections.selfheal.cluster.plugins.module_utils._io import process

from tests.harness.ansible.background import is_alive
from tests.harness.waiting import wait_until

RUN = f"import asyncio, sys, {process.__name__} as process; asyncio.run(process.run('test', sys.argv[1:], 600))"


def test_command_and_its_children_end_when_the_run_is_killed(tmp_path: Path) -> None:
    file = tmp_path / "pids"
    # More output than a pipe holds makes the command wait until the run has finished starting it.
    code = f"head -c 1000000 /dev/zero; sleep 600 & echo $$ $! >{file}.new; mv {file}.new {file}; wait"
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    with subprocess.Popen([sys.executable, "-c", RUN, "sh", "-c", code], env=environment) as run:
        try:
            wait_until(file.exists, 60, "the command to start")
            pids = [int(pid) for pid in file.read_text().split()]
            assert all(map(is_alive, pids))
        finally:
            run.kill()
    wait_until(lambda: not any(map(is_alive, pids)), 30, "the command to end")


def test_daemon_that_a_finished_command_started_keeps_running() -> None:
    pid = int(asyncio.run(process.run("test", ["sh", "-c", "sleep 600 >/dev/null 2>&1 & echo $!"], 60)))
    assert is_alive(pid)
    os.kill(pid, signal.SIGKILL)
