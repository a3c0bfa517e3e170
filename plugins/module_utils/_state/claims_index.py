# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An index of the nodes that topologies claim, shared by the runs of one process.

Without it, each of a thousand topologies that has a member to prune reads the state files of all others.
"""

from __future__ import annotations

import os
import threading
import time
from typing import AbstractSet, Optional

from ansible_collections.selfheal.cluster.plugins.module_utils._io.sharing import shared
from ansible_collections.selfheal.cluster.plugins.module_utils._state import clock as moment
from ansible_collections.selfheal.cluster.plugins.module_utils._state.schema import decoded
from ansible_collections.selfheal.cluster.plugins.module_utils._state.store import (
    read_state,
    was_written_within,
)

_LIFETIME = 5.0
_A_DAY = 86400.0


class _Index:
    """For each state directory: when it was read, and the topologies' folders by the nodes that they claim."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._read: dict[str, tuple[float, Optional[dict[str, set[str]]]]] = {}

    def claimants(self, directory: str) -> Optional[dict[str, set[str]]]:
        with self._lock:
            if directory not in self._read or time.monotonic() - self._read[directory][0] > _LIFETIME:
                found = _claimants(directory)
                self._read[directory] = (time.monotonic(), found)
            return self._read[directory][1]

    def close(self) -> None:
        self._read.clear()


def may_be_claimed(folder: str, names: AbstractSet[str]) -> bool:
    """Return False if the index shows that no other topology claims any of these nodes.

    The index is up to _LIFETIME seconds old, so the answer must never allow a prune.

    :param folder: the topology's own.
    """
    index = shared(_Index)
    claimants = index.claimants(os.path.dirname(folder)) if index else None
    return claimants is None or any(place != folder for name in names for place in claimants.get(name, ()))


def _claimants(directory: str) -> Optional[dict[str, set[str]]]:
    """Read all state files. Return None if one that is in use cannot be read, since it may claim any node."""
    now = moment.now()
    claimants: dict[str, set[str]] = {}
    try:
        places = [os.path.join(directory, name) for name in os.listdir(directory)]
    except OSError:
        return None
    for place in places:
        try:
            for name in decoded(read_state(place), now).nodes:
                claimants.setdefault(name, set()).add(place)
        except (FileNotFoundError, NotADirectoryError):
            continue
        except (OSError, ValueError):
            if was_written_within(_A_DAY, place, now):
                return None
    return claimants
