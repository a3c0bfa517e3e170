# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks reading the views of real members against the minimum: an epmd lookup and a TCP connect each."""

import asyncio
import os
import subprocess
from collections.abc import Callable, Coroutine, Generator, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.forms import (
    erlang_call,
    erlang_operator,
    erlang_variable,
    eval_call,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang.driver import ErlangDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.calls import RemoteCall
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.connection import NodeConnection
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.epmd import list_registered_nodes
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.terms import Atom
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation

from tests.benchmarks import wait_until_idle
from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.erlang.beam import COOKIE, Beam, epmd, freeze_before_killing, wait_whole, write_cookie
from tests.harness.erlang.clusters import topology
from tests.harness.waiting import wait_until

_CONNECT = "epmd + TCP connect"
_HANDSHAKE = "the handshake alone"
_LINKS = "the links alone"
_ERL_CALLS = 16
DRIVER_TIMEOUT = 60
"""The driver's timeout in seconds. It is long because a new node loads code on its first query."""
_MULTICALL = """
Found = erpc:multicall([{names}], erlang, nodes, []),
{count} = length([Views || {{ok, Views}} <- Found]),
halt().
"""


@contextmanager
def members(count: int) -> Generator[tuple[list[Beam], int, Path]]:
    """Start a mesh whose nodes share one epmd. Yield the nodes, the epmd port, and a home with their cookie."""
    with ExitStack() as stack:
        epmd_port = stack.enter_context(epmd())
        home = Path(stack.enter_context(TemporaryDirectory()))
        write_cookie(home, COOKIE)
        nodes = []
        for number in range(count):
            node = Beam(f"app{number}@127.0.0.1", "127.0.0.1", home, port=None, epmd_port=epmd_port)
            stack.callback(node.kill)
            nodes.append(node)
        stack.callback(freeze_before_killing, nodes)
        for node in nodes:
            node.wait_ready(120)
        nodes[0].eval(f"[net_kernel:connect_node(N) || N <- [{quoted(nodes)}]]", 120)
        wait_whole(nodes, 240)
        yield nodes, epmd_port, home


def quoted(nodes: Sequence[Beam]) -> str:
    return ",".join(f"'{node.name}'" for node in nodes)


async def connect_only(alive: Sequence[str], epmd_port: int) -> None:
    """Look up each node's port in epmd and open a TCP connection to it, 64 at a time."""
    slots = asyncio.Semaphore(64)

    async def one(name: str) -> None:
        async with slots:
            reader, writer = await asyncio.open_connection("127.0.0.1", epmd_port)
            request = b"z" + name.encode()
            writer.write(len(request).to_bytes(2, "big") + request)
            answer = await reader.read(1024)
            writer.close()
            _reader, writer = await asyncio.open_connection("127.0.0.1", int.from_bytes(answer[2:4], "big"))
            writer.close()

    await asyncio.gather(*(one(name) for name in alive))


async def bare_calls(names: Sequence[str], epmd_port: int, *calls: RemoteCall) -> None:
    """Authenticate with each node, 64 at a time, and make these calls. Each must return just the node's name."""
    slots = asyncio.Semaphore(64)
    ports = dict(await list_registered_nodes("127.0.0.1", epmd_port, DRIVER_TIMEOUT))

    async def one(name: str) -> NodeConnection:
        port = ports[name.split("@")[0]]
        async with slots:
            connection = await NodeConnection.open(name, cookie=COOKIE, port=port, first=calls, timeout=DRIVER_TIMEOUT)
        assert await connection.results_of_calls_sent_with_handshake(DRIVER_TIMEOUT) == [[name]] * len(calls)
        return connection

    for connection in await asyncio.gather(*map(one, names)):
        connection.close()


def missing_links_call(names: Sequence[str]) -> RemoteCall:
    """Return the call that asks only which links a node lacks. ``nodes()`` is slower: its reply is long."""
    missing = erlang_operator("--", erlang_variable("Desired"), erlang_call("erlang", "nodes"))
    return eval_call(missing, {"Desired": list(map(Atom, names))})


async def observed(names: Sequence[str], epmd_port: int) -> Observation:
    driver = ErlangDriver(topology(names, None, driver_config={"epmd_port": epmd_port, "timeout": DRIVER_TIMEOUT}))
    try:
        return await driver.observe([Node(name) for name in names], lambda name: True)
    finally:
        await driver.close()


async def read(names: Sequence[str], epmd_port: int) -> None:
    views = (await observed(names, epmd_port)).views
    assert all(len(view.peers) == len(names) - 1 for view in views.values())
    assert len(views) == len(names)


def wait_until_responsive(names: Sequence[str], epmd_port: int) -> None:
    """Wait until all members respond. On a busy machine, a new node may time out while it loads code."""
    wait_until(lambda: not asyncio.run(observed(names, epmd_port)).unreachable, 240, "every member to answer")


def erl_calls(nodes: Sequence[Beam], environment: dict[str, str]) -> None:
    def one(node: Beam) -> None:
        command = ["erl_call", "-name", node.name, "-a", "erlang nodes"]
        done = subprocess.run(command, env=environment, check=True, capture_output=True)
        assert done.stdout.count(b"app") == len(nodes) - 1, done

    with ThreadPoolExecutor(_ERL_CALLS) as pool:
        list(pool.map(one, nodes))


def multicall(nodes: Sequence[Beam], environment: dict[str, str]) -> None:
    expression = _MULTICALL.format(names=quoted(nodes), count=len(nodes))
    command = ["erl", "-hidden", "-name", "reader@127.0.0.1", "-noshell", "-eval", " ".join(expression.split())]
    subprocess.run(command, env=environment, check=True, stdin=subprocess.DEVNULL)


def findings(quick: bool) -> Iterator[Finding]:
    for count in [10] if quick else [10, 50, 200]:
        with members(count) as (nodes, epmd_port, home):
            names = [node.name for node in nodes]
            wait_until_responsive(names, epmd_port)
            if not quick:
                wait_until_idle()
            environment = {**os.environ, "HOME": str(home), "ERL_EPMD_PORT": str(epmd_port)}
            rivals = {
                "driver erlang": partial(_run, read, names, epmd_port),
                _CONNECT: partial(_run, connect_only, [name.split("@")[0] for name in names], epmd_port),
                _HANDSHAKE: partial(_run, bare_calls, names, epmd_port),
                _LINKS: partial(_run, bare_calls, names, epmd_port, missing_links_call(names)),
                "erl_call, 16 at once": partial(erl_calls, nodes, environment),
                "hidden BEAM, erpc:multicall": partial(multicall, nodes, environment),
            }
            goals = {"hidden BEAM, erpc:multicall": 1.0, **({_CONNECT: 2.1} if count == 200 else {})}
            seconds = time_alternately(rivals, 1 if quick else 15)
            handshake, links = ({part: seconds.pop(part), _CONNECT: seconds[_CONNECT]} for part in (_HANDSHAKE, _LINKS))
            yield Finding("Read the views of all members", count, seconds, goals=goals)
            yield Finding("Only authenticate with all members", count, handshake)
            yield Finding("Only read the links of all members", count, links)


def _run(work: Callable[..., Coroutine[object, object, None]], *arguments: object) -> None:
    asyncio.run(work(*arguments))
