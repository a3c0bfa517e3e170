# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Galera in the soak. With an odd seed, the first node keeps the ``gcomm://`` of its bootstrap until a repair."""

import shutil
from contextlib import ExitStack, suppress
from typing import ClassVar

import pymysql

from tests.harness.galera import BOOTSTRAP_ADDRESS, PASSWORD, Node, galera_cluster, wait_until_synced
from tests.harness.shipped_programs import Shipped
from tests.harness.waiting import wait_until
from tests.soak.databases.base import SIZE, DatabaseSoak

_DEFAULTS = "wsrep_reject_queries = NONE", "read_only = OFF", "wsrep_desync = OFF"


class GaleraSoak(DatabaseSoak):
    faults: ClassVar = {"weight": 2, "desync": 2, "read_only": 3, "reject": 1, "backup": 1, "wipe": 1}

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.settings = {"first_options": [BOOTSTRAP_ADDRESS] if seed % 2 else []}
        self._backups = ExitStack()
        self._locked: list[Node] = []

    def create_cluster(self) -> None:
        self.servers = self.stack.enter_context(galera_cluster(self.home, SIZE, **self.settings))
        self.servers[0].sql("GRANT INSERT ON shop.numbers TO selfheal")  # root could write despite read_only
        self.gate = Shipped("galera", self.servers, secrets={"password": PASSWORD}, timeout=10)
        self.is_repaired = not self.servers[0].options

    def write(self, index: int, number: int) -> None:
        login = {"user": "selfheal", "password": PASSWORD.encode(), "ssl_disabled": True}
        with pymysql.connect(host=self.servers[index].address, autocommit=True, read_timeout=2, **login) as connection:
            connection.query(f"INSERT INTO shop.numbers VALUES ({number})")

    def read_rows(self) -> set[int]:
        """Return the rows that all nodes have which serve queries."""
        query = "SET STATEMENT wsrep_sync_wait = 1 FOR SELECT n FROM shop.numbers"
        ready = [one for one in self.running if one.status("ready") == "ON" and one not in self._locked]
        serving = [one for one in ready if one.sql("SHOW VARIABLES LIKE 'wsrep_reject_queries'")[0][1] == "NONE"]
        return set.intersection(*({number for (number,) in one.sql(query)} for one in serving))

    @property
    def _synced(self) -> list[Node]:
        return [one for one in self.running if one.status("local_state_comment") == "Synced"]

    def find_weakness(self) -> str:
        if len(self._synced) < SIZE:
            return "a node is not Synced"
        writable = [one for one in self.servers if one.sql("SELECT @@read_only") == [(0,)]]
        weights = [int(one.provider_option("pc.weight")) for one in self.servers]
        if 2 * max(weights) >= sum(weights):
            return f"the weights are {weights}"
        return "" if len(writable) > 1 else "only one node takes writes"

    def start_server(self, server: Node) -> None:
        server.start()
        with suppress(AssertionError):  # it may wait for a donor
            wait_until(lambda: server in self._synced or not server.process.runs, 60, "the node to start", exact=True)

    def restart_in_rolling(self, server: Node) -> None:
        server.restart()

    def step_weight(self, server: Node) -> None:
        if server in self._synced and self.commits(10):
            with suppress(pymysql.OperationalError):
                server.set_weight(3)
                wait_until(
                    lambda: int(server.status("cluster_weight")) > int(server.status("cluster_size")), 30, "weight"
                )

    def step_desync(self, server: Node) -> None:
        self._set(server, "wsrep_desync = ON")

    def step_read_only(self, server: Node) -> None:
        others = [one for one in self._synced if one is not server]
        with suppress(pymysql.OperationalError):
            if any(one.sql("SELECT @@read_only") == [(0,)] for one in others):
                self._set(server, "read_only = ON")

    def step_reject(self, server: Node) -> None:
        self._set(server, "wsrep_reject_queries = ALL")

    def step_backup(self, server: Node) -> None:
        if server in self._synced and len(self._synced) > 1:
            with suppress(pymysql.OperationalError):
                self._backups.enter_context(server.connect()).query("FLUSH TABLES WITH READ LOCK")
                self._locked.append(server)

    def step_wipe(self, server: Node) -> None:
        """Replace a node's disk, so that it needs a full copy."""
        self.step_stop(server)
        if server not in self.running:
            shutil.rmtree(server.directory)
            self.start_server(server)

    def undo_faults(self) -> None:
        with suppress(pymysql.Error):
            self._backups.close()
        self._locked.clear()
        for server in self.servers:
            server.options.clear()
            for setting in _DEFAULTS:
                with suppress(pymysql.OperationalError):
                    server.sql(f"SET GLOBAL {setting}")
        for server in self.servers:
            self.step_start(server)
        wait_until_synced(self.servers)
        for server in self.servers:
            if server.sql("SELECT @@wsrep_cluster_address") == [("gcomm://",)]:
                self._even_out_weights()
                server.restart()
                wait_until_synced(self.servers)
        self._even_out_weights()

    def _even_out_weights(self) -> None:
        for server in self.servers:
            if server.provider_option("pc.weight") != "1":
                before = server.status("cluster_weight")
                server.set_weight(1)
                wait_until(lambda one=server, old=before: one.status("cluster_weight") != old, 30, "the old weight")

    def _set(self, server: Node, setting: str) -> None:
        if server in self._synced:
            with suppress(pymysql.OperationalError):
                server.sql(f"SET GLOBAL {setting}")
