# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ages the timers of trouble in a state directory, so that no test waits for their limits."""

import json
from pathlib import Path


def age_timers(memory: Path, seconds: float, name: str = "state.json") -> None:
    """Advance the timers of the only topology in the directory, and end the pauses of a failed hook."""
    (file,) = memory.glob(f"*/{name}")
    state = json.loads(file.read_text())
    for timer in state["troubles"][0].values():
        timer[:2] = (time - seconds for time in timer[:2])
    for outside in state.get("outside", {}).values():
        outside[0] -= seconds
    for attempts in state.get("hook_attempts", {}).values():
        attempts[1] = min(attempts[1], 1)
    with file.open("r+") as stream:  # in place, as the disk may be full
        stream.write(json.dumps(state).rjust(file.stat().st_size))
