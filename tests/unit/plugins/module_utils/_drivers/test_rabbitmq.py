# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is made of the answers of RabbitMQ's nodes, without any node."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Any, cast

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.beam.members import BeamMembers
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.beam.table_systems import RABBITMQ
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.changes import Changes
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.cluster_queries import (
    at_risk_in,
    replica_status_in,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.leaving import forget_problem
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.replicas import remove_replicas_problem
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.replies import (
    KHEPRI,
    RabbitView,
    ReplicaStatus,
    view_in,
    with_own,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.table_builder import (
    Departing,
    Views,
    emptied,
    main_of,
    table_of,
    with_losses,
    without_links,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.terms import Atom
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import TableReport
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import READY, TERMINATING, Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Failed
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import PRUNE, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.plan import plan
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.holds_data import DataTableRules

A, B, C, D = (f"rabbit@{letter}" for letter in "abcd")
STATE: tuple[Any, ...] = ([*b"3.10.8"], "mnesia", [Atom(A), Atom(B)], [Atom(A)], [], [], Atom("false"))
REPORT = TableReport(RABBITMQ)


def clustered(*names: str, **details: Any) -> dict[str, RabbitView]:
    everyone = frozenset(names)
    return {name: RabbitView(name, everyone - {name}, table=REPORT, version="4.0.5", **details) for name in names}


def planned(
    views: Views, *desired: str, partial: bool = False, stopping: str = "", lacking: frozenset[str] = frozenset()
) -> dict[str, str]:
    """Node -> what the plan has for it: the kind of an action, or why it is refused."""
    main = main_of(views)
    assert main
    views = with_losses(views, main, {})
    table = table_of(views, views[main.observer], frozenset(desired), {}, ReplicaStatus(lacking))
    nodes = [Node(name, state=TERMINATING if name == stopping else READY) for name in desired]
    discovery = Discovery.partial(nodes, ["a page is missing"]) if partial else Discovery.complete(nodes)
    todo = plan(
        discovery, Observation(views, member_table=table), Policy(scope=("*",)), DataTableRules(reversible=False)
    )
    return {action.node: action.reason if action.refused else action.kind for action in todo.actions}


def test_the_largest_cluster_counts_and_then_who_has_data() -> None:
    assert main_of({**clustered(A), **clustered(B, C)}).observer == B
    assert main_of({**clustered(A), **clustered(B, data=frozenset({"queue orders"}))}).observer == B
    assert main_of({}) is None


def test_fresh_nodes_join_only_once_all_of_them_answer() -> None:
    fresh = {**clustered(A), **clustered(B)}
    assert planned(fresh, A, B) == {B: "connect"}
    assert planned(fresh, A, B, C) == {B: "unseen", C: "no_answer"}
    assert planned(fresh, A, B, C, stopping=C) == {B: "unseen", C: "keep"}
    assert planned(fresh, A, B, partial=True) == {B: "partial"}
    assert planned({**clustered(A, B), **clustered(C)}, A, B, C, D) == {C: "connect", D: "no_answer"}


def test_a_member_without_copies_is_joined_once_more() -> None:
    views = clustered(A, B, C)
    assert planned(views, A, B, C, lacking=frozenset({C, D})) == {C: "connect"}
    views[B] = replace(views[B], peers=frozenset({A}))
    assert planned(views, A, B, C, lacking=frozenset({C}))[C] == "no_quorum"


def test_a_change_is_not_made_once_the_member_that_was_to_make_it_is_gone() -> None:
    changes = Changes(cast(BeamMembers, None), grow=False, may_lose=lambda _queue: False)
    outcome = asyncio.run(changes.make(Action(PRUNE, C, "not_desired", A), clustered(B, C)))
    assert outcome == Failed(f"{A} or {C} gives no answer any more")


def test_who_has_another_series_or_data_does_not_join() -> None:
    older = {C: replace(clustered(C)[C], version="4.1.0")}
    assert planned({**clustered(A, B), **older}, A, B, C) == {C: "other_version"}
    assert planned({**clustered(A, B), **clustered(C, data=frozenset({"queue orders"}))}, A, B, C) == {C: "data"}


def test_what_the_cluster_has_too_is_not_lost() -> None:
    declared = {"virtual host shop": 0, "policy limits in shop": 17}
    views = {**clustered(A, B), **clustered(C, declared=declared)}
    assert with_losses(views, views[A], {})[C].holds == declared.keys()
    assert not with_losses(views, views[A], declared)[C].holds
    changed = {**declared, "policy limits in shop": 18}
    (lost,) = with_losses(views, views[A], changed)[C].holds
    assert lost == "policy limits in shop (another one than the cluster has)"


@pytest.mark.parametrize(
    ("change", "doubt"),
    [
        ({"table": TableReport(RABBITMQ, frozenset({C}))}, "reports that it is parted from"),
        ({"table": TableReport(RABBITMQ, None)}, "did not say in time"),
        ({"peers": frozenset({A})}, "list different members"),
        ({"store": KHEPRI}, "keeps its members in khepri"),
    ],
    ids=["parted", "silent monitor", "other list", "other store"],
)
def test_nothing_is_changed_while_members_differ(change: dict[str, Any], doubt: str) -> None:
    views = clustered(A, B, C)
    views[B] = replace(views[B], **change)
    table = table_of(views, views[A], frozenset({A, B, C}), {})
    assert doubt in table.blocker
    assert planned({**views, **clustered(D)}, A, B, C, D)[D] in ("no_quorum", "partitioned")


def test_a_member_that_was_emptied_is_none() -> None:
    views: Views = {**clustered(A, B, C), **clustered(C)}
    main = main_of(views)
    assert main
    assert emptied(views, main) == {C}
    views = without_links(views, frozenset({C}))
    assert planned(views, A, B, C) == {C: "connect"}
    lost = table_of(views, views[A], frozenset({A, B, C}), {C: Departing("it answers", ("queue://orders",))})
    assert (lost.by_name[C].state, lost.by_name[C].sole_replicas) == ("silent", ("queue://orders",))


def test_alarms_and_other_releases_are_told() -> None:
    views = clustered(A, B)
    assert not table_of(views, views[A], frozenset({A, B}), {}).note
    views[B] = replace(views[B], version="4.0.6", alarms=frozenset({"disk"}))
    note = table_of(views, views[A], frozenset({A, B}), {}, ReplicaStatus(frozenset(), 2, ("shop/orders",))).note
    assert note == (
        "RabbitMQ takes no messages, since a member has too little disk; shop/orders and 1 more cannot work: most "
        "copies are not running; the members have different releases: 4.0.5, 4.0.6"
    )


def test_answers_are_read_or_refused() -> None:
    view = view_in(A, STATE)
    assert (view.peers, view.down, view.version, view.series) == ({B}, {B}, "3.10.8", "3.10")
    for answer in ("stopped", None, STATE[:-1], (*STATE[:-2], ["x"], STATE[-1]), (7, *STATE[1:])):
        with pytest.raises(UnreachableError):
            view_in(A, answer)
    own = with_own(view, ([(b"queue", b"orders")], [(b"user", b"ann", 7)]))
    assert (own.data, own.declared) == ({"queue orders"}, {"user ann": 7})
    for answer in ("joined", None, ([], [], []), ([b"orders"], []), ([], [(b"user", b"ann", b"7")])):
        with pytest.raises(UnreachableError):
            with_own(view, answer)
    with pytest.raises(UnreachableError):
        at_risk_in([(b"queue", b"/")])
    replicas = replica_status_in(([Atom(A)], 2, [(b"/", b"orders")], [(Atom(B), 7, 1)]))
    assert replicas == ReplicaStatus(frozenset({A}), 2, ("//orders",))
    assert replicas.held == {B: {"queues": 7, "streams": 1}}
    malformed = (([], b"0", [], []), ([], 1, [b"orders"], []), (["x"], 0, [], []), ([], 0, [], [(Atom(A), b"7", 1)]))
    for answer in (None, ([], 0), *malformed):
        with pytest.raises(UnreachableError):
            replica_status_in(answer)


def test_who_is_no_member_any_more_was_forgotten() -> None:
    assert forget_problem(("error", ("not_a_cluster_node", b"..."))) is None
    assert forget_problem("runs") == "nothing was done: by now it runs"
    assert forget_problem(("error", ("failed_to_remove_node", A, "rabbit_still_running"))) == (
        f"RabbitMQ refuses it: error failed_to_remove_node {A} rabbit_still_running"
    )
    assert forget_problem(("clients", 2)) == "nothing was done: 2 of its clients could not be disconnected"
    behind = ("behind", [(b"stream", b"shop", b"log")])
    assert forget_problem(behind) == "the other members do not have all of stream:shop/log yet"


def test_a_node_waits_until_the_copies_that_it_lost_are_taken_off() -> None:
    assert remove_replicas_problem("ok") is None
    assert remove_replicas_problem(("copies_left", 2)) == "2 quorum queues do not give up the copy that it lost now"
    assert "has no leader now" in str(remove_replicas_problem("no_leader"))
    assert remove_replicas_problem("not_alone") == "nothing was done: by now it lists other members"
    assert remove_replicas_problem("aborted") == "nothing was done: another run is changing this cluster"
