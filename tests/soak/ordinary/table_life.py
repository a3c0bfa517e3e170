# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ordinary events of a system with a member table. After each, its own tools must show a healthy cluster.

No remedy is applied, and every acknowledged write must be kept. One member at a time has a fault.
"""

import asyncio
import time
from collections.abc import Callable
from pathlib import Path

from tests.soak.client import Client, lists_problem
from tests.soak.ordinary.journal import CUT, FROZEN, STOPPED, UP, Entry
from tests.soak.ordinary.life import LONG, PATIENCE, Life
from tests.soak.ordinary.network import HOSTS
from tests.soak.ordinary.settings import Settings
from tests.soak.ordinary.sources import ABSENT, READY
from tests.soak.server import Server
from tests.soak.systems.base import System

_POLICY = {"absent_for": 3, "max_prune": "100%", "prune_live": True, "drain": True}
"""It lets the cluster shrink within seconds, and as often as a soak makes it shrink."""
_CHECK_INTERVAL = 2.0
_ROUNDS_OF_A_REMOVAL = 4
"""The polls that an absence takes, however short ``absent_for`` is."""


class TableLife(Life):
    def __init__(self, system: System, settings: Settings, disks: Path, logs: Path, log: Callable[[str], None]) -> None:
        super().__init__(settings, disks, logs, log)
        self._system, self._client = system, Client(system)
        self.can_resize = system.fewest_servers < system.most_servers
        self._hosts = iter(HOSTS)
        if settings.source == "project":  # only a schedule with a written list does not undo a removal
            self.options["strategy"] = "static"
        self._listed: list[Server] = []

    async def start_cluster(self) -> None:
        own = self._system.options()
        self.options.update(
            driver=self._system.driver,
            config={**self.listing.config, **own.get("config", {})},
            driver_config={key: value for key, value in own["driver_config"].items() if key != "timeout"},
            policy=dict(_POLICY),
        )
        servers = [self._create() for _number in range(self._system.fewest_servers)]
        await asyncio.to_thread(self._system.start_first, servers)
        for server in servers:
            self._list(server)
        self.start_controller()
        await self.next_round()
        await self._until_healthy()
        self._client.acknowledged += await asyncio.to_thread(self._system.create_data, servers[0])
        await self.settle()

    def record(self, entry: Entry) -> None:
        if entry["kind"] in ("round", "hand"):
            self._system.after_run(entry["result"], self._listed)

    async def settle(self) -> None:
        await self._until_healthy()
        self._client.write_to(self._listed)
        count = len(self._client.acknowledged)
        await self.require(lambda: len(self._client.acknowledged) > count, "an acknowledged write")
        acknowledged = list(self._client.acknowledged)
        await self._until_none(
            "lost writes", lambda: lists_problem(acknowledged, self._system.stored_lists(self._listed[0]))
        )
        self.counts["acknowledged elements"] = len(acknowledged)

    def member_addresses(self) -> set[str]:
        return {server.address for server in self._listed}

    async def rolling(self) -> None:
        """Restart each server in place with SIGTERM, once the cluster is healthy."""
        for server in self._listed:
            self._set_state(server, STOPPED)
            server.terminate()
            await self.wait_for(lambda one=server: not one.is_started, 60)
            server.kill()
            await self._boot(server)
            await self._until_healthy()

    async def crash(self, node: int, seconds: int) -> None:
        server = self._begin_fault(node, STOPPED)
        server.kill()
        await asyncio.sleep(seconds)
        await self._boot(server)

    async def freeze(self, node: int, seconds: int) -> None:
        server = self._begin_fault(node, FROZEN)
        server.freeze()
        await asyncio.sleep(seconds)
        server.thaw()
        self._set_state(server, UP)

    async def blip(self, node: int, seconds: int) -> None:
        server = self._begin_fault(node, CUT)
        self.network.set_connected(server.name, False)
        await asyncio.sleep(seconds)
        self.network.set_connected(server.name, True)
        self._set_state(server, UP)

    async def scale(self) -> None:
        """Add a server, or unlist the added server and stop it once the controller has removed it."""
        if len(self._listed) > self._system.fewest_servers:
            server = self._listed.pop()
            self._set_state(server, STOPPED)
            self.listing.update({server.address: ABSENT})
            self._client.write_to(self._listed)
            await self._until_healthy(PATIENCE + _ROUNDS_OF_A_REMOVAL * self.settings.interval)
            server.wipe()
        elif len(self._listed) < self._system.most_servers:
            server = self._create()
            await asyncio.to_thread(self._system.boot, server)
            self._list(server)
        else:
            self.counts["events"] -= 1  # this cluster has a fixed size

    async def resize(self) -> None:
        await self.scale()

    async def stays_down(self, node: int) -> None:
        server = self._begin_fault(node, STOPPED)
        server.kill()
        await asyncio.sleep(self._system.detection_time)
        await self.stretch(LONG, self.history.rounds[-1]["result"]["desired"], time.time(), must_alert=True)
        await self._boot(server)

    async def stays_empty(self) -> None:
        for server in self._listed:
            self.journal.write("node", node=server.address, state=UP, listed=False)
        self.listing.update({server.address: ABSENT for server in self._listed})
        await self.stretch(LONG, (), time.time(), must_alert=True)
        self.listing.update({server.address: READY for server in self._listed})
        for server in self._listed:
            self._set_state(server, UP)

    def _create(self) -> Server:
        host = next(self._hosts)
        self.network.add_host(host)
        return Server(host, self.disks, self.logs)

    def _list(self, server: Server) -> None:
        self._listed.append(server)
        self.listing.update({server.address: READY})

    def _begin_fault(self, node: int, state: str) -> Server:
        server = self._listed[node % len(self._listed)]
        self._set_state(server, state)
        return server

    async def _boot(self, server: Server) -> None:
        await asyncio.to_thread(self._system.boot, server)

    def _set_state(self, server: Server, state: str) -> None:
        if self.history.states.get(server.address) != state or not self.history.healthy[server.address]:
            self.log(f"  {server.address} is {state}")
        self.journal.write("node", node=server.address, state=state, listed=True)

    async def _until_healthy(self, timeout: float = PATIENCE) -> None:
        """Wait for a healthy cluster. Only then does a server that has booted count as up."""
        await self._until_none("not healthy", lambda: self._system.health_problem(self._listed), timeout)
        for server in self._listed:
            self._set_state(server, UP)

    async def _until_none(self, check: str, find_problem: Callable[[], str], timeout: float = PATIENCE) -> None:
        deadline = time.monotonic() + timeout
        while True:
            try:
                problem = await asyncio.to_thread(find_problem)
            except Exception as error:  # a server that is starting can fail any request
                problem = repr(error)
            if not problem:
                return
            if time.monotonic() > deadline:
                self.fail(check, f"after {timeout:g} s: {problem}")
            await asyncio.sleep(_CHECK_INTERVAL)
