# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run in a separate process, which can kill itself in a given phase.

The process reads a line of JSON, prints ``ready``, and starts the run when it gets another line::

    {"topology": {…}, "kill": ["prune", 0.02]}      # SIGKILL 0.02 s after the phase "prune" begins
"""

import json
import os
import signal
import subprocess
import sys
import threading
import time
from contextlib import contextmanager
from typing import Any

from tests.harness.paths import COLLECTIONS, ROOT
from tests.harness.pipes import pipe


class Controller:
    def __init__(self, topology: dict[str, Any], kill: tuple[str, float] | None = None) -> None:
        self._process = subprocess.Popen(
            [sys.executable, "-m", "tests.faults.controller"],
            cwd=ROOT,
            env={**os.environ, "PYTHONPATH": str(COLLECTIONS)},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        self.began = self.ended = 0.0
        """When the run began and ended, on the monotonic clock that all processes share. 0 if it was killed."""
        self._write({"topology": topology, "kill": kill})
        assert pipe(self._process.stdout).readline() == "ready\n"

    def go(self) -> None:
        pipe(self._process.stdin).write("go\n")
        pipe(self._process.stdin).flush()

    def result(self) -> dict[str, Any] | None:
        """Wait for the run, and return its result, or None if it was killed."""
        output, _errors = self._process.communicate(timeout=120)
        if self._process.returncode == -signal.SIGKILL:
            return None
        assert self._process.returncode == 0
        result: dict[str, Any]
        self.began, self.ended, result = json.loads(output)
        return result

    def stop(self) -> None:
        self._process.kill()
        self._process.wait()

    def _write(self, request: dict[str, Any]) -> None:
        pipe(self._process.stdin).write(json.dumps(request) + "\n")
        pipe(self._process.stdin).flush()


def _main() -> None:
    from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
    from ansible_collections.selfheal.cluster.plugins.module_utils._results.phases import Phases

    from tests.harness.erlang.clusters import run_once

    request = json.loads(sys.stdin.readline())
    if request["kill"]:
        kill_in_phase(Phases, *request["kill"])
    topology = parse_topology(request["topology"])
    print("ready", flush=True)
    sys.stdin.readline()
    began = time.monotonic()
    result = run_once(topology)
    json.dump((began, time.monotonic(), result), sys.stdout)


def kill_in_phase(phases_class: Any, phase: str, after: float, number: int = signal.SIGKILL) -> None:
    """Patch the class ``Phases`` so that this process gets a signal ``after`` seconds into the phase."""
    timed, timer = phases_class.measure, threading.Timer(after, os.kill, (os.getpid(), number))

    @contextmanager
    def timed_with_kill(self: Any, name: str) -> Any:
        if name == phase and timer.ident is None:
            timer.start()
        with timed(self, name):
            yield

    phases_class.measure = timed_with_kill


if __name__ == "__main__":
    _main()
