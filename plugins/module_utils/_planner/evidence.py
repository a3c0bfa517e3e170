# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What several discoveries prove together (pure).

A source may answer with samples: each answer claims to be complete and lists some of the members (Route 53 multivalue
answers, Cloud Map, Consul over UDP). A cache may give one answer twice. Neither proves that a member is gone.
"""

from __future__ import annotations

from dataclasses import replace
from operator import attrgetter
from typing import Iterable, Optional, Sequence

from .._model.nodes import Answered, Discovery

LONGEST_WAIT = 60.0
"""The most seconds that a run waits for each confirmation that is not from a cache."""
_APART = 1.5
"""Seconds between two queries that are needed to tell their answers apart: times to live are whole seconds, and an
answer takes time."""
_MARGIN = 0.5
"""Seconds after the end of a time to live, to be sure that a cache asks its source anew."""
_LEAST_TTL = 30.0
"""The assumed time to live of a question until a longer one is seen. CoreDNS is configured with it."""
_EXPIRED_TTL = 30.0
"""The most that caches give records that have expired, for as long as they cannot ask the source (RFC 8767)."""
_A_DAY = 86400.0


class Caches:
    """Detects answers that may come from a cache between the source and us. One address may have several caches.

    A cache counts the time to live of an answer down. So the longest one that was seen for a question tells when an
    answer left its source. A time to live that does not change is that of a server without a cache, or a short one of
    records that have expired.

    ``longest``: each question -> the answer of the last day with the longest time to live.
    """

    def __init__(self) -> None:
        self.longest: dict[str, Answered] = {}

    def saw(self, answers: Iterable[Answered]) -> None:
        """
        :param answers: in any order.
        """
        for one in answers:
            older, newer = sorted((one, self.longest.get(one.question, one)), key=attrgetter("asked"))
            # A zone may have got a shorter time to live.
            counts = older.ttl > newer.ttl and newer.asked - older.asked < _A_DAY
            self.longest[one.question] = older if counts else newer

    def may_be_older(self, later: Sequence[Answered], before: Sequence[Answered]) -> bool:
        """Whether an answer may have left the source before ``before`` was asked for, so that it proves nothing new.

        :param later: the answers that a discovery was made from, asked for after ``before``. :meth:`saw` was called
            with both.
        """
        return any(
            self._may_be_older(one, other) for one in later for other in before if one.question == other.question
        )

    def _may_be_older(self, one: Answered, other: Answered) -> bool:
        if one.asked - other.asked >= _APART and one.ttl == other.ttl and not self._may_have_expired(one):
            return False
        left_source = one.asked + one.ttl - max(self.longest[one.question].ttl, _LEAST_TTL)
        return left_source < other.asked + _APART

    def confirms(self, later: Sequence[Answered], before: Sequence[Answered]) -> bool:
        """Whether the source itself was asked again, for the same parameters as :meth:`may_be_older`. What may have
        expired never counts: nothing tells how long ago it left there."""
        return not self.may_be_older(later, before) and not any(map(self._may_have_expired, later))

    def _may_have_expired(self, one: Answered) -> bool:
        """Whether a cache that cannot ask the source may have given it."""
        longest = self.longest[one.question].ttl
        if one.ttl == 0:
            return longest > 0  # CoreDNS gives them so, and as if it was the source
        return one.ttl <= _EXPIRED_TTL < longest and not one.from_source

    def doubt(self, answers: Sequence[Answered]) -> str:
        """Why the answers may be old, and the way out, for one that :meth:`saw` was called with."""
        one = max(answers, key=lambda one: self.longest[one.question].ttl - one.ttl)
        return (
            f"a cache may have given an old answer: the time to live of {one.question} from {one.server} is "
            f"{one.ttl:.0f} s, and was {self.longest[one.question].ttl:.0f} s within the last day. A run waits "
            f"{LONGEST_WAIT:.0f} s at most for a new one: name the zone's own nameservers in config.nameservers, or, "
            "with no more than 2 policy.confirmations, have a run each minute; if the zone's time to live was lowered, "
            "that takes up to a day"
        )


def pause_until_fresh(later: Discovery, before: Discovery) -> float:
    """Seconds to wait until the source itself has to answer.

    :param later: one that may be older than ``before``.
    """
    since = max(one.asked for one in later.answers) - min(one.asked for one in before.answers)
    if since < _APART:
        # Too soon to tell a copy from the same records with the same time to live.
        return _APART + _MARGIN - since
    return max(_APART, *(one.ttl for one in later.answers)) + _MARGIN


def samples_among(discoveries: Sequence[Discovery]) -> Optional[Discovery]:
    """The union of the discoveries, as a partial one, where two of them each have a node that the other lacks.

    :param discoveries: complete ones.
    :returns: None if of any two lists one contains the other.
    """
    for index, one in enumerate(discoveries):
        for other in discoveries[:index]:
            if one.names - other.names and other.names - one.names:
                return _union(discoveries, min(other.names - one.names), min(one.names - other.names))
    return None


def _union(discoveries: Sequence[Discovery], first_only: str, then_only: str) -> Discovery:
    newest_first = [node for discovery in reversed(discoveries) for node in discovery.nodes]
    reason = (
        f"two answers each have a node that the other lacks ({first_only}, then {then_only}): the source answers with "
        "samples of its list, or the list is changing at this moment, so it does not prove that a node is gone"
    )
    last = discoveries[-1]
    found = Discovery.partial(newest_first, [reason], last.authoritative)
    return replace(found, samples=True, ttl=last.ttl, answers=last.answers)
