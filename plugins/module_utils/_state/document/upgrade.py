# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Converts the state that an earlier release has stored, once, when it is read. A missing key needs no conversion."""

from collections.abc import Mapping
from typing import Any

from ..._model.list_entries import name_in_entry
from .records import ANY_SCHEDULE, QUERY_PREFIX

_FIRST_KEYS = ("topology", "looks", "longest", "nodes", "members", "pruned", "left", "verdict", "pause")
"""The keys that every version has written. All later keys are optional."""


def upgrade(stored: Mapping[str, Any]) -> dict[str, Any]:
    """Return the document with the keys that follow from what an earlier version wrote.

    :raises KeyError: the document is incomplete.
    """
    upgraded = {**stored, **{key: stored[key] for key in _FIRST_KEYS}}
    polls, members = stored["looks"], stored.get("known", {})
    upgraded.setdefault("ran", polls["last"])
    upgraded.setdefault("stops", {name: None for name, (_from, _since, ran) in polls["missing"].items() if ran})
    # A single member does not count as a cluster, because it may be an empty node.
    upgraded.setdefault("cluster", ("", members) if len(members) > 1 else None)
    # A rounded total can be less than the value at which an absence began.
    missing = {name: [min(polls["counted"], start), *rest] for name, (start, *rest) in polls["missing"].items()}
    upgraded["looks"] = {**polls, "missing": missing}
    if isinstance(stored["longest"], dict):
        upgraded["longest"] = []
    if "dropped_by" not in stored:
        upgraded["node_lists"], upgraded["dropped_by"] = _convert_ordered_lists(stored)
        when = stored["saved"]["time"]
        upgraded["removed"] = {name: [when - age, "an earlier run", ""] for name, age in stored["left"].items()}
    if pods := stored.get("timed_pods"):
        timers = stored["troubles"][0]
        upgraded["outside"] = {uid: [timers[name][0], True] for name, uid in pods.items() if name in timers}
    if len(stored.get("intent") or ()) == 4:
        upgraded["intent"] = [*stored["intent"], "", ""]
    _owner, events, attempts, holder, until, *_missed = stored.get("backlog") or ("", (), 0, "", 0.0)
    if events and attempts:
        upgraded.setdefault("hook_attempts", {events[0]["id"]: [attempts, 0.0 if holder else until]})
    return upgraded


def _convert_ordered_lists(stored: Mapping[str, Any]) -> tuple[list[Any], dict[str, list[str]]]:
    """Return the lists that copies use, and who has dropped each node.

    A list of release 3 replaced all the lists before it. That release also passes on our lists, which have no order.
    """
    entries, lists = stored["looks"]["nodes"], []
    earlier: set[int] = set()
    dropped_by: dict[str, list[str]] = {}
    for lacking, by, at, copies, is_scheduled, *rest in stored.get("node_lists", ()):
        if copies and copies[-1].startswith(QUERY_PREFIX):
            lists.append([lacking, by, at, copies, is_scheduled])
            continue
        ids = list(dict.fromkeys([*[ANY_SCHEDULE] * is_scheduled, *copies]))
        for number in earlier.intersection(lacking):
            dropped_by.setdefault(name_in_entry(entries[number]), []).extend(ids)
        if rest[2:] != [True]:  # a list that had changed nothing was no list's predecessor
            earlier |= set(range(len(entries))).difference(lacking)
        used = stored["saved"]["time"] - stored["scheduled"] if is_scheduled and stored.get("scheduled") else at
        lists.append([lacking, "the schedule" if is_scheduled else by, used, ids, is_scheduled])
    return lists, dropped_by
