# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the rounds of an ordinary soak's controller to the journal."""

import time
from collections.abc import Callable, Mapping
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop_observer import LoopObserver
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import ModuleResult
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.metrics import format_metrics
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.soak.ordinary.journal import Journal

TOPOLOGY = "soak"


class Recorder(LoopObserver):
    """Writes rounds and events to the journal."""

    def __init__(self, journal: Journal) -> None:
        self._journal = journal
        self._began: float | None = None
        self._is_excused = False

    def excuse_round(self) -> None:
        """Let the current round fail, because its timeouts may have expired while its process was frozen."""
        self._is_excused = self._began is not None

    def record_progress(self) -> None:
        self._began = self._began or time.time()

    def record_event(self, event: Mapping[str, Any]) -> None:
        self._journal.write("event", event=event)

    def record_round(self, result: Mapping[str, Any], problem: str | None) -> None:
        metrics = format_metrics([parse_result(TOPOLOGY, {**result, "failed": bool(problem), "msg": problem or ""})])
        began, self._began = self._began or time.time(), None
        is_excused, self._is_excused = self._is_excused, False
        self._journal.write(
            "frozen round" if is_excused and problem else "round",
            began=began,
            result=result,
            problem=problem,
            metrics=metrics,
        )

    def record_run(self, run: Callable[[], ModuleResult]) -> ModuleResult:
        self.record_progress()
        try:
            returned = run()
        except RoundError as error:
            self.record_round({**error.result, "warnings": list(error.warnings)}, str(error))
            raise
        self.record_round({**returned.values, "warnings": list(returned.warnings)}, None)
        return returned
