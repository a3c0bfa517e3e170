# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state that runs share: absences, recent prunes, history and claims."""

import errno
import json
import os
import shlex
import shutil
import time
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, DnsAnswerMetadata, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import format_utc

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs, RunsWithoutGuests, pruned, refusals

from .._planner.plans import discovered, name, names
from .._reconcile.test_reconciler import events

FIVE = names(1, 2, 3, 4, 5)
TEN_MINUTES = {"absent_for": 600}


def test_max_prune_applies_across_runs(tmp_path: Path) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy={"max_prune": "1"})
    removed = []
    for listed in (names(1, 2, 3, 4), names(1, 2, 3), names(1, 2)):
        result = runs.converge(listed)
        removed += pruned(result)
        runs.clock.advance(20)
    assert removed == [name(5)]
    assert refusals(result) == {name(3): "max_prune", name(4): "max_prune"}
    runs.clock.advance(300)
    assert pruned(runs.converge(names(1, 2, 3))) == [name(4)]


@pytest.mark.parametrize(("interval", "fewest"), [(3600, 4), (200, 4), (60, 11)])
def test_absence_timer_persists_across_runs_and_each_gap_adds_at_most_a_third_of_absent_for(
    tmp_path, interval, fewest
) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy=TEN_MINUTES)
    for number in range(1, fewest + 1):
        result = runs.converge(names(1, 2, 3, 4))
        assert pruned(result) == ([name(5)] if number == fewest else []), number
        runs.clock.advance(interval)


def test_read_only_runs_advance_the_absence_timer_and_reset_it_if_the_member_is_listed_again(tmp_path: Path) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy=TEN_MINUTES)
    for _poll in range(3):
        runs.inspect(names(1, 2, 3, 4))
        runs.clock.advance(200)
    assert pruned(runs.converge(names(1, 2, 3, 4), check=True)) == [name(5)]
    runs.inspect(FIVE)
    result = runs.converge(names(1, 2, 3, 4))
    assert refusals(result) == {name(5): "not_yet"}
    assert result["memory"]["missing"] == {name(5): "2027-01-15T08:10:00Z"}
    assert "at 2027-01-15 08:10, and can be disconnected after 2027-01-15 08:20 UTC" in " ".join(runs.warnings)


@pytest.mark.parametrize("doubtful", [Discovery.failed(["SERVFAIL"]), Discovery.partial(discovered(1).nodes, ["half"])])
def test_failed_or_partial_discovery_neither_advances_nor_resets_the_absence_timer(tmp_path, doubtful) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy=TEN_MINUTES)
    for listed in (names(1, 2, 3, 4), names(1, 2, 3, 4), names(1, 2, 3, 4), doubtful, names(1, 2, 3, 4)):
        try:
            assert not pruned(runs.converge(listed)) or runs.clock.now.seconds == 1400
        except RoundAborted:
            assert doubtful.status == "failed"
        runs.clock.advance(100 if listed is doubtful else 150)
    assert not runs.cluster.peers(name(5)) or pruned(runs.converge(names(1, 2, 3, 4)))


def test_absence_timer_of_an_undiscovered_node_starts_only_when_it_joins_the_cluster(tmp_path: Path) -> None:
    """The node may have the name of an earlier node, because addresses are reused."""
    runs = RunsWithoutGuests(tmp_path, Cluster(names(1, 2, 3, 5)), policy={**TEN_MINUTES, "max_prune": "100%"})
    for listed in (names(1, 2, 3, 5), *[names(1, 2, 3)] * 8):
        runs.converge(listed)
        runs.clock.advance(200)
    assert runs.cluster.island(name(1)) == names(1, 2, 3)
    runs.cluster.complete(names(1, 2, 3, 5))
    runs.cluster.alive.add(name(4))
    runs.cluster.complete(names(1, 2, 3, 4, 5))
    for _poll in range(3):
        assert refusals(runs.converge(names(1, 2, 3))) == {name(4): "not_yet", name(5): "not_yet"}
        runs.clock.advance(200)
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {}
    assert runs.cluster.island(name(1)) == names(1, 2, 3, 4)


def test_new_node_does_not_inherit_the_absence_time_of_a_pruned_node_with_its_name(tmp_path: Path) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy=TEN_MINUTES)
    for _run in range(4):
        runs.clock.advance(200)
        result = runs.converge(names(1, 2, 3, 4))
    assert pruned(result) == [name(5)]
    runs.forget_evictions()  # this driver cannot see that a node is new
    runs.cluster.complete(FIVE)
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}


