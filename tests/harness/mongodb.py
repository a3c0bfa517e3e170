# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real MongoDB replica sets on loopback addresses, and runs of the driver ``external`` on them."""

import signal
import subprocess
from collections.abc import Generator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any

from pymongo import MongoClient
from pymongo.errors import PyMongoError

from tests.harness import etcd_runs
from tests.harness.certificates import CertificateAuthority
from tests.harness.etcd_networks import with_hosts_file
from tests.harness.isolation import assert_isolated
from tests.harness.loopback import is_listening, loopback_addresses
from tests.harness.paths import ROOT
from tests.harness.processes import start_server
from tests.harness.rolling import Writer
from tests.harness.starting import starting
from tests.harness.waiting import wait_frozen, wait_until

PROGRAM = ROOT / "docs" / "examples" / "mongodb" / "mongodb.py"
KEY = "aKeyOfTheTests"
QUICK = {"heartbeatIntervalMillis": 500, "chainingAllowed": False}
_LIGHT = ("--wiredTigerCacheSizeGB=0.25", "--nounixsocket", "--setParameter=diagnosticDataCollectionEnabled=false")


class Mongod:
    """One server. ``node`` is its entry in a static source."""

    def __init__(self, name: str, address: str, home: Path, key_file: Path | None, options: Sequence[str]) -> None:
        self.name, self.address, self.host = name, address, f"{address}:27017"
        self.node = {"name": name, "address": address}
        self.directory = home / name
        self.directory.mkdir()
        self._arguments = [*options, *([f"--keyFile={key_file}"] if key_file else [])]
        self.login: dict[str, Any] = {}
        if key_file:
            self.login = {"username": "__system", "password": KEY, "authSource": "local"}
        self.process: subprocess.Popen[bytes] | None = None
        self.hosts_file: Path | None = None

    def require_tls(self, authority: CertificateAuthority) -> None:
        """Accept only clients with a certificate, from the next start."""
        own, ca = str(authority.issue(self.address)), str(authority.certificate)
        self._arguments += ["--tlsMode=requireTLS", f"--tlsCertificateKeyFile={own}", f"--tlsCAFile={ca}"]
        self.login |= {"tls": True, "tlsCAFile": ca, "tlsCertificateKeyFile": own}

    def start(self, replica_set: str | None = "rs") -> None:
        command = ["mongod", f"--dbpath={self.directory}", f"--bind_ip={self.address}", *_LIGHT, *self._arguments]
        command += [f"--replSet={replica_set}", "--oplogSize=50"] if replica_set else []
        command = [*with_hosts_file(self.hosts_file), *command] if self.hosts_file else command
        # Linux shares the cores among sessions. In the test's session, the servers' many threads starve on busy cores.
        self.process = start_server(command, self.directory.with_suffix(".log"), start_new_session=True)

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    @contextmanager
    def frozen(self) -> Generator[None]:
        self.process.send_signal(signal.SIGSTOP)
        wait_frozen(self.process.pid)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

    def client(self) -> MongoClient:
        return MongoClient(self.host, directConnection=True, serverSelectionTimeoutMS=120_000, **self.login)

    def command(self, *arguments: Any, **options: Any) -> dict[str, Any]:
        with self.client() as client:
            return client.admin.command(*arguments, **options)

    def states(self) -> list[str]:
        with suppress(PyMongoError):
            return [one["stateStr"] for one in self.command("replSetGetStatus")["members"]]
        return ["STARTUP"]

    def leads(self) -> bool:
        return self.command("hello")["isWritablePrimary"]

    def config(self) -> dict[str, Any]:
        return self.command("replSetGetConfig")["config"]

    def votes(self) -> dict[str, int]:
        return {one["host"]: one["votes"] for one in self.config()["members"]}


