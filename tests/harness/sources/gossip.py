# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes real nodes send libcluster heartbeats, and builds a multicast network segment from network namespaces.

with heartbeats(node, port, secret="…"):      # on loopback
    ...
with lan(3) as net:                           # hosts 10.65.0.1 … 10.65.0.3 on a bridge
    with members(net.hosts[1:]) as nodes:     # app@10.65.0.2 …, not connected
        net.hosts[0].run("discover", {…})     # the strategy, or the whole round, run on that host
"""

import itertools
import json
import os
import random
import socket
import subprocess
import sys
import tempfile
from collections.abc import Generator, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source, parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import ClusterError
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.harness.erlang.beam import BASENAME, Beam, running
from tests.harness.erlang.clusters import run_once
from tests.harness.erlang.hosts import Namespace
from tests.harness.loopback import free_port
from tests.harness.paths import COLLECTIONS, ROOT
from tests.harness.pipes import pipe

GROUP = "233.252.1.32"
PORT = 45892
LOOPBACK = "127.0.0.1"

# The default atom encodings of OTP 21 to 25, and of OTP 26 and later.
LATIN_1_ATOMS, UTF_8_ATOMS = "[{minor_version, 1}]", "[{minor_version, 2}]"

# The socket options, packet and encryption match libcluster 3.5's lib/strategy/gossip.ex. Unlike this sender,
# libcluster sends every 1 to 5000 ms and also receives.
_SENDER = """
    {{ok, Socket}} = gen_udp:open({port}, [
        binary, {{active, false}}, {{ip, {{0, 0, 0, 0}}}}, {{reuseaddr, true}}, {{broadcast, true}}
    ] ++ {multicast} ++ [{{raw, 16#ffff, 16#0200, <<1:32/native>>}}]),
    Message = <<"heartbeat::", (term_to_binary(#{{node => {name}}}, {options}))/binary>>,
    Size = 16 - byte_size(Message) rem 16,
    Padded = <<Message/binary, (binary:copy(<<Size>>, Size))/binary>>,
    Packet = fun
        (none) -> Message;
        (Secret) ->
            Vector = crypto:strong_rand_bytes(16),
            Key = crypto:hash(sha256, Secret),
            [Vector, crypto:crypto_one_time(aes_256_cbc, Key, Vector, Padded, true)]
    end,
    Sender = spawn(fun() ->
        (fun Loop() ->
            ok = gen_udp:send(Socket, {address}, {port}, Packet({secret})),
            receive stop -> gen_udp:close(Socket) after {every} -> Loop() end
        end)()
    end),
    ok = gen_udp:controlling_process(Socket, Sender),
    {{text, pid_to_list(Sender)}}
"""


@contextmanager
def heartbeats(
    node: Beam,
    port: int = PORT,
    *,
    address: str = GROUP,
    interface: str | None = LOOPBACK,
    broadcast: bool = False,
    secret: str | None = None,
    atoms: str = "[]",
    name: str = "node()",
    every: int = 20,
) -> Generator[None]:
    """Make the node send heartbeats for the duration of the context.

    :param interface: the address of the interface to send on; None for the default.
    :param secret: needs a node with ``crypto``.
    :param atoms: the options of ``term_to_binary``.
    :param name: an Erlang expression for the name to announce.
    :param every: the interval in milliseconds.
    """
    options = [f"{{multicast_if, {_tuple(interface)}}}"] if interface else []
    options += ["{multicast_ttl, 1}", "{multicast_loop, true}"]
    options += [f"{{add_membership, {{{_tuple(address)}, {_tuple(interface or '0.0.0.0')}}}}}"]
    if secret:
        node.eval("crypto:info_lib()")  # loading it would delay the first heartbeat
    sender = node.eval(
        " ".join(_SENDER.split()).format(
            port=port,
            multicast=f"[{', '.join([] if broadcast else options)}]",
            address=_tuple(address),
            secret=f'<<"{secret}">>' if secret else "none",
            options=atoms,
            name=name,
            every=every,
        )
    )
    try:
        yield
    finally:
        node.eval(f'list_to_pid("{sender}") ! stop')


@contextmanager
def all_heartbeats(nodes: Sequence[Beam], port: int = PORT, **options: Any) -> Generator[None]:
    with ExitStack() as stack:
        for node in nodes:
            stack.enter_context(heartbeats(node, port, **options))
        yield


class Host(Namespace):
    """One host on the bridge."""

    def __init__(self, switch: Namespace, number: int) -> None:
        super().__init__(within=switch)
        self.address = f"10.65.0.{number}"
        switch.ip(
            4,
            f"link add name port{number} type veth peer name eth0 netns {self.pid}",
            f"link set port{number} master bridge0",
            f"link set port{number} up",
        )
        self.ip(4, "link set lo up", "link set eth0 up", f"address add {self.address}/24 brd + dev eth0")

    def add_route(self) -> None:
        """Add a default route, which also covers multicast groups."""
        self.ip(4, "route add default dev eth0")

    def remove_route(self) -> None:
        self.ip(4, "route del default dev eth0")

    def run(self, what: str, params: Mapping[str, Any]) -> dict[str, Any]:
        """Run ``discover`` or ``converge`` (``what``) on this host for the topology in ``params``."""
        with tempfile.TemporaryDirectory(prefix="controller-") as home:
            order = {"topology": "chat", "strategy": "gossip", **params}
            return self.python(["-m", "tests.harness.sources.gossip", what], order, Path(home), timeout=60)


class Lan:
    broadcast = "10.65.0.255"

    def __init__(self, stack: ExitStack, size: int) -> None:
        switch = Namespace()
        stack.callback(switch.close)
        switch.ip(4, "link add name bridge0 type bridge", "link set bridge0 up")
        self.hosts: list[Host] = []
        for number in range(1, size + 1):
            host = Host(switch, number)
            stack.callback(host.close)
            host.add_route()
            self.hosts.append(host)


@contextmanager
def lan(size: int) -> Generator[Lan]:
    with ExitStack() as stack:
        yield Lan(stack, size)


@contextmanager
def members(hosts: Sequence[Host], port: int = 9100) -> Generator[list[Beam]]:
    """Start an unconnected node on each host, on a fixed port and without epmd."""

    def start(home: Path) -> Iterator[Beam]:
        return (
            Beam(f"{BASENAME}@{host.address}", host.address, home, port=port, crypto=True, prefix=host.prefix)
            for host in hosts
        )

    with running(start) as nodes:
        yield nodes


@contextmanager
def flood(port: int = PORT, *, host: Host | None = None, valid: bool = False) -> Generator[None]:
    """Send invalid packets as fast as possible for the duration of the context.

    :param valid: send valid heartbeats of one fake node instead.
    """
    process = subprocess.Popen(
        [*(host.prefix if host else []), sys.executable, "-m", "tests.harness.sources.gossip", "flood"],
        cwd=ROOT,
        env={**os.environ, "PYTHONPATH": str(COLLECTIONS)},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    )
    try:
        pipe(process.stdin).write(json.dumps([port, None if host else LOOPBACK, valid]).encode() + b"\n")
        pipe(process.stdin).flush()
        assert pipe(process.stdout).readline() == b"flooding\n"
        yield
        assert process.poll() is None, "the flood stopped early"
    finally:
        process.kill()
        process.communicate()


def free_udp_port() -> int:
    return free_port(LOOPBACK)


def is_open(port: int, address: str = GROUP) -> bool:
    """Whether a socket on this machine is bound to exactly this UDP address and port."""
    packed = int.from_bytes(socket.inet_aton(address), sys.byteorder)
    return f" {packed:08X}:{port:04X} " in Path("/proc/net/udp").read_text()


def discovery_result(params: Mapping[str, Any]) -> dict[str, Any]:
    """Run a discovery, and return its result or its error as plain data."""
    try:
        found = discover(parse_source(params))
    except ClusterError as error:
        return {"error": str(error)}
    return {
        "status": found.status,
        "reasons": list(found.reasons),
        "nodes": {node.name: node.address for node in found.nodes},
        "heard_from": {node.name: node.attributes["heard_from"] for node in found.nodes},
        "authoritative": found.authoritative,
    }


def _tuple(address: str) -> str:
    return "{{{}}}".format(address.replace(".", ","))


def _flood(port: int, interface: str | None, valid: bool) -> None:
    parent, chance = os.getppid(), random.Random(1)
    heartbeat = b"heartbeat::\x83t\x00\x00\x00\x01d\x00\x04nodew"
    packets = [
        b"",
        chance.randbytes(64),
        chance.randbytes(64 * 16),
        chance.randbytes(9000),
        b"heartbeat::",
        heartbeat,
        heartbeat + b"\x05a@{{1",
        b"heartbeat::\x83" + b"h\x01" * 900,
        b"heartbeat::\x83" + b"l\x00\x00\x00\x01" * 400,
        b"heartbeat::\x83l\xff\xff\xff\xff",
        b"heartbeat::\x83P\xff\xff\xff\xffx\x9c",
        b"heartbeat::\x83h\xff" + b"".join(b"w\x05" + f"{number:05}".encode() for number in range(255)),
    ]
    if valid:
        packets = [heartbeat + b"\x09fake@host"]
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        if interface:
            sock.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton(interface))
        print("flooding", flush=True)
        for number, packet in enumerate(itertools.cycle(packets)):
            sock.sendto(packet, (GROUP, port))
            if number % 1000 == 0 and os.getppid() != parent:
                return


def _main() -> None:
    if sys.argv[1] == "flood":
        _flood(*json.loads(sys.stdin.readline()))
        return
    params = json.load(sys.stdin)
    result = discovery_result(params) if sys.argv[1] == "discover" else run_once(parse_topology(params))
    json.dump(result, sys.stdout)


if __name__ == "__main__":
    _main()
