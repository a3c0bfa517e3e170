# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Link drivers on nodes that keep their own member table, where links do not determine membership."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.table_systems import (
    MNESIA,
    RABBITMQ,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    EmbeddedDatabase,
    EmbeddedDatabaseReport,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import NOT_READY, Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.other_membership import compare_member_lists
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.job import Draft
from ansible_collections.selfheal.cluster.plugins.module_utils._results.diagram import draw_mesh_diagram
from ansible_collections.selfheal.cluster.plugins.module_utils._results.islands import find_islands
from ansible_collections.selfheal.cluster.plugins.module_utils._results.nodes import build_records

from tests.harness.planner import plan

from .plans import (
    AT_ONCE,
    EXCLUSIVE,
    PAIRWISE,
    TRANSITIVE,
    discovered,
    lettered,
    listing,
    mesh,
    name,
    names,
)
from .test_gates import refused

ALL_RULES = [EXCLUSIVE, TRANSITIVE, PAIRWISE]
RABBIT = EmbeddedDatabaseReport(RABBITMQ)
SHARED = EmbeddedDatabaseReport(MNESIA)


def with_tables(observation: Observation, tables: dict[int, EmbeddedDatabaseReport]) -> Observation:
    changed = {name(n): replace(observation.views[name(n)], table=table) for n, table in tables.items()}
    return replace(observation, views={**observation.views, **changed})


@pytest.mark.parametrize("table", [RABBIT, SHARED])
@pytest.mark.parametrize("rules", ALL_RULES)
@pytest.mark.parametrize("owner", [1, 3], ids=["desired member", "undesired member"])
def test_no_member_is_disconnected_if_any_member_runs_rabbitmq_or_mnesia(table, rules, owner) -> None:
    """One member's report applies to the whole mesh, even with ``policy.fence``."""
    observation = with_tables(mesh((1, 2, 3), synced=True), {owner: table})
    for policy in (AT_ONCE, replace(AT_ONCE, fence=True)):
        planned = plan(discovered(1, 2), observation, policy, replace(rules, leaves_itself=policy.fence))
        assert refused(planned) == [("prune", name(3), "other_membership")]
        assert not planned.prunes
        assert not planned.converged


def test_unresponsive_undesired_member_is_not_disconnected_from_a_rabbitmq_cluster() -> None:
    observation = with_tables(mesh((1, 2, 3)), {1: RABBIT})
    views = {key: view for key, view in observation.views.items() if key != name(3)}
    silent = Observation(views, {name(3): Unreachable("said nothing", silent=True)})
    for rules in ALL_RULES:
        assert refused(plan(discovered(1, 2), silent, AT_ONCE, rules)) == [("prune", name(3), "other_membership")]


@pytest.mark.parametrize("rules", ALL_RULES)
def test_rabbitmq_nodes_are_not_connected_with_plain_erlang_links(rules) -> None:
    """This covers separate islands and a node that only the members can reach."""
    apart = with_tables(mesh((1,), (2,), (3,), synced=True), {2: RABBIT})
    planned = plan(discovered(1, 2, 3, 4), apart, AT_ONCE, rules)
    assert not planned.connects
    assert {(kind, reason) for kind, _node, reason in refused(planned)} == {("connect", "other_membership")}
    assert len({action.node for action in planned.refusals}) == len(planned.refusals) >= 2
    assert len(find_islands(apart, planned)) == 3


def test_nodes_that_share_mnesia_may_be_connected_but_not_made_to_leave_and_rejoin() -> None:
    apart = with_tables(mesh((1, 2), (3,), synced=True), {1: SHARED})
    planned = plan(discovered(1, 2, 3), apart, AT_ONCE, EXCLUSIVE)
    assert [(action.observer, action.node, action.rejoin) for action in planned.connects] == [(name(1), name(3), False)]
    lacking = {
        **mesh((1, 2, 3), synced=True).views,
        name(1): View(name(1), names(3), names(3), table=SHARED),
        name(2): View(name(2), names(3), names(3), table=SHARED),
    }
    planned = plan(discovered(1, 2, 3), Observation(lacking), AT_ONCE, EXCLUSIVE)
    assert refused(planned) == [("connect", name(2), "other_membership")]
    assert not planned.connects
    # The run still waits, because the mesh may be about to complete itself.
    assert not Draft(None, None, False, (), plan=planned).has_settled


