# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs two loops on one state, and keeps killing or freezing one of them, half of the time with the lock."""

import os
import random
import select
import signal
import time
import traceback
from collections.abc import Callable
from typing import Any

from tests.soak.ordinary.journal import Journal

type Loop = Callable[[Callable[[Any], None]], None]
"""Runs a loop, and first passes its lock to the argument."""


class Replicas:
    def __init__(self, loop: Loop, journal: Journal) -> None:
        self._loop, self._journal = loop, journal
        self._pids: list[int] = []
        self._holders, self._announce = os.pipe()

    def run(self) -> None:
        """Run until SIGTERM, which the loops get too, or until a loop ends by itself."""
        self._pids = [self._start(), self._start()]
        signal.signal(signal.SIGTERM, self._stop)
        while not os.waitpid(-1, os.WNOHANG)[0]:
            time.sleep(random.uniform(3, 10))
            holder = self._await_holder() if random.random() < 0.5 else None
            pid, kills = holder or random.choice(self._pids), random.random() < 0.5
            os.kill(pid, signal.SIGKILL if kills else signal.SIGSTOP)
            self._journal.write(
                "replica", what=f"loops {'killed' if kills else 'frozen'}{' with the lock' * bool(holder)}"
            )
            # A lease is stalled after 15 s, invalid for its holder after 30 s, and free after 45 s.
            time.sleep(random.choice((2, 8) if kills else (3, 20, 35, 50)))
            if kills:
                self._pids.remove(pid)
                os.waitpid(pid, 0)
                self._pids.append(self._start())
            else:
                os.kill(pid, signal.SIGCONT)

    def _await_holder(self) -> int | None:
        while select.select([self._holders], [], [], 0)[0]:
            os.read(self._holders, 4096)
        return int(os.read(self._holders, 8)) if select.select([self._holders], [], [], 20)[0] else None

    def _watch_lock(self, lock: Any) -> None:
        acquire = lock.acquire

        async def acquire_and_announce(timeout: float) -> str | None:
            if not (holder := await acquire(timeout)):
                os.write(self._announce, b"%8d" % os.getpid())
            return holder

        lock.acquire = acquire_and_announce

    def _start(self) -> int:
        if pid := os.fork():
            return pid
        try:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
            os.environ["SELFHEAL_CLUSTER_POD_NAME"] = f"loop-{os.getpid()}"
            self._loop(self._watch_lock)
        except BaseException:
            traceback.print_exc()
        os._exit(0)

    def _stop(self, *_signal: object) -> None:
        os.killpg(0, signal.SIGCONT)
        for pid in self._pids:
            os.waitpid(pid, 0)
        os._exit(0)
