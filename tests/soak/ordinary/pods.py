# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Erlang nodes of an ordinary soak. Each has a host of its own, like a pod, and records its life in the journal."""

import asyncio
import itertools
import socket
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from tests.soak.network import command_on
from tests.soak.ordinary.journal import CUT, FROZEN, LOST, STARTING, STOPPED, UP
from tests.soak.ordinary.life import Life
from tests.soak.ordinary.network import HOSTS
from tests.soak.ordinary.resolver import QUERY
from tests.soak.ordinary.sources import ABSENT, NOT_READY, READY, DnsListing
from tests.soak.server import Server
from tests.soak.systems.erlang import NODE_FLAGS

_EPMD_PORT, _NODE_PORT = 4369, 9200


@dataclass(eq=False)
class Pod:
    """``state``: as in the journal. ``status``: as in the source. ``is_taken``: whether an event is using the pod.
    ``visits``: for a guest, which does not run the application, the member to which it connects."""

    server: Server
    epmd: subprocess.Popen[bytes]
    state: str = STOPPED
    status: str = ABSENT
    is_taken: bool = True
    visits: str = ""
    basename: str = "app"

    @property
    def name(self) -> str:
        return f"{self.basename}@{self.server.address}"


class Pods:
    """``all``: the pods that have a host or are listed, oldest first. ``dns``: the source of the pollers."""

    def __init__(self, life: Life) -> None:
        self.all: list[Pod] = []
        self.dns = life.listing if isinstance(life.listing, DnsListing) else DnsListing()
        self._life = life
        self._hosts = itertools.cycle(HOSTS)
        self._servers: dict[str, Server] = {}
        self._traps = life.disks / "traps"
        self._traps.mkdir()
        subprocess.run(["erlc", "-o", life.disks, *Path(__file__).parent.glob("*.erl")], check=True)

    def create(self, host: str = "") -> Pod:
        """Create a host with epmd, by default at the next free address."""
        used = {pod.server.name for pod in self.all}
        host = host or next(one for one in self._hosts if one not in used)
        self._life.network.add_host(host)
        if host not in self._servers:
            self._servers[host] = Server(host, self._life.disks, self._life.logs)
        with self._servers[host].log.open("ab") as log:
            self.all.append(Pod(self._servers[host], subprocess.Popen([*command_on(host), "epmd"], stderr=log)))
        return self.all[-1]

    async def boot(self, pod: Pod) -> None:
        life, server = self._life, pod.server
        await life.require(lambda: _is_listening(server, _EPMD_PORT), f"epmd on {server.name}")
        self._set_state(pod, STARTING)
        flags = f"{NODE_FLAGS} -start_epmd false -kernel net_ticktime {life.settings.ticktime} -s ordinary_node"
        if pod.visits:
            flags += f" -run ordinary_poller visit {pod.visits}"
        else:
            poller = f" -run ordinary_poller poll {QUERY} {self.dns.resolver.server.spec}"
            flags += f"{'' if life.settings.setup == 'us' else poller} -s ordinary_app"
        flags += " -s ordinary_node ready"
        environment = {"JOURNAL": str(life.journal.path), "TRAPS": str(self._traps)}
        environment["RESEND_FOR"] = str(life.settings.resend_for)
        server.start(["erl", "-name", pod.name, "-pa", str(life.disks), *flags.split()], environment)
        await life.require(lambda: _is_listening(server, _NODE_PORT), f"the boot of {server.name}")
        self._set_state(pod, UP)

    def publish(self, statuses: Mapping[Pod, str]) -> None:
        """Change the source, in one step if it is DNS."""
        for pod, status in statuses.items():
            if status != READY:
                self._set_status(pod, status)
        for listing in {self._life.listing, self.dns}:
            listing.update({pod.server.address: status for pod, status in statuses.items()})
        for pod, status in statuses.items():
            if status == READY:
                self._set_status(pod, status)

    def crash(self, pod: Pod) -> None:
        self._set_state(pod, STOPPED)
        pod.server.kill()

    async def shut_down(self, pod: Pod) -> None:
        """Stop the node with SIGTERM, and delete its host."""
        self._set_state(pod, STOPPED)
        pod.server.terminate()
        await self._life.wait_for(lambda: not pod.server.is_started, 30)
        pod.server.kill()
        await asyncio.sleep(0.1)  # for the packets that close its connections
        self._remove_host(pod)

    def lose_host(self, pod: Pod) -> None:
        self._set_state(pod, LOST)
        self._remove_host(pod)
        pod.server.kill()

    def forget(self, pod: Pod) -> None:
        """Remove a pod that has no host from the source."""
        self.publish({pod: ABSENT})
        self.all.remove(pod)

    async def freeze(self, pod: Pod, seconds: float) -> None:
        self._set_state(pod, FROZEN)
        pod.server.freeze()
        await asyncio.sleep(seconds)
        pod.server.thaw()
        self._set_state(pod, UP)

    async def cut_off(self, pod: Pod, seconds: float) -> None:
        self._set_state(pod, CUT)
        self._life.network.set_connected(pod.server.name, False)
        await asyncio.sleep(seconds)
        self._life.network.set_connected(pod.server.name, True)
        self._set_state(pod, UP)

    async def drop_links(self, pod: Pod) -> None:
        """Make the node close all its connections."""
        self._set_state(pod, CUT)
        with socket.socket(type=socket.SOCK_DGRAM) as sender:
            sender.sendto(b"drop", (pod.server.address, _NODE_PORT))
        await asyncio.sleep(1)
        self._set_state(pod, UP)

    def set_traps(self, members: list[Pod], new: Pod) -> None:
        """Make the first two members that get a link to the new node end at once."""
        for name in "12":
            (self._traps / name).touch()
        with socket.socket(type=socket.SOCK_DGRAM) as sender:
            for member in members:
                sender.sendto(new.name.encode(), (member.server.address, _NODE_PORT))

    def clear_traps(self) -> None:
        for trap in self._traps.iterdir():
            trap.unlink(missing_ok=True)

    def _remove_host(self, pod: Pod) -> None:
        self._life.network.remove_host(pod.server.name)
        pod.epmd.kill()
        pod.epmd.wait()

    def _set_state(self, pod: Pod, state: str) -> None:
        pod.state = state
        self._record(pod)

    def _set_status(self, pod: Pod, status: str) -> None:
        pod.status = status
        self._record(pod)

    def _record(self, pod: Pod) -> None:
        self._life.journal.write("node", node=pod.name, state=pod.state, listed=pod.status == READY)
        if pod.state != STARTING and pod.status != NOT_READY:
            self._life.log(f"  {pod.name} is {pod.state} and {pod.status}")


def _is_listening(server: Server, port: int) -> bool:
    with socket.socket() as probe:
        probe.settimeout(1)
        return probe.connect_ex((server.address, port)) == 0
