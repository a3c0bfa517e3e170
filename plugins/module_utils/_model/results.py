# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the modules return, as types. Nothing in here does I/O."""

from __future__ import annotations

from typing import Any, Dict, List, Mapping, NamedTuple, Optional, Sequence, TypedDict


class Returned(NamedTuple):
    """``values`` are the keys of a module's result, ``warnings`` what users are warned of beside it."""

    values: Mapping[str, Any]
    warnings: Sequence[str] = ()


class Link(TypedDict):
    """Of ``connected`` and ``pruned``."""

    observer: Optional[str]
    node: str


class Refusal(TypedDict):
    node: str
    action: Optional[str]
    operation: Optional[str]
    reason: str


class RefusalCause(TypedDict):
    """The explanation that the refusals of ``nodes`` share."""

    action: Optional[str]
    reason: str
    nodes: List[str]
    detail: str


class PlannedAction(TypedDict):
    action: str
    operation: Optional[str]
    node: str
    observer: Optional[str]
    reason: str


class Step(TypedDict):
    """One call of a run. ``stage``: counted from 1, over all rounds. ``state``: done, failed, pending or unknown, and
    planned in check mode. ``progress``: how far a pending one is. ``operation``: here and elsewhere the value of an
    ``Operation``, None for links."""

    stage: int
    verb: str
    operation: Optional[str]
    node: str
    observer: Optional[str]
    state: str
    reason: str
    progress: str


class RunEvent(TypedDict):
    event: str
    node: Optional[str]
    reason: str
    observer: Optional[str]
    operation: Optional[str]


class VerdictEvent(RunEvent):
    """``verdict_changed``, from one verdict to another."""

    before: str
    after: str


class TimedEvent(RunEvent):
    """An event of a loop. Without a node it is about the topology, or the loop itself."""

    time: str


class Change(RunEvent):
    """A change of an earlier run. ``run``: its process and host."""

    time: str
    run: str


class MemorySeen(TypedDict):
    """What is remembered of a topology. ``missing``: members that the source does not list -> since when. ``changed``:
    when a run last changed something."""

    folder: Optional[str]
    missing: Dict[str, str]
    paused: Optional[str]
    changed: Optional[str]


class MemberSeen(TypedDict):
    """One member of a table. ``state``: runs, silent, dead or unstarted. ``voter``: whether its vote counts yet.
    ``start``: what the environment of one that never ran has to have, so that it joins. ``role``: the value of a
    ``Role``. ``name`` is the name in steps and events; for the other keys see ``Details``."""

    name: str
    id: str
    state: str
    voter: bool
    start: Dict[str, str]
    role: str
    display_name: str
    endpoint: Optional[str]
    version: Optional[str]
    lag: Optional[int]
    holds: Optional[Dict[str, int]]
    db_size: Optional[int]
    raft_term: Optional[int]
    raft_index: Optional[int]


class TableSeen(TypedDict):
    """The member table that a cluster itself keeps. ``tolerance``: how many voters may still fail."""

    system: str
    leader: Optional[str]
    quorum: int
    tolerance: int
    members: List[MemberSeen]


class Diff(TypedDict):
    before_header: str
    after_header: str
    before: str
    after: str


class Seen(TypedDict):
    """What ``membership`` and ``membership_info`` have in common."""

    time: str
    verdict: Optional[str]
    verdict_reasons: List[str]
    converged: bool
    status: str
    reasons: List[str]
    desired: List[str]
    members: List[str]
    views: Dict[str, List[str]]
    islands: List[List[str]]
    refused: List[Refusal]
    refusal_causes: List[RefusalCause]
    unreachable_nodes: Dict[str, str]
    timings: Dict[str, float]
    picture: List[str]
    keeps_table: bool
    table: Optional[TableSeen]
    memory: MemorySeen


class StoryLine(TypedDict):
    """``part`` says what it is about. ``good`` is None where it is neither good nor bad."""

    part: str
    text: str
    good: Optional[bool]


class Story(TypedDict):
    """Of one node. ``nodes`` are the names that may be meant; more than one, or none, have no story."""

    nodes: List[str]
    lines: List[StoryLine]


class InfoResult(Seen):
    """The result of ``membership_info``."""

    changed: bool
    plan: List[PlannedAction]
    changes: Sequence[Change]
    changing: Optional[str]


class MembershipResult(Seen):
    """The result of ``membership``."""

    changed: bool
    connected: List[Link]
    pruned: List[Link]
    steps: List[Step]
    events: Sequence[RunEvent]
    busy: Optional[str]
    rounds: int
    diff: Diff
