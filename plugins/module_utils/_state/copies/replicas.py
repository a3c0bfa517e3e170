# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets the pods of one schedule know of each other, so that they neither undo nor repeat each other's work."""

from collections.abc import Sequence

from ..._model.list_entries import name_in_entry
from ..._model.names import abbreviate_names
from ..document.records import Report
from ..document.schema import State
from ..storage.store import StateStore
from ..transitions.pods import find_rivals, longest_gap
from ..transitions.readings import ProjectCopy

_HEAD_START = 0.2
"""Seconds in which the first pod normally links a new node. If that pod is lost, joins take this much longer."""
_MAX_REPORTS = 500


class Replicas:
    """This pod's entry in the state, and the entries of the schedule's other pods. Other runs have no entry."""

    def __init__(self, store: StateStore, copy: ProjectCopy) -> None:
        self._store, self._pod, self._owner, self._copy = store, copy.pod, copy.key, copy

    @property
    def has_peers(self) -> bool:
        return self._pod in self._pods and len(self._pods) > 1

    @property
    def reaction_delay(self) -> float:
        """The seconds for which this pod waits after a change, because pods that react together slow each other."""
        return _HEAD_START if self.has_peers and self._pod != min(self._pods) else 0.0

    @property
    def _pods(self) -> list[str]:
        return [pod for pod, one in self._store.state.replicas.items() if one.owner == self._owner]

    def leave(self) -> None:
        """Remove the entry of a pod that is stopping, or store that a loop which no schedule restarts has ended."""
        ended = self._copy.label if self._copy.is_loop and not self._copy.is_schedule else None

        def remove_entry(state: State) -> None:
            state.replicas.pop(self._pod, None)
            state.node_lists = [
                one._replace(is_scheduled=False) if one.by == ended else one for one in state.node_lists
            ]

        if ended or self._pod in self._store.state.replicas:
            self._store.update(remove_entry)

    def find_disagreement(self) -> tuple[str, set[str]]:
        """Return why no member is removed while two revisions run, and the disputed nodes that are not new."""
        state = self._store.state
        rivals = find_rivals(state)
        if not rivals:
            return "", set()
        lists = [one.entries for one in rivals.values()]
        disputed = frozenset.union(*lists) - frozenset.intersection(*lists)
        earlier = frozenset().union(*(one.names for one in state.node_lists))
        gone = {*state.left, *state.removed}
        detail = (
            f"the schedule's pods {abbreviate_names(rivals)} have different node lists. This clears when they have "
            f"the same files, or within {self._lifetime(state) / 60:.0f} minutes if one of them is lost"
        )
        return detail, {name for one in disputed if (name := name_in_entry(one)) in gone or one in earlier}

    def claim_reports(self, keys: Sequence[str]) -> Sequence[bool]:
        """Return for each event whether this pod is the first to see it. A pod sees each occurrence only once."""
        now = self._store.clock().wall
        are_first: list[bool] = []

        def add_pod(state: State) -> None:
            are_first.clear()
            reports = {key: one for key, one in state.reports.items() if one.until > now}
            for key in keys:
                report = reports.pop(key, None)
                if not report or self._pod in report.pods:
                    report = Report((), now + longest_gap(state))
                are_first.append(not report.pods)
                reports[key] = report._replace(pods=(*report.pods, self._pod))
            state.reports = dict(list(reports.items())[-_MAX_REPORTS:])

        self._store.update(add_pod)
        return are_first

    def _lifetime(self, state: State) -> float:
        return self._store.write_delay + longest_gap(state)
