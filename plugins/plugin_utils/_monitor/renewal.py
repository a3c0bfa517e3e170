# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hands a pod's loops over to the next run of Ansible, when their duration is over or the mounted files have changed.

1. The container's script writes the time limit of the renewal to ``renewing``, and creates ``loops/due``.
2. The first loop that ends creates ``loops/handover``.
3. The script renames ``loops/`` to ``previous/``, and starts Ansible. The old run finishes its last steps, its hooks
   and its report meanwhile, and keeps writing to the renamed directory.
4. A new loop starts as soon as its topology has no file ``previous/NAME.running``.

Without the file ``handover``, the script waits until the old run has exited.
"""

import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from .health_files import HealthFiles

_POLL_SECONDS = 0.1
_CGROUP = Path("/sys/fs/cgroup")
_MEMORY_FILES = (
    ("memory.max", "memory.stat", ("anon", "shmem")),
    ("memory/memory.limit_in_bytes", "memory/memory.stat", ("total_rss", "total_shmem")),
)
"""For cgroup v2 and v1: the limit, the statistics, and the fields for memory that the kernel cannot reclaim."""
_MEMORY_FOR_TWO_RUNS = 2.5


def offer_handover(files: HealthFiles) -> None:
    """Let the next run start now, if a renewal is due and the container's memory limit has room for two runs."""
    if files.can_hand_over() and _has_memory_for_two_runs():
        files.mark_handover()


def wait_for_previous_loop(files: HealthFiles, topology: str, should_wait: Callable[[], bool]) -> None:
    """Wait until the old run has ended its loop for this topology. The container's script limits that time."""
    while files.is_running_in_previous_run(topology) and should_wait():
        time.sleep(_POLL_SECONDS)


def wait_for_next_run(files: HealthFiles) -> None:
    """After a handover, wait until the next run serves the metrics, or the renewal's time is over."""
    while files.awaits_next_run():
        time.sleep(_POLL_SECONDS)


def _has_memory_for_two_runs() -> bool:
    for limit, statistics, fields in _MEMORY_FILES:
        with suppress(OSError, ValueError):  # the limit "max" means none
            values = dict(line.split() for line in (_CGROUP / statistics).read_text().splitlines())
            used = sum(int(values.get(field, 0)) for field in fields)
            return used * _MEMORY_FOR_TWO_RUNS <= int((_CGROUP / limit).read_text())
    return True
