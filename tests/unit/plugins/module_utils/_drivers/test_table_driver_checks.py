# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When a table driver trusts an observation, and when it reports a change as done."""

import asyncio
from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.tables.member_lists import Member
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import DEAD, RUNS
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import TERMINATING, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Pending, Unknown
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Operation, Reason

from tests.harness.simulation import virtual_time

from .test_table_driver import FIVE, NODES, REMOVAL, TIMEOUT, Simulated, observed

BLANK = Node("n6", "10.0.0.6", port=7000)
ADDITION = Action(CONNECT, "n6", Reason.MISSING, "n1", operation=Operation.ADD_LEARNER)
SIX = {"members": (*FIVE, Member("6", "m6"))}
STALE, NO_LIST = {"members": FIVE}, {"members": ()}
REFUSED = UnreachableError("connection refused")
REFUSED.refused = True
STILL_LISTED = Unknown("some members still list the removed node")
NOT_LISTED = Unknown("some members do not list the node yet")
STARTED = Pending("it has started", is_change=True)


class Scripted(Simulated):
    """A cluster whose reports differ from the usual ones: the fields to replace, for the members with certain ids."""

    def __init__(self, before=(), after=(), outcomes=()):
        super().__init__()
        self.differences, self._after, self._outcomes = dict(before), after, list(outcomes)

    async def read_member(self, node):
        report = await super().read_member(node)
        fields = next((fields for ids, fields in self.differences.items() if report.id in ids), {})
        if isinstance(fields, Exception):
            raise fields
        return replace(report, **fields)

    async def complete_snapshot(self, snapshot):
        self.snapshot = snapshot
        return snapshot

    async def apply_change(self, step):
        done = await super().apply_change(step)
        self.differences.update(self._after)
        return self._outcomes.pop(0) if self._outcomes else done


def perform(driver, action):
    outcomes, desired = [], [*NODES[:4], BLANK]
    observed(driver, desired)
    virtual_time.run(driver.perform((action,), desired, lambda _action, outcome: outcomes.append(outcome)))
    return outcomes


def seconds_to_observe(driver):
    async def observe():
        await driver.observe(NODES, lambda _name: True)
        return asyncio.get_running_loop().time()

    return virtual_time.run(observe())


@pytest.mark.parametrize(
    ("before", "after", "outcome"),
    [
        pytest.param({}, {"1234": REFUSED}, STILL_LISTED, id="no member responds"),
        pytest.param({}, {"1234": NO_LIST}, STILL_LISTED, id="no member has a list"),
        pytest.param({"5": REFUSED}, {"3": STALE}, STILL_LISTED, id="the removed member is down"),
        pytest.param(
            {"1": {"members": FIVE[::2], "proven": False}},
            {"1": {"members": FIVE[:3:2]}, "4": STALE},
            Done(),
            id="the called member has dropped a stale member",
        ),
        pytest.param({}, {"4": REFUSED}, Done(), id="one member stops"),
        pytest.param({}, {"5": STALE}, Done(), id="the removed member keeps its list"),
        pytest.param({"4": {"members": FIVE[3:]}}, {}, Done(), id="a member has left with the removed one"),
    ],
)
def test_removal_is_done_only_if_the_remaining_members_confirm_it(before, after, outcome):
    assert perform(Scripted(before, after), REMOVAL) == [outcome]


@pytest.mark.parametrize("claimed", [Done(), STARTED])
def test_addition_is_unknown_until_every_member_lists_the_node(claimed):
    assert perform(Scripted(after={"1234": SIX}, outcomes=[claimed]), ADDITION) == [NOT_LISTED]
    assert perform(Scripted(after={"12345": SIX}, outcomes=[claimed]), ADDITION) == [claimed]


@pytest.mark.parametrize(("action", "outcome"), [(ADDITION, Pending("it must catch up")), (REMOVAL, STARTED)])
def test_step_that_need_not_show_in_the_lists_yet_stays_pending(action, outcome):
    assert perform(Scripted(after={"12345": STALE}, outcomes=[outcome]), action) == [outcome]


def test_long_change_is_continued_until_its_last_part():
    part = Pending("one slot has moved", is_partial=True)
    assert perform(Scripted(outcomes=[part, part]), REMOVAL) == [part, part, Done()]


@pytest.mark.parametrize(("action", "address"), [(ADDITION, "10.0.0.6"), (REMOVAL, "10.0.0.5")])
def test_change_gets_the_address_at_which_the_node_responds_or_is_listed(action, address):
    driver = Scripted({"6": REFUSED})
    assert (perform(driver, action), driver.steps[0].node.address) == ([Done()], address)


