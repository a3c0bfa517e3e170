# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the module ``membership`` in a background playbook, and tracks all processes that it starts.

with run(ansible, {"strategy": "static", …}) as running:
    running.shows("started")                  # wait for text in the output
    os.kill(running.worker, signal.SIGTERM)
    running.ends()                            # wait for all processes to exit, and return the output
    running.result["msg"]
"""

import json
import os
import select
import signal
import subprocess
import sys
import time
from collections.abc import Generator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO, Any, cast

from tests.harness.ansible.command import AS_MODULE, Ansible
from tests.harness.waiting import scaled, wait_until

MEMBERSHIP = "selfheal.cluster.membership"
STATUS_EVENTS = ("started", "alive", "ended", "paused", "resumed", "reloaded", "note", "verdict_changed")
"""The events that describe the loop itself or the verdict, rather than a node."""
EXIT_TIMEOUT = 8
"""Seconds within which an interrupted run must exit. They are not scaled, to stay below a loop's default interval."""


class Run:
    """One ``ansible-playbook`` in the background.

    :param packed: whether the task runs as an ordinary module instead of inside Ansible's process.
    """

    def __init__(self, ansible: Ansible, *arguments: str, packed: bool = False) -> None:
        self._results = ansible.home / "results.jsonl"
        self._worker = b"AnsiballZ_membership" if packed else b"ansible-playbook"
        self.process = subprocess.Popen(
            [str(Path(sys.executable).parent / "ansible-playbook"), *arguments],
            env={**ansible.environment, "RESULTS_FILE": str(self._results)},
            cwd=ansible.home,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
        self.output = ""
        self._seen: set[int] = set()

    @property
    def worker(self) -> int:
        """The PID of the process that does the work: the innermost Ansible or module process."""
        chain = [pid for pid in self.descendants() if self._worker in _command_of(pid)]
        parents = {_parent_of(pid) for pid in chain}
        (last,) = [pid for pid in chain if pid not in parents]
        return last

    def descendants(self) -> list[int]:
        found = descendants_of(self.process.pid)
        self._seen.update([self.process.pid, *found])
        return found

    def shows(self, text: str, timeout: float = 60) -> bool:
        """Wait for the text to appear in the output, and return whether it did before the timeout."""
        deadline = time.monotonic() + scaled(timeout)
        stdout = cast(IO[bytes], self.process.stdout)
        while text not in self.output:
            ready, _write, _except = select.select([stdout], [], [], max(0.0, deadline - time.monotonic()))
            data = os.read(stdout.fileno(), 65536) if ready else b""
            if not data:
                return False
            self.output += data.decode()
        return True

    def ends(self) -> str:
        """Wait until the playbook and all its descendants have exited, and return the output."""
        rest, _nothing = self.process.communicate(timeout=EXIT_TIMEOUT)
        wait_until(
            lambda: not any(is_alive(pid) for pid in self._seen), EXIT_TIMEOUT, "all processes to end", exact=True
        )
        self.output += rest.decode()
        return self.output

    @property
    def result(self) -> dict[str, Any]:
        return dict(json.loads(self._results.read_text().splitlines()[-1])["result"])

    def kill(self) -> None:
        for pid in self._seen:
            if is_alive(pid):
                with suppress(ProcessLookupError):  # it may be exiting because its parent was killed
                    os.kill(pid, signal.SIGKILL)
        if self.process.poll() is None:
            self.process.kill()
            self.process.communicate()


@contextmanager
def run(ansible: Ansible, options: dict[str, Any], packed: bool = False) -> Generator[Run]:
    keeps_all_keys = {"register": "result", "failed_when": "result is failed"}
    task = {MEMBERSHIP: options, **keeps_all_keys, **(AS_MODULE if packed else {})}
    playbook = ansible.home / "playbook.yml"
    playbook.write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": [task]}]))
    with run_playbook(ansible, str(playbook), packed=packed) as running:
        yield running


@contextmanager
def run_playbook(ansible: Ansible, *arguments: str, packed: bool = False) -> Generator[Run]:
    running = Run(ansible, *arguments, packed=packed)
    try:
        yield running
    finally:
        running.kill()


def descendants_of(process: int) -> list[int]:
    """Return the PIDs of the process's current descendants."""
    found = [process]
    children: dict[int | None, list[int]] = {}
    for pid in _processes():
        children.setdefault(_parent_of(pid), []).append(pid)
    for pid in found:
        found.extend(children.get(pid, ()))
    return found[1:]


def events_in(file: Path) -> list[dict[str, Any]]:
    """Return the node events that a loop has written to its ``events_file`` so far, without the stored ones."""
    # Text after the last newline is an event that is still being written.
    lines = file.read_bytes().split(b"\n")[:-1] if file.exists() else []
    return [event for event in map(json.loads, lines) if event["event"] not in STATUS_EVENTS and "id" not in event]


def _processes() -> list[int]:
    return [int(name) for name in os.listdir("/proc") if name.isdecimal()]


def stat_of(pid: int) -> list[str]:
    """Return the fields of ``/proc/PID/stat`` from the state onwards, or an empty list if the process is gone."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except FileNotFoundError, ProcessLookupError:
        return []


def _parent_of(pid: int) -> int | None:
    stat = stat_of(pid)
    return int(stat[1]) if stat else None


def is_alive(pid: int) -> bool:
    """Whether the process exists and is not a zombie."""
    return stat_of(pid)[:1] not in ([], ["Z"])


def _command_of(pid: int) -> bytes:
    try:
        return Path(f"/proc/{pid}/cmdline").read_bytes()
    except FileNotFoundError, ProcessLookupError:
        return b""
