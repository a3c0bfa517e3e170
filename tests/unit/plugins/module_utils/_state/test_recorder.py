# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a round reads is stored in as few writes as possible, and a lost race is computed again."""

from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import DataRevision
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import Stage

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs

from .._planner.plans import EXCLUSIVE, discovered, listing, mesh, name, names, table
from .transitions.readings import TABLE_RULES


def count_writes(monkeypatch):
    """Return a list that gets, for each write, whether it had to be durable."""
    writes, update = [], StateFiles.update

    def counting(backend, change, now, synced):
        writes.append(synced)
        return update(backend, change, now, synced)

    monkeypatch.setattr(StateFiles, "update", counting)
    return writes


def test_observation_is_one_write_if_it_shows_something_new_and_none_otherwise(tmp_path, monkeypatch):
    recorder, writes = Runs(tmp_path, Cluster()).open_state().recorder, count_writes(monkeypatch)
    recorder.record_discovery(listing("ab"))
    for revision, expected in (((5,), [False]), ((5,), []), ((5, True), [True])):
        writes.clear()
        seen = table("abc", fails_over=True, revision=DataRevision("cluster", *revision))
        recorder.record_observation(listing("ab"), seen, TABLE_RULES, Stage.FINAL)
        assert writes == expected


def test_observation_is_applied_to_what_another_run_has_stored_meanwhile(tmp_path):
    runs = Runs(tmp_path, Cluster())
    slow = runs.open_state()
    slow.recorder.record_discovery(discovered(1, 2))
    runs.open_state().prune_budget.reserve_prunes(names(9))
    slow.recorder.record_observation(discovered(1, 2), mesh((1, 2, 3)), EXCLUSIVE)
    stored = runs.open_state().store.state
    assert (list(stored.pruned), list(stored.polls.missing)) == ([name(9)], [name(3)])


def test_only_a_discovery_that_counts_as_a_poll_starts_a_timer(tmp_path):
    runs = Runs(tmp_path, Cluster())
    state = runs.open_state()
    for listed, timed in (((1, 2), set()), ((), set()), ((1, 2), names(3))):
        runs.clock.advance(1)
        state.recorder.record_discovery(discovered(*listed))
        seen = mesh((1, 2, 3) if state.store.state.gaps else (1, 2))
        state.recorder.record_observation(discovered(*listed), seen, EXCLUSIVE)
        assert state.store.state.polls.missing.keys() == timed


def test_run_stores_only_evidence_until_it_is_started_as_a_converge(tmp_path):
    recorder = Runs(tmp_path, Cluster()).open_state().recorder
    assert (recorder.run.is_read_only, recorder.run.is_first_round) == (True, True)
    recorder.record_discovery(discovered(1))
    assert not recorder.run.is_first_round
