# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tracks how long members have been absent from the discovery source (the caller supplies the current time).

Only reliable discoveries, called polls, are counted: they must be complete, fresh and (by default) not empty. The
module also detects sources that list only some of their nodes in each answer.
"""

from collections.abc import Iterable, Sequence, Set
from dataclasses import dataclass, field
from typing import NamedTuple

from .._model.nodes import COMPLETE, Discovery, DnsAnswerMetadata
from .._model.policy import AbsenceEvidence
from .evidence import CachedDnsAnswerDetector

_HOUR, _DAY = 3600.0, 86400.0
MIN_INTERVALS = 3
"""The gap between two polls counts as at most the period divided by this, so an absence takes at least four polls."""
_KEPT_GAPS = 4
"""The history covers an hour, or this many gaps between polls, so that a slow schedule recognises samples too."""
_MAX_LISTS = 4096
_MAX_RETURNS = 100


def seconds_counted_as_absent(passed: float, period: float) -> float:
    """Return how many seconds of the gap between two polls count towards a member's absence.

    :param period: the seconds for which a member must be absent before it is pruned.
    """
    return min(max(0.0, passed), period / MIN_INTERVALS)


class NodeListSnapshot(NamedTuple):
    """An entry in the poll history: the nodes that the source listed from the time ``at`` until the next entry."""

    at: float
    names: frozenset[str]


class MissingMember(NamedTuple):
    """The absence record of a member that the discovery source no longer lists.

    ``counted_from``: the poll history's running total of counted seconds when the absence began.
    ``since``: the time of the first poll that omitted the member.
    ``ran``: whether the member has kept running since the source last listed it. None until the cluster is observed.
    ``omissions``: how many polls in a row have omitted the member.
    """

    counted_from: float
    since: float
    ran: bool | None = None
    omissions: int = 0


class OmissionOfRunningMember(NamedTuple):
    """A period (``since`` to ``back``) in which the source omitted a member that was running the whole time."""

    name: str
    since: float
    back: float


@dataclass
class PollHistory:
    """The history of a topology's polls. Times are seconds on a monotonic clock.

    ``counted``: a running total of the seconds covered by polls, against which absences are measured.
    ``last``, ``answers``: the time of the last poll, and the answers that it was built from.
    ``stops``: for each unlisted member of a table that has run, the total at which it was found stopped, or None.
    ``lists``: the recent node lists, oldest first.
    ``proof``: a message with the evidence that the source lists only some of its nodes in each answer.
    ``sampled_until``: the time until which the source is distrusted because of that evidence.
    """

    counted: float = 0.0
    last: float | None = None
    answers: Sequence[DnsAnswerMetadata] = ()
    missing: dict[str, MissingMember] = field(default_factory=dict)
    lists: list[NodeListSnapshot] = field(default_factory=list)
    returns: list[OmissionOfRunningMember] = field(default_factory=list)
    sampled_until: float | None = None
    proof: str = ""
    stops: dict[str, float | None] = field(default_factory=dict)

    @property
    def nodes_in_last_poll(self) -> frozenset[str]:
        """The nodes that the discovery source listed in the most recent poll."""
        return self.lists[-1].names if self.lists else frozenset()

    def restart_absence(self, name: str) -> None:
        self.missing[name] = self.missing[name]._replace(counted_from=self.counted, omissions=0)


class AbsenceCounter:
    """Updates the poll history, and computes from it how long each member has been absent.

    :param period: the seconds for which a member must be absent before it is pruned.
    :param caches: the detector of cached answers. The caller must pass every answer to it.
    :param samples: whether the source may return only a sample of its nodes.
    :param polls: the history of earlier polls.
    :param may_be_empty: whether an empty list counts as a poll.
    """

    def __init__(
        self,
        period: float,
        caches: CachedDnsAnswerDetector,
        samples: bool,
        polls: PollHistory | None = None,
        may_be_empty: bool = False,
    ) -> None:
        self._period = period
        self.caches = caches
        self._samples = samples
        self._may_be_empty = may_be_empty
        self.polls = polls or PollHistory()

    def record_poll(self, discovery: Discovery, now: float, counts_time: bool = True) -> None:
        """Add a discovery to the poll history, unless it is incomplete, possibly cached or unexpectedly empty.

        ``now`` must never decrease between calls.

        :param counts_time: whether the time since the last poll counts towards the absences.
        """
        polls = self.polls
        if discovery.status != COMPLETE or not (discovery.nodes or self._may_be_empty):
            # A partial answer is not a poll, but it still resets the absence of the nodes that it lists.
            for name in discovery.names.intersection(polls.missing):
                polls.restart_absence(name)
            return
        if not self.caches.are_answers_fresh(discovery.answers, polls.answers):
            # A cached or stale answer is not a poll, but it still resets the absence of the nodes that it lists.
            for name in discovery.names - polls.nodes_in_last_poll:
                polls.missing.setdefault(name, MissingMember(0.0, now, False))
                polls.restart_absence(name)
            return
        third = self._period / MIN_INTERVALS
        is_early = polls.last is not None and now - polls.last < third < self.caches.seconds_until_fresh(polls.answers)
        if is_early and polls.missing and discovery.names == polls.nodes_in_last_poll:
            return  # it would count less than its third, and the next poll would come a whole TTL later
        if polls.nodes_in_last_poll and discovery.names and polls.nodes_in_last_poll.isdisjoint(discovery.names):
            # Two lists with no node in common may belong to two clusters whose topologies have the same name.
            self.polls = polls = PollHistory(sampled_until=polls.sampled_until, proof=polls.proof)
        gap = 0.0 if polls.last is None else now - polls.last
        if counts_time:
            polls.counted += seconds_counted_as_absent(gap, self._period)
        polls.last, polls.answers = now, discovery.answers
        for name in polls.nodes_in_last_poll - discovery.names:
            polls.missing[name] = MissingMember(polls.counted, now)
        for name in polls.missing.keys() - discovery.names:
            if not polls.missing[name].omissions:  # an answer that was no poll has listed it
                polls.missing[name] = polls.missing[name]._replace(counted_from=polls.counted, since=now)
        self._restart_timers_of_refilled_sources(discovery)
        back = {name: polls.missing.pop(name) for name in polls.missing.keys() & discovery.names}
        polls.missing = {name: one._replace(omissions=one.omissions + 1) for name, one in polls.missing.items()}
        polls.stops = {name: counted for name, counted in polls.stops.items() if name not in back}
        if not polls.lists or polls.nodes_in_last_poll != discovery.names:
            polls.lists.append(NodeListSnapshot(now, discovery.names))
        horizon = max(_HOUR, _KEPT_GAPS * gap)
        self._drop_old_history(now - horizon)
        distrusted_until = now + max(_DAY, horizon)
        if polls.sampled_until:  # one long gap must not prolong the distrust
            polls.sampled_until = min(polls.sampled_until, distrusted_until)
        if self._samples and self._period:
            # Members that went missing in the same poll are recorded as one return.
            returns = {
                absent.since: OmissionOfRunningMember(name, absent.since, now)
                for name, absent in back.items()
                if absent.ran
            }
            self._detect_partial_answers(returns.values(), distrusted_until)

    def _restart_timers_of_refilled_sources(self, discovery: Discovery) -> None:
        """Restart the absences from a source that was empty, because its nodes may return one after the other."""
        polls = self.polls
        refilled = {one for one in discovery.listings if one.names and one.names.isdisjoint(polls.nodes_in_last_poll)}
        for name in polls.missing.keys() - discovery.names:
            if refilled.intersection(discovery.possible_sources(name)):
                polls.restart_absence(name)

    def record_members(self, members: Set[str], alive: Set[str], was_poll: bool) -> None:
        """Record the cluster's members, as observed right after a discovery.

        A node's absence timer runs only while the node is a member. A new node that reuses the name of a former member
        therefore starts from zero.

        :param alive: the running members. An unlisted member that is not running may be restarting, so its return to
            the list does not show that the source omits running nodes.
        :param was_poll: whether the discovery was reliable enough to be added to the poll history.
        """
        polls = self.polls
        if polls.last is None or not (members or was_poll):
            return
        polls.missing = {
            name: absent._replace(ran=name in alive and absent.ran is not False)
            for name, absent in polls.missing.items()
            if name in members
        }
        if was_poll:
            for name in members - polls.nodes_in_last_poll - polls.missing.keys():
                polls.missing[name] = MissingMember(polls.counted, polls.last, False, omissions=1)

    def record_stops(self, alive: Set[str]) -> None:
        """Record which unlisted members of a table run, so that the delay starts again for one that stops."""
        polls = self.polls
        stops = {name: polls.counted if at is None else at for name, at in polls.stops.items() if name in polls.missing}
        polls.stops = {**stops, **dict.fromkeys(alive & polls.missing.keys())}

    def build_absence_evidence(self, now: float) -> AbsenceEvidence:
        """Return how long each unlisted member has been absent from the source, according to the recorded polls."""
        polls = self.polls
        return AbsenceEvidence(
            {name: polls.counted - absent.counted_from for name, absent in polls.missing.items()},
            polls.proof if self._period and self._has_recent_partial_answers(now) else "",
            {name: now - absent.since for name, absent in polls.missing.items()},
            stopped={name: 0.0 if at is None else polls.counted - at for name, at in polls.stops.items()},
            omissions={name: absent.omissions for name, absent in polls.missing.items()},
            cached_for=self.caches.seconds_until_fresh(polls.answers),
            last_poll_age=now - (now if polls.last is None else polls.last),
        )

    def _has_recent_partial_answers(self, now: float) -> bool:
        return self.polls.sampled_until is not None and now < self.polls.sampled_until

    def _drop_old_history(self, before: float) -> None:
        polls = self.polls
        current = [index for index, listed in enumerate(polls.lists) if listed.at <= before]
        # Keep the last of these entries: it holds the list as it was at that time.
        del polls.lists[: max(current[-1] if current else 0, len(polls.lists) - _MAX_LISTS)]
        polls.returns = [one for one in polls.returns if one.back >= before][-_MAX_RETURNS:]

    def _detect_partial_answers(self, returns: Iterable[OmissionOfRunningMember], distrusted_until: float) -> None:
        polls = self.polls
        for one in returns:
            other = next((other for other in polls.returns if self._were_absent_alternately(one, other)), None)
            if other:
                polls.sampled_until = distrusted_until
                polls.proof = (
                    f"{one.name} and {other.name} were missing from the source alternately while both were running, so "
                    "each answer of the source lists only some nodes. Make the source list all nodes in every answer. "
                    "For a day after this was last seen, or four runs if they take longer, members are removed only "
                    "by name (converge_remove)"
                )
                polls.returns.clear()
                return
            polls.returns.append(one)

    def _were_absent_alternately(self, one: OmissionOfRunningMember, other: OmissionOfRunningMember) -> bool:
        return self._was_listed_during_absence(one, other.name) and self._was_listed_during_absence(other, one.name)

    def _was_listed_during_absence(self, one: OmissionOfRunningMember, other: str) -> bool:
        """Return True if the source listed the node ``other`` at any time during another member's absence (``one``)."""
        return any(one.since <= listed.at < one.back and other in listed.names for listed in self.polls.lists)
