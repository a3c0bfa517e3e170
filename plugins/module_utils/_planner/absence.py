# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tracks how long members have been absent from the discovery source (pure: the caller passes the time).

A poll is a complete discovery that is not cached, and not empty unless the policy allows that. This module counts how
long polls have omitted each member, and detects sources that return only a sample of their nodes.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import AbstractSet, Iterable, NamedTuple, Optional, Sequence

from .._model.nodes import COMPLETE, Answered, Discovery
from .._model.policy import Absence
from .evidence import Caches

_HOUR, _DAY = 3600.0, 86400.0
_MIN_INTERVALS = 3
"""The gap between two polls counts as at most the period divided by this, so an absence takes at least four polls."""
_MAX_LISTS = 4096
_MAX_RETURNS = 100


def counted_seconds(passed: float, period: float) -> float:
    """Return how much of the time between two polls counts towards a required absence of ``period`` seconds."""
    return min(max(0.0, passed), period / _MIN_INTERVALS)


class Listed(NamedTuple):
    """The nodes that every poll listed from the time ``at`` until the next entry."""

    at: float
    names: frozenset[str]


class Missing(NamedTuple):
    """A member that the source does not list.

    ``counted_from``: the value of the poll history's ``counted`` when the absence began.
    ``since``: the time of the first poll that omitted the member.
    ``ran``: whether the member was listed earlier and has been running at each observation since. None before the first
    observation.
    """

    counted_from: float
    since: float
    ran: Optional[bool] = None


class Return(NamedTuple):
    """A member that was unlisted from ``since`` until ``back``, although it was running the whole time."""

    name: str
    since: float
    back: float


@dataclass
class Looks:
    """The history of a topology's polls. Times are seconds on a monotonic clock.

    ``counted``: the total seconds since the first poll that count towards absences.
    ``last``, ``answers``: the time of the last poll, and the answers that it was built from.
    ``lists``: the node lists of the last hour, oldest first.
    ``proof``: the message that explains why the source is not trusted until ``sampled_until``.
    """

    counted: float = 0.0
    last: Optional[float] = None
    answers: Sequence[Answered] = ()
    missing: dict[str, Missing] = field(default_factory=dict)
    lists: list[Listed] = field(default_factory=list)
    returns: list[Return] = field(default_factory=list)
    sampled_until: Optional[float] = None
    proof: str = ""

    @property
    def listed(self) -> frozenset[str]:
        """The nodes that the last poll listed."""
        return self.lists[-1].names if self.lists else frozenset()


class Absences:
    """Updates the poll history, and computes from it how long each member has been absent.

    :param period: the seconds for which a member must be absent before it is pruned.
    :param caches: the cache detector, which must have seen every answer.
    :param samples: whether the source may return only a sample of its nodes.
    :param looks: the history of earlier polls.
    :param may_be_empty: whether an empty list counts as a poll.
    """

    def __init__(
        self, period: float, caches: Caches, samples: bool, looks: Optional[Looks] = None, may_be_empty: bool = False
    ) -> None:
        self._period = period
        self._caches = caches
        self._samples = samples
        self._may_be_empty = may_be_empty
        self.looks = looks or Looks()

    def look(self, discovery: Discovery, now: float) -> None:
        """Add a discovery to the history if it counts as a poll. ``now`` must never decrease between calls."""
        if discovery.status != COMPLETE or not (discovery.nodes or self._may_be_empty):
            return
        looks = self.looks
        if self._caches.may_be_older(discovery.answers, looks.answers):
            # A cached answer is not a poll, but it still resets the absence of the nodes that it lists.
            for name in discovery.names - looks.listed:
                absent = looks.missing.get(name, Missing(0.0, now, False))
                looks.missing[name] = absent._replace(counted_from=looks.counted)
            return
        if looks.listed and discovery.names and looks.listed.isdisjoint(discovery.names):
            # Two lists with no node in common may belong to two clusters whose topologies have the same name.
            self.looks = looks = Looks(sampled_until=looks.sampled_until, proof=looks.proof)
        if looks.last is not None:
            looks.counted += counted_seconds(now - looks.last, self._period)
        looks.last, looks.answers = now, discovery.answers
        for name in looks.listed - discovery.names:
            looks.missing[name] = Missing(looks.counted, now)
        back = {name: looks.missing.pop(name) for name in looks.missing.keys() & discovery.names}
        if not looks.lists or looks.listed != discovery.names:
            looks.lists.append(Listed(now, discovery.names))
        self._drop_old_history(now)
        if self._samples and self._period:
            # Members that went missing in the same poll are recorded as one return.
            returns = {absent.since: Return(name, absent.since, now) for name, absent in back.items() if absent.ran}
            self._detect_samples(returns.values(), now)

    def saw(self, members: AbstractSet[str], alive: AbstractSet[str], was_poll: bool) -> None:
        """Record the cluster's members, as observed right after a discovery.

        Absence is counted only while a node is a member. A node may join before the source lists it, even under the
        name of a member that left.

        :param alive: the running members. An unlisted member that is not running may be restarting, so its return to
        the list is not evidence of sampling.
        :param was_look: whether that discovery counted as a poll.
        """
        looks = self.looks
        if looks.last is None or not (members or was_poll):
            return
        looks.missing = {
            name: absent._replace(ran=name in alive and absent.ran is not False)
            for name, absent in looks.missing.items()
            if name in members
        }
        if was_poll:
            for name in members - looks.listed - looks.missing.keys():
                looks.missing[name] = Missing(looks.counted, looks.last, False)

    def absence(self, now: float) -> Absence:
        """Return the absences that the polls so far prove."""
        looks = self.looks
        return Absence(
            {name: looks.counted - absent.counted_from for name, absent in looks.missing.items()},
            looks.proof if self._period and self._is_sampled(now) else "",
            {name: now - absent.since for name, absent in looks.missing.items()},
        )

    def _is_sampled(self, now: float) -> bool:
        return self.looks.sampled_until is not None and now < self.looks.sampled_until

    def _drop_old_history(self, now: float) -> None:
        looks = self.looks
        current = [index for index, listed in enumerate(looks.lists) if listed.at <= now - _HOUR]
        # Keep the last of these entries: it holds the list as it was an hour ago.
        del looks.lists[: max(current[-1] if current else 0, len(looks.lists) - _MAX_LISTS)]
        looks.returns = [one for one in looks.returns if one.back >= now - _HOUR][-_MAX_RETURNS:]

    def _detect_samples(self, returns: Iterable[Return], now: float) -> None:
        if self._is_sampled(now):
            return
        looks = self.looks
        for one in returns:
            other = next((other for other in looks.returns if self._absent_alternately(one, other)), None)
            if other:
                looks.sampled_until = now + _DAY
                looks.proof = (
                    f"{one.name} and {other.name} took turns disappearing from the source while both were running, so "
                    "the source returns only samples of its nodes. Nothing is pruned for one day after this was "
                    "detected. If every answer does list all nodes, set policy.absent_for: 0"
                )
                looks.returns.clear()
                return
            looks.returns.append(one)

    def _absent_alternately(self, one: Return, other: Return) -> bool:
        return self._was_listed_during(one, other.name) and self._was_listed_during(other, one.name)

    def _was_listed_during(self, one: Return, other: str) -> bool:
        """Return True if any poll listed ``other`` while ``one`` was absent. An absence always starts a new list."""
        return any(one.since <= listed.at < one.back and other in listed.names for listed in self.looks.lists)
