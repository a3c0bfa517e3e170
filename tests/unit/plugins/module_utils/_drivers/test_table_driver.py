# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What every table driver gets from its base, on a simulated system and a virtual clock."""

import asyncio
from collections.abc import Sequence

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.tables.member_lists import (
    Member,
    MemberReport,
    choose_trusted_report,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.tables.table_driver import (
    MembershipChange,
    RetryableRefusal,
    TableDriver,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import ClusterError, UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import DEAD, RUNS, SILENT
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import (
    Done,
    Failed,
    Outcome,
    Pending,
    Unknown,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Operation, Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules

from tests.harness.simulation import virtual_time

TIMEOUT = 100
FIVE = tuple(Member(str(number), f"m{number}", clients=(f"10.0.0.{number}:7000",)) for number in range(1, 6))
NODES = [Node(f"n{number}", f"10.0.0.{number}", port=7000) for number in range(1, 6)]
FORWARDED = [node._replace(address=f"192.0.2.{number}") for number, node in enumerate(NODES, start=1)]
REMOVAL = Action(PRUNE, "m5", Reason.NOT_DESIRED, "n1", operation=Operation.REMOVE)


class Simulated(TableDriver[MemberReport]):
    """Five members without a cluster id. The last digit of an address is the id of the node there."""

    system = "simulated"

    def __init__(self, frozen: str = "", errors: Sequence[str] = (), stale: str = "", cut_off: str = "") -> None:
        super().__init__(VotingRules(reversible=False), TIMEOUT)
        self.frozen, self.errors, self.stale, self.cut_off = frozen, list(errors), stale, cut_off
        self.members = FIVE
        self.steps: list[MembershipChange] = []

    async def read_member(self, node: Node) -> MemberReport:
        number = str(node.address)[-1]
        if number in self.frozen:
            await asyncio.sleep(TIMEOUT)
            raise UnreachableError("timed out", silent=True)
        if number not in "12345":
            return MemberReport(number, (Member(number),), blank=number == "6")
        members = FIVE if number in self.stale + self.cut_off else self.members
        connected = set("12345") - set(self.frozen)
        return MemberReport(number, members, number not in self.cut_off, leader="1", connected=connected)

    async def apply_change(self, step: MembershipChange) -> Outcome:
        self.steps.append(step)
        if self.errors:
            raise ClusterError(self.errors.pop(0))
        self.members = tuple(member for member in self.members if member != step.member)
        return Done()

    def classify_change_error(self, error: Exception) -> Failed | RetryableRefusal | Unknown:
        return {"busy": RetryableRefusal("busy"), "denied": Failed("denied"), "lost": Unknown("lost")}[str(error)]


def observed(driver: Simulated, desired: Sequence[Node]) -> tuple[Observation, int]:
    """Return an observation, and the number of timeouts for which it waited."""

    async def observe() -> tuple[Observation, int]:
        now = asyncio.get_running_loop().time
        start = now()
        return await driver.observe(desired, lambda _name: True), round((now() - start) / TIMEOUT)

    return virtual_time.run(observe())


def performed(driver: Simulated, action: Action = REMOVAL) -> Outcome:
    outcomes: dict[Action, Outcome] = {}
    observed(driver, NODES[:4])
    virtual_time.run(driver.perform((action,), NODES[:4], outcomes.__setitem__))
    return outcomes[action]


@pytest.mark.parametrize(
    ("desired", "frozen"),
    [(NODES, "5"), (NODES[:4], "5"), (FORWARDED, "5"), (NODES[:4], "45")],
    ids=["listed", "unlisted", "listed at another address", "one listed and one unlisted"],
)
def test_frozen_members_delay_the_run_by_only_one_timeout(desired: list[Node], frozen: str) -> None:
    driver = Simulated(frozen)
    (first, waits), (second, more_waits) = observed(driver, desired), observed(driver, desired)
    assert (waits, more_waits) == (1, 0)
    assert first == second
    assert {entry.id for entry in first.member_table.entries if entry.state == DEAD} == set(frozen)


def test_member_that_unfreezes_is_not_marked_dead_and_is_queried_by_the_next_run() -> None:
    driver = Simulated("5")
    observed(driver, NODES[:4])
    driver.frozen = ""
    assert observed(driver, NODES[:4])[0].member_table.by_name["m5"].state == SILENT
    driver.start_run()
    assert observed(driver, NODES[:4])[0].member_table.by_name["m5"].state == RUNS


def test_node_may_join_only_if_it_belongs_to_no_other_cluster() -> None:
    more = [Node("blank", "10.0.0.6"), Node("foreign", "10.0.0.7")]
    seen, _waits = observed(Simulated(), [*NODES, *more])
    assert seen.member_table.missing == {"blank"}
    assert seen.member_table.foreign_nodes.keys() == seen.unreachable.keys() == {"foreign"}


def test_members_without_cluster_ids_are_in_different_clusters_if_their_member_lists_are_disjoint() -> None:
    one, other = MemberReport("1", FIVE[:2]), MemberReport("3", FIVE[2:4], proven=True)
    assert choose_trusted_report([one, other]) is None
    assert choose_trusted_report([MemberReport("1", (*FIVE[:2], FIVE[4])), other]).id == "1"


@pytest.mark.parametrize(
    ("errors", "outcome", "calls"),
    [
        ([], Done(), 1),
        (["busy", "busy"], Done(), 3),
        (["denied"], Failed("denied"), 1),
        (["busy", "lost"], Unknown("lost"), 2),
    ],
)
def test_only_temporarily_refused_member_changes_are_retried(errors: list[str], outcome: Outcome, calls: int) -> None:
    driver = Simulated(errors=errors)
    assert performed(driver) == outcome
    assert [(step.via, step.member) for step in driver.steps] == [(NODES[0], FIVE[4])] * calls


def test_change_fails_if_every_retry_is_refused() -> None:
    assert performed(Simulated(errors=["busy"] * 1000)) == Failed("busy")


def test_removal_is_done_only_when_no_member_that_has_quorum_still_lists_the_node() -> None:
    assert performed(Simulated(stale="3")) == Unknown("some members still list the removed node")
    assert performed(Simulated(cut_off="3")) == Done()


@pytest.mark.parametrize(
    ("action", "outcome"),
    [
        (REMOVAL._replace(observer="gone"), Failed),
        (REMOVAL._replace(node="gone"), Pending),
        (Action(CONNECT, "n2", Reason.MISSING, "n1", operation=Operation.ADD_LEARNER), Pending),
    ],
    ids=["observer is gone", "member is gone", "already added"],
)
def test_planned_change_is_not_applied_if_the_member_list_has_made_it_obsolete(action: Action, outcome: type) -> None:
    driver = Simulated()
    assert isinstance(performed(driver, action), outcome)
    assert not driver.steps
