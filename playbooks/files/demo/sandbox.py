# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The demo's sandbox: real Erlang nodes and a real DNS server on loopback addresses, run by one supervisor process.

    sandbox.py start                             start everything, and print the addresses as JSON
    sandbox.py send DIRECTORY start_node         start another node, and print its name
    sandbox.py send DIRECTORY publish NAME ...   make DNS list exactly these nodes
    sandbox.py send DIRECTORY links              print each node's current and lost peers
    sandbox.py send DIRECTORY stop               stop everything

The supervisor stops its processes and removes its directory on the command ``stop``, when the ansible-playbook that
started it exits, or after ``LIFETIME`` seconds.
"""

import contextlib
import json
import os
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import IO, Any, cast

from nameserver import NameServer
from node import Node

NODE_COUNT = 5
ADDRESS_COUNT = NODE_COUNT + 1
LIFETIME = 300.0
START_TIMEOUT = 60.0
BASENAME = "app"


class Sandbox:
    """Owns the nodes, the DNS server and the directory that holds their files."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.block, self.port = _find_free_network()
        self.nodes: dict[str, Node] = {}
        Node.write_cookie(directory)
        self.nameserver = NameServer(directory, f"{self.block}.1")

    def start(self) -> dict[str, Any]:
        """Start the nodes and the DNS server, and return the settings that a topology needs to reach them."""
        self.nameserver.start()
        for _node in range(NODE_COUNT):
            self._launch_node()
        for node in self.nodes.values():
            node.wait_ready(START_TIMEOUT)
        self.set_dns_addresses(*self.nodes)
        return {
            "directory": str(self.directory),
            "nodes": list(self.nodes),
            "node_basename": BASENAME,
            "node_port": self.port,
            "cookie_file": str(self.directory / ".erlang.cookie"),
            "query": self.nameserver.query,
            "nameserver": self.nameserver.address,
            "nameserver_port": self.nameserver.port,
        }

    def start_node(self) -> str:
        node = self._launch_node()
        node.wait_ready(START_TIMEOUT)
        return node.name

    def set_dns_addresses(self, *names: str) -> None:
        self.nameserver.set_dns_addresses([self.nodes[name].address for name in names])

    def links(self) -> dict[str, dict[str, list[str]]]:
        return {name: node.links() for name, node in self.nodes.items()}

    def stop(self) -> None:
        for node in self.nodes.values():
            node.stop()
        self.nameserver.stop()

    def _launch_node(self) -> Node:
        address = f"{self.block}.{len(self.nodes) + 1}"
        node = Node(f"{BASENAME}@{address}", address, self.port, self.directory)
        self.nodes[node.name] = node
        return node


def supervise(playbook: int, directory: Path) -> None:
    """Start the sandbox, print its settings, and serve commands until it is time to stop.

    :param playbook: the ID of the ansible-playbook process. The sandbox stops when that process has ended.
    """
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    os.chdir(directory)
    deadline = time.monotonic() + LIFETIME
    with contextlib.ExitStack() as stack:
        stack.callback(shutil.rmtree, directory, ignore_errors=True)
        sandbox = Sandbox(directory)
        stack.callback(sandbox.stop)
        listener = stack.enter_context(socket.socket(socket.AF_UNIX))
        listener.bind("control")
        listener.listen()
        try:
            _start_and_print_settings(sandbox)
        except (OSError, RuntimeError) as error:
            sys.exit(str(error))
        while time.monotonic() < deadline and _is_running(playbook):
            if not select.select([listener], [], [], 0.2)[0]:
                continue
            with listener.accept()[0] as connection:
                verb, answer = _handle_command(sandbox, connection)
                if verb == "stop":
                    stack.close()
                # Reply only now, so that the sender of "stop" knows that everything has stopped.
                with contextlib.suppress(OSError):
                    connection.sendall(json.dumps(answer).encode())
                if verb == "stop":
                    return


def _is_running(pid: int) -> bool:
    """Return False if the process is gone or a zombie. conda's Python has no ``os.pidfd_open`` to wait for that."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


def start_supervisor() -> None:
    """Start the supervisor, and print the sandbox settings or the error that it reports."""
    playbook = _playbook_pid()
    directory = tempfile.mkdtemp(prefix="selfheal-demo-")
    supervisor = subprocess.Popen(
        [sys.executable, __file__, "supervise", str(playbook), directory],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        start_new_session=True,
    )
    output = cast(IO[bytes], supervisor.stdout)
    report = output.readline().decode()
    if not report.startswith("{"):
        sys.exit(report + output.read().decode())
    print(report, end="")


def send_command(directory: str, verb: str, *arguments: str) -> None:
    # The absolute path may be too long for a Unix socket address, so use a relative path.
    try:
        os.chdir(directory)
    except FileNotFoundError:
        sys.exit(f"The demo's nodes have stopped. They run for at most {LIFETIME:g} s.")
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(START_TIMEOUT)
        connection.connect("control")
        connection.sendall(json.dumps([verb, *arguments]).encode())
        connection.shutdown(socket.SHUT_WR)
        answer = json.loads(connection.makefile("rb").read())
    if "error" in answer:
        sys.exit(answer["error"])
    print(json.dumps(answer["result"]))


def _handle_command(sandbox: Sandbox, connection: socket.socket) -> tuple[str, dict[str, Any]]:
    connection.settimeout(5)
    try:
        verb, *arguments = json.loads(connection.makefile("rb").read())
        verbs: dict[str, Callable[..., Any]] = {
            "start_node": sandbox.start_node,
            "publish": sandbox.set_dns_addresses,
            "links": sandbox.links,
            "stop": lambda: None,
        }
        return verb, {"result": verbs[verb](*arguments)}
    except Exception as error:
        return "", {"error": f"{type(error).__name__}: {error}"}


def _start_and_print_settings(sandbox: Sandbox) -> None:
    """Start the sandbox and print its settings. Then close stdout, because the caller may be waiting for EOF."""
    print(json.dumps(sandbox.start()), flush=True)
    with open(os.devnull, "wb") as devnull:
        os.dup2(devnull.fileno(), 1)
        os.dup2(devnull.fileno(), 2)


def _playbook_pid() -> int:
    """Return the PID of the main ansible-playbook process.

    This is the outermost ansible-playbook among the ancestors of this process. The others are forked workers.
    """
    pid, outermost = os.getpid(), 0
    while pid > 1:
        pid = int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])
        command = Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0") if pid else []
        if any(os.path.basename(part) == b"ansible-playbook" for part in command[:3]):
            outermost = pid
    if not outermost:
        sys.exit("This script must be started by the playbook selfheal.cluster.demo.")
    return outermost


def _find_free_network() -> tuple[str, int]:
    """Return the first three bytes of a loopback network, and a port that is free on all the demo's addresses in it."""
    for last in range(1, 255):
        block = f"127.77.{last}"
        with contextlib.ExitStack() as stack:
            try:
                port = 0
                for index in range(1, ADDRESS_COUNT + 1):
                    probe = stack.enter_context(socket.socket())
                    probe.bind((f"{block}.{index}", port))
                    port = probe.getsockname()[1]
                return block, port
            except OSError:
                continue
    raise RuntimeError("no free port on the loopback addresses 127.77.x.y")


if __name__ == "__main__":
    if sys.argv[1:2] == ["start"]:
        start_supervisor()
    elif sys.argv[1:2] == ["supervise"]:
        supervise(int(sys.argv[2]), Path(sys.argv[3]))
    elif sys.argv[1:2] == ["send"]:
        send_command(*sys.argv[2:])
    else:
        sys.exit(__doc__)
