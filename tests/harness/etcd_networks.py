# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Host names and separate networks for real etcd members. Pass ``configure`` to :func:`~tests.harness.etcd.etcds`."""

import os
import socket
from collections.abc import Generator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import pytest

from tests.harness.erlang.hosts import Network, network
from tests.harness.etcd import Member

_MOUNT = 'mount --bind "$1" /etc/hosts && mount --bind "$2" /etc/nsswitch.conf && shift 2 && exec "$@"'


def with_hosts_file(hosts: Path) -> list[str]:
    """Return the prefix of a command that resolves only the names in this file."""
    switch = hosts.with_name("nsswitch.conf")
    if not switch.exists():
        switch.write_text("hosts: files\n")
    as_root = ["--user", "--map-root-user"] if os.geteuid() else []
    return ["unshare", *as_root, "--mount", "sh", "-c", _MOUNT, "sh", str(hosts), str(switch)]


class HostNames:
    """Gives each member URLs with a host name. No name is sent to a resolver.

    The members read a hosts file of their own. This process resolves only the names in ``resolvable``.

    :param pattern: makes a host name of a member's name.
    """

    def __init__(self, directory: Path, monkeypatch: pytest.MonkeyPatch, pattern: str = "{}.kv.test") -> None:
        self.resolvable: dict[str, str] = {}
        self._pattern = pattern
        self._hosts = directory / "hosts"
        # etcd caches the file for 5 s, so the names of the newcomers have to be in it from the start.
        self._hosts.write_text("127.0.0.1 localhost\n")
        self._getaddrinfo = socket.getaddrinfo
        monkeypatch.setattr(socket, "getaddrinfo", self._resolve)

    def register(self, addresses: list[str]) -> list[str]:
        """Give the addresses to the hosts of kv1, kv2 and so on, and return them."""
        self.resolvable = {self._pattern.format(f"kv{n}"): one for n, one in enumerate(addresses, start=1)}
        with self._hosts.open("a") as hosts:
            hosts.writelines(f"{address} {name}\n" for name, address in self.resolvable.items())
        return addresses

    def of(self, member: Member) -> str:
        return self._pattern.format(member.name)

    def configure(self, member: Member) -> None:
        member.options["listen-peer-urls"] = member.peer_url
        member.options["advertise-client-urls"] = member.url.replace(member.address, self.of(member))
        member.peer_url = member.peer_url.replace(member.address, self.of(member))
        member.prefix = with_hosts_file(self._hosts)

    def _resolve(self, host: str, port: Any, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0) -> Any:  # noqa: A002
        address = self.resolvable.get(host, host)
        return self._getaddrinfo(address, port, family, type, proto, flags | socket.AI_NUMERICHOST)


class Routed:
    """Hosts in network namespaces of their own, with this thread on the router between them."""

    def __init__(self, net: Network) -> None:
        self.addresses = [host.address for host in net.hosts]
        self._router = net.router
        self._hosts = {host.address: host for host in net.hosts}

    def configure(self, member: Any) -> None:
        """Make a server of the harness start on the host that has its address."""
        member.prefix = self._hosts[member.address].prefix

    def add_management_address(self, address: str) -> str:
        """Give a host a second address, and return it."""
        second = address.replace("10.64.", "10.65.")
        self._hosts[address].ip(4, f"address add {second} dev eth0")
        self._router.ip(4, f"route add {second} dev port0-{address.rpartition('.')[2]}")
        return second

    def prefix(self, address: str) -> list[str]:
        return self._hosts[address].prefix

    @contextmanager
    def isolated(self, member: Member) -> Generator[None]:
        """Drop all packets between a member and the other hosts. The router still reaches all of them."""
        others = [address for address in self.addresses if address != member.address]
        pairs = [pair for other in others for pair in ((member.address, other), (other, member.address))]
        self._router.ip(4, *(f"rule add from {one} to {other} blackhole" for one, other in pairs))
        yield
        self._router.ip(4, *(f"rule del from {one} to {other} blackhole" for one, other in pairs))


@contextmanager
def routed(count: int) -> Generator[Routed]:
    """Create ``count`` hosts. It needs root. Threads that this thread starts meanwhile are on the router too."""
    with network(count) as net, ExitStack() as stack:
        own, inner = (stack.enter_context(open(f"/proc/{pid}/ns/net")) for pid in ("thread-self", net.router.pid))
        os.setns(inner.fileno())
        stack.callback(os.setns, own.fileno())
        yield Routed(net)
