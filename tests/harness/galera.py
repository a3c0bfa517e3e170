# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real Galera clusters of MariaDB servers and garbd on loopback addresses, and a client that writes."""

import os
import shutil
from collections.abc import Generator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

import pymysql

from tests.harness.certificates import CertificateAuthority
from tests.harness.loopback import loopback_addresses
from tests.harness.processes import output_of
from tests.harness.rolling import Writer
from tests.harness.sandbox import Sandbox
from tests.harness.starting import starting
from tests.harness.waiting import wait_until

PASSWORD = "pä'ss word"
BOOTSTRAP_ADDRESS = "--wsrep-cluster-address=gcomm://"
_LIGHT = ("--innodb-buffer-pool-size=16M", "--innodb-log-file-size=8M", "--innodb-flush-log-at-trx-commit=0")
_RSYNC = """#!/bin/sh
case "$*" in *--daemon*) ;; *) while [ -e "$0.hold" ]; do sleep 0.1; done ;; esac
exec {rsync} "$@"
"""


class Node:
    """One MariaDB server. ``node`` is its entry in a static source, and ``options`` apply at the next start."""

    def __init__(self, name: str, address: str, home: Path, peers: Sequence[str]) -> None:
        self.name, self.address, self._peers = name, address, f"gcomm://{','.join(peers)}"
        self.node = {"name": name, "address": address}
        self.directory, self._socket = home / name, f"@selfheal-galera-{address}"
        self.options: list[str] = []
        self.process: Sandbox | None = None

    def start(self, *options: str) -> None:
        provider = f"gmcast.listen_addr=tcp://{self.address}:4567;ist.recv_bind={self.address};gcache.size=8M"
        command = [
            *(
                "mariadbd",
                "--no-defaults",
                f"--datadir={self.directory}",
                f"--socket={self._socket}",
                f"--tmpdir={self.directory}",
                *_LIGHT,
            ),
            *(f"--bind-address={self.address}", "--skip-name-resolve", "--binlog-format=ROW", "--wsrep-on=ON"),
            *("--wsrep-provider=/usr/lib/galera/libgalera_smm.so", f"--wsrep-provider-options={provider}"),
            *(f"--wsrep-cluster-address={self._peers}", "--wsrep-cluster-name=shop"),
            *(f"--wsrep-node-name={self.name}", f"--wsrep-node-address={self.address}", *self.options, *options),
        ]
        self.directory.mkdir(exist_ok=True)
        environment = {**os.environ, "PATH": f"{self.directory.parent}/bin:{os.environ['PATH']}"}
        self.process = Sandbox(command, self.directory.with_suffix(".log"), environment)

    def start_garbd(self) -> None:
        """Run an arbitrator at this address, instead of a server."""
        command = ["garbd", f"--address={self._peers}", "--group=shop"]
        command += [f"--options=gmcast.listen_addr=tcp://{self.address}:4567;base_host={self.address}"]
        self.process = Sandbox(command, self.directory.with_suffix(".log"))

    def restart(self) -> None:
        self.process.stop()
        self.start()

    def kill(self) -> None:
        if self.process:
            self.process.kill()

    def connect(self) -> pymysql.Connection:
        socket = f"\0{self._socket[1:]}"
        return pymysql.connect(unix_socket=socket, user="root", autocommit=True, read_timeout=60, ssl_disabled=True)

    def sql(self, statement: str, *values: object) -> list[Any]:
        with self.connect() as connection, connection.cursor() as cursor:
            cursor.execute(statement, values or None)
            return list(cursor.fetchall())

    def status(self, name: str) -> str:
        with suppress(pymysql.OperationalError):
            return self.sql("SHOW GLOBAL STATUS LIKE %s", f"wsrep_{name}")[0][1]
        return ""

    def provider_option(self, name: str) -> str:
        options = self.sql("SELECT @@wsrep_provider_options")[0][0]
        return dict(one.strip().partition(" = ")[::2] for one in options.split(";"))[name]

    def set_weight(self, weight: int) -> None:
        self.sql("SET GLOBAL wsrep_provider_options = %s", f"pc.weight={weight}")


def wait_until_synced(nodes: Sequence[Node], size: int = 0) -> None:
    """Wait until these nodes are Synced, in a cluster of this size or of just them."""

    def is_synced(node: Node) -> bool:
        assert node.process.runs, node.directory.with_suffix(".log").read_text()[-4000:]
        return (node.status("local_state_comment"), node.status("cluster_size")) == ("Synced", str(size or len(nodes)))

    wait_until(lambda: all(map(is_synced, nodes)), 120, "the nodes to be Synced")


@contextmanager
def held_transfers(home: Path) -> Generator[None]:
    """Keep each donor from sending its files until the context ends."""
    hold = home / "bin" / "rsync.hold"
    hold.touch()
    try:
        yield
    finally:
        hold.unlink()


@contextmanager
def galera_cluster(
    home: Path, count: int, spare: int = 0, tls: CertificateAuthority | None = None, first_options: Sequence[str] = ()
) -> Generator[list[Node]]:
    """Yield ``count`` Synced nodes, and then ``spare`` nodes that have not started. The user selfheal can read them."""
    (home / "bin").mkdir()
    (home / "bin" / "rsync").write_text(_RSYNC.format(rsync=shutil.which("rsync")))
    (home / "bin" / "rsync").chmod(0o700)
    addresses = loopback_addresses(count + spare)
    nodes = [Node(f"db{n}", address, home, addresses) for n, address in enumerate(addresses, 1)]
    first = nodes[0]
    first.options += first_options
    install = [
        "mariadb-install-db",
        "--no-defaults",
        f"--datadir={first.directory}",
        f"--tmpdir={home}",
        "--skip-name-resolve",
        *_LIGHT,
    ]
    output_of([*install, "--skip-test-db", "--auth-root-authentication-method=normal"])
    with ExitStack() as stack:
        for node in nodes:
            stack.callback(node.kill)
            if tls:
                own = tls.issue(node.address)
                node.options += [f"--ssl-ca={tls.certificate}", f"--ssl-cert={own}", f"--ssl-key={own}"]
        with starting("Galera"):
            first.start("--wsrep-new-cluster")
            wait_until_synced([first])
        first.sql(f"CREATE USER selfheal IDENTIFIED BY %s REQUIRE {'X509' if tls else 'NONE'}", PASSWORD)
        first.sql("GRANT SELECT ON mysql.wsrep_cluster_members TO selfheal")
        first.sql("CREATE DATABASE shop")
        first.sql("CREATE TABLE shop.numbers (n int PRIMARY KEY)")
        for size in range(2, count + 1):
            with starting("Galera"):
                nodes[size - 1].start()
                wait_until_synced(nodes[:size])
        yield nodes


@contextmanager
def writes(nodes: Sequence[Node]) -> Generator[Writer]:
    """Write to any of these nodes until the context ends, and assert that no acknowledged write is lost."""
    nodes[0].sql("DELETE FROM shop.numbers")
    with Writer(
        len(nodes), lambda n, number: nodes[n].sql("INSERT INTO shop.numbers VALUES (%s)", number), 0.05
    ) as writer:
        yield writer
    for node in nodes:
        if node.status("local_state_comment") == "Synced":
            stored = node.sql("SET STATEMENT wsrep_sync_wait = 1 FOR SELECT n FROM shop.numbers")
            assert writer.acknowledged.keys() <= {number for (number,) in stored}
