# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A server of a soak: a host with a disk and at most one process."""

import os
import shutil
import signal
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from tests.harness.waiting import wait_frozen
from tests.soak.network import address_of, command_on


class Server:
    """``lost_data``: its disk was wiped since the cluster was last whole."""

    def __init__(self, name: str, disks: Path, logs: Path) -> None:
        self.name = name
        self.address = address_of(name)
        self.disk = disks / name
        self.log = logs / f"{name}.log"
        self.is_frozen = False
        self.lost_data = False
        self._process: subprocess.Popen[bytes] | None = None
        self.disk.mkdir()

    @property
    def is_started(self) -> bool:
        return self._process is not None and self._process.poll() is None

    @property
    def is_up(self) -> bool:
        return self.is_started and not self.is_frozen

    def start(self, command: Sequence[str], environment: Mapping[str, str]) -> None:
        with self.log.open("ab") as log:
            self._process = subprocess.Popen(
                [*command_on(self.name), *command],
                env={"PATH": os.environ["PATH"], "HOME": str(self.disk), "LC_ALL": "C.UTF-8", **environment},
                cwd=self.disk,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def kill(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()
        self.is_frozen = False

    def terminate(self) -> None:
        """Send SIGTERM, and do not wait for the process to end."""
        if self._process:
            self._process.terminate()

    def freeze(self) -> None:
        if self._process and self.is_up:
            self._process.send_signal(signal.SIGSTOP)
            wait_frozen(self._process.pid)
            self.is_frozen = True

    def thaw(self) -> None:
        if self._process and self.is_frozen:
            self._process.send_signal(signal.SIGCONT)
        self.is_frozen = False

    def wipe(self) -> None:
        self.kill()
        shutil.rmtree(self.disk)
        self.disk.mkdir()
        self.lost_data = True
