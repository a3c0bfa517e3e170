# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real etcd members on loopback, each with an address and a data directory of its own, on etcd's own ports.

    with etcds(3) as members:                     # kv1 … kv3, one cluster; with ``tls`` they serve clients by https
        members[0].call("cluster/member/list")["members"]
        members[2].kill()                         # SIGKILL; start() goes on with the data that it has
        newcomer = members.newcomer()             # kv4, which does not run
        newcomer.start(joins=members[:3])         # once the cluster has it on its list

A member that is removed ends by itself.
"""

from __future__ import annotations

import http.client
import json
import shutil
import signal
import subprocess
import urllib.request
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tests.harness.certificates import CertificateAuthority
from tests.harness.loopback import loopback_addresses
from tests.harness.waiting import wait_frozen, wait_until

CLIENT_PORT, PEER_PORT = 2379, 2380


class Member:
    """One etcd, which can be killed and started again."""

    process: subprocess.Popen[bytes]

    def __init__(
        self, name: str, address: str, home: Path, tls: CertificateAuthority | None = None, port: int = CLIENT_PORT
    ) -> None:
        self.name = name
        self.address = address
        self.port = port
        self.peer_url = f"http://{self._host}:{port + 1}"
        self.directory = home / name
        self._log = home / f"{name}.log"
        self._cluster = ""
        self._tls = tls
        self._scheme = "https" if tls else "http"
        self._own = tls.issue(address) if tls else None

    @property
    def _host(self) -> str:
        return f"[{self.address}]" if ":" in self.address else self.address

    @property
    def url(self) -> str:
        return f"{self._scheme}://{self._host}:{self.port}"

    @property
    def endpoint(self) -> str:
        return f"{self._host}:{self.port}"

    @property
    def node(self) -> dict[str, str]:
        """As strategy ``static`` takes it."""
        return {"name": self.name, "address": self.address}

    def start(self, new: Sequence[Member] = (), joins: Sequence[Member] = ()) -> None:
        """
        :param new: all members of a new cluster.
        :param joins: those of the cluster that has it on its list.
        """
        everyone = new or (*joins, *([self] if joins and self not in joins else []))
        if everyone:
            self._cluster = ",".join(f"{member.name}={member.peer_url}" for member in everyone)
        client = self.url
        # fmt: off
        arguments = [
            "--name", self.name, "--data-dir", self.directory, "--initial-cluster", self._cluster,
            "--initial-cluster-state", "existing" if joins else "new",
            "--listen-client-urls", client, "--advertise-client-urls", client,
            "--listen-peer-urls", self.peer_url, "--initial-advertise-peer-urls", self.peer_url,
        ]
        # fmt: on
        if self._tls:
            files = {"cert-file": self._own, "key-file": self._own, "trusted-ca-file": self._tls.certificate}
            arguments += ["--client-cert-auth", *(f"--{option}={path}" for option, path in files.items())]
        with self._log.open("ab") as log:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", "etcd", *map(str, arguments)],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def call(self, what: str, timeout: float = 10, **content: Any) -> Any:
        """The answer of its JSON gateway, errors included."""
        try:
            with self._ask(f"v3/{what}", timeout, json.dumps(content).encode()) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as error:
            return json.load(error)

    def is_healthy(self) -> bool:
        try:
            with self._ask("health", 5) as answer:
                return bool(json.load(answer)["health"] == "true")
        except (OSError, http.client.HTTPException):
            return False

    def _ask(self, path: str, timeout: float, content: bytes | None = None) -> Any:
        context = None
        if self._tls and self._own:
            context = self._tls.trusting()
            context.load_cert_chain(self._own)
        url = f"{self.url}/{path}"
        return urllib.request.urlopen(urllib.request.Request(url, content), timeout=timeout, context=context)

    def leads(self) -> bool:
        status = self.call("maintenance/status")
        return bool(status["leader"] == status["header"]["member_id"])

    def wait_for_leader(self) -> None:
        wait_until(lambda: int(self.call("maintenance/status").get("leader") or 0) > 0, 20, "a leader")

    def wait_for_changes(self) -> None:
        """Until etcd takes them: members have to be connected for 5 s. The probe would add what is there already."""

        def takes_one() -> bool:
            refused = self.call("cluster/member/add", peerURLs=[self.peer_url], isLearner=True)["message"]
            return "already exists" in refused

        wait_until(takes_one, 20, "etcd to take a change")

    def move(self) -> None:
        """To another address. The list goes on having the old one."""
        (self.address,) = loopback_addresses(1)
        self.peer_url = f"http://{self._host}:{PEER_PORT}"

    def ended(self) -> bool:
        return self.process.poll() is not None

    def freeze(self) -> None:
        self.process.send_signal(signal.SIGSTOP)
        wait_frozen(self.process.pid)

    def thaw(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def kill(self) -> None:
        """SIGKILL, and wait until it is gone."""
        if hasattr(self, "process"):
            self.process.kill()
            self.process.wait()

    def wipe(self) -> None:
        shutil.rmtree(self.directory)

    def log(self) -> str:
        return self._log.read_text()[-3000:] if self._log.exists() else ""


class Members(list[Member]):
    """Of one cluster. :meth:`newcomer` makes another one, which is stopped with them."""

    def __init__(
        self, addresses: Iterable[str], home: Path, tls: CertificateAuthority | None, ports: Iterable[int] = ()
    ) -> None:
        self._ports = iter(ports)
        self._home = home
        self._tls = tls
        self._addresses = iter(addresses)
        self.made: list[Member] = []
        super().__init__()

    def newcomer(self) -> Member:
        member = Member(
            f"kv{len(self.made) + 1}", next(self._addresses), self._home, self._tls, next(self._ports, CLIENT_PORT)
        )
        self.made.append(member)
        return member


def hex_ids(member: Member) -> list[str]:
    """Of all members on its list."""
    return [f"{int(listed['ID']):x}" for listed in member.call("cluster/member/list")["members"]]


@contextmanager
def etcds(
    count: int, tls: CertificateAuthority | None = None, addresses: Iterable[str] = (), ports: Iterable[int] = ()
) -> Iterator[Members]:
    """A healthy cluster of so many members.

    :param addresses: theirs, and then those of newcomers; on loopback by default.
    :param ports: their client ports, in the same order. Each peer port is the next number.
    """
    with TemporaryDirectory(prefix="etcd-") as home:
        members = Members(addresses or loopback_addresses(count + 10), Path(home), tls, ports)
        members += [members.newcomer() for _number in range(count)]
        try:
            for member in members:
                member.start(new=members)
            for member in members:
                wait_until(member.is_healthy, 60, f"{member.name} to be healthy; its log:\n{member.log()}")
            yield members
        finally:
            for member in members.made:
                member.kill()
