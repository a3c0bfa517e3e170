# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real Patroni clusters on loopback addresses, each with its own etcd, and a client that writes to the primary."""

import base64
import json
import os
import shutil
import sys
from collections.abc import Generator, Mapping, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from pathlib import Path
from typing import Any

import psycopg

from tests.harness.certificates import CertificateAuthority
from tests.harness.etcd import Member, encoded, etcds
from tests.harness.loopback import loopback_addresses
from tests.harness.processes import run_command
from tests.harness.rolling import Writer
from tests.harness.sandbox import Sandbox
from tests.harness.sources.postgres import find_programs
from tests.harness.starting import starting
from tests.harness.waiting import wait_until

USERNAME, PASSWORD = "admin", "pä:ss word"
QUICK = {"loop_wait": 1, "retry_timeout": 10, "ttl": 30}
_LIGHT = {"fsync": "off", "shared_buffers": "16MB", "unix_socket_directories": "", "dynamic_shared_memory_type": "mmap"}


class Patroni:
    """One member. ``node`` is its entry in a static source, and ``config`` applies at the next start."""

    def __init__(
        self, name: str, address: str, home: Path, etcd: Member, tls: CertificateAuthority | None, password: str
    ) -> None:
        self.name, self.address, self.etcd, self._tls, self._password = name, address, etcd, tls, password
        self.node = {"name": name, "address": address}
        self.directory, self.config_file = home / name, home / f"{name}.json"
        self.process: Sandbox | None = None
        api: dict[str, Any] = {"listen": f"{address}:8008", "connect_address": f"{address}:8008"}
        if tls:
            self.certificate = str(tls.issue(address))
            api.update(certfile=self.certificate, cafile=str(tls.certificate), verify_client="required")
            api["authentication"] = {"username": USERNAME, "password": password}
        self.config: dict[str, Any] = {
            "scope": "shop",
            "name": name,
            "restapi": api,
            "ctl": {"certfile": self.certificate, "cacert": str(tls.certificate)} if tls else {},
            "etcd3": {"hosts": [etcd.endpoint]},
            "watchdog": {"mode": "off"},
            "bootstrap": {"initdb": ["no-sync", "data-checksums"]},
            "postgresql": {
                "listen": f"{address}:5432",
                "connect_address": f"{address}:5432",
                "data_dir": str(self.directory),
                "bin_dir": str(find_programs()),
                "pgpass": str(home / f"{name}.pgpass"),
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "postgres"}},
                "pg_hba": ["host all all 127.0.0.0/8 trust", "host replication all 127.0.0.0/8 trust"],
                "parameters": _LIGHT,
                "basebackup": ["no-sync", {"checkpoint": "fast"}],
            },
        }

    def start(self) -> None:
        self.config_file.write_text(json.dumps(self.config))
        self.process = Sandbox([sys.executable, "-m", "patroni", self.config_file], self.directory.with_suffix(".log"))

    def restart(self) -> None:
        self.process.stop()
        self.start()

    def kill(self) -> None:
        if self.process:
            self.process.kill()

    def restart_postgres(self) -> None:
        """Do what ``patronictl restart`` does. A primary keeps its role."""
        assert self.call("/restart", "POST") == "restarted successfully"

    def shell(self, command: str) -> None:
        """Run a command in a shell that has the path of this member's configuration, and confirm at its prompt."""
        path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
        environment = {"PATH": path, "PATRONICTL_CONFIG_FILE": str(self.config_file)}
        done = run_command(["sh", "-c", command], env=environment, input="y\n")
        assert (done.returncode, "Success" in done.stdout) == (0, True), done.stdout + done.stderr  # it fails with 0

    def wipe(self) -> None:
        self.kill()
        shutil.rmtree(self.directory)
        self.forget(f"members/{self.name}")

    def forget(self, key: str) -> None:
        """Delete a key from the DCS, in place of waiting for its ``ttl``."""
        self.etcd.call("kv/deleterange", key=encoded(f"/service/shop/{key}"))

    def timeline(self) -> int | None:
        return self.status().get("timeline")

    def call(self, path: str, method: str = "GET", body: Any = None) -> Any:
        connection = HTTPConnection(self.address, 8008, timeout=60)
        if self._tls:
            context = self._tls.trusting()
            context.load_cert_chain(self.certificate)
            connection = HTTPSConnection(self.address, 8008, timeout=60, context=context)
        login = {"Authorization": f"Basic {base64.b64encode(f'{USERNAME}:{self._password}'.encode()).decode()}"}
        with closing(connection):
            connection.request(method, path, body and json.dumps(body), login)
            text = connection.getresponse().read()
        return json.loads(text) if text.startswith(b"{") else text.decode()

    def status(self) -> dict[str, Any]:
        with suppress(OSError, HTTPException):
            return self.call("/patroni")
        return {}

    def leads(self) -> bool:
        return self.status().get("role") in ("primary", "standby_leader") and "xlog" in self.status()

    def streams(self) -> bool:
        return self.status().get("replication_state") == "streaming"

    def listed(self, key: str) -> dict[str, Any]:
        """Return a field of each member's entry in the DCS, by name."""
        return {one["name"]: one.get(key) for one in self.call("/cluster")["members"]}

    def configure(self, **settings: Any) -> None:
        """Change the dynamic configuration, and wait until this member has read it."""
        self.call("/config", "PATCH", settings)
        wait_until(lambda: all(self.call("/config").get(key) == one for key, one in settings.items()), 60, "a reload")

    def reload(self) -> None:
        self.config_file.write_text(json.dumps(self.config))
        self.call("/reload", "POST")

    def tag(self, **tags: Any) -> None:
        """Replace the member's tags, and wait until the DCS has them."""
        self.config["tags"] = tags
        self.reload()
        wait_until(lambda: (self.listed("tags")[self.name] or {}) == tags, 60, f"the tags of {self.name}")

    def connect(self) -> psycopg.Connection:
        return psycopg.connect(host=self.address, user="postgres", autocommit=True, connect_timeout=10)

    def sql(self, statement: str) -> list[Any]:
        with self.connect() as connection:
            cursor = connection.execute(statement)
            return cursor.fetchall() if cursor.description else []


