# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Patroni in the soak. The seed chooses the replication mode."""

from collections.abc import Sequence
from contextlib import suppress
from typing import ClassVar

import psycopg

from tests.harness.patroni import QUICK, Patroni, diverge, fail_over, patroni_cluster, wait_until_healthy
from tests.harness.shipped_programs import Shipped
from tests.harness.waiting import wait_until
from tests.soak.databases.base import SIZE, DatabaseSoak

_MODES = (
    {},
    {"synchronous_mode": True},
    {"synchronous_mode": True, "synchronous_mode_strict": True},
    {"synchronous_mode": "quorum"},
)
_POSITION = "SELECT (CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END) - '0/0'"


class PatroniSoak(DatabaseSoak):
    faults: ClassVar = {
        "switchover": 1,
        "cascade": 2,
        "diverge": 2,
        "nofailover": 2,
        "nosync": 1,
        "setting": 3,
        "pause": 1,
    }

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.settings = {**QUICK, "maximum_lag_on_failover": 10**9, **_MODES[seed % len(_MODES)]}
        self._connections: dict[int, psycopg.Connection] = {}
        self._max_connections = 100
        self._diverged: list[Patroni] = []
        self._is_in_place = False

    def create_cluster(self) -> None:
        self.servers = self.stack.enter_context(patroni_cluster(self.home, SIZE, self.settings))
        self.gate = Shipped("patroni", self.servers)

    @property
    def primary(self) -> Patroni:
        found: list[Patroni] = []
        wait_until(lambda: found.extend(filter(Patroni.leads, self.running)) or bool(found), 90, "a primary")
        return found[0]

    def write(self, index: int, number: int) -> None:
        if index not in self._connections or self._connections[index].closed:
            self._connections[index] = self.servers[index].connect()
        self._connections[index].execute("INSERT INTO numbers VALUES (%s)", [number])

    def read_rows(self) -> set[int]:
        return {number for (number,) in self.primary.sql("SELECT n FROM numbers")}

    def find_weakness(self) -> str:
        primary = self.primary
        replicas, target = [one for one in self.servers if one is not primary], primary.sql(_POSITION)
        if len(self.running) < SIZE or self._diverged:
            return "a member is down or has diverged"
        if all(one.config.get("tags", {}).get("nofailover") for one in replicas):
            return "no replica may be promoted"
        for one in replicas:
            wait_until(lambda one=one: one.sql(_POSITION) >= target, 30, f"{one.name} to catch up", exact=True)
        return ""

    def find_stale_settings(self, server: Patroni) -> str:
        ((value,),) = server.sql("SHOW max_connections")
        return "" if int(value) == self._max_connections else f"max_connections is {value}, not {self._max_connections}"

    def start_server(self, server: Patroni) -> None:
        server.start()
        wait_until(server.status, 60, f"the API of {server.name}")

    def kill_server(self, server: Patroni) -> None:
        if not server.leads():
            server.kill()
            return
        with self.client_pause:  # an asynchronous failover loses the last writes, whatever the collection does
            assert not self.find_weakness()
            fail_over(server)

    def choose_rolling_options(self, number: int) -> Sequence[str]:
        """With 2, ask for the primary first but restart all of Patroni, which may cause a failover."""
        self._is_in_place = number == 3
        return ("-e", "rolling_leader_first=true") if number > 1 else ()

    def restart_in_rolling(self, server: Patroni) -> None:
        if self._is_in_place and server in self.running:
            server.restart_postgres()
        else:
            server.restart()

    def step_switchover(self, server: Patroni) -> None:
        if self.verdict == "whole" and not server.leads():
            self.log(str(server.call("/switchover", "POST", {"leader": self.primary.name, "candidate": server.name})))

    def step_cascade(self, server: Patroni) -> None:
        self._add_tags(server, replicatefrom=self.servers[self.servers.index(server) - 1].name)

    def step_nofailover(self, server: Patroni) -> None:
        self._add_tags(server, nofailover=True)

    def step_nosync(self, server: Patroni) -> None:
        self._add_tags(server, nosync=True)

    def step_diverge(self, _server: Patroni) -> None:
        """Leave the old primary and a replica that follows it on an abandoned timeline, ahead of the new primary."""
        self.step_repair(_server)
        self.is_repaired = False
        old, *replicas = wait_until_healthy(self.servers)
        mode = {key: self.settings.get(key) for key in ("synchronous_mode", "synchronous_mode_strict")}
        old.configure(**dict.fromkeys(mode))
        wait_until(lambda: old.sql("SHOW synchronous_standby_names") == [("",)], 60, "asynchronous replication")
        with self.client_pause:
            diverge(old, *replicas)
        self._diverged = [old, replicas[0]]
        self.primary.configure(**{**mode, "synchronous_mode_strict": None})  # so that writes go on

    def step_setting(self, server: Patroni) -> None:
        self._max_connections += 10 if server.name == "db1" or self._max_connections < 50 else -10
        parameters = {"max_connections": self._max_connections}
        self.primary.call("/config", "PATCH", {"postgresql": {"parameters": parameters}})
        for one in (one for one in self.running if one.status().get("state") == "running"):
            wait_until(lambda one=one: self._has_read_setting(one), 60, f"{one.name} to read the setting")

    def step_pause(self, _server: Patroni) -> None:
        self.primary.configure(pause=True)

    def undo_faults(self) -> None:
        self.primary.configure(pause=None, synchronous_mode_strict=self.settings.get("synchronous_mode_strict"))
        for server in self._diverged:
            server.wipe()
        self._diverged = []
        for server in self.servers:
            if server in self.running and server.config.get("tags"):
                server.tag()
            server.config["tags"] = {}
            self.step_start(server)
        # A primary that has crashed has WAL that no replica got, and this cluster does not use pg_rewind.
        primary = self.primary
        for server in (one for one in self.servers if one is not primary):
            try:
                wait_until(
                    lambda one=server: one.streams() and one.timeline() == primary.timeline(),
                    25,
                    "streaming",
                    exact=True,
                )
            except AssertionError:
                self.log(f"rebuilding {server.name}")
                server.wipe()
                self.start_server(server)
        wait_until_healthy(self.servers)

    def _add_tags(self, server: Patroni, **tags: object) -> None:
        if server in self.running and not server.leads():  # a primary with nofailover would demote itself
            server.tag(**{**server.config.get("tags", {}), **tags})
            with suppress(AssertionError):  # it may have to connect to another upstream
                wait_until(lambda: self._has_followed_tags(server), 10, "the new tags", exact=True)

    def _has_followed_tags(self, server: Patroni) -> bool:
        tags, role = server.config["tags"], server.listed("role")[server.name]
        is_direct = any(one["application_name"] == server.name for one in self.primary.status().get("replication", ()))
        should_be_direct = tags.get("replicatefrom", self.primary.name) == self.primary.name
        return server.streams() and is_direct == should_be_direct and (role == "replica" or not tags.get("nosync"))

    def _has_read_setting(self, server: Patroni) -> bool:
        change = server.status().get("pending_restart_reason", {}).get("max_connections")
        return int(change["new_value"]) == self._max_connections if change else not self.find_stale_settings(server)
