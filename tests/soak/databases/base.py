# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The soak of a database that the collection only reads and restarts. It compares our words with the servers.

After each step, while a client appends rows:

1. No acknowledged row is lost.
2. The verdict is ``whole`` only if a write commits, and the servers' own answers show no weakness. If a member of a
   ``whole`` cluster then crashes, writes must resume without help.
3. Writes go on after the stop of a member that may stop, and after ``rolling``, whether or not that run fails.
   Each server that ``rolling`` restarts runs again.
4. ``rolling`` reports ``done`` only for members that have restarted, and that use the configured settings.
5. After the step ``repair``, the verdict becomes ``whole``, and ``rolling`` must succeed.
"""

import random
import shutil
import threading
from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any, ClassVar

from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError

from tests.harness.rolling import Writer, column
from tests.harness.shipped_programs import Shipped
from tests.harness.waiting import wait_until
from tests.soak.network import run_ip
from tests.soak.soak import Violation

SIZE = 3
_COMMON_STEPS = {"stop": 5, "crash": 3, "start": 2, "rolling": 3}
_RESUME_TIMEOUT = 90
"""Seconds in which writes must resume after a failover."""


class DatabaseSoak(ABC):
    """A step is a method and the number of a server, such as ``stop 2``."""

    package = ""
    faults: ClassVar[dict[str, int]]
    """The system's own steps, with their weights."""
    settings: Any
    servers: Sequence[Any]
    gate: Shipped

    def __init__(self, seed: int) -> None:
        self.seed = seed
        self.stack = ExitStack()
        self.client_pause = threading.Lock()
        self.counts: Counter[str] = Counter()
        self.is_repaired = True
        self.verdict = ""

    @abstractmethod
    def create_cluster(self) -> None:
        """Set ``servers`` and ``gate``."""

    @abstractmethod
    def write(self, index: int, number: int) -> None: ...

    @abstractmethod
    def read_rows(self) -> set[int]: ...

    @abstractmethod
    def find_weakness(self) -> str:
        """Return why the cluster is weaker than its size suggests, according to SQL, or an empty string."""

    @abstractmethod
    def undo_faults(self) -> None: ...

    @abstractmethod
    def start_server(self, server: Any) -> None: ...

    @abstractmethod
    def restart_in_rolling(self, server: Any) -> None: ...

    def choose_rolling_options(self, number: int) -> Sequence[str]:
        return ()

    def find_stale_settings(self, server: Any) -> str:
        return ""

    def kill_server(self, server: Any) -> None:
        server.kill()

    @classmethod
    def generate_steps(cls, seed: int, count: int) -> list[str]:
        choices, weights, steps = random.Random(seed), {**_COMMON_STEPS, **cls.faults}, []
        while len(steps) < count:
            kinds = choices.choices(list(weights), list(weights.values()), k=choices.randint(2, 5))
            steps += [*(f"{kind} {choices.randint(1, SIZE)}" for kind in kinds), "repair 1"]
        return steps[:count]

    @classmethod
    def parse_steps(cls, text: str) -> list[str]:
        known = {f"{kind} {n}" for kind in (*_COMMON_STEPS, *cls.faults, "repair") for n in range(1, SIZE + 1)}
        steps = [" ".join(one.split()) for one in text.split(";") if one.strip()]
        if unknown := set(steps) - known:
            raise ValueError(f"{min(unknown)!r} is not a step such as 'stop 2'")
        return steps

    def prepare(self, home: Path, logs: Path, log: Callable[[str], None]) -> DatabaseSoak:
        self.home, self.logs, self.log = home / "db", logs, log
        self.home.mkdir()
        return self

    def start(self) -> None:
        run_ip(["link set lo up"])
        self.create_cluster()
        self.writer = self.stack.enter_context(Writer(SIZE, self._write_unless_paused, 0.2))
        self._await_whole()

    def perform(self, step: str) -> None:
        kind, number = step.split()
        try:
            self.is_repaired &= kind in ("rolling", "start")
            getattr(self, f"step_{kind}")(self.servers[int(number) - 1])
            self.counts["steps"] += 1
            self._check_verdict()
        finally:
            for log in self.home.glob("*.log"):
                shutil.copy(log, self.logs)

    def finish(self) -> None:
        self.perform("repair 1")

    def summary(self) -> str:
        counts = {**self.counts, "rows": len(self.writer.acknowledged)}
        return ", ".join(f"{count} {what}" for what, count in counts.items())

    @property
    def running(self) -> list[Any]:
        return [one for one in self.servers if one.process.runs]

    def commits(self, timeout: float) -> bool:
        before = len(self.writer.acknowledged) + 1  # one write may be under way
        try:
            wait_until(lambda: len(self.writer.acknowledged) > before, timeout, "a write", exact=True)
        except AssertionError, TimeoutError:
            return False
        return True

    def step_stop(self, server: Any) -> None:
        """Stop this server if it may stop, as a user's play would."""
        if server not in self.running or not self.commits(10):
            return
        result = self.gate.maintain(server.name, wait_timeout=10)
        self.log(f"maintenance: {result.get('msg', 'may stop')}")
        self.counts["refused stops" if "msg" in result else "stops"] += 1
        if "msg" not in result:
            server.process.stop()
            self._require_writes(f"{server.name} may stop")
        self._forget_maintenance()

    def step_crash(self, server: Any) -> None:
        if self.verdict == "whole":
            self.kill_server(server)
            self.counts["crashes"] += 1
            self._require_writes(f"the cluster was whole before {server.name} crashed")

    def step_start(self, server: Any) -> None:
        if server not in self.running:
            self.start_server(server)

    def step_rolling(self, server: Any) -> None:
        if not self.commits(10):
            return
        options = self.choose_rolling_options(self.servers.index(server) + 1)
        limit = f"rolling_wait_timeout={180 if self.is_repaired else 30}"
        before = self.running
        run, order = self.gate.roll(self.home, self.restart_in_rolling, "-e", limit, *options)
        outcomes, restarted = column(run.output, "OUTCOME"), column(run.output, "RESTARTED")
        self.log(f"rolling {options}: exit {run.code}, {order}, {outcomes}")
        self.counts["failed rolling runs" if run.code else "rolling runs"] += 1
        if run.code and self.is_repaired:
            raise Violation(f"rolling failed on a healthy cluster:\n{run.output[-3000:]}")
        self._require_writes("rolling has ended")
        if ended := [one.name for one in before if one not in self.running]:
            raise Violation(f"rolling restarted {ended[0]}, which could not start again")
        for one in (one for one in self.servers if outcomes[one.name] == "done"):
            if restarted[one.name] == "no" or self.find_stale_settings(one):
                raise Violation(f"{one.name} is done, but: {self.find_stale_settings(one) or 'it has not restarted'}")
        self._forget_maintenance()

    def step_repair(self, _server: Any) -> None:
        self.undo_faults()
        self._await_whole()
        self.is_repaired = True

    def _write_unless_paused(self, index: int, number: int) -> None:
        with self.client_pause:
            self.write(index, number)

    def _forget_maintenance(self) -> None:
        for state in list(self.home.rglob("state.json")):
            state.unlink()

    def _require_writes(self, claim: str) -> None:
        if not self.commits(_RESUME_TIMEOUT):
            raise Violation(f"{claim}, but no write has committed for {_RESUME_TIMEOUT} s")

    def _read_verdict(self) -> str:
        try:
            result = self.gate.check()
        except RoundError as error:
            self.log(f"no verdict: {error}")
            return "failed"
        self.log(f"{result['verdict']}: {result['warnings']}")
        return str(result["verdict"])

    def _await_whole(self) -> None:
        wait_until(lambda: self._read_verdict() == "whole", 120, "the verdict whole for a healthy cluster", exact=True)

    def _check_verdict(self) -> None:
        self.verdict = self._read_verdict()
        if self.verdict == "whole":
            self.counts["whole"] += 1
            self._require_writes("the cluster is whole")
            if weakness := self.find_weakness():
                raise Violation(f"the cluster is whole, but {weakness}")
        if self.commits(5):
            acknowledged = set(self.writer.acknowledged)
            if lost := acknowledged - self.read_rows():
                raise Violation(f"{len(lost)} of {len(acknowledged)} acknowledged rows are lost")
