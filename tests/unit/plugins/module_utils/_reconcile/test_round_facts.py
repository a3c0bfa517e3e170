# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which stored facts a round gives to the planner."""

from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, View
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile import facts
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError

from .scenes import FOUR, A, B, C, D, Mesh, Scene, listing


@pytest.fixture
def state(tmp_path):
    return Scene(tmp_path, Mesh()).open_state()


@pytest.mark.parametrize("is_preview", [False, True])
def test_preview_in_awx_keeps_the_members_that_the_schedule_keeps(state, is_preview):
    state.context = state.context._replace(awx=Mock(is_preview=is_preview))
    state.copies.find_foreign_members = lambda *_readings: ({}, frozenset({D}))
    assert bool(facts.read_absence_evidence(state, listing([A]), Observation({})).never_listed) == is_preview


@pytest.mark.parametrize("is_remote", [False, True])
def test_failed_state_is_reported_and_stops_the_timers_only_if_it_is_remote(state, is_remote):
    state.store.is_remote = is_remote
    state.store.stop_using_backend(StateError("it cannot be written"))
    absence = facts.read_absence_evidence(state, listing([A]), Observation({}))
    assert (bool(absence.no_timers), absence.state_problem) == (is_remote, "it cannot be written")


@pytest.mark.parametrize("fails_over", [None, False, True])
def test_successors_count_only_in_a_member_table_with_failovers(state, monkeypatch, fails_over):
    monkeypatch.setattr(facts, "find_successors", lambda *_arguments: {D: A})
    monkeypatch.setattr(facts, "find_once_listed", lambda *_arguments: frozenset())
    state.evictions = state.copies = Mock(**{"copy.is_unattended": False})
    seen = Mock(member_table=None if fails_over is None else Mock(fails_over=fails_over))
    assert bool(facts.read_absence_evidence(state, listing([A]), seen).ran_on) == bool(fails_over)


@pytest.mark.parametrize(("responding", "marked"), [([A], {C}), ([], set())])
def test_only_an_unknown_node_beside_a_responding_one_counts_as_another_application(state, responding, marked):
    down = {name: Mock(has_other_application=name != D, remedy="") for name in (B, C, D)}
    seen = Observation({name: View(name, frozenset({B})) for name in responding}, down)
    assert facts.with_stored_facts(seen, listing(FOUR), state).other_applications == marked