def test_fully_connected_nodes_are_not_converged_if_rabbitmq_manages_their_membership() -> None:
    planned = plan(discovered(1, 2), with_tables(mesh((1, 2)), {2: RABBIT}), AT_ONCE, TRANSITIVE)
    assert not planned.actions
    assert not planned.converged
    (reason,) = (one.cause for one in planned.blockers)
    assert f"RabbitMQ keeps its own member table on {name(2)}" in reason
    # mesh_only would partition a RabbitMQ cluster, so it must not be advised there.
    assert "mesh_only" not in reason


def schema(members, running=None, **fields):
    """Return the report of a running Mnesia. The nodes' names are letters."""
    side, is_local = frozenset(running or members), len(members) == 1
    fields = {"is_ignored": is_local, "is_local": is_local, "members": frozenset(members), **fields}
    return {"table": EmbeddedDatabaseReport(MNESIA, side=side, apart=frozenset(members) - side, **fields)}


@pytest.mark.parametrize(
    ("views", "fault"),
    [
        pytest.param({one: schema("abc") for one in "abc"}, "", id="one schema"),
        pytest.param({one: schema(one) for one in "abc"}, "", id="only local schemas"),
        pytest.param({one: schema("ab") for one in "ab"}, "", id="a node without Mnesia"),
        pytest.param({"a": schema("a"), "b": schema("bc"), "c": schema("bc")}, "on b lacks a,", id="its own schema"),
        pytest.param({"a": schema("abc", "a"), "c": schema("abc", "c")}, "has b, where Mnesia is not", id="stopped"),
        pytest.param({one: schema("abc", "ab", is_ignored=True) for one in "ab"}, "", id="stopped, with mesh_only"),
        pytest.param(
            {"a": schema("abc", "ab"), "b": schema("abc", "ab"), "c": schema("c")},
            "has c, where Mnesia runs by itself",
            id="a lost disk",
        ),
        pytest.param({one: schema("abcd", "abc") for one in "abc"}, "has d, which the source", id="an unlisted node"),
        pytest.param(
            {"a": schema("abc"), "b": schema("ab"), "c": schema("abc")}, "differs from that on b.", id="a late list"
        ),
    ],
)
def test_nodes_of_a_shared_mnesia_schema_are_compared_with_the_source(views, fault) -> None:
    planned = plan(listing("abc"), lettered("abc", **views), AT_ONCE, PAIRWISE)
    found = [one.cause for one in planned.blockers if "partitioned" not in one.cause]
    assert [fault in one for one in found] == [True] * bool(fault)


def test_advice_for_an_unlisted_member_depends_on_whether_it_runs_and_what_it_holds() -> None:
    def advice(links, on_a=(), on_b=()):
        a, b = (schema("abcde", "ab", sole_copies=one and frozenset(one)) for one in (on_a, on_b))
        seen = lettered(links, a=a, b=b)
        found = compare_member_lists(
            listing("ab"), replace(seen, views={one: seen.views[one] for one in "ab"}), lambda _name: False
        )
        return [tuple(one.partition(" has ")[2].split(", which the source does not list: ")) for one in found]

    running, empty, holder = advice("abc", on_b={("c", "mail"), ("e", "orders")})
    assert running == ("c", MNESIA.to_leave)
    assert (empty[0], "only copy. If" in empty[1], empty[1].endswith("Node <- ['d']]")) == ("d", True, True)
    assert (holder[0], "only copy of orders. Start" in holder[1], holder[1].endswith("Node <- ['e']]")) == (
        "e",
        True,
        True,
    )
    ((_names, for_all),) = advice("ab")
    assert for_all.endswith("Node <- ['c', 'd', 'e']]")
    assert [text for _names, text in advice("ab", on_a=None)] == [MNESIA.to_leave]


def test_no_removal_is_advised_for_a_member_that_a_table_needs_for_its_majority() -> None:
    a = schema("acd", "a", sole_copies=frozenset({("c", "t")}), without_majority=frozenset({("c", "t")}))
    needed, other = compare_member_lists(listing("a"), lettered("a", a=a), lambda _name: False)
    assert ("has c, which" in needed, "while t lacks its majority" in needed, other[-7:]) == (True, True, " ['d']]")


