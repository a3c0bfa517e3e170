# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a new loop from publishing the lasting conditions, such as a pause, that the last loop has published."""

import time

from ...module_utils._model.findings import Code
from ...module_utils._model.results import MembershipResult
from ...module_utils._module import CommandRequest
from ...module_utils._results.events import LASTING_EVENTS
from .health_files import Condition, HealthFiles

_STATE_CODES = (Code.STATE_UNUSABLE.value, Code.STATE_UNAVAILABLE.value)
_SETTLING_SECONDS = 60.0
"""A new loop may need several rounds to find a condition again, because it does not wait for unresponsive nodes."""


class Conditions:
    """The published conditions of one topology. They are stored in the pod, with their secrets masked."""

    def __init__(self, request: CommandRequest, files: HealthFiles) -> None:
        self._mask, self._files = request.mask_secrets, files
        self._topology = str(request.mask_secrets(request.topology))
        self._stored: set[Condition] = set()
        self._inherited: set[Condition] = set()
        self._watch: set[Condition] = set()
        self._began = 0.0

    def start_loop(self) -> None:
        self._stored = self._files.read_conditions(self._topology)
        self._inherited, self._watch, self._began = set(self._stored), set(), time.monotonic()

    def is_news(self, event: str, node: str | None, reason: str) -> bool:
        """Record an event of the loop, and return False if it only repeats what the last loop has published."""
        condition = self._build(event, node, reason)
        if event == "watch":
            self._watch = {condition}
        if condition in self._inherited:
            return False
        self._inherited = {one for one in self._inherited if one[:2] != condition[:2]}
        return True

    def record_round(self, result: MembershipResult) -> bool:
        """Store the conditions after a round. Return True if a pause has ended that only the last loop has seen."""
        if not result["verdict"]:
            return False
        pause = result["memory"]["paused"]
        lasting = (one for one in result["events"] if one["event"] in LASTING_EVENTS)
        current = {self._build(one["event"], one["node"], one["reason"]) for one in lasting} | self._watch
        current |= {self._build("memory", None, text) for text in state_problems(result)}
        current |= {self._build("paused", None, pause)} if pause else set()
        old_pauses = {one for one in self._inherited if one[0] == "paused"}
        is_settling = time.monotonic() - self._began < _SETTLING_SECONDS
        # The loop itself reports the changes of a condition that it has seen.
        self._inherited = self._inherited - current - old_pauses if is_settling else set()
        if current | self._inherited != self._stored:
            self._stored = current | self._inherited
            self._files.write_conditions(self._topology, self._stored)
        return bool(old_pauses) and not pause and not state_problems(result)

    def _build(self, event: str, node: str | None, reason: str) -> Condition:
        return event, self._mask(node or ""), self._mask(reason)


def state_problems(result: MembershipResult) -> list[str]:
    return [one["message"] for one in result["findings"] if one["code"] in _STATE_CODES]
