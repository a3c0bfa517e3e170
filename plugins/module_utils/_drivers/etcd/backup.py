# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A snapshot of all that the cluster has, in a file on the host where the module runs.

The file is what ``etcdctl snapshot save`` writes: the database, and the SHA-256 of it (measured on 3.4.23).
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import json
import os
import re
import shutil
import time
from typing import NamedTuple

from .gateway import Gateway

_DIGEST = 32
_OTHER = re.compile(r"[^A-Za-z0-9_.-]+")


class Backup(NamedTuple):
    """``folder``: where the snapshots are. ``keep``: how many of this topology. ``seconds``: for one of them."""

    folder: str
    keep: int
    seconds: float


async def save(gateway: Gateway, topology: str, backup: Backup) -> None:
    """
    :param gateway: one of a member for this alone, which is closed.
    :raises OSError: the folder cannot be written to, or has no room for it.
    :raises ValueError: what came is no whole snapshot.
    :raises UnreachableError: the member gave none, or not in time.
    :raises Refused: etcd answered with an error.
    """
    with contextlib.closing(gateway):
        size = int((await gateway.call("maintenance/status", backup.seconds))["dbSize"])
        os.makedirs(backup.folder, 0o700, exist_ok=True)
        free = shutil.disk_usage(backup.folder).free
        if free < 1.2 * size:
            raise OSError(f"{backup.folder} has {free >> 20} MiB left, and the database has {size >> 20} MiB")
        subject = _OTHER.sub("_", topology)[:64]
        path = os.path.join(backup.folder, f"{subject}-{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}.db")
        snapshot = _Snapshot(f"{path}.part")
        try:
            await gateway.read_lines("maintenance/snapshot", backup.seconds, snapshot.take)
            snapshot.finish()
            os.replace(snapshot.path, path)
        finally:
            snapshot.close()
        _remove_old(backup, subject)


class _Snapshot:
    """One that is being written. What :meth:`finish` has not found to be whole is gone after :meth:`close`."""

    def __init__(self, path: str) -> None:
        self.path = path
        self._file = os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW, 0o600), "wb")
        self._digest = hashlib.sha256()
        self._last = b""

    def take(self, line: bytes) -> None:
        """
        :raises ValueError: it is not a part of a snapshot.
        """
        answer = json.loads(line)
        if "result" not in answer:
            raise ValueError(str(answer.get("error", answer))[:300])
        part = base64.b64decode(answer["result"].get("blob", ""))
        self._file.write(part)
        # The last bytes are the digest of those before.
        known = self._last + part
        self._digest.update(known[:-_DIGEST])
        self._last = known[-_DIGEST:]

    def finish(self) -> None:
        if self._digest.digest() != self._last:
            raise ValueError("it was cut off, or is damaged")
        self._file.flush()
        os.fsync(self._file.fileno())

    def close(self) -> None:
        self._file.close()
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.path)


def _remove_old(backup: Backup, subject: str) -> None:
    ours = re.compile(re.escape(subject) + r"-\d{8}T\d{6}Z\.db")
    for name in sorted(filter(ours.fullmatch, os.listdir(backup.folder)))[: -backup.keep]:
        os.unlink(os.path.join(backup.folder, name))
