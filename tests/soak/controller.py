# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs of the collection during a soak, each in a process of its own in the controller's network namespace."""

import logging
import multiprocessing
import os
import signal
import time
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._results.phases import Phases

from tests.faults.controller import kill_in_phase
from tests.harness.ansible.background import stat_of
from tests.harness.erlang.clusters import run_once
from tests.harness.rolling import maintain_once
from tests.soak.network import CONTROLLER, enter
from tests.soak.steps import Step
from tests.soak.systems.base import Result

# Each run is forked from a process that has imported the collection, which saves most of its processor time.
_PROCESSES = multiprocessing.get_context("forkserver")
_PROCESSES.set_forkserver_preload([__name__, "tests.soak.__main__"])


class Run:
    """One run of ``membership``, which starts at once.

    :param step: says in which phase the run kills or freezes itself.
    :param clock_error: the seconds by which its clock is wrong.
    :param maintenance: makes it a run of the module ``maintenance``.
    """

    def __init__(
        self,
        topology: dict[str, Any],
        memory: str,
        log: Path,
        step: Step,
        clock_error: float,
        maintenance: MaintenanceRequest | None = None,
    ) -> None:
        self._results, sender = _PROCESSES.Pipe(duplex=False)
        arguments = topology, memory, log, step, clock_error, maintenance, sender
        self._process = _PROCESSES.Process(target=_run, args=arguments)
        self._process.start()
        sender.close()

    def freezes(self, timeout: float) -> bool:
        """Wait until the run has frozen itself. Return False if it ends or goes on instead."""
        deadline = time.monotonic() + timeout
        while time.monotonic() < deadline and not self._results.poll(0.05):
            if stat_of(self._process.pid)[:1] == ["T"]:
                return True
        return False

    def result(self, timeout: float) -> Result | None:
        """Return the result, or None if the run was killed. It is killed after ``timeout`` seconds."""
        deadline = time.monotonic() + timeout
        try:
            while self.freezes(deadline - time.monotonic()):
                os.kill(self._process.pid, signal.SIGCONT)
            return self._results.recv() if self._results.poll() else None
        except EOFError:
            self._process.join()
            assert self._process.exitcode == -signal.SIGKILL, "the controller crashed; its traceback is above"
            return None
        finally:
            self._process.kill()
            self._process.join()
            self._results.close()


def _run(
    topology: dict[str, Any],
    memory: str,
    log: Path,
    step: Step,
    clock_error: float,
    maintenance: MaintenanceRequest | None,
    to: Connection,
) -> None:
    enter(CONTROLLER)
    logging.basicConfig(filename=log, level=logging.DEBUG, format="%(asctime)s %(process)d %(message)s")
    if step.killed:
        kill_in_phase(Phases, *step.killed, signal.SIGSTOP if step.frozen else signal.SIGKILL)
    true_time = time.time
    time.time = lambda: true_time() + clock_error
    wanted = parse_topology(topology)
    to.send(maintain_once(wanted, memory, maintenance) if maintenance else run_once(wanted, memory=memory))
