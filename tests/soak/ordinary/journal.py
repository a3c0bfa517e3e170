# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The journal of an ordinary soak: one file to which the soak, the controller and the Erlang nodes append JSON lines.

Each entry has a ``time`` and a ``kind``. The checks read nothing else.

- The soak writes ``node`` (``node``, ``state``, ``listed``). It records the end of a node's health before it acts, and
  the beginning afterwards. ``controller`` (``running``) marks each start and stop of the controller.
  ``step`` (``name``) begins a step, and ``cache`` (``running``) marks when the controller's source is cached.
- The controller writes ``round`` (``began``, ``result``, ``problem``, ``metrics``) and ``event`` (``event``).
- An Erlang ``node`` writes ``up`` (``peer``), ``down`` (``peer``, ``reason``), ``unsynced`` (``peers``), ``halt``, and
  ``call`` (``function``, ``peers``) when the controller makes it connect or disconnect.
- Its application writes ``broadcast`` (``id``, ``heard``), ``singleton`` (``running``) and ``handover`` (``taken``,
  ``states``).
"""

import json
import time
from pathlib import Path
from typing import Any

type Entry = dict[str, Any]
STARTING, UP, FROZEN, CUT, STOPPED, LOST = "starting", "up", "frozen", "cut", "stopped", "lost"
"""The states of a node. A stopped node has closed its connections, and a lost node has not."""


class Journal:
    def __init__(self, path: Path) -> None:
        self.path = path
        self._offset = 0
        path.touch()

    def write(self, kind: str, **content: Any) -> None:
        with self.path.open("ab", buffering=0) as file:
            file.write(f"{json.dumps({'time': time.time(), 'kind': kind, **content})}\n".encode())

    def read_new(self) -> list[Entry]:
        """Return the complete entries that were added since the last call."""
        with self.path.open("rb") as file:
            file.seek(self._offset)
            lines, newline, _incomplete = file.read().rpartition(b"\n")
        self._offset += len(lines) + len(newline)
        return [json.loads(line) for line in lines.splitlines()]
