# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A round repeats its discovery before it removes a member."""

import asyncio
from contextlib import suppress

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, DnsAnswerMetadata
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import PRUNE
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause

from tests.harness.simulation.runs import pruned, refusals

from .scenes import FOUR, THREE, A, B, D, Mesh, Scene, Table, X, findings, listing

DOUBTFUL = [Discovery.failed(["timed out"]), listing(THREE).derive(problems=["no AAAA"])]
ENDPOINTS = {"strategy": "kubernetes", "config": {"selector": "app=a", "node_basename": "app", "lookup": "endpoints"}}


def cached(names, ttl):
    """Return a source behind a DNS cache, which fetches the records at 0 s and whenever they have expired."""
    return lambda now: listing(names, answers=(DnsAnswerMetadata("app A", "cache", now, ttl - now % ttl),), ttl=ttl)


@pytest.mark.parametrize(("confirmations", "polls"), [(1, [0]), (2, [0, 2]), (3, [0, 2, 4])])
def test_removal_is_confirmed_at_the_interval_and_only_a_real_run_makes_it(tmp_path, confirmations, polls):
    scene = Scene(tmp_path, Mesh(FOUR), confirmations=confirmations, confirmation_interval=2)
    scene.inspect(THREE)
    assert scene.polls == [0]
    assert (pruned(scene.converge(THREE, check=True)), scene.polls, scene.steps) == ([D], polls, [])
    assert (pruned(scene.converge(THREE)), scene.polls, scene.steps) == ([D], polls, [(PRUNE, D)])


def test_cross_check_is_made_even_with_one_confirmation(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR), ENDPOINTS, confirmations=1, confirmation_interval=2)
    result = scene.converge(THREE, listing(THREE, still_running=frozenset({D})))
    assert (refusals(result), scene.polls) == ({D: "still_running"}, [0, 0])


def test_answers_that_each_omit_another_node_remove_none(tmp_path):
    scene = Scene(tmp_path, Mesh([*FOUR, X]), max_prune="100%")
    assert refusals(scene.converge(THREE, [A, B, D])) == {X: "samples"}


@pytest.mark.parametrize("interval", [0, 2])
@pytest.mark.parametrize("make", [lambda: Mesh(FOUR), lambda: Table(THREE, [D])], ids=["mesh", "table"])
def test_cached_answer_confirms_no_removal_and_causes_no_wait(tmp_path, make, interval):
    scene = Scene(tmp_path, make(), confirmation_interval=interval)
    assert (refusals(scene.converge(cached(THREE, 40))), scene.steps) == ({D: "not_yet"}, [])
    assert scene.polls == pytest.approx([0, 2], abs=0.2)


def after_a_poll_with_a_long_ttl(tmp_path, driver):
    """Return a scene, and a function that returns a source whose answers have these TTLs."""

    def source(names, *ttls):
        def answer(ttl):
            return lambda now: listing(names, answers=(DnsAnswerMetadata("app A", "cache", began + now, ttl),))

        began = scene.clock().seconds
        return map(answer, ttls)

    scene = Scene(tmp_path, driver, absent_for=60)
    scene.converge(*source(FOUR, 120))
    scene.clock.advance(200)
    return scene, source


@pytest.mark.parametrize(
    ("listed", "ttls", "polls", "refused"),
    [
        pytest.param(THREE, [120], [0], "not_yet", id="fresh"),
        pytest.param(FOUR, [30], [0], None, id="no prune waits"),
        pytest.param(THREE, [30, 118], [0, 2], "not_yet", id="renewed at once"),
        pytest.param(THREE, [20, 18, 119], [0, 2, 21], "not_yet", id="about to expire"),
        pytest.param(THREE, [30], [0, 2, 33, 35], "unconfirmed", id="not renewed"),
        pytest.param(THREE, [30, 30, 30, 120], [0, 2, 33, 35], "not_yet", id="the confirmation is fresh"),
    ],
)
def test_query_is_repeated_if_an_expired_record_holds_up_a_prune(tmp_path, listed, ttls, polls, refused):
    scene, source = after_a_poll_with_a_long_ttl(tmp_path, Mesh(FOUR))
    result = scene.converge(*source(listed, *ttls))
    assert (scene.polls, refusals(result).get(D)) == (polls, refused)
    assert ("prune_unconfirmed" in findings(result)) is (refused == "unconfirmed")


