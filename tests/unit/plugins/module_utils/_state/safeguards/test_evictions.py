# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No process is made to leave a mesh twice, unless a person names it or a fence now keeps it out."""

from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.evictions import Evictions
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.store import StateStore

from tests.harness.simulation.runs import Clock

from ..._planner.plans import mesh, name, names

OUT = mesh((1, 2))


def back(incarnation="first"):
    return replace(mesh((1, 2, 3)), incarnations={name(3): incarnation} if incarnation else {})


@pytest.fixture
def store():
    return StateStore("chat", None, Clock(), pytest.fail)


def evict(store, incarnation="first", fences=False):
    evictions = Evictions(store, fences)
    evictions.record(names(3), back(incarnation))
    return evictions


@pytest.mark.parametrize(
    ("before", "now", "stays"),
    [("first", "first", True), ("first", "", True), ("", "first", True), ("", "", True), ("first", "second", False)],
)
def test_node_that_is_back_stays_unless_it_is_known_to_have_restarted(store, before, now, stays):
    evictions = evict(store, before)
    assert evictions.find_returned(back(now)) == (names(3) if stays else set())
    assert not evictions.find_returned(OUT)


@pytest.mark.parametrize(
    ("was_fenced", "fences", "stays"), [(False, True, False), (True, True, True), (True, False, True)]
)
def test_only_a_new_fence_allows_another_leave(store, was_fenced, fences, stays):
    evict(store, fences=was_fenced)
    assert bool(Evictions(store, fences).find_returned(back())) == stays


def test_approval_allows_one_leave_of_the_named_node(store):
    evictions = evict(store)
    evictions.approve(names(2))
    assert evictions.find_returned(back()) == names(3)
    evictions.approve(names(3))
    assert not evictions.find_returned(back())
    evictions.record(names(3), back())
    assert evictions.find_returned(back()) == names(3)


def test_state_is_not_written_for_a_node_that_was_down(store):
    evictions, store.update = evict(store), Mock()
    evictions.record(names(4), OUT)
    store.update.assert_not_called()