@contextmanager
def mongods(
    home: Path,
    count: int,
    with_key: bool = False,
    options: Sequence[str] = (),
    tls: CertificateAuthority | None = None,
    as_pods: bool = False,
) -> Generator[list[Mongod]]:
    """Yield running servers that are in no replica set.

    :param as_pods: each server resolves only the names in its ``hosts_file``, and has an address in 10.21.0.0/16,
        because a set may not mix host names with loopback addresses. The test must be marked ``isolated``.
    """
    key_file = home / "key" if with_key else None
    if key_file:
        key_file.write_text(f"{KEY}\n")
        key_file.chmod(0o600)
    if as_pods:
        assert_isolated()
        subprocess.run(["ip", "address", "add", "10.21.255.1/16", "dev", "lo"], check=True)
    with ExitStack() as stack:
        addresses = enumerate([f"10.21.0.{n + 1}" for n in range(count)] if as_pods else loopback_addresses(count), 1)
        servers = [Mongod(f"db{n}", address, home, key_file, options) for n, address in addresses]
        for server in servers:
            stack.callback(server.kill)
            if tls:
                server.require_tls(tls)
            if as_pods:
                server.hosts_file = server.directory.with_suffix(".hosts")
                server.hosts_file.touch()
            server.start()
        with starting("MongoDB"):
            wait_until(lambda: all(is_listening(one.address, 27017) for one in servers), 120, "the servers to listen")
        yield servers


def initiate(servers: Sequence[Mongod], settings: dict[str, Any] = QUICK, **own_settings: dict[str, Any]) -> None:
    """Form a replica set whose primary is the first server. Keywords are the settings of members, by name."""
    members = [{"_id": n, "host": one.host, **own_settings.get(one.name, {})} for n, one in enumerate(servers)]
    servers[0].command("replSetInitiate", {"_id": "rs", "members": members, "settings": settings})

    def is_formed() -> bool:
        if not servers[0].leads():
            with suppress(PyMongoError):
                servers[0].command("replSetStepUp")
            return False
        views = [one.states() for one in servers]
        return all(first == "PRIMARY" and set(others) <= {"SECONDARY", "ARBITER"} for first, *others in views)

    wait_until(is_formed, 120, "the replica set")
    read_config = partial(servers[0].command, "replSetGetConfig", commitmentStatus=True)
    wait_until(lambda: read_config()["commitmentStatus"], 120, "the first configuration to be committed")


def wait_until_missed(observers: Sequence[Mongod]) -> None:
    wait_until(lambda: all("(not reachable/healthy)" in one.states() for one in observers), 60, "failed heartbeats")


@contextmanager
def majority_writes(servers: Sequence[Mongod]) -> Generator[None]:
    """Write with majority concern until the context ends, and assert that no acknowledged write is lost."""
    hosts = [one.host for one in servers]
    with MongoClient(hosts, replicaSet="rs", w="majority", timeoutMS=30_000, **servers[0].login) as client:
        numbers = client.shop.numbers
        with Writer(1, lambda _server, number: numbers.insert_one({"_id": number}), 0.2) as writer:
            yield
        assert writer.acknowledged.keys() <= {one["_id"] for one in numbers.find()}


def driver(**config: Any) -> dict[str, Any]:
    """Return the options of a topology that uses the shipped program, unless ``config`` has ``argv``."""
    program = {} if "argv" in config else {"program": "mongodb"}
    return {"driver": "external", "driver_config": {**program, "timeout": 30, **config}}


def heal(
    servers: Sequence[Mongod], check: bool = False, accept_loss: Sequence[str] = (), **config: Any
) -> dict[str, Any]:
    """Run ``membership`` once, with a policy that removes any unlisted member at once."""
    policy = {**etcd_runs.LIVE, "max_prune": "100%", "accept_loss": list(accept_loss)}
    return etcd_runs.heal(servers, check=check, policy=policy, **driver(**config))


def may_stop(servers: Sequence[Mongod], **config: Any) -> list[str]:
    return [name for name, one in etcd_runs.may_stop(servers, **driver(**config)).items() if one["ok"]]
