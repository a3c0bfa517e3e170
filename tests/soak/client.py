# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The client that appends elements through every server during a soak, and the check of what the cluster has kept."""

import itertools
import threading
import time
from collections.abc import Iterable, Sequence
from contextlib import suppress

from tests.soak.server import Server
from tests.soak.systems.base import System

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
                while not stop.wait(self._system.write_interval):
                    value = f"{server.name}-{next(self._numbers)}"
                    write(value)
                    self.acknowledged.append(value)
            time.sleep(_RECONNECT_INTERVAL)


def lists_problem(acknowledged: Sequence[str], lists: Iterable[Sequence[str]]) -> str:
    """Return how the stored lists contradict the acknowledged appends, or ``""``.

    Each acknowledged element must be stored once, after those that its writer had appended to the same list before.
    An append that was not acknowledged may have taken effect at any time, or never.
    """
    positions = {element: position for position, element in enumerate(acknowledged)}
    found: set[str] = set()
    for elements in lists:
        latest: dict[str, str] = {}
        for element in filter(positions.__contains__, elements):
            writer = element.rpartition("-")[0]
            if element in found:
                return f"the acknowledged element {element} is stored twice"
            if positions[element] < positions[latest.get(writer, element)]:
                return f"the acknowledged element {element} is stored after {latest[writer]}, which was appended later"
            found.add(element)
            latest[writer] = element
    lost = [element for element in acknowledged if element not in found]
    return f"{len(lost)} acknowledged elements are lost, such as {lost[0]}" if lost else ""
