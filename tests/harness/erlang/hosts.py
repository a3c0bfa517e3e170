# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulates hosts with network namespaces. Each host has one Erlang node and its own epmd on the default port.

    with network(3, 2) as net:                    # two sites, with three and two hosts
        with hosts(net) as nodes:                 # app@10.64.0.1 … app@10.64.1.2, unconnected
            net.converge(nodes)                   # one run, on the controller's host
            net.cut()                             # drop all packets between the sites
            net.mend()

The controller runs on the router between the hosts, so it still reaches every host after a cut. The processes that
hold the namespaces open exit with the test process, so nothing is left behind. Root is not needed if users may create
user namespaces.
"""

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Generator, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from tests.harness.erlang.beam import BASENAME, COOKIE, Beam, running, write_cookie
from tests.harness.erlang.clusters import run_once, topology
from tests.harness.paths import COLLECTIONS, ROOT
from tests.harness.pipes import pipe
from tests.harness.processes import killing, run_command, start_server
from tests.harness.starting import starting
from tests.harness.waiting import wait_until

_HOST_ADDRESS = {4: "10.64.{site}.{number}", 6: "fd00:64:{site}::{number}"}
_SITE_NETWORK = {4: "10.64.{site}.0/24", 6: "fd00:64:{site}::/64"}
_GATEWAY = {4: "10.64.255.1", 6: "fe80::1"}
_GATEWAY_NETWORK = {4: 32, 6: 64}
_ADDRESS_FLAGS = {4: "", 6: "nodad"}


class Namespace:
    """A network namespace, held open by a process that exits when its standard input closes."""

    prefix: list[str]
    """The prefix that makes a command run in this namespace."""

    def __init__(self, within: Namespace | None = None) -> None:
        as_user = os.geteuid() != 0
        command = [*within.prefix] if within else []
        command += ["unshare", "--net", *(["--user", "--map-root-user"] if as_user and not within else [])]
        self._holder = subprocess.Popen(
            [*command, "sh", "-c", "echo made; exec cat"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )
        self.pid = self._holder.pid
        if pipe(self._holder.stdout).readline() != b"made\n":
            problem = self._holder.communicate()[1].decode(errors="replace").strip()
            raise RuntimeError(
                f"cannot make a network namespace: {problem}. These tests need to run as root (in a container: with"
                " CAP_SYS_ADMIN and CAP_NET_ADMIN), or as a user who may make user namespaces"
                " (sysctl user.max_user_namespaces, kernel.unprivileged_userns_clone or"
                " kernel.apparmor_restrict_unprivileged_userns)"
            )
        users = ["--user", "--preserve-credentials"] if as_user else []
        self.prefix = ["nsenter", "--target", str(self.pid), *users, "--net", "--"]

    def ip(self, family: int, *lines: str) -> None:
        """Run lines of ``ip -batch`` in the namespace, and raise RuntimeError if one fails."""
        self._run(["ip", f"-{family}", "-batch", "-"], "\n".join(lines))

    def set(self, **settings: int) -> None:
        """Write settings under /proc/sys/net. A double underscore in a name stands for a slash."""
        for name, value in settings.items():
            self._run(["tee", f"/proc/sys/net/{name.replace('__', '/')}"], f"{value}\n")

    def python(
        self, arguments: Sequence[str], order: Mapping[str, Any], home: Path, timeout: float = 120
    ) -> dict[str, Any]:
        """Run Python in the namespace with ``order`` as JSON on stdin, and return the JSON that it prints.

        :raises RuntimeError: the process failed.
        """
        command = [*self.prefix, sys.executable, *arguments]
        environment = {**os.environ, "PYTHONPATH": str(COLLECTIONS), "HOME": str(home)}
        done = run_command(command, cwd=ROOT, env=environment, input=json.dumps(order), timeout=timeout)
        if done.returncode:
            raise RuntimeError(f"{' '.join(arguments)} failed: {done.stderr}")
        answer: dict[str, Any] = json.loads(done.stdout)
        return answer

    def close(self) -> None:
        self._holder.kill()
        self._holder.communicate()

    def _run(self, command: Sequence[str], text: str) -> None:
        done = run_command([*self.prefix, *command], input=text)
        if done.returncode:
            raise RuntimeError(f"{command}: {done.stderr.strip()}: {text}")


class Host(Namespace):
    """A simulated host, connected to the router by a veth pair."""

    def __init__(self, router: Namespace, site: int, number: int, family: int) -> None:
        super().__init__(within=router)
        self.address = _HOST_ADDRESS[family].format(site=site, number=number)
        port = f"port{site}-{number}"
        gateway, network, flags = _GATEWAY[family], _GATEWAY_NETWORK[family], _ADDRESS_FLAGS[family]
        router.ip(
            family,
            f"link add name {port} type veth peer name eth0 netns {self.pid}",
            f"link set {port} up",
            f"address add {gateway}/{network} dev {port} {flags}",
            f"route add {self.address} dev {port}",
        )
        self.ip(
            family,
            "link set lo up",
            "link set eth0 up",
            f"address add {self.address} dev eth0 {flags}",
            f"route replace {gateway} dev eth0",
            f"route add default via {gateway} dev eth0",
        )


class Network:
    """A router with simulated hosts, grouped into ``sites``."""

    def __init__(self, stack: ExitStack, sizes: Sequence[int], family: int) -> None:
        self.family = family
        self.router = Namespace()
        stack.callback(self.router.close)
        self.router.ip(6, "link set lo up", "address add fd00:64:255::1 dev lo nodad")
        self.router.set(ipv4__ip_forward=1, ipv6__conf__all__forwarding=1)
        self.sites: list[list[Host]] = []
        for site, size in enumerate(sizes):
            self.sites.append([])
            for number in range(1, size + 1):
                host = Host(self.router, site, number, family)
                stack.callback(host.close)
                self.sites[-1].append(host)

    @property
    def prefix(self) -> list[str]:
        """The prefix that makes a command run on the router."""
        return self.router.prefix

    @property
    def hosts(self) -> list[Host]:
        return [host for site in self.sites for host in site]

    def cut(self) -> None:
        """Drop all packets between different sites, until :meth:`mend` is called."""
        self.router.ip(self.family, *self._rules("add"))

    def mend(self) -> None:
        self.router.ip(self.family, *self._rules("del"))

    def _rules(self, verb: str) -> list[str]:
        networks = [_SITE_NETWORK[self.family].format(site=site) for site in range(len(self.sites))]
        return [
            f"rule {verb} from {one} to {other} blackhole" for one in networks for other in networks if one != other
        ]

    def converge(self, nodes: Sequence[Beam | str], **options: Any) -> dict[str, Any]:
        """Run ``membership`` on the router. For ``options``, see :func:`tests.harness.erlang.clusters.topology`."""
        return self._controller("converge", nodes, options)

    def inspect(self, nodes: Sequence[Beam | str], **options: Any) -> dict[str, Any]:
        """Run ``membership_info`` on the router."""
        return self._controller("inspect", nodes, options)

    def _controller(self, what: str, nodes: Sequence[Beam | str], options: dict[str, Any]) -> dict[str, Any]:
        names = [node if isinstance(node, str) else node.name for node in nodes]
        with tempfile.TemporaryDirectory(prefix="controller-") as home:
            cookie_file = str(write_cookie(Path(home), COOKIE))
            options["driver_config"] = {"cookie": None, "cookie_file": cookie_file, **options.pop("driver_config", {})}
            order = {"what": what, "names": names, "options": options}
            return self.router.python(["-m", "tests.harness.erlang.hosts"], order, Path(home))


@contextmanager
def network(*sizes: int, family: int = 4) -> Generator[Network]:
    """Create a network with one site of each given size, using IPv4 or IPv6."""
    with ExitStack() as stack:
        yield Network(stack, sizes, family)


@contextmanager
def hosts(net: Network, *arguments: str, interface: str | None = None) -> Generator[list[Beam]]:
    """Start an epmd and an unconnected node on each host. ``arguments`` are passed to ``erl``."""
    with ExitStack() as stack:
        for host in net.hosts:
            # epmd does not exit when its standard input closes, so it needs a parent-death signal.
            stack.enter_context(killing(start_server(["epmd"], prefix=host.prefix, stdout=subprocess.DEVNULL)))

        def start(home: Path) -> Iterator[Beam]:
            for host in net.hosts:
                wait_until(partial(_has_epmd, host), 30, f"epmd on {host.address}")
                yield Beam(
                    f"{BASENAME}@{host.address}",
                    host.address,
                    home,
                    port=None,
                    arguments=("-start_epmd", "false", *arguments),
                    prefix=host.prefix,
                    interface=interface,
                )

        with starting("Erlang"):
            nodes = stack.enter_context(running(start))
        yield nodes


def _has_epmd(host: Host) -> bool:
    return run_command([*host.prefix, "epmd", "-names"]).returncode == 0


def _main() -> None:
    """Act as the controller: read the request from stdin, run it, and print the result."""
    order = json.load(sys.stdin)
    wanted = topology(order["names"], None, **order["options"])
    json.dump(run_once(wanted, inspects=order["what"] == "inspect"), sys.stdout)


if __name__ == "__main__":
    _main()
