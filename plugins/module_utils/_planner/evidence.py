# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects cached and incomplete answers from a discovery source, by comparing consecutive results.

Some sources return samples: each answer looks complete but lists only some members (Route 53 multivalue answers, Cloud
Map, Consul over UDP). A cache may return the same answer twice. Neither case proves that a member is gone.
"""

from collections.abc import Iterable, Sequence
from operator import attrgetter

from .._model.findings import Refusal
from .._model.nodes import Discovery, DnsAnswerMetadata

MIN_QUERY_GAP = 1.5
"""The minimum seconds between two queries whose TTLs can be compared. TTLs are whole seconds, and answers take time."""
_ASSUMED_TTL = 30.0
"""The TTL assumed for a query until a longer one is seen. CoreDNS is commonly configured with this value."""
_MAX_STALE_TTL = 30.0
"""The highest TTL that caches put on stale records while they cannot reach the source (RFC 8767)."""
_DAY = 86400.0


class CachedDnsAnswerDetector:
    """Detects DNS answers that may come from a cache, by comparing their TTLs.

    A cache counts the TTL down, so the longest TTL seen for a query, minus an answer's TTL, is the age of that answer.
    If the TTL never changes, the server has no cache. The exception is a short constant TTL, which may come from a
    cache that serves expired records.

    ``longest``: for each query, the answer with the longest TTL in the last day.
    ``live``: for each query and server, the last answer that cannot have been stale.
    """

    def __init__(self) -> None:
        self.longest: dict[str, DnsAnswerMetadata] = {}
        self.live: dict[tuple[str, str], DnsAnswerMetadata] = {}

    def record_answers(self, answers: Iterable[DnsAnswerMetadata]) -> None:
        """Record the longest TTL seen so far for each DNS query. The answers may be in any order."""
        answers = sorted((*self.live.values(), *answers), key=attrgetter("asked"))
        for one in answers:
            older, newer = sorted((one, self.longest.get(one.question, one)), key=attrgetter("asked"))
            # A long TTL is dropped after a day, because the zone's TTL may have been lowered.
            counts = older.ttl > newer.ttl and newer.asked - older.asked < _DAY
            self.longest[one.question] = older if counts else newer
        # A longer TTL can show that an earlier answer was not live.
        self.live = {(one.question, one.server): one for one in answers if not self._has_ttl_of_stale_record(one)}

    def may_predate_earlier_queries(
        self, later: Sequence[DnsAnswerMetadata], before: Sequence[DnsAnswerMetadata]
    ) -> bool:
        """Return True if a DNS answer in ``later`` may have been cached before the earlier queries (``before``) ran.

        Such an answer is not independent confirmation. Pass both sets of answers to :meth:`record_answers` first.
        """
        return any(
            self._may_predate_query(one, other) for one in later for other in before if one.question == other.question
        )

    def _may_predate_query(self, one: DnsAnswerMetadata, other: DnsAnswerMetadata) -> bool:
        if one.asked - other.asked >= MIN_QUERY_GAP and one.ttl == other.ttl and not self._may_be_stale(one):
            return False
        left_source = one.asked + one.ttl - max(self.longest[one.question].ttl, _ASSUMED_TTL)
        return left_source < other.asked + MIN_QUERY_GAP

    def seconds_until_fresh(self, answers: Sequence[DnsAnswerMetadata]) -> float:
        """Return the time after which the next answers to these queries are newer than these, whatever is cached."""
        ttls = [self.longest.get(one.question, one).ttl for one in answers if not one.from_source]
        return max(*ttls, _ASSUMED_TTL) + MIN_QUERY_GAP if ttls else 0.0

    def are_answers_fresh(self, later: Sequence[DnsAnswerMetadata], before: Sequence[DnsAnswerMetadata]) -> bool:
        """Return True if the ``later`` answers are definitely newer than the ``before`` answers, not cached copies."""
        return not self.may_predate_earlier_queries(later, before) and not any(map(self._may_be_stale, later))

    def _may_be_stale(self, one: DnsAnswerMetadata) -> bool:
        """Return True if the answer may be a stale record from a cache that cannot reach the source."""
        live = self.live.get((one.question, one.server))
        # The TTL of a live record becomes just as short before it expires.
        is_copy = live is not None and 0 <= one.asked - live.asked < live.ttl - one.ttl + MIN_QUERY_GAP
        return self._has_ttl_of_stale_record(one) and not is_copy

    def _has_ttl_of_stale_record(self, one: DnsAnswerMetadata) -> bool:
        longest = self.longest[one.question].ttl
        if one.ttl == 0:
            return longest > 0  # CoreDNS serves stale records with TTL 0 and marks them authoritative
        return one.ttl <= _MAX_STALE_TTL < longest and not one.from_source

    def find_stale_answers(self, answers: Sequence[DnsAnswerMetadata]) -> list[DnsAnswerMetadata]:
        return list(filter(self._may_be_stale, answers))

    def refuse_stale_answer(self, one: DnsAnswerMetadata) -> Refusal:
        facts = {"question": one.question, "server": one.server, "ttl": one.ttl}
        return Refusal.from_template("planner.unconfirmed.stale", **facts, longest=self.longest[one.question].ttl)


def merge_partial_discoveries(discoveries: Sequence[Discovery]) -> Discovery | None:
    """Merge discoveries if they show that the source lists only some of its nodes in each answer.

    The evidence is two complete discoveries that each list a node which the other omits.

    :returns: the union of all the discoveries, marked as partial, or None if there is no such evidence.
    """
    for index, one in enumerate(discoveries):
        for other in discoveries[:index]:
            # One source's nodes can hide the differences between another source's answers.
            by_source = ((new.names, old.names) for new, old in zip(one.listings, other.listings, strict=False))
            for later, before in ((one.names, other.names), *by_source):
                if later - before and before - later:
                    return _merge_discoveries(discoveries, min(before - later), min(later - before))
    return None


def _merge_discoveries(discoveries: Sequence[Discovery], first_only: str, then_only: str) -> Discovery:
    newest_first = [node for discovery in reversed(discoveries) for node in discovery.nodes]
    reason = (
        f"consecutive answers list different nodes ({first_only} only in an earlier answer, {then_only} only in a "
        "later answer). Either each answer lists only some of the nodes, or the list is changing right now. Pruning "
        "waits until the answers are consistent"
    )
    return discoveries[-1].derive(newest_first, [reason], samples=True)
