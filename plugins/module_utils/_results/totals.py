# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds up the results of a task's successive runs, for a loop and for ``wait_timeout``."""

from collections.abc import Iterable, Mapping
from typing import Any

from .._model.reasons import NodeState
from .._model.results import NodePairResult, NodeResult
from .record import MAX_ENTRIES

type Result = Mapping[str, Any]


def add_results(earlier: Result, later: Result) -> dict[str, Any]:
    """Return the later result, with the changes of both. Either may lack keys, as the result of a failure does."""
    total = {**later, "changed": bool(earlier.get("changed") or later.get("changed"))}
    for key in ("connected", "pruned", "steps", "events"):
        total[key] = [*earlier.get(key, ()), *later.get(key, ())][-MAX_ENTRIES:]
    total["rounds"] = earlier.get("rounds", 0) + later.get("rounds", 0)
    timings = total["timings"] = dict(earlier.get("timings", {}))
    for phase, seconds in later.get("timings", {}).items():
        timings[phase] = round(timings.get(phase, 0.0) + seconds, 3)
    if earlier:
        total["nodes"] = _add_nodes(earlier["nodes"], later.get("nodes", earlier["nodes"]), total["pruned"])
        diff = later.get("diff", earlier["diff"])
        total["diff"] = {**diff, "before": earlier["diff"]["before"] or diff["before"]}
        needed, new = {one["node"] for one in total["events"]}, later.get("identities", earlier["identities"])
        total["identities"] = {
            part: {name: one for name, one in old.items() if name in needed} | new[part]
            for part, old in earlier["identities"].items()
        }
    return total


def _add_nodes(
    earlier: Iterable[NodeResult], later: Iterable[NodeResult], pruned: Iterable[NodePairResult]
) -> list[NodeResult]:
    """Return the later run's nodes with the actions of both runs, and the removed nodes that ``pruned`` still has."""
    old, names = {one["name"]: one for one in earlier if one["action"]}, {one["node"] for one in pruned}
    merged = {name: one for name, one in old.items() if one["state"] == NodeState.REMOVED and name in names}
    for one in later:
        action = one["action"] or old.get(one["name"], one)["action"]
        merged[one["name"]] = {**one, "action": action}
    return [merged[name] for name in sorted(merged)]
