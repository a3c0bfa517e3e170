# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An Erlang mesh in a soak, with epmd, a fixed distribution port, and otherwise the default kernel settings.

With those settings, one lost link makes the nodes drop others too. To tell the effect of a fault from that of a run,
the mesh comes to rest before each run. Ticks would take a minute to notice a firewall, so the soak closes the links
that cross one. The links of a frozen node stay until a step ``wait``.
"""

import socket
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from tests.harness.waiting import wait_until
from tests.soak.network import Network
from tests.soak.server import Server
from tests.soak.systems.base import Options, Result, System, VotingGroups

COOKIE = "soak-cookie"
NODE_FLAGS = (
    "-noinput +S 1:1 +SDcpu 1:1 +A 1 +sbwt none +sbwtdcpu none +sbwtdio none "
    f"-setcookie {COOKIE} -kernel inet_dist_listen_min 9100 inet_dist_listen_max 9100"
)
_REPORT_PORT = 9200
_REST = 1.0
"""Seconds without a change after which a mesh is at rest, if ``global`` is synchronised on all nodes."""
_PATIENCE = 60.0


class _Report(NamedTuple):
    """What one node reports. ``losses``: each peer that it has lost since its start, with the reason."""

    peers: frozenset[str]
    synced: frozenset[str]
    connecting: frozenset[str]
    losses: tuple[tuple[str, str], ...]


type _Reports = dict[str, _Report]


class Erlang(System):
    driver = "erlang"
    fewest_servers = 4
    most_servers = 6
    detection_time = 8.0  # a connection attempt ends after net_setuptime, which is 7 s
    stores_data = False

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self._reports: _Reports = {}
        self._changed_at = 0.0

    def options(self) -> Options:
        return {"config": {"node_basename": "app"}, "driver_config": {"cookie": COOKIE, "timeout": 3}}

    def start_first(self, servers: Sequence[Server]) -> None:
        source = Path(__file__).with_name("soak_member.erl")
        subprocess.run(["erlc", "-o", servers[0].disk.parent, source], check=True)
        for server in servers:
            self.boot(server)

    def boot(self, server: Server) -> None:
        flags = [*NODE_FLAGS.split(), "-s", "soak_member"]
        server.start(["erl", "-name", _node(server), "-pa", str(server.disk.parent), *flags], {})
        wait_until(lambda: _is_listening(server), _PATIENCE, f"the boot of {server.name}")

    def after_run(self, result: Result, listed: Sequence[Server]) -> None:
        """Nodes run before they are connected, so there is nothing to start."""

    def apply_remedies(self, result: Result, servers: Sequence[Server], options: Options) -> Iterator[str]:
        """A mesh needs no operator."""
        yield from ()

    def voting_groups(self, server: Server) -> VotingGroups:
        return {}

    def notice_faults(self, servers: Sequence[Server]) -> None:
        for server in servers:
            if server.is_up:
                _read_report(server, closing=[one for one in servers if not one.is_up])

    def watch(self, listed: Sequence[Server], servers: Sequence[Server], network: Network) -> Callable[[], str]:
        for server in servers:
            gone = [one for one in servers if not (one.is_started and network.are_connected(one.name, server.name))]
            if server.is_up:
                _read_report(server, closing=gone)
        before = self._wait_for_rest(servers)
        kept = {_node(server) for server in listed if server.is_up}
        links = {(node, peer) for node in kept for peer in before[node].peers & kept}

        def harm() -> str:
            deadline = time.monotonic() + _PATIENCE
            while True:
                now = self._wait_for_rest(servers)
                losses = {(node, *loss) for node in now for loss in now[node].losses[len(before[node].losses) :]}
                if any(reason == "net_tick_timeout" for _node, _peer, reason in losses):
                    return ""  # the nodes have noticed a frozen one, which can cost any link
                # Only in a group that was not intact may a node leave and rejoin, which can outlast a killed run.
                cut = {(node, peer) for node, peer, _reason in losses if _is_in_intact_group(node, before)} & links
                missing = {(node, peer) for node, peer in links if peer not in now[node].peers}
                if cut or not missing or time.monotonic() > deadline:
                    return _describe_lost_links(cut | missing, missing, links)
                time.sleep(1)

        return harm

    def health_problem(self, listed: Sequence[Server]) -> str:
        for server in listed:
            peers = _read_report(server).peers
            if peers != {_node(other) for other in listed if other is not server}:
                return f"{server.name} is connected to {sorted(peers)}"
        return ""

    def _wait_for_rest(self, servers: Sequence[Server]) -> _Reports:
        """Return the reports of the running nodes, once no link is changing and no node is trying to connect."""
        deadline = time.monotonic() + 2 * _PATIENCE
        while True:
            reports = {_node(server): _read_report(server) for server in servers if server.is_up}
            if reports != self._reports or any(report.connecting for report in reports.values()):
                self._reports, self._changed_at = reports, time.monotonic()
            is_synced = all(report.peers == report.synced for report in reports.values())
            if time.monotonic() > self._changed_at + (_REST if is_synced else self.detection_time):
                return reports
            assert time.monotonic() < deadline, f"the mesh does not come to rest: {reports}"
            time.sleep(0.2)


def _is_in_intact_group(node: str, reports: _Reports) -> bool:
    """Return True if a node and its peers are a full mesh in which ``global`` is synchronised."""
    group = reports[node].peers | {node}
    return all(reports[one].peers == reports[one].synced == group - {one} for one in group if one in reports)


def _describe_lost_links(*links: set[tuple[str, str]]) -> str:
    lost, missing, before = (sorted({" - ".join(sorted(link)) for link in some}) for some in links)
    summary = f"the run cost {len(lost)} of the {len(before)} links between nodes that can reach each other"
    return f"{summary}, and {len(missing)} are still missing: {', '.join(lost)}" if lost else ""


def _node(server: Server) -> str:
    return f"app@{server.address}"


def _is_listening(server: Server) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((server.address, _REPORT_PORT)) == 0


def _read_report(server: Server, closing: Iterable[Server] = ()) -> _Report:
    """Return a node's report, after it has closed its links to the servers in ``closing``."""
    with socket.create_connection((server.address, _REPORT_PORT), _PATIENCE) as connection:
        connection.sendall(f"{' '.join(map(_node, closing))}\n".encode())
        with connection.makefile() as reply:
            peers, synced, connecting, losses = (line.split() for line in reply)
    pairs = tuple((peer, reason) for peer, _sign, reason in (loss.partition("=") for loss in losses))
    return _Report(frozenset(peers), frozenset(synced), frozenset(connecting), pairs)
