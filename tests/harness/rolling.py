# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tests of rolling restarts need: hosts on which ``systemctl restart`` calls the test, and writing clients.

with service_hosts(home, {"kv.kv1": restart_kv1}) as restarted:    # writes host_vars into home
    ansible.playbook(...)
assert restarted == ["kv.kv1"]
"""

import base64
import http.client
import json
import re
import sys
import threading
import time
from collections.abc import Callable, Generator, Mapping, Sequence
from contextlib import contextmanager, suppress
from itertools import count, pairwise
from multiprocessing.connection import Client, Listener
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.run import run_maintenance
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError, RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.etcd import Member, encoded
from tests.harness.waiting import wait_until

_SYSTEMCTL = """#!{python} -S
import os, sys
from multiprocessing.connection import Client
if "show" in sys.argv:
    print("LoadState=loaded\\nActiveState=active")
elif "restart" in sys.argv:
    with Client({socket!r}) as test:
        test.send(os.environ["SERVICE_HOST"])
        sys.exit(test.recv())
"""
_WRITE_TIMEOUT = 0.1
"""Seconds after which the client tries the next member. etcd holds a write for seconds if its leader has died."""


def maintain_once(topology: Topology, memory: Path | str, request: MaintenanceRequest) -> dict[str, Any]:
    """Run the module ``maintenance`` without Ansible. The result has ``warnings``, and ``msg`` after a failure."""
    try:
        values, warnings = run_maintenance(topology, request, open_state(topology, str(memory)), lambda _event: None)
    except RoundError as error:
        return {**error.result, "warnings": error.warnings, "msg": str(error)}
    except OptionError as error:
        return {"reasons": [], "msg": str(error)}
    return {**values, "warnings": warnings}


@contextmanager
def service_hosts(home: Path, restarts: Mapping[str, Callable[[], object]]) -> Generator[list[str]]:
    """Make each host local, with a ``systemctl`` whose restart calls a function. Yield the hosts as they restart."""
    with service_manager(restarts) as (directory, restarted):
        (home / "host_vars").mkdir(exist_ok=True)
        for host in restarts:
            python = Path(directory, f"python-{host}")
            _write_program(
                python, f'#!/bin/sh\nPATH={directory}:$PATH SERVICE_HOST={host} exec {sys.executable} "$@"\n'
            )
            variables = {"ansible_connection": "local", "ansible_python_interpreter": str(python)}
            (home / "host_vars" / f"{host}.json").write_text(json.dumps(variables))
        yield restarted


@contextmanager
def service_manager(restarts: Mapping[str, Callable[[], object]]) -> Generator[tuple[str, list[str]]]:
    """Yield the directory of a ``systemctl`` that calls the function for ``$SERVICE_HOST``, and the restarted hosts.

    An exception in the function fails the restart. All calls come from one thread that lasts as long as the context,
    because a server of the harness dies with the thread that started it.
    """
    restarted: list[str] = []
    with TemporaryDirectory() as directory, Listener(socket := f"{directory}/socket") as listener:
        _write_program(Path(directory, "systemctl"), _SYSTEMCTL.format(python=sys.executable, socket=socket))

        def serve() -> None:
            while True:
                with listener.accept() as connection, suppress(OSError, EOFError):  # the play may have been killed
                    host = connection.recv()
                    if host is None:
                        return
                    restarted.append(host)
                    connection.send(_failure_of(restarts[host]))

        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield directory, restarted
        finally:
            with Client(socket) as connection:
                connection.send(None)
            thread.join()


def _write_program(path: Path, text: str) -> None:
    path.write_text(text)
    path.chmod(0o700)


def _failure_of(restart: Callable[[], object]) -> str | None:
    try:
        restart()
    except Exception as error:
        return repr(error)
    return None


class Writer:
    """Writes consecutive numbers until the context ends, and moves to the next server after each error.

    ``acknowledged``: when each write was acknowledged, by its number.

    :param write: writes a number to the server with the given index. It raises unless the write is acknowledged.
    """

    def __init__(self, servers: int, write: Callable[[int, int], None], pause: float) -> None:
        self.acknowledged: dict[int, float] = {}
        self._servers, self._write, self._pause = servers, write, pause
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> Writer:
        self._thread.start()
        self._wait_for_a_write()
        return self

    def __exit__(self, error: object, *_details: object) -> None:
        try:
            if not error:
                self._wait_for_a_write()
        finally:
            self._stopped.set()
            self._thread.join()

    @property
    def longest_gap(self) -> float:
        return max(later - earlier for earlier, later in pairwise(self.acknowledged.values()))

    def _wait_for_a_write(self) -> None:
        before = len(self.acknowledged)
        wait_until(lambda: len(self.acknowledged) > before, 60, "a write to be acknowledged")

    def _run(self) -> None:
        server = 0
        for number in count():
            if self._stopped.wait(self._pause):
                return
            try:
                self._write(server, number)
                self.acknowledged[number] = time.monotonic()
            except Exception:
                server = (server + 1) % self._servers


def etcd_writer(members: Sequence[Member], pause: float = 0.01) -> Writer:
    def write(index: int, number: int) -> None:
        connection = http.client.HTTPConnection(members[index].address, members[index].port, timeout=_WRITE_TIMEOUT)
        try:
            connection.request("POST", "/v3/kv/put", json.dumps({"key": encoded(f"n{number}")}))
            assert "header" in json.load(connection.getresponse())
        finally:
            connection.close()

    return Writer(len(members), write, pause)


def etcd_numbers(member: Member) -> set[int]:
    """Return the numbers of :func:`etcd_writer` that the cluster holds."""
    keys = member.call("kv/range", key=encoded("n"), range_end=encoded("o"), keys_only=True)["kvs"]
    return {int(base64.b64decode(one["key"])[1:]) for one in keys}


def parse_table(output: str) -> dict[str, dict[str, str]]:
    """Return the rows of the playbook's table by member, in order. Each maps the headings to its cells."""
    (table,) = re.findall(r"^  MEMBER .*\n(?:  (?!the rolling run)\S.*\n)+", output, re.MULTILINE)
    headings, *rows = (re.split(r"  +", line.strip()) for line in table.splitlines())
    return {row[0]: dict(zip(headings, row, strict=True)) for row in rows}


def column(output: str, heading: str) -> dict[str, str]:
    return {member: row[heading] for member, row in parse_table(output).items()}