@pytest.mark.parametrize(
    ("differences", "waits"),
    [
        pytest.param({}, False, id="healthy"),
        pytest.param({"123": {"leader": None}, "45": REFUSED}, True, id="a quorum without a leader"),
        pytest.param({"12": {"leader": None}, "345": REFUSED}, False, id="no quorum"),
        pytest.param({"12345": REFUSED}, False, id="no member responds"),
    ],
)
def test_observation_waits_only_for_an_election_that_can_succeed(differences, waits):
    assert seconds_to_observe(Scripted(differences)) == (8.5 if waits else 0)


def test_member_that_its_peers_cannot_reach_is_observed_once_more():
    class CutOff(Simulated):
        def annotate_member_table(self, table, snapshot):
            return replace(table, entries=(table.entries[0]._replace(peer_problem="cut off"), *table.entries[1:]))

    driver = CutOff()
    assert [seconds_to_observe(driver), seconds_to_observe(driver)] == [0.5, 0]


def test_only_a_member_that_timed_out_is_skipped_for_the_rest_of_the_run():
    async def observe_late():
        await asyncio.sleep(TIMEOUT)
        return await driver.observe(NODES, lambda _name: True)

    driver = Scripted({"4": REFUSED})
    driver.frozen = "5"
    assert virtual_time.run(observe_late()).unreachable.keys() == {"n4", "n5"}
    assert [node.name for node in NODES if driver.has_timed_out(node)] == ["n5"]


def test_cancelled_observation_leaves_no_query_running():
    async def cancel():
        with pytest.raises(TimeoutError):
            async with asyncio.timeout(1):
                await Simulated("5").observe(NODES, lambda _name: True)
        return len(asyncio.all_tasks()), asyncio.get_running_loop().time()

    assert virtual_time.run(cancel()) == (1, 1)


def test_empty_source_gives_no_member_table():
    assert observed(Simulated(), [])[0].member_table is None


@pytest.mark.parametrize(
    "other", [{"id": "4", "proven": False}, {"cluster": "another"}], ids=["another member", "another cluster"]
)
def test_other_server_at_the_address_of_a_member_does_not_count_as_that_member(other):
    table = observed(Scripted({"5": other}), NODES[:4])[0].member_table
    assert {entry.id for entry in table.entries if entry.state == RUNS} == set("1234")


def test_terminating_node_is_not_to_be_added():
    assert not observed(Simulated(), [*NODES, BLANK._replace(state=TERMINATING)])[0].member_table.missing


def test_foreign_node_with_the_id_of_a_member_does_not_hide_that_member():
    driver = Scripted({"7": {"id": "5", "cluster": "another"}})
    table = observed(driver, [*NODES[:4], Node("foreign", "10.0.0.7")])[0].member_table
    assert (table.by_name["m5"].state, driver.last_responding_endpoint("foreign")) == (RUNS, None)


@pytest.mark.parametrize(("desired", "name"), [(NODES, "n5"), (NODES[:4], "m5")])
def test_dead_member_is_matched_to_the_listed_node_at_its_address(desired, name):
    driver = Scripted({"4": {"connected": None}})
    driver.frozen = "5"
    assert observed(driver, desired)[0].member_table.by_name[name].state == DEAD
    assert "10.0.0.5" in driver.snapshot.addresses


def test_responding_node_is_not_taken_for_a_dead_member_on_its_host():
    driver = Simulated("5")
    driver.members = (*FIVE[:4], Member("5", "m5", peers=("10.0.0.4:7001",), clients=("10.0.0.5:7000",)))
    assert observed(driver, NODES[:4])[0].member_table.by_name["m5"].may_be is None


@pytest.mark.parametrize("fields", [{"started": False}, {"clients": ("",)}])
def test_member_is_not_queried_unless_it_has_started_and_has_an_address(fields):
    driver = Simulated("5")
    driver.members = (*FIVE[:4], FIVE[4]._replace(**fields))
    assert observed(driver, NODES[:4])[1] == 0


def test_driver_learns_which_nodes_refuse_the_connection_and_which_hang():
    driver = Scripted({"4": REFUSED, "5": UnreachableError("no reply", code=Code.UNRESPONSIVE)})
    observed(driver, NODES)
    assert (list(driver.snapshot.refusing), list(driver.snapshot.unresponsive)) == (["n4"], ["n5"])


def test_two_clusters_of_the_same_size_give_no_member_table():
    seen, _waits = observed(Scripted({"2": {"cluster": "another"}}), NODES[:2])
    assert (seen.member_table, seen.unreachable["n1"].code) == (None, Code.FOREIGN_NODE)


def test_member_that_is_listed_twice_is_not_added_again():
    seen, _waits = observed(Simulated(), [*NODES, Node("twin", "192.0.2.1")])
    assert (seen.member_table.missing, seen.unreachable["twin"].answers_as) == (set(), "n1")
