# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks of the collection on real nodes. Run them with ``make bench``."""

import resource
import time
from pathlib import Path

_MIN_IDLE_FRACTION = 0.85
_SAMPLE_SECONDS = 0.5


def memory_of(pid: int) -> int:
    """Return the resident memory of a process in kB (proc_pid_status(5))."""
    return _status(pid, "VmRSS")


def peak_memory() -> int:
    """Return this process's peak resident memory in kB. getrusage(2) would include the parent's peak."""
    return _status("self", "VmHWM")


def cpu_time_of_children() -> float:
    """Return the CPU seconds of the child processes that have ended, including the children that they waited for."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def _status(process: int | str, field: str) -> int:
    lines = Path(f"/proc/{process}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(field))


def wait_until_idle(timeout: float = 300) -> None:
    """Wait until the machine is idle. A mesh keeps synchronising after its last link is up.

    :raises AssertionError: the machine stayed busy, so nothing can be measured.
    """
    deadline = time.monotonic() + timeout
    while _idle_fraction() < _MIN_IDLE_FRACTION:
        assert time.monotonic() < deadline, f"the machine was busy for {timeout} s"


def _idle_fraction() -> float:
    """Sample the CPUs briefly, and return the fraction of time that they were idle (proc_stat(5))."""
    before = _cpu_ticks()
    time.sleep(_SAMPLE_SECONDS)
    spent = [after - ticks for ticks, after in zip(before, _cpu_ticks(), strict=True)]
    return sum(spent[3:5]) / max(1, sum(spent))


def _cpu_ticks() -> list[int]:
    return [int(text) for text in Path("/proc/stat").read_text().split("\n", 1)[0].split()[1:9]]