def test_member_lists_are_compared_only_for_ready_listed_nodes() -> None:
    seen = lettered("abc", a=schema("ab"), b=schema("ab"), c=schema("c"))
    starting = Discovery.complete([Node("a"), Node("b"), Node("c", state=NOT_READY)])
    assert list(compare_member_lists(starting, seen, lambda _name: False)) == []
    seen = lettered("abc", a=schema("a"), b=schema("bc"), c=schema("bc"))
    assert list(compare_member_lists(listing("a"), seen, lambda _name: False)) == []


def test_member_is_not_called_unlisted_if_it_is_protected_or_the_discovery_is_partial() -> None:
    seen = lettered("ab", a=schema("abc", "ab"), b=schema("abc", "ab"))
    assert list(compare_member_lists(listing("ab"), seen, "c".__eq__)) == []
    assert list(compare_member_lists(listing("ab").derive(problems=["a timeout"]), seen, lambda _name: False)) == []


@pytest.mark.parametrize("option", ["connect", "disconnect", "list_nodes"])
def test_custom_function_permits_only_its_own_operation_on_rabbitmq_nodes(option) -> None:
    rules = replace(TRANSITIVE, by_link=TRANSITIVE.by_link - {option})
    apart = with_tables(mesh((1, 9), (2,)), {1: RABBIT, 2: RABBIT})
    planned = plan(discovered(1, 2), apart, AT_ONCE, rules)
    assert bool(planned.connects) == (option == "connect")
    assert bool(planned.prunes) == (option == "disconnect")
    assert bool(planned.blockers) == (option != "list_nodes")


def test_partitions_are_reported_for_each_member() -> None:
    tables = {
        1: EmbeddedDatabaseReport(RABBITMQ, names(2)),
        2: EmbeddedDatabaseReport(RABBITMQ, None),
        3: RABBIT,
        4: SHARED,
    }
    observation = with_tables(mesh((1, 2, 3, 4)), tables)
    planned = plan(discovered(1, 2, 3, 4), observation, AT_ONCE, TRANSITIVE)
    first, *partitions = (one.cause for one in planned.blockers)
    assert f"RabbitMQ keeps its own member table on {name(1)}, {name(2)}, {name(3)};" in first
    assert partitions == [
        f"RabbitMQ on {name(1)} reports that it is partitioned from {name(2)}: {RABBITMQ.to_heal}",
        f"RabbitMQ on {name(2)} did not report in time whether it is partitioned",
    ]
    assert "rabbitmqctl stop_app" in partitions[0]
    lines = draw_mesh_diagram("queue", build_records(discovered(1, 2, 3, 4), observation, None), observation)
    assert [line.split("  ")[-1] for line in lines if "@" in line] == [
        f"RabbitMQ, partitioned from {name(2)}",
        "RabbitMQ",
        "RabbitMQ",
        "Mnesia",
    ]


def test_mesh_without_rabbitmq_or_mnesia_is_pruned_normally() -> None:
    planned = plan(discovered(1, 2), mesh((1, 2, 9), synced=True), AT_ONCE, EXCLUSIVE)
    assert planned.prunes
    assert not planned.blockers


DATABASE = EmbeddedDatabase("the database", False, "to leave", "to connect", "to configure", "to heal")


def test_database_refuses_only_connects_and_leaves_other_decisions() -> None:
    seen = lettered("a b c", a={"table": EmbeddedDatabaseReport(DATABASE)}, c={"stopping": True})
    reasons = [action.reason for action in plan(listing("abc"), seen, AT_ONCE, PAIRWISE).actions]
    assert reasons == ["terminating", "other_membership"]


def test_database_whose_nodes_run_apart_is_reported_as_partitioned() -> None:
    views = {
        node: {"table": EmbeddedDatabaseReport(DATABASE, side=frozenset(node), apart=frozenset(other))}
        for node, other in ("ab", "ba")
    }
    found = plan(listing("ab"), lettered("ab", **views), AT_ONCE, PAIRWISE)
    assert [one.cause for one in found.blockers] == ["the database is partitioned into (a) and (b): to heal"]