def test_empty_discoveries_neither_start_nor_advance_an_absence_timer(tmp_path: Path) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy=TEN_MINUTES)
    runs.inspect(names(1, 2, 3, 4, 5))
    for listed in (*[names()] * 9, names(1, 2, 3, 4), names()):
        runs.clock.advance(200)
        runs.inspect(listed)
    runs.clock.advance(200)
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}
    runs.clock.advance(200)
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}
    runs.clock.advance(200)
    assert pruned(runs.converge(names(1, 2, 3, 4))) == [name(5)]


def test_discoveries_whose_nodes_are_all_unreachable_do_not_count_towards_absence_time(tmp_path: Path) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy=TEN_MINUTES)
    runs.inspect(names(1, 2, 3, 4, 5, 9))
    for _poll in range(9):
        runs.clock.advance(200)
        with pytest.raises(RoundAborted):
            runs.inspect(names(9))
    runs.clock.advance(200)
    assert refusals(runs.converge(names(1, 2, 3, 4, 9)))[name(5)] == "not_yet"


@pytest.mark.parametrize(("seconds_out", "event"), [(299, "prune_refused"), (300, "came_back")])
def test_node_without_an_incarnation_counts_as_restarted_after_five_minutes_out(tmp_path, seconds_out, event) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE))
    assert events(runs.converge(names(1, 2, 3, 4))) == [("left", name(5))]
    runs.clock.advance(seconds_out)
    runs.converge(names(1, 2, 3, 4))
    runs.cluster.complete(FIVE)
    assert events(runs.converge(names(1, 2, 3, 4))) == [(event, name(5))]


def test_pruned_node_that_returns_stays_until_it_has_been_listed_again(tmp_path: Path) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE))
    runs.converge(names(1, 2, 3, 4))
    runs.cluster.complete(FIVE)
    for _run in range(2):
        runs.clock.advance(30 * 86400)
        assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "reconnects"}
        assert "policy.fence" not in " ".join(runs.warnings), "this driver cannot fence"
        runs.converge(FIVE, check=True)
    runs.converge(FIVE)
    assert events(runs.converge(names(1, 2, 3, 4))) == [("left", name(5))]


def test_history_records_each_change_and_its_run(tmp_path: Path) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(names(1, 2, 3, 5), names(4)))
    runs.converge(names(1, 2, 3, 4))
    runs.converge(names(1, 2, 3, 4))
    changes = runs.inspect(names(1, 2, 3, 4))["changes"]
    assert [(change["event"], change["node"]) for change in changes] == [("joined", name(4)), ("left", name(5))]
    assert all("@" in change["run"] and change["time"] for change in changes)


def test_verdict_of_the_last_converge_run_is_stored(tmp_path: Path) -> None:
    runs = Runs(tmp_path, Cluster(names(1, 2)))
    assert runs.open_state().run_log.verdict is None
    runs.converge(names(1, 2, 3))
    assert runs.open_state().run_log.verdict == "not_whole"
    runs.inspect(names(1, 2))
    assert runs.open_state().run_log.verdict == "not_whole"
    runs.converge(names(1, 2))
    assert runs.open_state().run_log.verdict == "whole"


def test_two_topologies_over_one_mesh_do_not_prune_each_others_nodes(tmp_path: Path) -> None:
    cluster = Cluster(FIVE)
    one = RunsWithoutGuests(tmp_path, cluster, policy={"max_prune": "100%"})
    other = RunsWithoutGuests(tmp_path, cluster, one.clock, topology="web", policy={"max_prune": "100%"})
    other.inspect(names(4, 5))
    assert refusals(one.converge(names(1, 2, 3))) == {name(4): "claimed", name(5): "claimed"}
    assert "topology 'web' manages the same cluster" in " ".join(one.warnings)
    assert set(refusals(other.converge(names(4, 5))).values()) == {"claimed"}


def sharing_a_mesh(place: Path, **options: Any) -> tuple[Runs, Runs]:
    """Return two topologies of one mesh: one for nodes 1 to 3, and one with these options for the other nodes."""
    one = RunsWithoutGuests(place, Cluster(FIVE), policy={"max_prune": "100%"})
    return one, Runs(place, one.cluster, one.clock, topology="web", **options)


def test_nodes_from_a_partial_discovery_cannot_be_pruned_by_other_topologies(tmp_path: Path) -> None:
    one, other = sharing_a_mesh(tmp_path)
    other.inspect(Discovery.partial([Node(name(4))], ["a namespace is forbidden"]))
    other.inspect(Discovery.partial([Node(name(5))], ["another one is"]))
    assert refusals(one.converge(names(1, 2, 3))) == {name(4): "claimed", name(5): "claimed"}


