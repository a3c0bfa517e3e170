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

Each run of Ansible starts with an empty ``loops/``. :mod:`renewal` describes how it takes over from the last run.

The files in ``events/`` last as long as the pod, so that a new run neither repeats nor loses an Event:

``failures``: the failures that were published and have not been followed by a recovery.
``NAME.conditions``: the lasting conditions of a topology that were published, such as a pause.
``NAME.unsent``: the Events that a process could not send before it ended.
"""

import fcntl
import hashlib
import json
import os
import time
from collections.abc import Generator, Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from ...module_utils._io.text import make_printable, truncate
from ...module_utils._model.display import Sample
from ...module_utils._model.reasons import VERDICTS
lazy from .._report.metrics import topology_samples  # most runs are not in a pod
lazy from .._report.topology_result import parse_result

DIRECTORY_VARIABLE = "SELFHEAL_CLUSTER_HEALTH"
HANG_VARIABLE = "SELFHEAL_CLUSTER_HANG_SECONDS"
_DEFAULT_HANG_SECONDS = 360.0
"""This exceeds every timeout that is built into a driver or a strategy."""
_MAX_CAUSE_LENGTH = 900
_STARTUP = "startup"
_ONE_PROCESS, _DUE, _HANDOVER = "one_process", "due", "handover"

type Condition = tuple[str, str, str]
"""The name, the node and the reason of an event that describes a lasting state."""


def hang_seconds() -> float:
    """Return the seconds without progress, beyond its configured timeouts, after which a loop counts as hung."""
    text = os.environ.get(HANG_VARIABLE, "")
    return float(text) if text.isdecimal() and int(text) else _DEFAULT_HANG_SECONDS


class HealthFiles:
    """Reads and writes the files. If writing fails, the ``alive`` file expires, which fails the probes."""

    def __init__(self, directory: str) -> None:
        self._root = Path(directory)
        self._directory = self._newest = self._root / "loops"
        self._previous = self._root / "previous"
        self._lock: int | None = None

    @classmethod
    def from_environment(cls) -> HealthFiles | None:
        directory = os.environ.get(DIRECTORY_VARIABLE)
        return cls(directory) if directory else None

    def hold_directory(self) -> None:
        """Keep using this run's directory until the process exits, even after a renewal has renamed it."""
        with suppress(OSError):
            self._directory.mkdir(parents=True, exist_ok=True)
            self._directory = Path(f"/proc/self/fd/{os.open(self._newest, os.O_RDONLY)}")

    def mark_alive(self, process: str, seconds: float) -> None:
        self._write(f"{process}.alive", str(int(time.time() + seconds)))

    def mark_ended(self, process: str) -> None:
        self._remove(f"{process}.alive")

    @contextmanager
    def starting_up(self) -> Generator[None]:
        """Keep the pod from being ready during the block, and fail its liveness probe if the block hangs.

        The block prepares the one process in which all topologies will run.
        """
        self._write(_ONE_PROCESS, "")
        self._write(f"{_STARTUP}.starting", "The variables of the topologies are being evaluated")
        self.mark_alive(_STARTUP, hang_seconds())
        try:
            yield
        finally:
            self.mark_ended(_STARTUP)
            self._remove(f"{_STARTUP}.starting")

    def mark_starting(self, topology: str) -> None:
        self._write(f"{_file_name(topology)}.starting", f"{topology}: the first round has not finished")
        self._write(f"{_file_name(topology)}.running", "")

    def mark_stopped(self, topology: str) -> None:
        self._remove(f"{_file_name(topology)}.running")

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
        """Record a failure that left no result, so none of the verdicts applies."""
        verdicts = [Sample("verdict", (("topology", topology), ("verdict", one)), 0) for one in VERDICTS]
        self.write_samples(topology, [*topology_samples(parse_result(topology, {}, problem)), *verdicts])
        self.mark_outcome(topology, problem)

    def write_samples(self, topology: str, samples: Sequence[Sample]) -> None:
        self._write(f"{_file_name(topology)}.metrics", json.dumps(samples))

    def read_samples(self) -> list[Sample]:
        texts = _read_all(self._newest, ".metrics")
        if self._is_starting() and self._is_renewing():
            texts = {**_read_all(self._previous, ".metrics"), **texts}
        return [Sample(*sample) for text in texts.values() for sample in json.loads(text)]

    def read_failures(self) -> dict[str, str]:
        """Return the line of each failing topology, by the name of its file."""
        return _read_all(self._directory, ".failed")

    def has_passed(self, failure: str) -> bool:
        """Return True if a round has succeeded since Ansible started, given a key from :meth:`read_failures`."""
        return os.path.exists((self._directory / failure).with_suffix(".passed"))

    def read_announced(self) -> dict[str, list[Any]]:
        """Return the line and the Unix time of each published failure, by the keys of :meth:`read_failures`."""
        return dict(self._read_record("failures"))

    def write_announced(self, failures: dict[str, list[Any]]) -> None:
        self._write_record("failures", failures)

    def read_conditions(self, topology: str) -> set[Condition]:
        return set(map(tuple, self._read_record(f"{_file_name(topology)}.conditions")))

    def write_conditions(self, topology: str, conditions: set[Condition]) -> None:
        self._write_record(f"{_file_name(topology)}.conditions", sorted(conditions))

    def write_unsent(self, events: list[Any]) -> None:
        self._write_record(f"{os.getpid()}-{time.time_ns()}.unsent", events)

    def take_unsent(self) -> Iterator[Any]:
        """Yield the Events that other processes have left, and remove their files."""
        for name in _list(self._root / "events", ".unsent"):
            events = self._read_record(name)
            with suppress(OSError):
                (self._root / "events" / name).unlink()
                yield from events

    def is_failing(self, topology: str) -> bool:
        return (self._directory / f"{_file_name(topology)}.failed").exists()

    def is_ready(self) -> bool:
        """Return the result of the default readiness probe, which requires that every topology works."""
        if _list(self._newest, ".failed"):
            return False
        if not self._is_starting():
            return all(time.time() <= int(one) for one in _read_all(self._newest, ".alive").values())
        recovered = [(self._newest / name).with_suffix(".passed") for name in _list(self._previous, ".failed")]
        return self._is_renewing() and all(map(os.path.exists, recovered))

    def try_to_lead(self) -> bool:
        """Return True if this process is the one that speaks for the pod. It stays so until a renewal."""
        try:
            if self._lock is None:
                self._lock = os.open(self._directory / "lock", os.O_WRONLY | os.O_CREAT, 0o600)
            fcntl.flock(self._lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return self._directory.samefile(self._newest)
        except OSError:
            return False

    def can_hand_over(self) -> bool:
        is_due, is_one_process, is_done = (
            os.path.exists(self._directory / name) for name in (_DUE, _ONE_PROCESS, _HANDOVER)
        )
        return is_due and is_one_process and not is_done

    def mark_handover(self) -> None:
        self._write(_HANDOVER, "")

    def is_running_in_previous_run(self, topology: str) -> bool:
        return os.path.exists(self._previous / f"{_file_name(topology)}.running")

    def awaits_next_run(self) -> bool:
        """Return True if this run has handed over, and no loop of the next run has started."""
        has_successor = not os.path.exists(self._newest / _HANDOVER) and self._has_loop_process()
        return os.path.exists(self._directory / _HANDOVER) and self._is_renewing() and not has_successor

    def _has_loop_process(self) -> bool:
        return any(name[0].isdigit() for name in _list(self._newest, ".alive"))

    def _is_starting(self) -> bool:
        return not self._has_loop_process() or bool(_list(self._newest, ".starting"))

    def _is_renewing(self) -> bool:
        try:
            return time.time() <= int((self._root / "renewing").read_text(encoding="utf-8"))
        except OSError, ValueError:
            return False

    def _read_record(self, name: str) -> Any:
        try:
            return json.loads((self._root / "events" / name).read_text(encoding="utf-8"))
        except OSError, ValueError:
            return []

    def _write_record(self, name: str, content: Any) -> None:
        _replace(self._root / "events" / name, json.dumps(content))

    def _write(self, name: str, line: str) -> None:
        _replace(self._directory / name, line)

    def _remove(self, name: str) -> None:
        with suppress(OSError):
            (self._directory / name).unlink()


def _list(directory: Path, suffix: str) -> list[str]:
    try:
        return sorted(name for name in os.listdir(directory) if name.endswith(suffix))
    except OSError:
        return []


def _read_all(directory: Path, suffix: str) -> dict[str, str]:
    found = {}
    for name in _list(directory, suffix):
        with suppress(OSError):  # it has just been removed
            found[name] = (directory / name).read_text(encoding="utf-8").strip()
    return found


def _replace(path: Path, line: str) -> None:
    draft = path.with_name(f"{path.name}.draft")
    with suppress(OSError):
        path.parent.mkdir(parents=True, exist_ok=True)
        draft.write_text(f"{line}\n", encoding="utf-8", errors="replace")
        draft.replace(path)


def _file_name(topology: str) -> str:
    return hashlib.sha256(topology.encode(errors="replace")).hexdigest()[:16]
