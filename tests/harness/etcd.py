# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real etcd members on loopback, each with its own address and data directory, on etcd's usual ports.

    with etcds(3) as members:                     # kv1 … kv3, one cluster; with ``tls`` they serve clients by https
        members[0].call("cluster/member/list")["members"]
        members[2].kill()                         # SIGKILL; start() restarts it with its data
        newcomer = members.newcomer()             # kv4, which is not running
        newcomer.start(joins=members[:3])         # once it has been added to the member list

The process of a removed member exits.
"""

import base64
import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from contextlib import closing, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tests.harness.certificates import CertificateAuthority
from tests.harness.loopback import loopback_addresses
from tests.harness.processes import start_server
from tests.harness.starting import starting
from tests.harness.waiting import wait_frozen, wait_until

CLIENT_PORT, PEER_PORT = 2379, 2380


class Member:
    """One etcd process, which can be killed and started again.

    ``options``: command line options that add to the usual ones or replace them. ``prefix``: the command under which
    etcd runs. ``certificate``: its certificate and key, with TLS. ``token``: what :meth:`call` authenticates with.
    ``variables``: the environment variables that :meth:`start` adds.
    """

    process: subprocess.Popen[bytes]

    def __init__(
        self, name: str, address: str, home: Path, tls: CertificateAuthority | None = None, port: int = CLIENT_PORT
    ) -> None:
        self.name = name
        self.address = address
        self.port = port
        self.peer_url = f"http://{self._host}:{port + 1}"
        self.directory = home / name
        self.options: dict[str, object] = {}
        self.variables: dict[str, str] = {}
        self.prefix: Sequence[str] = ()
        self.certificate = tls.issue(address) if tls else None
        self.token = ""
        self.client_certificate = tls.issue(address, common_name=False) if tls else None
        self._log = home / f"{name}.log"
        self._cluster = ""
        self._tls = tls
        self._scheme = "https" if tls else "http"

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
        """Its entry for the strategy ``static``."""
        return {"name": self.name, "address": self.address}

    @property
    def id(self) -> str:
        """The id of the running member, as etcdctl prints it."""
        return f"{int(self.call('maintenance/status')['header']['member_id']):x}"

    def start(self, new: Sequence[Member] = (), joins: Sequence[Member] = ()) -> None:
        """Start etcd. Without arguments, restart it with its data.

        :param new: all members of a new cluster.
        :param joins: the members of the cluster to which it has been added.
        """
        everyone = new or (*joins, *([self] if joins and self not in joins else []))
        if everyone:
            self._cluster = ",".join(f"{one.name}={url}" for one in everyone for url in one.peer_url.split(","))
        usual = {
            "name": self.name,
            "initial-cluster": self._cluster,
            "initial-cluster-state": "existing" if joins else "new",
            "listen-client-urls": self.url,
            "advertise-client-urls": self.url,
            "listen-peer-urls": self.peer_url,
            "initial-advertise-peer-urls": self.peer_url,
        }
        self._run({**usual, **self.options}, self.variables)

    def start_with(self, variables: Mapping[str, str]) -> None:
        """Start etcd with the variables from a result, and wait until it is healthy.

        It listens on its own address where they say all interfaces. Of its ``options``, only the certificates apply.
        """
        certificates = {name: value for name, value in self.options.items() if name.endswith("-file")}
        self._run(certificates, {name: value.replace("0.0.0.0", self._host) for name, value in variables.items()})
        self.wait_until_healthy()

    def _run(self, options: Mapping[str, object], variables: Mapping[str, str]) -> None:
        options = {"data-dir": self.directory, "bcrypt-cost": 4, **options}
        if self._tls:
            files = {"cert-file": self.certificate, "key-file": self.certificate}
            options = {**files, "trusted-ca-file": self._tls.certificate, "client-cert-auth": "true", **options}
        arguments = [f"--{name}={value}" for name, value in options.items()]
        self.process = start_server(["etcd", *arguments], self._log, self.prefix, env={**os.environ, **variables})

    def call(self, what: str, timeout: float = 10, **content: Any) -> Any:
        """Return the reply of its JSON gateway, even if it is an error."""
        return json.loads(self._request(f"/v3/{what}", timeout, json.dumps(content).encode()))

    def is_healthy(self) -> bool:
        """Ask again after a reply of false: etcd gives its check one second, which a busy machine can exceed."""
        try:
            return any(json.loads(self._request("/health", 5))["health"] == "true" for _attempt in range(3))
        except OSError, ValueError, KeyError, http.client.HTTPException:
            return False

    def is_connected_to(self, member_id: str) -> bool:
        """Return True if this member's metrics list the other member as an active peer."""
        return bool(re.search(f'active_peers{{.*Remote="{member_id}"}} [1-9]', self._request("/metrics", 10).decode()))

    def _request(self, path: str, timeout: float, content: bytes | None = None) -> bytes:
        """Return the reply's body. urllib would load the system's certificates for each request, even without TLS."""
        if self._tls:
            context = self._tls.trusting()
            context.check_hostname = False
            context.load_cert_chain(str(self.client_certificate))
            connection = http.client.HTTPSConnection(self.address, self.port, timeout=timeout, context=context)
        else:
            connection = http.client.HTTPConnection(self.address, self.port, timeout=timeout)
        with closing(connection):
            headers = {"Authorization": self.token} if self.token else {}
            connection.request("GET" if content is None else "POST", path, content, headers)
            return connection.getresponse().read()

    def leads(self) -> bool:
        status = self.call("maintenance/status")
        return bool(status.get("leader") == status["header"]["member_id"])

    def wait_until_healthy(self) -> None:
        try:
            wait_until(self.is_healthy, 60, f"{self.name} to be healthy")
        except AssertionError as error:
            raise AssertionError(f"{error}; its log:\n{self.log()}") from None

    def wait_for_leader(self) -> None:
        wait_until(lambda: int(self.call("maintenance/status").get("leader") or 0) > 0, 20, "a leader")

    def wait_for_changes(self) -> None:
        """Wait until etcd accepts new members, which takes 5 s of stable connections. The probe adds a duplicate."""

        def accepts_members() -> bool:
            refusal = self.call("cluster/member/add", peerURLs=self.peer_url.split(","), isLearner=True)["message"]
            return "already exists" in refusal

        wait_until(accepts_members, 20, "etcd to accept a change")
        # The leader silently drops a change until Raft has recorded the probe as applied. A later request proves that.
        self.wait_until_healthy()

    def move(self) -> None:
        """Give it another address. The member list keeps the old peer URL."""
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
        """Send SIGKILL, and wait for the process to end."""
        if hasattr(self, "process"):
            self.process.kill()
            self.process.wait()

    def wipe(self) -> None:
        shutil.rmtree(self.directory)

    def log(self) -> str:
        return self._log.read_text()[-3000:] if self._log.exists() else ""