def test_other_topologies_cannot_prune_the_nodes_of_a_topology_whose_discovery_fails(tmp_path: Path) -> None:
    one, other = sharing_a_mesh(tmp_path, policy={"prune": False})
    other.converge(names(5))
    for _run in range(6):
        one.clock.advance(12 * 3600)
        with pytest.raises(RoundAborted):
            other.converge(Discovery.failed(["503"]))
    assert refusals(one.converge(names(1, 2, 3, 4))) == {name(5): "claimed"}
    one.clock.advance(25 * 3600)
    assert pruned(one.converge(names(1, 2, 3, 4))) == [name(5)]


def answered(asked: float, ttl: float, *listed: int) -> Discovery:
    """Build a discovery from a nameserver that may cache its answers."""
    return replace(discovered(*listed), answers=(DnsAnswerMetadata("app.example.test A", "127.0.0.53:53", asked, ttl),))


@pytest.mark.parametrize(
    ("later", "policy", "fewest"),
    [
        (discovered(4), {}, 2),
        (discovered(4), {"confirmations": 3}, 3),
        (discovered(4), {"absent_for": 1800}, 4),
        (discovered(4), {"absent_for": 6 * 3600}, 7),
        (Discovery.complete([]), {}, None),
        (Discovery.complete([]), {"allow_empty": True}, 2),
        (Discovery.partial([Node(name(4))], ["half"]), {}, None),
        (Discovery.complete([Node(name(4))], authoritative=False), {}, 25),
        (Discovery.complete([Node(name(4))], authoritative=False), {"prune_unauthoritative": True}, 2),
    ],
)
def test_other_topologies_cannot_prune_a_node_until_its_own_topology_would_prune_it(
    tmp_path: Path, later, policy, fewest
) -> None:
    one, other = sharing_a_mesh(tmp_path, policy=policy)
    other.inspect(names(4, 5))
    for number in range(1, 50 if fewest is None else fewest + 1):
        one.clock.advance(3600)
        other.inspect(later)
        result = one.converge(names(1, 2, 3, 4), check=True)
        assert pruned(result) == ([name(5)] if number == fewest else []), number


def test_other_topologies_cannot_prune_a_node_that_its_own_topology_lists_again(tmp_path: Path) -> None:
    one, other = sharing_a_mesh(tmp_path)
    for listed in (names(4, 5), names(4), names(4, 5), names(4)):
        one.clock.advance(60)
        other.inspect(listed)
        assert refusals(one.converge(names(1, 2, 3, 4))) == {name(5): "claimed"}


@pytest.mark.parametrize(("first", "then", "stay"), [((31, 29), (32, 28), True), ((61, 29), (121, 29), False)])
def test_cached_dns_answers_do_not_let_other_topologies_prune_a_node(tmp_path: Path, first, then, stay) -> None:
    one, other = sharing_a_mesh(tmp_path)
    other.inspect(answered(30, 30, 4, 5))
    for asked, ttl in (first, then):
        one.clock.advance(31)
        other.inspect(answered(asked, ttl, 4))
    assert (refusals(one.converge(names(1, 2, 3, 4))) == {name(5): "claimed"}) == stay


class CrossCheckedRuns(Runs):
    """Runs whose source omits a node that the cross-check finds. Only confirming discoveries query the cross-check."""

    running = names(5)

    async def _discover(self, found: Discovery, attempt: int) -> Discovery:
        return replace(found, still_running=self.running if attempt else frozenset(), is_generated=True)


def test_running_pod_missing_from_the_endpoints_cannot_be_pruned_by_other_topologies(tmp_path: Path) -> None:
    unlimited = {"max_prune": "100%", "absent_for": 0}
    one = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy=unlimited)
    config = {"namespace": "b", "service_name": "web", "node_basename": "app", "lookup": "endpoint_slices"}
    options = {"topology": "web", "strategy": "kubernetes", "config": config, "policy": unlimited}
    other = CrossCheckedRuns(tmp_path, one.cluster, one.clock, **options)
    other.inspect(names(3, 4, 5))
    for _run in range(3):
        for _poll in range(3):
            one.clock.advance(60)
            other.inspect(names(3, 4))
            assert refusals(one.converge(names(1, 2, 3, 4))) == {name(5): "claimed"}
        assert refusals(other.converge(names(3, 4)))[name(5)] == "still_running"
        assert refusals(one.converge(names(1, 2, 3, 4))) == {name(5): "claimed"}
    other.running = names()
    state = other.open_state()
    for attempt in (0, 1):  # the second discovery has the cross-check
        state.recorder.record_discovery(Discovery.complete([Node(one) for one in names(3, 4)]), attempt)
    assert pruned(one.converge(names(1, 2, 3, 4))) == [name(5)]


