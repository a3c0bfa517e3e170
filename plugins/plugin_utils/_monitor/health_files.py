# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files through which loops report their health to the probes of a Kubernetes pod.

The role ``schedule`` names the directory in an environment variable, and its probes read these files in ``loops/``:

``NAME.alive``: the Unix time until which a process counts as responsive.
``NAME.starting``, ``NAME.failed``: one line on why a topology is not ready.
``NAME.passed``: a round of the topology has succeeded since Ansible started.
``NAME.metrics``: the samples of a topology's last round, which only the metrics server reads.

Topologies may run in several processes, so the files are also how one process sees the loops of the others.

The container empties ``loops/`` whenever it starts Ansible. The file ``announced`` is outside it, and lasts as long as
the pod. It lists the failures that were published as Events and have not been followed by a recovery.
"""

from __future__ import annotations

import fcntl
import hashlib
import json
import os
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from ...module_utils._io.text import make_printable
from ...module_utils._model.display import Sample
from .._report.markup import truncate

DIRECTORY_VARIABLE = "SELFHEAL_CLUSTER_HEALTH"
HANG_VARIABLE = "SELFHEAL_CLUSTER_HANG_SECONDS"
_DEFAULT_HANG_SECONDS = 360.0
"""This exceeds every timeout that is built into a driver or a strategy."""
_MAX_CAUSE_LENGTH = 900
_STARTUP = "startup"


def hang_seconds() -> float:
    """Return the seconds without progress, beyond its configured timeouts, after which a loop counts as hung."""
    text = os.environ.get(HANG_VARIABLE, "")
    return float(text) if text.isdecimal() and int(text) else _DEFAULT_HANG_SECONDS


class HealthFiles:
    """Reads and writes the files. If writing fails, the ``alive`` file expires, which fails the probes."""

    def __init__(self, directory: str) -> None:
        self._directory = Path(directory, "loops")
        self._lock_path = Path(directory, "lock")
        self._announced_path = Path(directory, "announced")
        self._lock: int | None = None

    @classmethod
    def from_environment(cls) -> HealthFiles | None:
        directory = os.environ.get(DIRECTORY_VARIABLE)
        return cls(directory) if directory else None

    def announce_reports(self) -> None:
        """Show that this release reports its health. The readiness probe then waits for a loop, however long."""
        with suppress(OSError):
            self._directory.mkdir(parents=True, exist_ok=True)

    def mark_alive(self, process: str, seconds: float) -> None:
        self._write(f"{process}.alive", str(int(time.time() + seconds)))

    def mark_ended(self, process: str) -> None:
        self._remove(f"{process}.alive")

    @contextmanager
    def starting_up(self) -> Iterator[None]:
        """Keep the pod from being ready during the block, and fail its liveness probe if the block hangs."""
        self._write(f"{_STARTUP}.starting", "The variables of the topologies are being evaluated")
        self.mark_alive(_STARTUP, hang_seconds())
        try:
            yield
        finally:
            self.mark_ended(_STARTUP)
            self._remove(f"{_STARTUP}.starting")

    def mark_starting(self, topology: str) -> None:
        self._write(f"{_file_name(topology)}.starting", f"{topology}: the first round has not finished")

    def mark_outcome(self, topology: str, problem: str | None) -> None:
        """Record whether the topology's last round failed. The caller must have masked any secrets."""
        name = _file_name(topology)
        if problem:
            self._write(f"{name}.failed", truncate(make_printable(f"{topology}: {problem}", " "), _MAX_CAUSE_LENGTH))
        else:
            self._remove(f"{name}.failed")
            if not os.path.exists(self._directory / f"{name}.passed"):
                self._write(f"{name}.passed", "")
        self._remove(f"{name}.starting")

    def mark_loop_failed(self, topology: str, problem: str) -> None:
        """Record a failure that left no result, so nothing is known about the cluster."""
        from .._report.metrics import topology_samples  # most runs are not in a pod
        from .._report.topology_result import parse_result

        self.write_samples(topology, list(topology_samples(parse_result(topology, {}, problem))))
        self.mark_outcome(topology, problem)

    def write_samples(self, topology: str, samples: Sequence[Sample]) -> None:
        self._write(f"{_file_name(topology)}.metrics", json.dumps(samples))

    def read_samples(self) -> list[Sample]:
        return [Sample(*sample) for text in self._read_all(".metrics").values() for sample in json.loads(text)]

    def read_failures(self) -> dict[str, str]:
        """Return the line of each failing topology, by the name of its file."""
        return self._read_all(".failed")

    def has_passed(self, failure: str) -> bool:
        """Return True if a round has succeeded since Ansible started, given a key from :meth:`read_failures`."""
        return os.path.exists((self._directory / failure).with_suffix(".passed"))

    def read_announced(self) -> dict[str, str]:
        """Return the failures that :meth:`write_announced` stored, even before Ansible started again."""
        try:
            return dict(json.loads(self._announced_path.read_text(encoding="utf-8")))
        except (OSError, ValueError):
            return {}

    def write_announced(self, failures: Mapping[str, str]) -> None:
        with suppress(OSError):
            self._announced_path.write_text(json.dumps(failures), encoding="utf-8")

    def is_failing(self, topology: str) -> bool:
        return (self._directory / f"{_file_name(topology)}.failed").exists()

    def is_ready(self) -> bool:
        """Return the result of the readiness probe."""
        deadlines = self._read_all(".alive").values()
        is_alive = bool(deadlines) and all(time.time() <= int(one) for one in deadlines)
        return is_alive and not self._read_all(".failed", ".starting")

    def try_to_lead(self) -> bool:
        """Return True if this process is the one that speaks for the pod. It stays so until it exits."""
        try:
            if self._lock is None:
                self._lock = os.open(self._lock_path, os.O_WRONLY | os.O_CREAT, 0o600)
            fcntl.flock(self._lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            return False
        return True

    def _read_all(self, *suffixes: str) -> dict[str, str]:
        found = {}
        with suppress(OSError):
            for name in sorted(name for name in os.listdir(self._directory) if name.endswith(suffixes)):
                with suppress(OSError):  # it has just been removed
                    found[name] = (self._directory / name).read_text(encoding="utf-8").strip()
        return found

    def _write(self, name: str, line: str) -> None:
        draft = self._directory / f"{name}.draft"
        with suppress(OSError):
            self._directory.mkdir(parents=True, exist_ok=True)
            draft.write_text(f"{line}\n", encoding="utf-8", errors="replace")
            draft.replace(self._directory / name)

    def _remove(self, name: str) -> None:
        with suppress(OSError):
            (self._directory / name).unlink()


def _file_name(topology: str) -> str:
    return hashlib.sha256(topology.encode(errors="replace")).hexdigest()[:16]