def wait_until_healthy(members: Sequence[Patroni]) -> list[Patroni]:
    """Wait until one member leads and the others stream, also according to the DCS. Return the leader first."""

    def is_healthy() -> bool:
        if sum(one.leads() for one in members) != 1 or not all(one.leads() or one.streams() for one in members):
            return False
        states = members[0].listed("state")
        return all(states.get(one.name) in ("running", "streaming") for one in members)

    wait_until(is_healthy, 120, "a leader and its replicas")
    return sorted(members, key=lambda one: not one.leads())


def fail_over(primary: Patroni) -> None:
    primary.kill()
    primary.forget("leader")


def diverge(old: Patroni, follower: Patroni, heir: Patroni) -> None:
    """Fail over from ``old`` to ``heir``, while ``follower`` stays with ``old`` and both have more WAL than ``heir``.

    The cluster must be asynchronous, and have a large ``maximum_lag_on_failover``.
    """

    def has_all_wal(replica: Patroni) -> bool:
        return replica.status()["xlog"]["replayed_location"] >= old.status()["xlog"]["location"]

    follower.tag(replicatefrom=old.name, nofailover=True)
    wait_until(lambda: has_all_wal(heir), 60, "the replica to catch up")
    with heir.process.frozen("walreceiver"):
        old.sql(
            f"SELECT pg_terminate_backend(pid, 9000) FROM pg_stat_replication WHERE application_name = '{heir.name}'"
        )
        old.sql("CREATE TABLE t AS SELECT generate_series(1, 50000); DROP TABLE t")
        wait_until(lambda: has_all_wal(follower), 60, "the follower to catch up")
        fail_over(old)
    wait_until(heir.leads, 90, "the failover")
    old.start()
    wait_until(lambda: follower.streams() and old.status().get("replication"), 90, "the follower to stream again")
    follower.tag(replicatefrom=old.name)


@contextmanager
def patroni_cluster(
    home: Path,
    count: int,
    settings: Mapping[str, Any] = QUICK,
    tls: CertificateAuthority | None = None,
    password: str = PASSWORD,
) -> Generator[list[Patroni]]:
    """Yield a healthy cluster whose first member leads. With ``tls``, the API also needs a certificate and a login."""
    with etcds(1) as (etcd,), ExitStack() as stack:
        addresses = enumerate(loopback_addresses(count), 1)
        members = [Patroni(f"db{n}", one, home, etcd, tls, password) for n, one in addresses]
        with starting("Patroni"):
            for member in members:
                member.config["bootstrap"]["dcs"] = dict(settings)
                stack.callback(member.kill)
                member.start()
                wait_until_healthy(members[:1])
            wait_until_healthy(members)
        if "standby_cluster" not in settings:
            members[0].sql("CREATE TABLE numbers (n int)")
        yield members


@contextmanager
def writes(members: Sequence[Patroni], pause: float = 0.05) -> Generator[Writer]:
    """Write to the current primary until the context ends, and assert that no acknowledged write is lost."""
    connections: dict[int, psycopg.Connection] = {}

    def write(index: int, number: int) -> None:
        if index not in connections or connections[index].closed:
            connections[index] = members[index].connect()
        connections[index].execute("INSERT INTO numbers VALUES (%s)", [number])

    def primary() -> Patroni:
        return next(one for one in members if one.leads())

    primary().sql("DELETE FROM numbers")
    try:
        with Writer(len(members), write, pause) as writer:
            yield writer
    finally:
        for connection in connections.values():
            connection.close()
    assert writer.acknowledged.keys() <= {number for (number,) in primary().sql("SELECT n FROM numbers")}
