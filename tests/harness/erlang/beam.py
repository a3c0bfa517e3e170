# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts real Erlang nodes, each on its own loopback address.

    with beams(5) as nodes:                       # app@127.x.y.1 … app@127.x.y.5, unconnected, no epmd, one fixed port
        join(nodes)                               # a full, synchronised mesh
        nodes[0].peers()                          # the names of its peers
        nodes[0].eval("erlang:system_info(otp_release)")
        nodes[0].downs()                          # every nodedown since the start or the last forget()

A node halts when its standard input closes, so it cannot outlive the test process.
"""

import os
import selectors
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import cache, partial
from pathlib import Path
from typing import Any, Protocol

from tests.harness.loopback import free_port, is_listening, loopback_addresses
from tests.harness.paths import ROOT
from tests.harness.pipes import pipe
from tests.harness.processes import killing
from tests.harness.starting import starting
from tests.harness.waiting import scaled, wait_frozen, wait_until

COOKIE = "a-cookie-of-the-tests"
BASENAME = "app"
_EVAL_TIMEOUT = scaled(60)
NO_BUSY_WAITING = ("+sbwt", "none", "+sbwtdcpu", "none", "+sbwtdio", "none")

_SMALL_TABLES = ("+P", "32768", "+Q", "8192")
"""Limits for processes and ports. Each start and stop of RabbitMQ scans the whole process table many times."""
_CONTROL = r"""
Recorder = spawn(fun() ->
    net_kernel:monitor_nodes(true),
    (fun Loop(Seen) ->
        receive
            {nodeup, Node} -> Loop([{up, Node} | Seen]);
            {nodedown, Node} -> Loop([{down, Node} | Seen]);
            {read, From} -> From ! {seen, lists:reverse(Seen)}, Loop(Seen);
            forget -> Loop([])
        end
    end)([])
end),
register(recorder, Recorder),
io:format("ready~n"),
(fun Loop() ->
    case io:get_line("") of
        Line when is_list(Line) ->
            {ok, Tokens, _} = erl_scan:string(Line),
            {ok, Expressions} = erl_parse:parse_exprs(Tokens),
            Answer = try erl_eval:exprs(Expressions, []) of
                {value, {text, Text}, _} -> ["ok ", Text];
                {value, Value, _} -> ["ok ", io_lib:format("~0tp", [Value])]
            catch Class:Reason -> ["error ", io_lib:format("~0tp", [{Class, Reason}])]
            end,
            io:format("~ts~n", [lists:flatten(Answer)]),
            Loop();
        _ -> erlang:halt(0, [{flush, false}])
    end
end)().
"""


class Beam:
    """A running Erlang node that evaluates expressions sent through its standard input.

    :param pop: the kernel setting ``prevent_overlapping_partitions``.
    :param tls: the ``ssl_dist_optfile``, which enables TLS; see ``tests.harness.erlang.tls``.
    :param crypto: whether the node needs the application ``crypto`` for more than TLS.
    :param interface: the address to listen on, if it differs from ``address``.
    """

    def __init__(
        self,
        name: str,
        address: str,
        home: Path,
        *,
        port: int | None,
        epmd_port: int | None = None,
        short: bool = False,
        pop: bool = True,
        connect_all: bool = True,
        tls: Path | None = None,
        crypto: bool = False,
        arguments: Sequence[str] = (),
        prefix: Sequence[str] = (),
        interface: str | None = None,
    ) -> None:
        self.name = name
        self.address = address
        self.port = port
        self.pop = pop
        self.synchronises = connect_all
        command = [*prefix, "erl", "-noshell", "+S", "1:1", "+A", "1", *NO_BUSY_WAITING, *_SMALL_TABLES]
        command += ["-sname" if short else "-name", name]
        if port is not None:
            command += ["-start_epmd", "false", "-erl_epmd_port", str(port)]
        command += ["-kernel", "inet_dist_use_interface", _erlang_address(interface or address)]
        family = "inet6" if ":" in address else "inet"
        command += ["-proto_dist", f"{family}_tls" if tls else f"{family}_tcp"]
        command += ["-ssl_dist_optfile", str(tls)] if tls else []
        if "PYTEST_VERSION" in os.environ and not (tls or crypto):  # benchmarks measure ordinary nodes
            command += ["-pa", _empty_crypto()]
        if not pop:
            command += ["-kernel", "prevent_overlapping_partitions", "false"]
        if not connect_all:
            command += ["-kernel", "connect_all", "false"]
        environment = {
            **os.environ,
            "HOME": str(home),
            "ERL_CRASH_DUMP_SECONDS": "0",
            "ERL_AFLAGS": "",
            "ERL_FLAGS": "",
        }
        if epmd_port is not None:
            environment["ERL_EPMD_PORT"] = str(epmd_port)
        self._spawn = partial(
            subprocess.Popen,
            [*command, *arguments, "-eval", " ".join(_CONTROL.split())],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            cwd=home,  # where Mnesia dumps its core
            env=environment,
            start_new_session=True,
        )
        self.process: subprocess.Popen[bytes] = self._spawn()
        self._unread = b""

    def restart(self) -> None:
        """Kill the node, and start it again with its files. It is not ready yet when this returns."""
        self.kill()
        self.process, self._unread = self._spawn(), b""

    def wait_ready(self, timeout: float = 60) -> None:
        """Wait until the node has started, or raise RuntimeError with its output."""
        printed = []
        try:
            while (line := self._line(timeout)) != "ready":
                printed.append(line)
        except RuntimeError as error:
            raise RuntimeError("\n".join([f"{error}, after it printed:", *printed])) from None

    def eval(self, expression: str, timeout: float = _EVAL_TIMEOUT) -> str:
        """Evaluate an Erlang expression, and return its value as ``~0tp`` prints it, or the S of ``{text, S}``."""
        pipe(self.process.stdin).write(f"{expression.strip().rstrip('.')}.\n".encode())
        pipe(self.process.stdin).flush()
        while True:
            line = self._line(timeout)
            if line.startswith("ok "):
                return line[3:]
            if line.startswith("error "):
                raise RuntimeError(f"{self.name}: {expression}: {line[6:]}")

    def names(self, expression: str) -> frozenset[str]:
        """Evaluate an Erlang expression that returns a list of atoms, and return them as strings."""
        joined = self.eval(f'{{text, lists:join(" ", [atom_to_list(N) || N <- {expression}])}}')
        return frozenset(joined.split())

    def peers(self) -> frozenset[str]:
        return self.names("nodes()")

    def steady(self) -> bool:
        """Return True if ``global`` has synchronised with all peers, or if ``connect_all`` is off."""
        if not self.synchronises:
            return True
        return (
            self.eval("lists:sort(gen_server:call(global_name_server, get_synced)) =:= lists:sort(nodes())") == "true"
        )

    def connect(self, *others: Beam) -> None:
        for other in others:
            self.eval(f"net_kernel:connect_node('{other.name}')")

    def downs(self) -> list[str]:
        """Return the peers that this node lost since its start or the last :meth:`forget`, in order."""
        return self._recorded_events("down")

    def ups(self) -> list[str]:
        return self._recorded_events("up")

    def forget(self) -> None:
        self.eval("recorder ! forget")

    def _recorded_events(self, kind: str) -> list[str]:
        filtered = f"[atom_to_list(N) || {{{kind}, N}} <- Seen]"
        return self.eval(
            f'recorder ! {{read, self()}}, receive {{seen, Seen}} -> {{text, lists:join(" ", {filtered})}} end'
        ).split()

    def freeze(self) -> None:
        os.killpg(self.process.pid, signal.SIGSTOP)
        wait_frozen(self.process.pid)

    def thaw(self) -> None:
        os.killpg(self.process.pid, signal.SIGCONT)

    def kill(self) -> None:
        """Kill the node with SIGKILL, and wait until it has exited."""
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        for stream in (self.process.stdin, self.process.stdout):
            pipe(stream).close()

    def _line(self, timeout: float) -> str:
        deadline = time.monotonic() + timeout
        with selectors.DefaultSelector() as selector:
            selector.register(pipe(self.process.stdout), selectors.EVENT_READ)
            while b"\n" not in self._unread:
                if not selector.select(max(0.0, deadline - time.monotonic())):
                    raise RuntimeError(f"{self.name}: no answer in {timeout} s")
                chunk = os.read(pipe(self.process.stdout).fileno(), 1 << 16)
                if not chunk:
                    raise RuntimeError(f"{self.name}: ended with {self.process.wait()}: {self._unread!r}")
                self._unread += chunk
        line, self._unread = self._unread.split(b"\n", 1)
        return line.decode()


@contextmanager
def beams(
    count: int,
    *,
    basename: str = BASENAME,
    cookie: str = COOKIE,
    port: int | None = None,
    tls: Callable[[str], Path] | None = None,
    **options: Any,
) -> Generator[list[Beam]]:
    """Start ``count`` unconnected nodes, each on its own loopback address, on one fixed port and without epmd.

    :param tls: a function that returns the ``ssl_dist_optfile`` for a node's address.
    :param options: passed to :class:`Beam`.
    """
    addresses = loopback_addresses(count)
    port = port or free_port(addresses[0])

    def start(home: Path) -> Iterator[Beam]:
        optfiles = ((address, tls(address) if tls else None) for address in addresses)
        return (Beam(f"{basename}@{at}", at, home, port=port, tls=file, **options) for at, file in optfiles)

    with ExitStack() as stack:
        with starting("Erlang"):
            nodes = stack.enter_context(running(start, cookie))
        yield nodes


@contextmanager
def beam(name: str, address: str, *, port: int | None, cookie: str = COOKIE, **options: Any) -> Generator[Beam]:
    """Start one node. ``options`` are passed to :class:`Beam`."""
    with running(lambda home: [Beam(name, address, home, port=port, **options)], cookie) as (node,):
        yield node


@contextmanager
def running(start: Callable[[Path], Iterable[Beam]], cookie: str = COOKIE) -> Generator[list[Beam]]:
    """Call ``start`` with a home directory that holds the cookie, and yield its nodes once all are ready."""
    with ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="beam-", ignore_cleanup_errors=True)))
        write_cookie(home, cookie)
        nodes = []
        for node in start(home):
            stack.callback(node.kill)
            nodes.append(node)
        stack.callback(freeze_before_killing, tuple(nodes))
        for node in nodes:
            node.wait_ready()
        yield nodes


def freeze_before_killing(nodes: Iterable[Beam]) -> None:
    """Stop all nodes. Otherwise a large mesh spends minutes on reacting to the death of each one."""
    for node in nodes:
        if node.process.poll() is None:
            os.killpg(node.process.pid, signal.SIGSTOP)


@contextmanager
def epmd(address: str = "127.0.0.1") -> Generator[int]:
    """Start epmd on a free port, and yield the port."""
    port = free_port("127.0.0.1")  # epmd always binds this address too
    with killing(subprocess.Popen(["epmd", "-address", address, "-port", str(port)], stdout=subprocess.DEVNULL)):
        with starting("epmd"):
            wait_until(lambda: is_listening(address, port), 30, f"epmd on port {port}")
        yield port


def static_mesh(nodes: Sequence[Beam], **options: Any) -> dict[str, Any]:
    """Return the options of a static topology with these nodes. ``options`` add to them or replace them."""
    return {
        "strategy": "static",
        "config": {"nodes": [node.name for node in nodes]},
        "driver_config": {"cookie": COOKIE, "port": nodes[0].port},
        **options,
    }


def join(nodes: Sequence[Beam], timeout: float = 60) -> None:
    """Connect the nodes into a full, synchronised mesh, and clear their recorded link events."""
    nodes[0].connect(*nodes[1:])
    wait_whole(nodes, timeout)
    for node in nodes:
        node.forget()


def is_whole(nodes: Sequence[Beam], steady: bool = True) -> bool:
    """Return True if the nodes form exactly a full mesh and, with ``steady``, ``global`` is synchronised."""
    everyone = {node.name for node in nodes}
    return all(node.peers() == everyone - {node.name} for node in nodes) and (
        not steady or all(node.steady() for node in nodes)
    )


def wait_whole(nodes: Sequence[Beam], timeout: float = 60, steady: bool = True) -> None:
    wait_until(lambda: is_whole(nodes, steady), timeout, "a whole mesh")


def write_cookie(home: Path, cookie: str) -> Path:
    """Write ``.erlang.cookie`` in ``home``, readable only by its owner as Erlang requires."""
    path = home / ".erlang.cookie"
    path.write_text(cookie)
    path.chmod(0o400)
    return path


@cache
def _empty_crypto() -> str:
    """Return a directory with an empty module that hides ``crypto``.

    Loading the real one takes a quarter of a node's CPU time. For its random numbers, a node falls back to ``rand``.
    """
    directory = ROOT / ".build" / "empty_crypto"
    if not (directory / "crypto.beam").exists():
        directory.mkdir(exist_ok=True)
        # The erlc of make releases runs in a chroot, which sees only the temporary directory.
        with tempfile.TemporaryDirectory() as scratch, tempfile.TemporaryDirectory(dir=directory) as own:
            Path(scratch, "crypto.erl").write_text("-module(crypto).\n")
            subprocess.run(["erlc", "-o", scratch, f"{scratch}/crypto.erl"], check=True)
            Path(shutil.copy(f"{scratch}/crypto.beam", own)).replace(directory / "crypto.beam")
    return str(directory)


def _erlang_address(address: str) -> str:
    if ":" in address:
        packed = socket.inet_pton(socket.AF_INET6, address)
        return "{{{}}}".format(",".join(str(packed[i] << 8 | packed[i + 1]) for i in range(0, 16, 2)))
    return "{{{}}}".format(address.replace(".", ","))


class Startable(Protocol):
    """The methods that :func:`start_nodes` needs on a node."""

    def wait_ready(self) -> None: ...

    def kill(self) -> None: ...


@contextmanager
def start_nodes[F: Startable](kind: str, count: int, start: Callable[[str, int, Path], F]) -> Generator[list[F]]:
    """Start ``count`` nodes, each on its own address and all on one port, and yield them once they are ready.

    :param start: starts one node, given its address, the port, and a home directory with the cookie.
    """
    with ExitStack() as stack:
        home = Path(tempfile.mkdtemp(prefix=f"{kind}-"))
        stack.callback(shutil.rmtree, home, ignore_errors=True)
        write_cookie(home, COOKIE)
        addresses = loopback_addresses(count)
        port = free_port(addresses[0])
        nodes = []
        with starting(kind):
            for address in addresses:
                node = start(address, port, home)
                stack.callback(node.kill)
                nodes.append(node)
            for node in nodes:
                node.wait_ready()
        yield nodes
