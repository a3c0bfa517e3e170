# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller of an ordinary soak: a loop or a series of scheduled runs, in the controller's network namespace."""

import asyncio
import logging
import multiprocessing
import os
import signal
import subprocess
import time
import traceback
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial
from multiprocessing import forkserver
from multiprocessing.process import BaseProcess
from pathlib import Path
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import SCHEDULE_VARIABLE
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop import run_loop
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop_observer import (
    current_observer,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.timing import parse_loop_timing
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.ansible.background import descendants_of
from tests.soak.network import CONTROLLER, enter
from tests.soak.ordinary.journal import Journal
from tests.soak.ordinary.recorder import Recorder
from tests.soak.ordinary.replicas import Replicas
from tests.soak.ordinary.settings import Settings
from tests.soak.ordinary.sources import with_static_list
from tests.soak.ordinary.webhook import prepare_playbook

RUN_GAP = 3.0
"""Seconds between two scheduled runs, in place of a minute."""
_MAX_ROUNDS, _LOCK_TIMEOUT = 5, 30.0
"""The defaults of the module ``membership``."""
_GRACE_PERIOD = 30.0
"""Seconds between SIGTERM and SIGKILL, as in Kubernetes."""


class Controller:
    def __init__(self, settings: Settings, journal: Journal, memory: Path, log: Path) -> None:
        self._journal, self._is_wanted = journal, settings.has_controller
        self._arguments = settings, journal, str(memory), log
        self._process: BaseProcess | None = None
        # The libraries are loaded once, while the nodes boot, and not in every run.
        library = "kubernetes" if settings.source == "kubernetes" else "dns.resolver"
        forkserver.set_forkserver_preload([__name__, library])
        forkserver.ensure_running()

    @property
    def has_crashed(self) -> bool:
        return self._process is not None and not self._process.is_alive()

    def start(self, options: Mapping[str, Any]) -> None:
        if not self._is_wanted:
            self._journal.write("controller", running=True)  # the pollers always run
            return
        self._process = multiprocessing.get_context("forkserver").Process(target=_run, args=(options, *self._arguments))
        self._process.start()

    async def stop(self, kill: bool = False) -> None:
        if not self._is_wanted:
            return
        process, self._process = self._process, None
        assert process
        assert process.pid
        self._journal.write("controller", running=False)
        for pid in [process.pid, *descendants_of(process.pid)] if kill else ():  # Ansible's workers leave the group
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        deadline = time.monotonic() + (0 if kill else _GRACE_PERIOD)
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL if kill else signal.SIGTERM)
            while process.is_alive() and time.monotonic() < deadline:
                await asyncio.sleep(0.1)
            os.killpg(process.pid, signal.SIGKILL)
        process.kill()  # it may not have made its process group yet
        process.join()
        self._journal.write("controller", running=False)  # it may have started in the meantime


async def converge_by_hand(options: Mapping[str, Any], checkout: Path, journal: Journal, memory: Path) -> None:
    """Run from the user's checkout, and write each result to the journal as an entry of the kind ``hand``.

    If the schedule still lists a member of a table, a second run names that member, as the first one advises.
    """
    own = {**options, "config": {**options["config"], "directory": str(checkout)}}
    process = multiprocessing.get_context("forkserver").Process(target=_run_by_hand, args=(own, journal, str(memory)))
    process.start()
    await asyncio.to_thread(process.join)
    assert process.exitcode == 0


def _run_by_hand(options: Mapping[str, Any], journal: Journal, memory: str) -> None:
    enter(CONTROLLER)

    def run(**more: object) -> Mapping[str, Any]:
        topology = parse_topology({**with_static_list(options), **more})
        state = open_state(topology, memory, _LOCK_TIMEOUT, converges=True)
        result = converge(topology, False, _MAX_ROUNDS, False, state).values
        journal.write("hand", result=result)
        return result

    result = run()
    if result["table"] and any("still lists the member" in one["detail"] for one in result["refusal_causes"]):
        run(remove=result["removable"])


def _run(options: Mapping[str, Any], settings: Settings, journal: Journal, memory: str, log: Path) -> None:
    os.setpgid(0, 0)
    enter(CONTROLLER)
    os.environ[SCHEDULE_VARIABLE] = "1"
    logging.basicConfig(filename=log, level=logging.DEBUG, format="%(asctime)s %(process)d %(message)s")
    logging.getLogger(run_loop.__module__.rsplit(".", 2)[0]).propagate = True  # the debug log of module_utils
    topology, recorder = parse_topology(with_static_list(options)), Recorder(journal)
    journal.write("controller", running=True)
    if settings.hook:
        _run_playbook(options, settings, journal, memory, log)
        return
    if settings.controller == "scheduled":
        _run_on_schedule(options, memory, recorder)
        return
    if settings.loops == 1:
        _run_loop(topology, settings, memory, recorder, id)
        return
    signal.signal(signal.SIGCONT, lambda *_signal: recorder.excuse_round())
    Replicas(partial(_run_loop, topology, settings, "kubernetes://default", recorder), journal).run()


def _run_loop(topology: Topology, settings: Settings, memory: str, recorder: Recorder, watch_lock: Callable) -> None:
    timing = parse_loop_timing(topology.source, {"duration": "1d", "interval": str(settings.interval), "watch": "auto"})
    current_observer.set(recorder)
    state = open_state(topology, memory, _LOCK_TIMEOUT, converges=True, loops=True)
    watch_lock(state.lock)
    try:
        run_loop(topology, _MAX_ROUNDS, False, timing, lambda _event: None, state)
    except RoundError:
        logging.exception("the loop ended")


def _run_on_schedule(options: Mapping[str, Any], memory: str, recorder: Recorder) -> None:
    """Fork a process for each run, so that the runs share only the state directory."""
    signals: list[int] = []
    signal.signal(signal.SIGTERM, lambda number, _frame: signals.append(number))
    while not signals:
        if not (child := os.fork()):
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
            try:
                _run_once(parse_topology(with_static_list(options)), memory, recorder)
            except BaseException:
                traceback.print_exc()
                os._exit(1)
            os._exit(0)
        if os.waitpid(child, 0)[1] or signals:
            return
        time.sleep(RUN_GAP)


def _run_once(topology: Topology, memory: str, recorder: Recorder) -> None:
    state = open_state(topology, memory, _LOCK_TIMEOUT, converges=True)
    with suppress(RoundError):
        recorder.record_run(lambda: converge(topology, False, _MAX_ROUNDS, False, state))


def _run_playbook(options: Mapping[str, Any], settings: Settings, journal: Journal, memory: str, log: Path) -> None:
    signals: list[int] = []
    signal.signal(signal.SIGTERM, lambda number, _frame: signals.append(number))
    with log.open("ab") as output:
        while not signals:
            command, environment = prepare_playbook(with_static_list(options), settings, Path(memory), journal.path)
            subprocess.call(command, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
            if settings.has_loop or signals:
                return
            time.sleep(RUN_GAP)
