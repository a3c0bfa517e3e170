# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Saves a snapshot of etcd's database on the host where the module runs.

The file has the format of ``etcdctl snapshot save``: the database, followed by its SHA-256 digest.
"""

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

_DIGEST_BYTES = 32
_UNSAFE_IN_FILE_NAME = re.compile(r"[^A-Za-z0-9_.-]+")


class BackupOptions(NamedTuple):
    """The backup options: the directory, the number of snapshots to keep, and the timeout for saving a snapshot."""

    folder: str
    keep: int
    seconds: float


async def save_snapshot(gateway: Gateway, topology: str, backup: BackupOptions) -> None:
    """Download and verify a snapshot, then delete the topology's oldest snapshots.

    :param gateway: a client for one member, used only for this download and closed at the end.
    :raises OSError: the directory is not writable, or has too little free space.
    :raises ValueError: the snapshot is incomplete or damaged.
    :raises UnreachableError: the member did not send the snapshot in time.
    :raises EtcdRefusedError: etcd replied with an error.
    """
    with contextlib.closing(gateway):
        size = int((await gateway.call("maintenance/status", backup.seconds))["dbSize"])
        os.makedirs(backup.folder, 0o700, exist_ok=True)
        free = shutil.disk_usage(backup.folder).free
        if free < 1.2 * size:
            raise OSError(
                f"not enough disk space: {backup.folder} has {free >> 20} MiB free, and the database is {size >> 20} "
                "MiB"
            )
        prefix = _UNSAFE_IN_FILE_NAME.sub("_", topology)[:64]
        path = os.path.join(backup.folder, f"{prefix}-{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}.db")
        download = _SnapshotDownload(f"{path}.part")
        try:
            await gateway.read_lines("maintenance/snapshot", backup.seconds, download.write_snapshot_chunk)
            download.verify_and_sync_file()
            os.replace(download.path, path)
        finally:
            download.close()
        _remove_old_snapshots(backup, prefix)


class _SnapshotDownload:
    """The temporary file into which a snapshot is downloaded. :meth:`close` deletes it unless it has been renamed."""

    def __init__(self, path: str) -> None:
        self.path = path
        self._file = os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW, 0o600), "wb")
        self._digest = hashlib.sha256()
        self._last = b""

    def write_snapshot_chunk(self, line: bytes) -> None:
        """Decode one line of etcd's streamed snapshot reply, and append its data to the file.

        :raises ValueError: the line is not a part of a snapshot.
        """
        reply = json.loads(line)
        if "result" not in reply:
            raise ValueError(str(reply.get("error", reply))[:300])
        part = base64.b64decode(reply["result"].get("blob", ""))
        self._file.write(part)
        # The last bytes are the digest of all bytes before them.
        known = self._last + part
        self._digest.update(known[:-_DIGEST_BYTES])
        self._last = known[-_DIGEST_BYTES:]

    def verify_and_sync_file(self) -> None:
        if self._digest.digest() != self._last:
            raise ValueError("the download is truncated or damaged")
        self._file.flush()
        os.fsync(self._file.fileno())

    def close(self) -> None:
        self._file.close()
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.path)


def _remove_old_snapshots(backup: BackupOptions, prefix: str) -> None:
    pattern = re.compile(re.escape(prefix) + r"-\d{8}T\d{6}Z\.db")
    for name in sorted(filter(pattern.fullmatch, os.listdir(backup.folder)))[: -backup.keep]:
        os.unlink(os.path.join(backup.folder, name))