type Configure = Callable[[Member], None]


class Members(list[Member]):
    """The first members of a cluster. ``made`` also has the members from :meth:`newcomer`, which are stopped too."""

    def __init__(
        self,
        addresses: Iterable[str],
        home: Path,
        tls: CertificateAuthority | None,
        ports: Iterable[int] = (),
        configure: Configure | None = None,
    ) -> None:
        self._ports = iter(ports)
        self._home = home
        self._tls = tls
        self._addresses = iter(addresses)
        self._configure = configure
        self.made: list[Member] = []
        super().__init__()

    def newcomer(self) -> Member:
        """Return the next member, which is neither running nor in the member list."""
        member = Member(
            f"kv{len(self.made) + 1}", next(self._addresses), self._home, self._tls, next(self._ports, CLIENT_PORT)
        )
        if self._configure:
            self._configure(member)
        self.made.append(member)
        return member

    def enable_authentication(self, password: str, *other_users: str) -> None:
        """Create the user root and other users without a role, all with one password, and turn authentication on."""
        first = self[0]
        for user in ("root", *other_users):
            first.call("auth/user/add", name=user, password=password)
        first.call("auth/role/add", name="root")
        first.call("auth/user/grant", user="root", role="root")
        assert "header" in first.call("auth/enable")
        self.log_in(password)

    def log_in(self, password: str) -> None:
        """Get a token for the test's own calls. A member forgets it when it restarts."""
        token = self[0].call("auth/authenticate", name="root", password=password)["token"]
        for member in self:
            member.token = token


def hex_ids(member: Member) -> list[str]:
    """Return the ids in a member's member list."""
    return [f"{int(listed['ID']):x}" for listed in member.call("cluster/member/list")["members"]]


def peer_urls(member: Member) -> set[str]:
    """Return all peer URLs in a member's member list."""
    return {url for listed in member.call("cluster/member/list")["members"] for url in listed["peerURLs"]}


def start_at_unregistered_peer_url(moved: Member, members: Sequence[Member]) -> None:
    """Start a member, and wait until its peers steadily report it as unreachable.

    A peer counts the member as connected whenever the member opens a stream to it, until the peer's own next attempt
    to connect fails, about 100 ms later.
    """

    def is_steadily_unreachable() -> bool:
        for _poll in range(5):
            if any(peer.is_connected_to(member_id) for peer in members if peer is not moved):
                return False
            time.sleep(0.1)
        return True

    moved.start()
    moved.wait_until_healthy()
    member_id = moved.id
    wait_until(is_steadily_unreachable, 30, f"the peers to lose their connections to {moved.name}")


@contextmanager
def etcds(
    count: int,
    tls: CertificateAuthority | None = None,
    addresses: Iterable[str] = (),
    ports: Iterable[int] = (),
    configure: Configure | None = None,
) -> Generator[Members]:
    """Start a cluster of ``count`` members, and wait until it is healthy.

    :param addresses: of the members, and then of the newcomers; on loopback by default.
    :param ports: their client ports, in the same order. Each peer port is the next number.
    :param configure: changes each member and newcomer before it starts.
    """
    with TemporaryDirectory(prefix="etcd-") as home:
        members = Members(addresses or loopback_addresses(count + 10), Path(home), tls, ports, configure)
        members += [members.newcomer() for _number in range(count)]
        try:
            with starting("etcd"):
                for member in members:
                    member.start(new=members)
                for member in members:
                    member.wait_until_healthy()
            yield members
        finally:
            for member in members.made:
                member.kill()


def encoded(text: str) -> str:
    """Encode a key or a value for the JSON gateway."""
    return base64.b64encode(text.encode()).decode()
