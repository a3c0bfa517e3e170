# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds out whether a user's tasks have reported a change during a maintenance."""

import json
from collections.abc import Collection, Mapping
from hashlib import sha256
from pathlib import Path
from typing import Any

from ansible import constants as C

from ...module_utils._private_api import changed_task_counts


def count_changes() -> dict[str, int] | None:
    """Return how many of each host's tasks have reported a change, other than ``maintenance``. None means unknown."""
    counts = changed_task_counts()
    if counts is None:
        return None
    return {host: count - sum(one < count for one in _own_changes(host)) for host, count in counts.items()}


def has_changed_since(before: Mapping[str, int] | None, ignored: Collection[str] = ()) -> bool:
    """Compare with an earlier result of ``count_changes``, except for some hosts. A doubt counts as a change."""
    now = count_changes()
    if before is None or now is None:
        return True
    return any(count > before.get(host, 0) for host, count in now.items() if host not in ignored)


def note_own_change(host: str) -> None:
    """Leave the current task out of later counts. Ansible counts all items of a loop as one task."""
    with _file("own", host).open("a", encoding="utf-8") as file:
        file.write(f"{(changed_task_counts() or {}).get(host, 0)}\n")


def describe_progress(key: Any, ignored: Collection[str]) -> dict[str, Any]:
    """Return the module's option ``progress``. If an earlier run began the maintenance, all tasks of this run count."""
    file = _file("begun", key)
    before, run_ids = json.loads(file.read_text()) if file.exists() else ({}, {})
    return {"changed": has_changed_since(before, ignored), "run_ids": run_ids}


def note_call(key: Any, run_ids: Mapping[str, str | None]) -> None:
    _file("begun", key).write_text(json.dumps([count_changes(), run_ids]))


def _own_changes(host: str) -> set[int]:
    """Return the host's count before each ``maintenance`` task that reported a change."""
    file = _file("own", host)
    return set(map(int, file.read_text().split())) if file.exists() else set()


def _file(kind: str, key: Any) -> Path:
    return Path(C.DEFAULT_LOCAL_TMP, f"{sha256(json.dumps(key, default=str).encode()).hexdigest()}.{kind}")
