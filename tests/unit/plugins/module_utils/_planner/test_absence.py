# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When a member has been absent long enough to be pruned, and which sources cannot prove an absence."""

import copy
import dataclasses

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, DnsAnswerMetadata
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.absence import (
    AbsenceCounter,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.delay import refuse_until_due
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.evidence import (
    CachedDnsAnswerDetector,
    merge_partial_discoveries,
)

from tests.harness.planner import plan

from .plans import AT_ONCE, EXCLUSIVE, discovered, mesh, name, names

FIVE = mesh((1, 2, 3, 4, 5))
FIVE_MINUTES = dataclasses.replace(AT_ONCE, absent_for=300.0, absent_for_live=300.0)


def answered(asked, ttl, *numbers, question="app.example.test A", server="127.0.0.53:53"):
    return dataclasses.replace(discovered(*numbers), answers=(DnsAnswerMetadata(question, server, asked, ttl),))


def reason_for(number, discovery, absences, now, observation=FIVE, policy=FIVE_MINUTES):
    found = plan(discovery, observation, policy, EXCLUSIVE, (), frozenset(), absences.build_absence_evidence(now))
    return {action.node: action.reason for action in found.actions}.get(name(number))


class Poller:
    """Feeds polls of a five-node cluster to an ``AbsenceCounter`` and its cache detector."""

    def __init__(self, period=300.0) -> None:
        self.caches = CachedDnsAnswerDetector()
        self.absences = AbsenceCounter(period, self.caches, samples=True)

    def record_poll(self, discovery, now, alive=(1, 2, 3, 4, 5)):
        self.caches.record_answers(discovery.answers)
        self.absences.record_poll(discovery, now)
        self.absences.record_members(FIVE.members, names(*alive), was_poll=True)
        return self


def after(*polls, period=300.0):
    """Return the absences after these polls, each ``(second, *listed nodes)``. All five nodes keep running."""
    poller = Poller(period)
    for now, *numbers in polls:
        poller.record_poll(discovered(*numbers), now)
    return poller.absences


def test_member_is_not_pruned_after_only_a_short_absence() -> None:
    absences = after((0, 1, 2, 3, 4), (2, 1, 2, 3, 4))
    assert reason_for(5, discovered(1, 2, 3, 4), absences, 2) == "not_yet"


def test_member_is_pruned_after_being_absent_for_the_whole_period() -> None:
    polls = [(second, 1, 2, 3, 4) for second in range(0, 301, 30)]
    assert reason_for(5, discovered(1, 2, 3, 4), after(*polls[:-1]), 270) == "not_yet"
    assert reason_for(5, discovered(1, 2, 3, 4), after(*polls), 300) == "not_desired"


def test_absence_timer_starts_when_discovery_omits_a_member_and_resets_when_it_is_listed_again() -> None:
    listed = after(*[(second, 1, 2, 3, 4, 5) for second in range(0, 600, 30)], (600, 1, 2, 3, 4))
    assert listed.build_absence_evidence(600).seconds_absent(name(5)) == 0
    back = after((0, 1, 2, 3, 4), (90, 1, 2, 3, 4), (180, 1, 2, 3, 4, 5), (200, 1, 2, 3, 4), (260, 1, 2, 3, 4))
    assert back.build_absence_evidence(260).seconds_absent(name(5)) == 60


@pytest.mark.parametrize(("gap", "fewest"), [(100, 4), (3600, 4), (50, 7)])
def test_gap_between_polls_adds_at_most_a_third_of_absent_for_to_the_absence_timer(gap, fewest) -> None:
    for number in range(1, fewest + 1):
        absences = after(*[(index * gap, 1, 2, 3, 4) for index in range(number)])
        is_prunable = reason_for(5, discovered(1, 2, 3, 4), absences, number * gap) == "not_desired"
        assert is_prunable == (number == fewest)


def test_failed_or_partial_discovery_does_not_change_the_timer_of_a_member_that_it_omits() -> None:
    absences = after((0, 1, 2, 3, 4), (60, 1, 2, 3, 4))
    absences.record_poll(Discovery.failed(["SERVFAIL"]), 70)
    absences.record_poll(Discovery.partial(discovered(1, 2).nodes, ["half"]), 80)
    assert absences.build_absence_evidence(80).seconds_absent(name(5)) == 60


def test_absence_timer_starts_at_the_first_poll_after_the_node_became_a_member() -> None:
    absences, four, five = Poller().absences, discovered(1, 2, 3, 4), names(1, 2, 3, 4, 5)
    for now in (0, 100, 200):
        absences.record_poll(four, now)
        absences.record_members(four.names, four.names, was_poll=True)
    absences.record_poll(Discovery.partial(four.nodes, ["half"]), 250)
    absences.record_members(five, five, was_poll=False)
    for now in (300, 400):
        absences.record_poll(four, now)
        absences.record_members(five, five, was_poll=True)
    assert absences.build_absence_evidence(400).seconds_absent(name(5)) == 100
    absences.record_members(four.names, four.names, was_poll=False)
    absences.record_members(five, five, was_poll=True)
    assert absences.build_absence_evidence(400).seconds_absent(name(5)) == 0


def test_empty_discovery_counts_towards_absence_time_only_with_allow_empty() -> None:
    for may_be_empty, seconds in ((True, 100), (False, 0)):
        absences = AbsenceCounter(300.0, CachedDnsAnswerDetector(), samples=False, may_be_empty=may_be_empty)
        for now, listed in ((0, discovered(1, 2)), (100, discovered()), (200, discovered())):
            absences.record_poll(listed, now)
            absences.record_members(frozenset(), frozenset(), was_poll=False)
        assert absences.build_absence_evidence(200).seconds_absent(name(2)) == seconds


def test_only_independent_answers_count_as_omissions_and_any_listing_ends_them() -> None:
    poller, four = Poller(), (1, 2, 3, 4)
    for asked, ttl, listed, expected in (
        (0, 120, four, 1),
        (50, 70, four, 1),
        (130, 120, four, 2),
        (300, 30, four, 2),
        (302, 30, (*four, 5), 0),
        (400, 120, four, 1),
    ):
        poller.record_poll(answered(asked, ttl, *listed), asked)
        evidence = poller.absences.build_absence_evidence(asked)
        assert (evidence.omissions, evidence.last_poll_age == 0) == ({name(5): expected}, ttl == 120)


@pytest.mark.parametrize(("from_source", "seconds"), [(False, 121.5), (True, 0)])
def test_only_a_cache_makes_the_next_poll_wait(from_source, seconds) -> None:
    found = answered(0, 120, 1)
    assert detector_of(found).seconds_until_fresh([found.answers[0]._replace(from_source=from_source)]) == seconds


def test_cached_dns_answer_does_not_count_towards_absence_time() -> None:
    poller = Poller()
    for second in range(0, 59, 5):
        poller.record_poll(answered(second, 60 - second, 1, 2, 3, 4), second)
    assert poller.absences.build_absence_evidence(60).seconds_absent(name(5)) == 0
    poller.record_poll(answered(61, 60, 1, 2, 3, 4), 61)
    assert poller.absences.build_absence_evidence(61).seconds_absent(name(5)) == 61


def test_cached_dns_answer_can_reset_an_absence_timer_but_cannot_start_one() -> None:
    poller = Poller()
    for second in range(0, 601, 60):
        poller.record_poll(answered(second, 60, 1, 2, 3, 4), second)
    assert poller.absences.build_absence_evidence(600).seconds_absent(name(5)) == 600
    poller.record_poll(answered(605, 20, 1, 2, 3, 5), 605)
    assert poller.absences.build_absence_evidence(605).seconds_absent(name(4)) == 0
    poller.record_poll(answered(661, 60, 1, 2, 3, 4), 661)
    evidence = poller.absences.build_absence_evidence(661)
    assert (evidence.missing, evidence.elapsed) == ({name(5): 0}, {name(5): 0})


def test_dns_strategy_by_default_prunes_a_dead_member_at_once_but_delays_pruning_a_live_member() -> None:
    policy = parse_topology({"strategy": "dns", "config": {"query": "app.example.test", "node_basename": "app"}}).policy
    policy = dataclasses.replace(policy, confirmations=1)
    views = {
        key: dataclasses.replace(view, peers=view.peers | names(5), down=names(5))
        for key, view in mesh((1, 2, 3, 4)).views.items()
    }
    absences = after((0, 1, 2, 3, 4))
    four = discovered(1, 2, 3, 4)
    assert reason_for(5, four, absences, 0, Observation(views), policy) == "not_desired"
    assert reason_for(5, four, absences, 0, FIVE, policy) == "not_yet"


@pytest.mark.parametrize(
    ("strategy", "config", "given", "dead", "live"),
    [
        ("dns", {"query": "a.test", "node_basename": "app"}, {}, 0, 300),
        ("dns_srv", {"query": "a.test", "node_basename": "app"}, {}, 0, 300),
        ("dns", {"query": "a.test", "node_basename": "app"}, {"absent_for": 0}, 0, 0),
        ("dns", {"query": "a.test", "node_basename": "app"}, {"absent_for": 60}, 60, 60),
        ("kubernetes", {"node_basename": "app"}, {}, 0, 300),
        ("command", {"argv": ["true"]}, {}, 0, 300),
        ("static", {"nodes": []}, {}, 0, 0),
        ("kubernetes_dns", {"service": "a.b.svc.test", "node_basename": "app"}, {}, 0, 300),
        ("kubernetes_dns_srv", {"service": "a", "namespace": "b", "node_basename": "app"}, {}, 0, 300),
        ("static", {"nodes": []}, {"absent_for": 60}, 60, 60),
    ],
)
def test_default_absence_period_depends_on_strategy(strategy, config, given, dead, live) -> None:
    policy = parse_topology({"strategy": strategy, "config": config, "policy": given}).policy
    assert (policy.absent_for, policy.absent_for_live) == (dead, live)


def test_members_waiting_for_absence_count_towards_max_prune() -> None:
    policy = dataclasses.replace(FIVE_MINUTES, max_prune="1")
    absences = after(*[(second, 1, 2, 3, 4) for second in range(0, 301, 30)], (330, 1, 2, 3))
    assert reason_for(5, discovered(1, 2, 3), absences, 330, policy=policy) == "max_prune"


def test_pruning_is_blocked_for_a_day_if_successive_discoveries_omit_different_running_members() -> None:
    polls = ((0, 1, 2, 3, 4, 5), (5, 1, 2, 3, 4), (10, 1, 2, 3, 5), (15, 1, 2, 3, 4, 5))
    absences = after(*polls)
    assert reason_for(5, discovered(1, 2, 3, 4), absences, 20) == "samples"
    assert absences.build_absence_evidence(86400).samples
    assert not absences.build_absence_evidence(86400 + 16).samples


@pytest.mark.parametrize(
    "looks",
    [
        pytest.param(((0, 1, 2, 3, 5), (5, 1, 2, 3), (10, 1, 2, 3, 5), (15, 1, 2, 3)), id="one member alone"),
        pytest.param(((0, 1, 2, 3, 4, 5), (5, 1, 2, 3), (10, 1, 2, 3, 4, 5)), id="both at the same time"),
        pytest.param(((0, 1, 2, 3, 4), (5, 1, 2, 3, 5), (10, 1, 2, 3, 5)), id="one replaces the other"),
        pytest.param(((0, 1, 2, 3, 4), (5, 1, 2, 3, 5), (10, 1, 2, 3, 4, 5)), id="one of them is new"),
        pytest.param(
            ((0, 1, 2, 3, 4, 5), (5, 1, 2, 3, 4), (10, 1, 2, 3, 4, 5), (4000, 1, 2, 3, 5), (4005, 1, 2, 3, 4, 5)),
            id="more than an hour apart",
        ),
    ],
)
def test_ordinary_list_changes_are_not_mistaken_for_partial_dns_answers(looks) -> None:
    assert not after(*looks).build_absence_evidence(looks[-1][0]).samples


def test_restarts_are_not_mistaken_for_partial_dns_answers() -> None:
    poller = Poller()
    for now, listed, alive in (
        (0, (1, 2, 3), (1, 2, 3)),
        (5, (1, 2), (1, 2)),
        (10, (1, 2, 3), (1, 2, 3)),
        (15, (1, 3), (1, 3)),
        (20, (1, 2, 3), (1, 2, 3)),
    ):
        poller.record_poll(discovered(*listed), now, alive)
    assert not poller.absences.build_absence_evidence(20).samples


def test_absent_for_zero_disables_the_detection_of_partial_dns_answers() -> None:
    absences = after(
        (0, 1, 2, 3, 4, 5), (5, 1, 2, 3, 4), (10, 1, 2, 3, 5), (15, 1, 2, 3, 4, 5), (20, 1, 2, 3, 4), period=0.0
    )
    assert reason_for(5, discovered(1, 2, 3, 4), absences, 20, policy=AT_ONCE) == "not_desired"


def test_two_dns_answers_count_as_partial_only_if_each_lacks_a_node_that_the_other_has() -> None:
    assert merge_partial_discoveries([discovered(1, 2), discovered(1, 2, 3)]) is None
    assert merge_partial_discoveries([discovered(1, 2, 3), discovered(1, 2)]) is None
    union = merge_partial_discoveries([discovered(1, 2, 3), discovered(1, 2, 3, 4), discovered(1, 2, 4)])
    assert union is not None
    assert (union.status, union.names) == ("partial", names(1, 2, 3, 4))
    found = plan(union, FIVE, AT_ONCE, EXCLUSIVE)
    assert [(action.node, action.reason) for action in found.refusals] == [(name(5), "samples")]


@pytest.mark.parametrize(
    ("again", "longest", "older"),
    [
        pytest.param(answered(2, 28, 1), 30, True, id="counted down"),
        pytest.param(answered(2.9, 28, 1), 30, True, id="counted down, late"),
        pytest.param(answered(2, 25, 1), 30, True, id="of another cache behind the same address"),
        pytest.param(answered(2, 28, 1, server="127.0.0.54:53"), 30, True, id="of another server's cache"),
        pytest.param(answered(2, 28, 1, 2), 30, True, id="with other nodes"),
        pytest.param(answered(302, 3000, 1), 3600, True, id="kept for an hour by one of many"),
        pytest.param(answered(2, 30, 1), 30, False, id="the same time to live"),
        pytest.param(answered(2, 5, 1), 5, True, id="short TTL, assumed to come from a 30 s cache"),
        pytest.param(answered(26.6, 5, 1), 5, False, id="the same, later"),
        pytest.param(answered(0.2, 30, 1), 30, True, id="too soon to tell"),
        pytest.param(answered(31, 30, 1), 30, False, id="after the first answer expired"),
        pytest.param(answered(302, 3600, 1), 3600, False, id="fetched just now"),
        pytest.param(answered(2, 20, 1, question="app.example.test AAAA"), 30, False, id="another question"),
        pytest.param(discovered(1), 30, False, id="no cache between"),
    ],
)
def test_cached_answer_is_detected_from_its_ttl(again, longest, older) -> None:
    caches, first = CachedDnsAnswerDetector(), answered(0, 30, 1)
    for one in (answered(-9999, longest, 1), first, again):
        caches.record_answers(one.answers)
    assert caches.may_predate_earlier_queries(again.answers, first.answers) == older


@pytest.mark.parametrize(
    ("ttl", "longest", "seen", "older"),
    [
        pytest.param(30, 300, 3600, True, id="BIND and Unbound serve stale records with TTL 30"),
        pytest.param(0, 5, 3600, True, id="CoreDNS serves stale records with TTL 0"),
        pytest.param(0, 0, 3600, False, id="the zone has TTL 0, as in Consul"),
        pytest.param(60, 300, 3600, False, id="TTL too long for a stale record"),
        pytest.param(30, 300, 90000, False, id="TTL was lowered a day ago"),
    ],
)
def test_short_constant_ttl_is_treated_as_possibly_stale(ttl, longest, seen, older) -> None:
    caches, first, again = CachedDnsAnswerDetector(), answered(0, ttl, 1), answered(2, ttl, 1)
    for one in (first, answered(-seen, longest, 1), again):
        caches.record_answers(one.answers)
    assert caches.may_predate_earlier_queries(again.answers, first.answers) == older


def test_unknown_original_ttl_is_assumed_to_be_at_least_30_seconds() -> None:
    """Two caches share one address, like the two replicas of a Kubernetes DNS service."""
    caches, first, again = CachedDnsAnswerDetector(), answered(0, 10, 1), answered(2, 25, 1)
    caches.record_answers(first.answers)
    caches.record_answers(again.answers)
    assert caches.may_predate_earlier_queries(again.answers, first.answers)


def test_member_that_is_unlisted_but_known_to_be_running_is_not_pruned() -> None:
    discovery = dataclasses.replace(discovered(1, 2, 3, 4), still_running=names(5))
    found = plan(discovery, FIVE, AT_ONCE, EXCLUSIVE)
    assert [(action.node, action.reason) for action in found.refusals] == [(name(5), "still_running")]


@pytest.mark.parametrize(
    ("observation", "allow_empty", "converged"),
    [(FIVE, False, False), (mesh(), False, False), (mesh(), True, True), (FIVE, True, False)],
)
def test_empty_discovery_is_converged_only_with_allow_empty_and_no_members(observation, allow_empty, converged) -> None:
    found = plan(discovered(), observation, dataclasses.replace(AT_ONCE, allow_empty=allow_empty), EXCLUSIVE)
    assert found.converged == converged
    assert bool(found.blockers) != converged


def test_allow_empty_option_is_not_suggested_if_a_discovery_is_empty_because_of_errors() -> None:
    (complete,) = (one.cause for one in plan(discovered(), FIVE, AT_ONCE, EXCLUSIVE).blockers)
    partial = [one.cause for one in plan(Discovery.partial([], ["no address"]), FIVE, AT_ONCE, EXCLUSIVE).blockers]
    assert "allow_empty" in complete
    assert "could not be read" in " ".join(partial)
    assert "allow_empty" not in " ".join(partial)


def test_member_is_not_pruned_without_poll_history_if_absence_is_required() -> None:
    found = plan(discovered(1, 2, 3, 4), FIVE, Policy(scope=("app@*",), absent_for_live=300.0), EXCLUSIVE)
    assert [action.reason for action in found.refusals] == ["not_yet"]


@pytest.mark.parametrize(("middle", "absent"), [((1, 2, 3), 60), ((6, 7), 0), ((), 60)])
def test_list_with_no_node_in_common_restarts_the_timers_but_an_empty_list_does_not(middle, absent) -> None:
    absences = AbsenceCounter(300.0, CachedDnsAnswerDetector(), samples=False, may_be_empty=True)
    for now, listed in ((0, (1, 2, 5)), (10, (1, 2)), (40, middle), (70, (1, 2))):
        absences.record_poll(discovered(*listed), now)
    assert absences.build_absence_evidence(70).seconds_absent(name(5)) == absent


def test_next_run_continues_the_timers_of_the_stored_history() -> None:
    stored = after((10, 1, 2, 3, 4), (70, 1, 2, 3, 4)).polls
    evidence = AbsenceCounter(300.0, CachedDnsAnswerDetector(), True, stored).build_absence_evidence(100)
    assert (evidence.missing, evidence.elapsed) == ({name(5): 60}, {name(5): 90})


def test_timer_needs_a_poll_and_ends_if_a_poll_finds_no_members() -> None:
    absences = Poller().absences
    absences.record_members(names(5), names(5), was_poll=True)
    assert not absences.polls.missing
    absences = after((0, 1, 2, 3, 4))
    absences.record_members(frozenset(), frozenset(), was_poll=True)
    assert not absences.polls.missing


def test_timer_of_a_stopped_member_starts_when_it_stops_and_ends_when_it_is_listed_or_removed() -> None:
    poller, stopped = Poller(), []
    for now, running in ((0, (4, 5)), (10, (4, 5)), (20, (4,)), (30, (4,)), (40, ())):
        poller.record_poll(discovered(1, 2, 3), now).absences.record_stops(names(*running))
        stopped.append(poller.absences.build_absence_evidence(now).stopped)
    assert [(one[name(4)], one[name(5)]) for one in stopped] == [(0, 0), (0, 0), (0, 0), (0, 10), (0, 20)]
    poller.record_poll(discovered(1, 2, 3, 5), 50)
    assert poller.absences.build_absence_evidence(50).stopped == {name(4): 10}
    poller.absences.record_members(names(1, 2, 3, 5), names(1), was_poll=True)
    poller.absences.record_stops(names(1))
    assert not poller.absences.build_absence_evidence(50).stopped


@pytest.mark.parametrize(("now", "kept"), [(3619, [0, 20]), (3620, [20])])
def test_history_has_each_change_of_the_last_hour_and_the_list_before_them(now, kept) -> None:
    absences = AbsenceCounter(300.0, CachedDnsAnswerDetector(), samples=False, may_be_empty=True)
    for at, listed in ((0, ()), (10, ()), (20, (1,)), (now - 900, (1,)), (now, (1,))):
        absences.record_poll(discovered(*listed), at)
    assert [listed.at for listed in absences.polls.lists] == kept


def after_omissions(*omitted, absences=None):
    """Return the absences after a full list and then a poll every five seconds, each without these running nodes."""
    poller = Poller()
    poller.absences = absences or poller.absences
    for index, numbers in enumerate(((), *omitted)):
        poller.record_poll(discovered(*{1, 2, 3, 4, 5} - set(numbers)), 5 * index)
    return poller.absences


@pytest.mark.parametrize(
    ("omitted", "is_proof"),
    [
        pytest.param([(5,), (4,), ()], True, id="one after the other"),
        pytest.param([(5,), (), (5,), ()], False, id="the same member twice"),
        pytest.param([(5,), (4, 5), (5,), ()], False, id="one absence within the other"),
        pytest.param([(4,), (), (4, 5), (4,)], False, id="the first is absent again"),
    ],
)
def test_source_gives_samples_only_if_each_of_two_members_was_listed_without_the_other(omitted, is_proof) -> None:
    assert bool(after_omissions(*omitted).build_absence_evidence(30).samples) is is_proof


@pytest.mark.parametrize(("period", "samples"), [(300.0, False), (0.0, True)])
def test_samples_are_looked_for_only_if_the_source_may_give_them_and_a_delay_is_set(period, samples) -> None:
    absences = AbsenceCounter(period, CachedDnsAnswerDetector(), samples)
    assert not after_omissions((5,), (4,), (), absences=absences).polls.proof


@pytest.mark.parametrize(
    ("period", "now", "is_distrusted"), [(300.0, 86429, True), (300.0, 86430, False), (0.0, 30, False)]
)
def test_distrust_ends_a_day_after_the_last_proof_or_with_absent_for_zero(period, now, is_distrusted) -> None:
    stored = after_omissions((5,), (4,), (), (5,), (4,), ()).polls
    absences = AbsenceCounter(period, CachedDnsAnswerDetector(), True, stored)
    assert bool(absences.build_absence_evidence(now).samples) is is_distrusted


def test_distrust_that_began_after_a_long_gap_ends_within_a_day_of_frequent_polls() -> None:
    absences, month = after_omissions((5,), (4,)), 30 * 86400
    absences.record_poll(discovered(1, 2, 3, 4, 5), month)
    assert absences.build_absence_evidence(2 * month).samples
    absences.record_poll(discovered(1, 2, 3, 4, 5), month + 60)
    assert [bool(absences.build_absence_evidence(month + 86400 + late).samples) for late in (59, 60)] == [True, False]


@pytest.mark.parametrize(
    ("times", "kept"), [((3000, 3610), 1), ((3000, 3611), 0), ((6010, 8010), 1), ((6011, 8011), 0)]
)
def test_omission_of_a_running_member_is_evidence_for_an_hour_or_four_gaps(times, kept) -> None:
    absences = after_omissions((5,), ())
    for now in times:
        absences.record_poll(discovered(1, 2, 3, 4, 5), now)
    assert len(absences.polls.returns) == kept


@pytest.mark.parametrize(("running", "is_evidence"), [((True, True), True), ((False, True), False)])
def test_omission_is_evidence_only_if_the_member_ran_the_whole_time(running, is_evidence) -> None:
    poller = Poller().record_poll(discovered(1, 5), 0)
    for now, runs in enumerate(running, 1):
        poller.record_poll(discovered(1), now, (1, 5) if runs else (1,))
    assert bool(poller.record_poll(discovered(1, 5), 9).absences.polls.returns) is is_evidence


def test_node_that_a_cached_answer_lists_first_was_not_omitted() -> None:
    poller = Poller().record_poll(answered(0, 30, 1), 0)
    poller.absences.record_poll(answered(1, 29, 1, 6), 1)
    assert not poller.record_poll(answered(60, 30, 1, 6), 60).absences.polls.returns


def detector_of(*discoveries):
    caches = CachedDnsAnswerDetector()
    caches.record_answers(answer for one in discoveries for answer in one.answers)
    return caches


@pytest.mark.parametrize(
    ("asked", "ttl", "is_replaced"), [(1, 59, False), (1, 60, True), (1, 61, True), (86399, 5, False), (86400, 5, True)]
)
def test_longest_ttl_is_kept_for_a_day_after_it_was_last_seen(asked, ttl, is_replaced) -> None:
    (longest,) = detector_of(answered(0, 60, 1), answered(asked, ttl, 1)).longest.values()
    assert longest.asked == (asked if is_replaced else 0)


@pytest.mark.parametrize(
    ("gap", "ttl", "is_fresh"), [(1.25, 30, False), (1.5, 30, True), (2.25, 29, False), (2.5, 29, True)]
)
def test_answer_is_fresh_if_it_left_the_source_one_and_a_half_seconds_after_the_earlier_query(
    gap, ttl, is_fresh
) -> None:
    first, again = answered(100, 30, 1), answered(100 + gap, ttl, 1)
    assert detector_of(first, again).are_answers_fresh(again.answers, first.answers) is is_fresh


def test_equal_ttl_proves_a_fresh_answer_from_one_and_a_half_seconds_on() -> None:
    first, again = answered(100, 5, 1), answered(101.5, 5, 1)
    assert detector_of(first, again).are_answers_fresh(again.answers, first.answers)


@pytest.mark.parametrize(
    ("ttl", "longest", "from_source", "is_fresh"),
    [(0, 1, True, False), (30, 31, False, False), (30, 31, True, True), (30, 30, False, True)],
)
def test_one_answer_that_may_be_stale_makes_a_discovery_not_fresh(ttl, longest, from_source, is_fresh) -> None:
    other = answered(999, 60, 1, question="app.example.test AAAA")
    (answer,) = answered(999, ttl, 1).answers
    caches = detector_of(answered(0, longest, 1), other)
    assert caches.are_answers_fresh([answer._replace(from_source=from_source), *other.answers], ()) is is_fresh


@pytest.mark.parametrize(
    ("asked", "server", "is_stale"),
    [(100, "a", False), (151, "a", False), (151.5, "a", True), (99, "a", True), (150, "b", True)],
)
def test_short_ttl_is_stale_unless_it_counts_down_from_a_live_answer_of_that_server(asked, server, is_stale) -> None:
    late = answered(asked, 10, 1, server=server)
    caches = detector_of(answered(100, 60, 1, server="a"), answered(0, 60, 1, server="a"), late)
    assert caches.find_stale_answers(late.answers) == list(late.answers * is_stale)


@pytest.mark.parametrize("gaps", [(), (7,), (100,), (3600,), (100, 100), (99, 1.5), (3600, 3600, 99.5)])
def test_refusal_says_how_many_more_runs_prune_the_member(gaps):
    poller, now, listed = Poller().record_poll(discovered(1, 2, 3, 4, 5), -10), 0, discovered(1, 2, 3, 4)
    for gap in (0, *gaps):
        poller.record_poll(listed, now := now + gap)
    evidence = dataclasses.replace(poller.absences.build_absence_evidence(now), clock=float)
    actions = plan(listed, FIVE, FIVE_MINUTES, EXCLUSIVE, (), frozenset(), evidence).actions
    (refusal,) = (one for one in actions if one.reason)
    runs, gap = refusal.finding.facts["runs"], refusal.finding.facts["gap"]
    slower = copy.deepcopy(poller)
    for number in range(1, runs):
        assert reason_for(5, listed, slower.record_poll(listed, now + number * 3600).absences, now) == "not_yet"
    for _run in range(runs):
        poller.record_poll(listed, now := now + gap)
    assert reason_for(5, listed, poller.absences, now) != "not_yet"


@pytest.mark.parametrize("ttl", [300, 150, 31])
def test_advised_gap_outlasts_a_dns_cache(ttl):
    poller = Poller().record_poll(answered(0, 300, 1, 2, 3, 4), 0)
    evidence = dataclasses.replace(poller.absences.build_absence_evidence(0), clock=float)
    facts = refuse_until_due(name(5), discovered(1, 2, 3, 4), FIVE, FIVE_MINUTES, evidence).facts
    runs, gap = facts["runs"], facts["gap"]
    for now in range(gap, (runs + 1) * gap, gap):
        poller.record_poll(listed := answered(now, ttl, 1, 2, 3, 4), now)
    assert reason_for(5, listed, poller.absences, now) != "not_yet"


@pytest.mark.parametrize(("counts_time", "seconds"), [(True, 50), (False, 0)])
def test_poll_adds_to_the_absence_only_if_its_time_counts(counts_time, seconds):
    absences = after((0, 1, 2, 3, 4, 5), (10, 1, 2, 3, 4))
    absences.record_poll(discovered(1, 2, 3, 4), 60, counts_time)
    assert absences.build_absence_evidence(60).seconds_absent(name(5)) == seconds


@pytest.mark.parametrize(
    ("gap", "ttl", "first", "second", "counts"),
    [
        pytest.param(99, 120, (1, 2, 3, 4), (1, 2, 3, 4), False, id="early"),
        pytest.param(100, 120, (1, 2, 3, 4), (1, 2, 3, 4), True, id="after a third of the delay"),
        pytest.param(99, 98.5, (1, 2, 3, 4), (1, 2, 3, 4), True, id="the cache expires within a third"),
        pytest.param(99, 120, (1, 2, 3, 4), (1, 2, 3), True, id="another list"),
        pytest.param(99, 120, (1, 2, 3, 4, 5), (1, 2, 3, 4, 5), True, id="no member is absent"),
    ],
)
def test_early_answer_is_no_poll_if_the_cache_would_then_postpone_a_removal(gap, ttl, first, second, counts) -> None:
    poller = Poller().record_poll(answered(1000, ttl, *first), 1000)
    poller.record_poll(answered(1000 + gap, ttl, *second), 1000 + gap)
    assert poller.absences.polls.last == 1000 + (gap if counts else 0)