def test_nodes_listed_before_a_topology_was_edited_cannot_be_pruned_for_an_hour(tmp_path: Path) -> None:
    before = Runs(tmp_path, Cluster(FIVE))
    before.converge(FIVE)
    before.clock.advance(60)
    after = Runs(tmp_path, before.cluster, before.clock, policy={"scope": ["*"], "absent_for": 0})
    four = discovered(1, 2, 3, 4).derive(is_generated=True)
    assert after.folder != before.folder
    assert refusals(after.converge(four)) == {name(5): "claimed"}
    after.clock.advance(3600)
    assert pruned(after.converge(four)) == [name(5)]


@pytest.mark.parametrize(
    ("edit", "listed", "cause", "wait"),
    [
        ({"strategy": "command", "config": {"argv": ["true"]}}, (1, 6, 7, 8), "another version", 86400),
        ({"topology": "talk"}, (1, 2, 3, 4), "renamed", 86400),
    ],
)
def test_refusal_after_an_edit_says_when_the_wait_ends_and_how_to_end_it(tmp_path: Path, edit, listed, cause, wait):
    before = RunsWithoutGuests(tmp_path / "my state", Cluster(FIVE | names(*listed)))
    before.inspect(FIVE)
    ends = format_utc(before.clock.now.wall + wait)
    before.clock.advance(60)
    policy = {"max_prune": "100%", "absent_for": 0}
    after = RunsWithoutGuests(tmp_path / "my state", before.cluster, before.clock, policy=policy, **edit)
    (refusal,) = after.converge(names(*listed))["refusal_causes"]
    assert refusal["reason"] == "claimed"
    assert cause in refusal["detail"]
    assert f"ends at {ends}" in refusal["detail"]
    if "topology" not in edit:
        after.topology = replace(after.topology, policy=replace(after.topology.policy, remove=(name(5),)))
        assert pruned(after.converge(names(*listed))) == [name(5)]
        return
    assert shlex.split(refusal["detail"].split("`")[1]) == ["rm", "-r", str(before.folder)]
    shutil.rmtree(before.folder)
    assert name(5) in pruned(after.converge(names(*listed)))


@pytest.mark.parametrize("interval", [60, 6 * 3600])
def test_overlapping_topologies_with_the_same_name_do_not_prune_each_others_nodes(tmp_path: Path, interval) -> None:
    """This happens with two inventories that each cover one region plus some shared nodes."""
    one = RunsWithoutGuests(tmp_path, Cluster(names(1, 2, 3, 4)))
    other = RunsWithoutGuests(tmp_path, one.cluster, one.clock, policy={"scope": ["*"]})
    for _run in range(3):
        assert refusals(other.converge(names(1, 2, 4))).keys() <= names(3)
        one.clock.advance(30)
        assert refusals(one.converge(names(1, 2, 3))) == {name(4): "claimed"}
        one.clock.advance(interval - 30)


def test_topologies_with_the_same_name_and_different_nodes_do_not_prune_each_others_nodes(tmp_path: Path) -> None:
    one = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy={"max_prune": "100%"})
    other = RunsWithoutGuests(tmp_path, one.cluster, one.clock, policy={"max_prune": "100%", "scope": ["*"]})
    other.inspect(names(3, 4, 5))
    assert refusals(one.converge(names(1, 2, 3))) == {name(4): "claimed", name(5): "claimed"}


def test_same_node_name_in_another_cluster_does_not_block_a_prune(tmp_path: Path) -> None:
    one = RunsWithoutGuests(tmp_path, Cluster(names(1, 2, 5)))
    other = RunsWithoutGuests(tmp_path, Cluster(names(5, 6, 7)), one.clock, topology="staging")
    other.converge(names(5, 6, 7))
    assert pruned(one.converge(names(1, 2))) == [name(5)]


