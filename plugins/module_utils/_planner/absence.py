# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How long members have been missing from their source (pure: the caller passes the time).

A look is a complete discovery that does not come from a cache and is not empty, unless the source's list may be. This
module counts for how long looks have missed a member, and detects sources that answer with samples.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import AbstractSet, Iterable, NamedTuple, Optional, Sequence

from .._model.nodes import COMPLETE, Answered, Discovery
from .._model.policy import Absence
from .evidence import Caches

_AN_HOUR, _A_DAY = 3600.0, 86400.0
_GAP = 3
"""A gap between two looks counts as at most the period divided by this, so that it takes at least four looks."""
_MOST_LISTS = 4096
_MOST_RETURNS = 100


def counted_seconds(passed: float, period: float) -> float:
    """The seconds between two looks that count for a member that has to be missing for a period."""
    return min(max(0.0, passed), period / _GAP)


class Listed(NamedTuple):
    """The nodes that all looks listed from ``at`` on, until the next entry."""

    at: float
    names: frozenset[str]


class Missing(NamedTuple):
    """A member that is off the list. ``counted_from``: the count of seconds from which its absence counts. ``since``:
    the time of the first look that lacked it while it was a member. ``ran``: whether it was on the list before and ran
    at each observation since; None before the first one."""

    counted_from: float
    since: float
    ran: Optional[bool] = None


class Return(NamedTuple):
    """A member that was off the list from ``since`` until ``back``, and ran all that time."""

    name: str
    since: float
    back: float


@dataclass
class Looks:
    """What is kept of all looks. Times are seconds on a clock that only goes forward.

    ``counted``: the seconds that count, from the first look on. ``last``: the time of the last look. ``answers``: what
    it was made from. ``lists``: oldest first. ``proof``: why the source proves no absence until ``sampled_until``.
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
        """The nodes of the last look."""
        return self.lists[-1].names if self.lists else frozenset()


class Absences:
    """
    :param period: seconds for which a member has to be missing.
    :param caches: that saw each answer.
    :param samples: whether the source may answer with samples.
    :param looks: those before this one.
    :param may_be_empty: whether the source's list may be.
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
        """
        :param now: never less than at the last call.
        """
        if discovery.status != COMPLETE or not (discovery.nodes or self._may_be_empty):
            return
        looks = self.looks
        if self._caches.may_be_older(discovery.answers, looks.answers):
            # It is not a look, but the nodes that it lists are listed: their absence starts anew.
            for name in discovery.names - looks.listed:
                off = looks.missing.get(name, Missing(0.0, now, False))
                looks.missing[name] = off._replace(counted_from=looks.counted)
            return
        if looks.listed and discovery.names and looks.listed.isdisjoint(discovery.names):
            # Two lists that share nothing may be of two clusters whose topologies have one name.
            self.looks = looks = Looks(sampled_until=looks.sampled_until, proof=looks.proof)
        if looks.last is not None:
            looks.counted += counted_seconds(now - looks.last, self._period)
        looks.last, looks.answers = now, discovery.answers
        for name in looks.listed - discovery.names:
            looks.missing[name] = Missing(looks.counted, now)
        back = {name: looks.missing.pop(name) for name in looks.missing.keys() & discovery.names}
        if not looks.lists or looks.listed != discovery.names:
            looks.lists.append(Listed(now, discovery.names))
        self._forget(now)
        if self._samples and self._period:
            # Of several members that were off at the same time, one is enough.
            returns = {off.since: Return(name, off.since, now) for name, off in back.items() if off.ran}
            self._detect_samples(returns.values(), now)

    def saw(self, members: AbstractSet[str], alive: AbstractSet[str], was_look: bool) -> None:
        """Record who is in the cluster, as observed right after a discovery. Nobody is missing before it is a member: a
        node may join before the source lists it, and under the name of one that left.

        :param alive: the members that run. One that is off the list and does not may be restarting, so that its return
            proves nothing.
        :param was_look: whether that discovery was one.
        """
        looks = self.looks
        if looks.last is None or not (members or was_look):
            return
        looks.missing = {
            name: off._replace(ran=name in alive and off.ran is not False)
            for name, off in looks.missing.items()
            if name in members
        }
        if was_look:
            for name in members - looks.listed - looks.missing.keys():
                looks.missing[name] = Missing(looks.counted, looks.last, False)

    def absence(self, now: float) -> Absence:
        """What the looks so far prove."""
        looks = self.looks
        return Absence(
            {name: looks.counted - off.counted_from for name, off in looks.missing.items()},
            looks.proof if self._period and self._is_sampled(now) else "",
            {name: now - off.since for name, off in looks.missing.items()},
        )

    def _is_sampled(self, now: float) -> bool:
        return self.looks.sampled_until is not None and now < self.looks.sampled_until

    def _forget(self, now: float) -> None:
        looks = self.looks
        current = [index for index, listed in enumerate(looks.lists) if listed.at <= now - _AN_HOUR]
        # The last of these is what was listed when the hour began.
        del looks.lists[: max(current[-1] if current else 0, len(looks.lists) - _MOST_LISTS)]
        looks.returns = [one for one in looks.returns if one.back >= now - _AN_HOUR][-_MOST_RETURNS:]

    def _detect_samples(self, returns: Iterable[Return], now: float) -> None:
        if self._is_sampled(now):
            return
        looks = self.looks
        for one in returns:
            other = next((other for other in looks.returns if self._in_turns(one, other)), None)
            if other:
                looks.sampled_until = now + _A_DAY
                looks.proof = (
                    f"{one.name} and {other.name} were each off the list and back while they ran, in turns: the source "
                    "answers with samples of its list, which do not prove that a node is gone; for a day nothing is "
                    "pruned from it (policy.absent_for: 0 declares that each answer lists every node)"
                )
                looks.returns.clear()
                return
            looks.returns.append(one)

    def _in_turns(self, one: Return, other: Return) -> bool:
        return self._lacks(one, other.name) and self._lacks(other, one.name)

    def _lacks(self, one: Return, other: str) -> bool:
        """Return True if any poll listed ``other`` while ``one`` was absent. An absence always starts a new list."""
        return any(one.since <= listed.at < one.back and other in listed.names for listed in self.looks.lists)
