# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The client that writes to every server during a soak, and records the writes that were acknowledged."""

from __future__ import annotations

import itertools
import threading
import time
from contextlib import suppress

from tests.soak.server import Server
from tests.soak.systems.base import System

_WRITE_INTERVAL = 0.3
_RECONNECT_INTERVAL = 1.0


class Client:
    def __init__(self, system: System) -> None:
        self.acknowledged: list[str] = []
        self._system = system
        self._numbers = itertools.count()
        self._stops: dict[str, threading.Event] = {}

    def write_to(self, servers: list[Server]) -> None:
        """Write to exactly these servers from now on, each in a thread of its own."""
        for name in self._stops.keys() - {server.name for server in servers}:
            self._stops.pop(name).set()
        for server in servers:
            if server.name not in self._stops:
                self._stops[server.name] = stop = threading.Event()
                threading.Thread(target=self._keep_writing, args=(server, stop), daemon=True).start()

    def _keep_writing(self, server: Server, stop: threading.Event) -> None:
        while not stop.is_set():
            # Whatever the error is, the write was not acknowledged.
            with suppress(Exception), self._system.writer(server) as write:
                while not stop.wait(_WRITE_INTERVAL):
                    value = f"{server.name}-{next(self._numbers)}"
                    write(value)
                    self.acknowledged.append(value)
            time.sleep(_RECONNECT_INTERVAL)