@pytest.mark.parametrize(("later", "goes"), [(60, True), (3600, False)])
def test_nodes_with_the_same_names_at_other_addresses_count_as_another_cluster(tmp_path: Path, later, goes) -> None:
    """This happens with StatefulSets in production and staging. After an hour, all pods may have new addresses."""

    def listed(network: str, *numbers: int) -> Discovery:
        return Discovery.complete([Node(name(number), f"{network}.{number}") for number in numbers])

    production = RunsWithoutGuests(tmp_path, Cluster(FIVE))
    staging = RunsWithoutGuests(tmp_path, Cluster(FIVE), production.clock, topology="staging")
    staging.inspect(listed("10.2.0", 1, 2, 3, 4, 5))
    production.clock.advance(later)
    result = production.converge(listed("10.1.0", 1, 2, 3, 4))
    assert pruned(result) == ([name(5)] if goes else [])
    assert refusals(result) == ({} if goes else {name(5): "claimed"})


def with_newer_version(content: bytes) -> bytes:
    return json.dumps({**json.loads(content), "version": 2}).encode()


@pytest.mark.parametrize(
    "damage",
    [
        lambda content: content[:-30],
        lambda content: content.replace(b":", b";"),
        with_newer_version,
        lambda _content: b"",
    ],
    ids=["cut off", "damaged", "newer", "empty"],
)
def test_unreadable_state_file_of_another_topology_blocks_prunes_for_a_day(tmp_path: Path, damage) -> None:
    one = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy={"max_prune": "100%"})
    one.clock.shift_wall_clock(time.time() - one.clock.now.wall)  # match the file system's clock
    other = RunsWithoutGuests(tmp_path, one.cluster, one.clock, topology="web")
    other.inspect(names(1, 5))
    file = other.folder / "state.json"
    file.write_bytes(damage(file.read_bytes()))
    (other.folder / "state.copy.json").write_bytes(file.read_bytes())
    result = one.converge(names(1, 2, 3), check=True)
    assert refusals(result) == {name(4): "claimed", name(5): "claimed"}
    assert f"{other.folder} (option memory) is damaged" in " ".join(one.warnings)
    one.clock.advance(86400 + 60)
    assert pruned(one.converge(names(1, 2, 3))) == sorted(names(4, 5))
    assert "is damaged" not in " ".join(one.warnings)


@pytest.mark.parametrize("number", [errno.EMFILE, errno.ENOMEM, errno.EIO], ids=errno.errorcode.get)
def test_nothing_is_pruned_while_the_state_directory_cannot_be_listed(tmp_path: Path, monkeypatch, number) -> None:
    def refuse(_path: str) -> None:
        raise OSError(number, os.strerror(number))

    one = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy={"max_prune": "100%"})
    RunsWithoutGuests(tmp_path, one.cluster, one.clock, topology="web").inspect(names(1, 5))
    with monkeypatch.context() as patched:
        patched.setattr(os, "scandir", refuse)
        result = one.converge(names(1, 2, 3))
    assert refusals(result) == {name(4): "claimed", name(5): "claimed"}
    assert f"cannot be listed: {os.strerror(number)}" in " ".join(one.warnings)
    assert pruned(one.converge(names(1, 2, 3))) == [name(4)]


def test_runs_for_another_cluster_that_shares_the_state_file_do_not_advance_absence_timers(tmp_path: Path) -> None:
    one = RunsWithoutGuests(tmp_path, Cluster(names(1, 2, 3)), policy=TEN_MINUTES)
    other = RunsWithoutGuests(tmp_path, Cluster(names(7, 8, 9)), one.clock, policy=TEN_MINUTES)
    assert one.folder == other.folder
    one.inspect(names(1, 2, 3))
    for _poll in range(9):
        one.clock.advance(300)
        other.inspect(names(7, 8, 9))
    assert refusals(one.converge(names(1, 2))) == {name(3): "not_yet"}


def test_protected_member_is_not_pruned_and_the_cluster_counts_as_converged(tmp_path: Path) -> None:
    runs = Runs(tmp_path, Cluster(FIVE), policy={"protect": ["*.5"]})
    result = runs.converge(names(1, 2, 3, 4))
    assert (pruned(result), result["converged"]) == ([], True)


@pytest.mark.parametrize(("listed", "removed"), [(5, []), (4, [name(5)])])
def test_partial_discovery_restarts_the_delay_of_the_members_that_it_lists(tmp_path, listed, removed) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy={"absent_for": 300})
    for _poll in range(3):
        runs.converge(names(1, 2, 3, 4))
        runs.clock.advance(100)
    runs.converge(Discovery.partial([Node(name(listed))], ["another source has failed"]))
    assert pruned(runs.converge(names(1, 2, 3, 4))) == removed
