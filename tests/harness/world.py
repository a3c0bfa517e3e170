# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs real Erlang nodes and a nameserver in the background, for the Molecule playbooks.

    python -m tests.harness.world start HANDLE [nodes=3] [PART ...]   start, and write the addresses to HANDLE as JSON
    python -m tests.harness.world tell HANDLE VERB [ARGUMENT ...]     send a command, and print the result as JSON
    python -m tests.harness.world stop HANDLE                         stop everything, and remove HANDLE

    tell HANDLE ask                  return each node's peers, and the peers that it has lost
    tell HANDLE publish NAME ...     make DNS list exactly these nodes
    tell HANDLE start_node           start an unconnected, unpublished node, and return its name
    tell HANDLE restart_node NAME    kill a node, start it again unconnected, and return the peers that it had
    tell HANDLE join                 connect the published nodes, and clear their lost peers
    tell HANDLE written              return the files that were created on the machine

The part ``machine`` adds a host with a temporary /etc and /var (see ``tests.harness.schedule.machine``).
The supervisor process exits after IDLE_TIMEOUT seconds without a command.
"""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import traceback
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from multiprocessing.connection import Client, Connection, Listener
from pathlib import Path
from typing import Any

from tests.harness.dns.nameserver import Nameserver, nameserver
from tests.harness.erlang.beam import BASENAME, COOKIE, Beam, join, write_cookie
from tests.harness.loopback import free_port, loopback_addresses
from tests.harness.starting import ServerDidNotStart
from tests.suites import needs

IDLE_TIMEOUT = 1800
MAX_NODES = 16
QUERY = "app.example.test"


class Environment:
    """The running nodes and nameserver, with a method for each command. ``facts`` holds their connection details."""

    def __init__(self, stack: ExitStack, directory: Path, nodes: int, parts: Sequence[str]) -> None:
        self._stack = stack
        self._directory = directory
        self._addresses = loopback_addresses(MAX_NODES)
        self._port = free_port(self._addresses[0])
        self._nodes: dict[str, Beam] = {}
        self._published: list[str] = []
        self._nameserver: Nameserver = stack.enter_context(nameserver())
        self._machine: Any = None
        cookie_file = write_cookie(directory, COOKIE)
        for _node in range(nodes):
            self._launch()
        for node in self._nodes.values():
            node.wait_ready()
        self.facts: dict[str, Any] = {
            "directory": str(directory),
            "nodes": list(self._nodes),
            "node_basename": BASENAME,
            "node_port": self._port,
            "cookie_file": str(cookie_file),
            "query": QUERY,
            **self._nameserver.config,
        }
        if "machine" in parts:
            self._add_machine()
        self.publish(*self._nodes)

    @property
    def verbs(self) -> dict[str, Callable[..., Any]]:
        names = ("ask", "publish", "start_node", "restart_node", "join", "written")
        return {name: getattr(self, name) for name in names}

    def ask(self) -> dict[str, dict[str, Any]]:
        return {
            name: {
                "peers": sorted(node.peers()),
                "lost": sorted(set(node.downs())),
                "published": name in self._published,
            }
            for name, node in self._nodes.items()
        }

    def publish(self, *names: str) -> None:
        addresses = [self._nodes[name].address for name in names]
        self._published = list(names)
        self._nameserver.set_addresses(QUERY, addresses)

    def start_node(self) -> str:
        node = self._launch()
        node.wait_ready()
        return node.name

    def restart_node(self, name: str) -> list[str]:
        node = self._nodes[name]
        peers = sorted(node.peers())
        node.restart()
        node.wait_ready()
        return peers

    def join(self) -> None:
        join([self._nodes[name] for name in self._published])

    def written(self) -> list[str]:
        return sorted(self._machine.written().keys() - self._initial_files)

    def _launch(self) -> Beam:
        address = self._addresses.pop(0)
        node = Beam(f"{BASENAME}@{address}", address, self._directory, port=self._port)
        self._stack.callback(node.kill)
        self._nodes[node.name] = node
        return node

    def _add_machine(self) -> None:
        from tests.harness.schedule.machine import ANSIBLE_PLAYBOOK, Machine

        self._machine = Machine()
        self._stack.callback(self._machine.close)
        self._machine.install_ansible()
        self._initial_files = self._machine.written().keys()
        shell = self._directory / "shell"
        shell.write_text(f'#!/bin/sh\nexec {" ".join(self._machine.prefix)} /bin/sh "$@"\n')
        shell.chmod(0o700)
        self.facts["machine"] = {"shell": str(shell), "ansible_playbook": ANSIBLE_PLAYBOOK}


def start(handle: Path, nodes: int, parts: Sequence[str]) -> None:
    """Start the supervisor, and write its facts to ``handle`` or exit with its error."""
    if handle.exists():
        sys.exit(f"{handle} already exists: stop that environment first")
    needs.extend_path()
    if missing := [name for name in needs.missing_programs() if name in ("erl", "knotd", "setpriv")]:
        sys.exit(needs.advice(missing))
    supervisor = subprocess.Popen(
        [sys.executable, "-m", __spec__.name, "supervise", str(nodes), *parts],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        start_new_session=True,
    )
    assert supervisor.stdout
    report = supervisor.stdout.readline().decode()
    if not report.startswith("{"):
        sys.exit(report + supervisor.stdout.read().decode())
    handle.parent.mkdir(parents=True, exist_ok=True)
    handle.write_text(report)


def tell(handle: Path, *request: str) -> Any:
    """Send a command to the supervisor and return the result. Exit if the command fails or the supervisor is gone."""
    directory = json.loads(handle.read_text())["directory"]
    try:
        with Client(f"{directory}/control") as connection:
            connection.send(request)
            answer = connection.recv()
    except (OSError, EOFError) as error:
        sys.exit(f"the supervisor of {handle} is not running: {error!r}")
    if "error" in answer:
        sys.exit(answer["error"])
    return answer["result"]


def stop(handle: Path) -> None:
    """Stop the supervisor and remove ``handle``. Safe to call twice."""
    if handle.exists():
        if Path(json.loads(handle.read_text())["directory"]).exists():
            tell(handle, "stop")
        handle.unlink()


def supervise(nodes: int, parts: Sequence[str]) -> None:
    """Start the environment, print its facts, and serve commands until it is stopped or idle for too long."""
    for number in (signal.SIGTERM, signal.SIGALRM):
        signal.signal(number, lambda *_: sys.exit(0))
    directory = Path(tempfile.mkdtemp(prefix="world-"))
    with ExitStack() as stack:
        stack.callback(shutil.rmtree, directory, ignore_errors=True)
        try:
            environment = Environment(stack, directory, nodes, parts)
        except (OSError, RuntimeError, ServerDidNotStart) as error:
            sys.exit(f"{type(error).__name__}: {error}")
        listener = stack.enter_context(Listener(str(directory / "control")))
        _report(environment.facts)
        keep_serving = True
        while keep_serving:
            signal.alarm(IDLE_TIMEOUT)
            with listener.accept() as connection:
                signal.alarm(0)
                keep_serving = _serve(environment, stack, connection)


def _serve(environment: Environment, stack: ExitStack, connection: Connection) -> bool:
    """Handle one command, and return False if it was ``stop``."""
    verb, *arguments = connection.recv()
    if verb == "stop":
        # Clean up before replying, so that everything has stopped when the caller continues.
        stack.close()
        answer: dict[str, Any] = {"result": None}
    else:
        try:
            answer = {"result": environment.verbs[verb](*arguments)}
        except Exception:
            answer = {"error": traceback.format_exc()}
    with contextlib.suppress(OSError):
        connection.send(answer)
    return bool(verb != "stop")


def _report(facts: dict[str, Any]) -> None:
    """Print the facts and close stdout and stderr, since the reader waits for the end of the pipe."""
    print(json.dumps(facts), flush=True)
    with open(os.devnull, "wb") as devnull:
        os.dup2(devnull.fileno(), 1)
        os.dup2(devnull.fileno(), 2)


def main(arguments: Sequence[str]) -> None:
    verb, *rest = arguments or [""]
    if verb == "start" and rest:
        handle, *parts = rest
        count = next((part.partition("=")[2] for part in parts if part.startswith("nodes=")), "3")
        start(Path(handle), int(count), [part for part in parts if not part.startswith("nodes=")])
    elif verb == "supervise":
        supervise(int(rest[0]), rest[1:])
    elif verb == "tell" and len(rest) > 1:
        print(json.dumps(tell(Path(rest[0]), *rest[1:])))
    elif verb == "stop" and len(rest) == 1:
        stop(Path(rest[0]))
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
