# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a topology, and its form in the state file (pure).

The file is a JSON object. ``saved`` is the moment at which it was written; all other times are seconds before it, so
that no clock has to be trusted. A file of a newer ``version`` is not read.
"""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from typing import Any, Callable, Dict, FrozenSet, Iterable, List, Mapping, NamedTuple, Optional, Sequence

from .._model.nodes import Answered
from .._planner.absence import Listed, Looks, Missing, Return
from .clock import Moment

VERSION = 1
_KEPT = 7 * 86400.0
"""Seconds for which a node that left is remembered."""
_LARGEST = 1e14
"""No time that was written is larger, and the system can put sums of such times in words."""


class DamagedError(ValueError):
    """The file does not hold what was written."""


class NewerError(ValueError):
    """The file was written by a newer version of the collection."""


class Pause(NamedTuple):
    """Nothing is changed before ``until``, in seconds since 1970."""

    until: float
    why: str = ""
    by: str = ""


class Intent(NamedTuple):
    """A change of a member table that was begun: ``verb``, the node and its address, and ``asked``, the member that was
    asked for it ``at`` that time, with its id."""

    verb: str
    node: str
    asked: str
    at: float
    asked_id: str = ""
    address: str = ""


class Unlisted(NamedTuple):
    """A node that so many ``looks`` in a row have lacked, for ``seconds`` that count."""

    looks: int = 0
    seconds: float = 0.0


class LastVerdict(NamedTuple):
    """The verdict of the last run that was allowed to change the cluster, and its time."""

    word: str
    at: float


@dataclass
class State:
    """Times are seconds on a clock that only goes forward, those of ``pause`` excepted.

    ``topology``: its name. ``longest``: see :class:`Caches`. ``nodes``: those that the topology claims, with their
    addresses. ``unlisted``: those of them that looks have lacked since. ``members``: all that the last run saw in the
    cluster. ``pruned``: when each node was last told to leave. ``left``: the nodes that left and that no discovery has
    listed since, and when. ``changed``: when a run last changed something. ``intent``: the last change of a member
    table, if it may be carried out later. ``ours``: the ids of the members of a table that runs have added and that
    have not started since. ``known``: from the ids of its members to their names in the source. ``ran``: when there
    last was a run, whatever came of it. ``began``: when there was the first one; None if an earlier version had it.
    """

    topology: str = ""
    looks: Looks = field(default_factory=Looks)
    longest: Dict[str, Answered] = field(default_factory=dict)
    nodes: Dict[str, Optional[str]] = field(default_factory=dict)
    members: List[str] = field(default_factory=list)
    pruned: Dict[str, float] = field(default_factory=dict)
    left: Dict[str, float] = field(default_factory=dict)
    verdict: Optional[LastVerdict] = None
    pause: Optional[Pause] = None
    changed: Optional[float] = None
    intent: Optional[Intent] = None
    ours: FrozenSet[str] = frozenset()
    known: Dict[str, str] = field(default_factory=dict)
    ran: Optional[float] = None
    unlisted: Dict[str, Unlisted] = field(default_factory=dict)
    began: Optional[float] = None

    def forget_looks(self) -> None:
        """Count absences anew. That the source answers with samples stays known."""
        self.looks = Looks(sampled_until=self.looks.sampled_until, proof=self.looks.proof)
        self.unlisted = {}

    def catch_up(self, own: State) -> None:
        """Add what a run has done and seen since it could last write. Absences count anew."""
        self.forget_looks()
        self.nodes = {**self.nodes, **own.nodes}
        self.pruned = {name: max(at, self.pruned.get(name, at)) for name, at in {**self.pruned, **own.pruned}.items()}
        self.left = {**self.left, **own.left}
        self.intent = own.intent or self.intent
        self.ours |= own.ours
        self.known = {**self.known, **own.known}


def encoded(state: State, now: Moment) -> bytes:
    """The content of the file."""

    def ago(at: float) -> float:
        return round(now.seconds - at, 3)

    def told(answers: Iterable[Answered]) -> list[list[Any]]:
        return [[one.question, one.server, ago(one.asked), one.ttl] for one in answers]

    looks = state.looks
    everyone = frozenset().union(*(listed.names for listed in looks.lists))
    numbers = {name: number for number, name in enumerate(sorted(everyone))}
    content = {
        "version": VERSION,
        "topology": state.topology,
        "saved": {"boot": now.boot, "monotonic": now.seconds, "time": now.wall},
        "looks": {
            "counted": round(looks.counted, 3),
            "last": None if looks.last is None else ago(looks.last),
            "answers": told(looks.answers),
            "missing": {name: [off.counted_from, ago(off.since), off.ran] for name, off in looks.missing.items()},
            "nodes": list(numbers),
            "without": [
                [ago(listed.at), sorted(numbers[name] for name in everyone - listed.names)] for listed in looks.lists
            ],
            "returns": [[one.name, ago(one.since), ago(one.back)] for one in looks.returns],
            "sampled_until": None if looks.sampled_until is None else ago(looks.sampled_until),
            "proof": looks.proof,
        },
        "longest": told(state.longest.values()),
        "nodes": state.nodes,
        "members": state.members,
        "pruned": {name: ago(at) for name, at in state.pruned.items()},
        "left": {name: ago(at) for name, at in state.left.items() if ago(at) < _KEPT},
        "verdict": [state.verdict.word, ago(state.verdict.at)] if state.verdict else None,
        "pause": list(state.pause) if state.pause else None,
        "changed": None if state.changed is None else ago(state.changed),
        "intent": [*state.intent[:3], ago(state.intent.at), *state.intent[4:]] if state.intent else None,
        "ours": sorted(state.ours),
        "known": state.known,
        "ran": None if state.ran is None else ago(state.ran),
        "unlisted": state.unlisted,
        "began": None if state.began is None else ago(state.began),
    }
    return json.dumps(content, separators=(",", ":")).encode()


def decoded(content: bytes, now: Moment) -> State:
    """
    :raises DamagedError: it is not what :func:`encoded` wrote.
    :raises NewerError: a newer version wrote it.
    """
    try:
        found = json.loads(content)
        version = _number(found["version"])
    except (ValueError, TypeError, KeyError, RecursionError) as error:
        raise DamagedError(str(error)) from error
    if version > VERSION:
        raise NewerError(f"version {version:g}")
    try:
        return _state(found, now)
    except (ValueError, TypeError, KeyError, IndexError, AttributeError, OverflowError) as error:
        raise DamagedError(str(error)) from error


def _state(found: Mapping[str, Any], now: Moment) -> State:
    saved = found["saved"]
    passed = now.since(Moment(str(saved["boot"]), _number(saved["monotonic"]), _number(saved["time"])))

    def at(ago: Any) -> float:
        return now.seconds - passed - _number(ago)

    def times(entries: Mapping[str, Any]) -> dict[str, float]:
        return {str(name): at(ago) for name, ago in entries.items()}

    verdict, pause, intent = found["verdict"], found["pause"], found.get("intent")
    ran, changed = found.get("ran", found["looks"]["last"]), found.get("changed")
    longest = [] if isinstance(found["longest"], dict) else found["longest"]  # earlier versions wrote an object
    began = found.get("began")
    return State(
        str(found["topology"]),
        _looks(found["looks"], at),
        {one.question: one for one in _answers(longest, at)},
        {str(name): None if address is None else str(address) for name, address in found["nodes"].items()},
        [str(name) for name in found["members"]],
        times(found["pruned"]),
        times(found["left"]),
        LastVerdict(str(verdict[0]), at(verdict[1])) if verdict else None,
        Pause(_number(pause[0]), str(pause[1]), str(pause[2])) if pause else None,
        None if changed is None else at(changed),
        _intent(intent, at) if intent else None,
        frozenset(str(number) for number in found.get("ours", ())),
        {str(number): str(name) for number, name in found.get("known", {}).items()},
        None if ran is None else at(ran),
        {str(name): Unlisted(int(looks), _number(off)) for name, (looks, off) in found.get("unlisted", {}).items()},
        None if began is None else at(began),
    )


def _intent(found: Sequence[Any], at: Callable[[Any], float]) -> Intent:
    verb, node, asked, ago, asked_id, address = found if len(found) > 4 else (*found, "", "")  # as earlier versions
    return Intent(str(verb), str(node), str(asked), at(ago), str(asked_id), str(address))


def _number(value: Any) -> float:
    """
    :raises ValueError: it is none, or cannot be reckoned with.
    """
    if isinstance(value, bool) or not isinstance(value, (int, float)) or not abs(value) <= _LARGEST:
        raise ValueError(f"{value!r} is not a number")
    return float(value)


def _answers(found: Iterable[Any], at: Callable[[Any], float]) -> list[Answered]:
    return [Answered(str(query), str(server), at(ago), _number(ttl)) for query, server, ago, ttl in found]


def _looks(found: Mapping[str, Any], at: Callable[[Any], float]) -> Looks:
    everyone = [str(name) for name in found["nodes"]]

    def without(indexes: Any) -> frozenset[str]:
        lacking = {everyone[index] for index in indexes}
        return frozenset(name for name in everyone if name not in lacking)

    return Looks(
        _number(found["counted"]),
        None if found["last"] is None else at(found["last"]),
        _answers(found["answers"], at),
        {
            str(name): Missing(_number(counted_from), at(since), None if ran is None else bool(ran))
            for name, (counted_from, since, ran) in found["missing"].items()
        },
        [Listed(at(ago), without(indexes)) for ago, indexes in found["without"]],
        [Return(str(name), at(since), at(back)) for name, since, back in found["returns"]],
        None if found["sampled_until"] is None else at(found["sampled_until"]),
        str(found["proof"]),
    )