def test_status_and_a_removal_by_name_and_a_join_wait_for_no_record(tmp_path):
    scene, source = after_a_poll_with_a_long_ttl(tmp_path, Mesh(FOUR, [X]))
    assert (refusals(scene.inspect(*source(THREE, 30))), scene.polls) == ({D: "not_yet"}, [0])
    scene.converge(*source([*THREE, X], 30))
    assert (scene.steps, scene.polls[:2]) == ([("connect", X)], [0, 2])
    assert scene.polls[2] < 5, "the wait is left to the round after the join"
    named = Scene(tmp_path, scene.driver, {"remove": [D], "clock": scene.clock}, absent_for=60)
    assert (pruned(named.converge(*source([*THREE, X], 30))), named.polls) == ([D], [0, 2])


def test_wait_for_a_record_gives_way_to_a_new_round(tmp_path):
    scene, source = after_a_poll_with_a_long_ttl(tmp_path, Mesh(FOUR))
    changed = asyncio.Event()
    scene.after(5, changed.set)
    scene.converge(*source(THREE, 30), changed=changed)
    assert max(scene.polls) < 10


def test_nameserver_without_a_cache_confirms_in_the_same_run_even_right_after_another(tmp_path):
    def source(names):
        return lambda now: listing(names, answers=(DnsAnswerMetadata("app A", "zone", 1000 + now, 300, True),))

    scene = Scene(tmp_path, Mesh(FOUR))
    scene.converge(source(FOUR))
    assert pruned(scene.converge(source(THREE))) == [D]


@pytest.mark.parametrize(("confirmations", "removed"), [(1, [D]), (2, [])])
def test_query_of_a_cross_check_needs_no_second_dns_answer(tmp_path, confirmations, removed):
    scene = Scene(tmp_path, Mesh(FOUR), ENDPOINTS, confirmations=confirmations)
    assert (pruned(scene.converge(cached(THREE, 40))), scene.polls) == (removed, [0, 2])


@pytest.mark.parametrize("options", [{}, {"remove": [D]}])
def test_member_that_only_a_cached_answer_lists_stays(tmp_path, options):
    scene = Scene(tmp_path, Mesh(FOUR), options, confirmations=3)
    with suppress(RoundAborted):
        scene.converge(cached(THREE, 40), cached(FOUR, 40), cached(THREE, 40))
    assert (scene.polls, scene.steps) == ([0, 2, 4], [])


def test_cached_answer_shows_that_each_answer_omits_another_node(tmp_path):
    scene = Scene(tmp_path, Mesh([*FOUR, X]), confirmation_interval=2, max_prune="100%")
    result = scene.converge(cached(THREE, 40), cached([A, B, D], 40), cached(THREE, 40))
    assert refusals(result) == {X: "samples"}


@pytest.mark.parametrize("answer", DOUBTFUL)
def test_failed_or_partial_answer_confirms_no_removal(tmp_path, answer):
    scene = Scene(tmp_path, Mesh(FOUR))
    result = scene.converge(THREE, answer, THREE)
    assert (refusals(result), "prune_unconfirmed" in findings(result), scene.steps) == ({D: "unconfirmed"}, True, [])


@pytest.mark.parametrize("options", [{}, {"remove": [D]}])
@pytest.mark.parametrize("answer", [*DOUBTFUL, listing(())])
def test_removal_that_became_due_during_a_pause_still_needs_a_complete_answer(tmp_path, options, answer):
    scene = Scene(tmp_path, Table(THREE, [D]), absent_for=60)
    scene.open_state().pause.set_or_clear_pause(Pause(scene.clock().wall + 120))
    for _run in range(6):
        result = scene.converge(THREE)
        scene.clock.advance(20)
    assert refusals(result) == {D: "paused"}
    later = Scene(tmp_path, scene.driver, {**options, "clock": scene.clock}, absent_for=60)
    with suppress(RoundAborted):
        later.converge(answer)
    assert scene.steps == []


def test_member_that_is_listed_during_a_pause_gets_a_new_delay(tmp_path):
    scene = Scene(tmp_path, Table(THREE, [D]), absent_for=60)
    scene.open_state().pause.set_or_clear_pause(Pause(scene.clock().wall + 120))
    for listed in (*[THREE] * 5, FOUR):
        scene.converge(listed)
        scene.clock.advance(20)
    assert refusals(scene.converge(THREE)) == {D: "not_yet"}
