# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The gate of the driver ``external`` for systems without a majority of equal votes, against scripted replies."""

import json

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external import program, protocol
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.check import check_program
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.driver import ExternalDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._io.process import FinishedCommand
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.poll import ClusterReader
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.run import MaintenanceRun
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    info_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.members import member_rows
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.words import describe_quorum

from tests.harness.simulation import virtual_time
from tests.harness.simulation.external import ABSENT, SCHEMAS, Cluster, entry, nodes, present
from tests.harness.simulation.runs import refusals

MAJORITY = {"accept_loss": ["majority"]}
GARBD = {"id": "garb", "voter": True, "holds_data": False}


class System(Cluster):
    """A cluster whose replies all have the fields in ``common``. The source lists the nodes in ``listed``."""

    def __init__(self, memory):
        super().__init__(memory)
        self.listed, self.common, self.operations, self.hand_overs = "123", {}, ["hand_over"], []

    def without_votes(self, numbers, **common):
        self.listed, self.members = numbers, {number: entry(number, voter=ABSENT) for number in numbers}
        self.common = {"min_copies": 1, "members_leave": True, **common}

    def without_leader(self, numbers, **others):
        self.listed, self.members = numbers, {**{number: entry(number) for number in numbers}, **others}
        self.operations = []
        self.common = {"min_copies": 1, "members_leave": True, "leader": None, "confirmed": True, "unreachable": []}

    def with_weights(self, total, **weights):
        """Let each node report only its own weight and the total."""
        for name, weight in weights.items():
            members = [{**one, "weight": weight} if one.get("name") == name else one for one in self.members.values()]
            self.says[name[1]] = {"members": members, "total_weight": total}

    def leave(self, number):
        del self.members[number]
        self.dead.add(number)

    def read(self, number):
        reply = super().read(number)
        if reply.get("cluster"):
            reply = present({**reply, **self.common, **self.says.get(number, {})})
            SCHEMAS["report"].validate(reply)
        return reply

    def change(self, request):
        assert request["node"]["id"] == self.leader
        self.hand_overs.append(request.get("candidates"))
        return super().change(request)

    async def discover(self):
        return Discovery.complete(nodes(self.listed))

    def stoppable(self, **policy):
        decisions = info_result(self.inspect(self.listed, **policy))["ok_to_stop"]
        return " ".join(name for name, one in decisions.items() if one["ok"])

    def decide(self, *names, **policy):
        topology = self.topology(**policy)
        reader = ClusterReader(
            topology.policy, ExternalDriver(topology), open_state(topology, self.memory), self.discover
        )
        return virtual_time.run(reader.read()).rules.may_stop(*names)

    def reasons(self, *names, **policy):
        return [one.code.value for one in self.decide(*names, **policy).obstacles]

    def maintain(self, name, begin=True, options=None, **policy):
        topology, request = self.topology(**policy), MaintenanceRequest(name, begin, wait_timeout=60, **options or {})
        state = open_state(topology, self.memory)
        run = MaintenanceRun(topology, request, ExternalDriver(topology), state, self.discover, [].append)
        virtual_time.run(run.run())
        return run.build_module_result().values

    def status(self):
        result = parse_result("db", info_result(self.inspect(self.listed)))
        rows = {row.cells["Name"]: row.cells for row in member_rows(result)}
        return result.verdict, describe_quorum(result, result.table).label, rows


@pytest.fixture
def system(tmp_path, monkeypatch):
    simulated = System(tmp_path / "state")
    monkeypatch.setattr(program, "run_to_exit", simulated.run_to_exit)
    return simulated


def test_primary_and_replica_may_each_stop_and_status_has_no_quorum(system):
    system.without_votes("12")
    verdict, line, rows = system.status()
    assert (verdict, line) == ("whole", "leader n1: 1 failure tolerated")
    assert ([row["Role"] for row in rows.values()], system.stoppable()) == (["leader", "replica"], "n1 n2")
    table = info_result(system.inspect("12"))["table"]
    assert (table["quorum"], table["members"][0]["voter"]) == (None, None)
    assert (system.reasons("n1", "n2"), system.reasons("n2", min_tolerance=1)) == (["last_copy"], ["min_tolerance"])


@pytest.mark.parametrize("says", [{"position": 8}, {"position": ABSENT}, {"leader": None}])
@pytest.mark.parametrize("has_votes", [False, True])
def test_primary_of_two_stays_while_its_replica_is_behind(system, says, has_votes):
    system.without_votes("12")
    if has_votes:
        system.members, system.common = {number: entry(number) for number in "12"}, {}
        assert system.stoppable() == ""
    assert system.stoppable(**MAJORITY) == "n1 n2"
    system.says["2"] = says
    assert system.stoppable(**MAJORITY) == "n2"
    assert "Down or behind: n2" in system.decide("n1", **MAJORITY).obstacles[0].cause


def test_two_data_members_and_an_arbiter_need_the_majority_accepted_without_min_copies(system):
    system.members["3"] = entry("3", holds_data=False)
    assert (system.stoppable(), system.stoppable(**MAJORITY)) == ("n3", "n1 n2 n3")
    system.says["2"] = {"position": 8}
    assert system.reasons("n1", **MAJORITY) == ["no_quorum"]


def test_min_copies_holds_for_members_that_stop_together_and_after_one_has_left(system):
    system.without_votes("123", min_copies=2)
    assert (system.stoppable(), system.reasons("n2", "n3", **MAJORITY)) == ("n1 n2 n3", ["last_copy"])
    system.leave("3")
    assert (system.stoppable(), system.status()[0]) == ("n3", "not_whole")


def test_group_keeps_a_member_that_can_take_over(system):
    system.without_votes("123", groups=[{"name": "the primary role", "members": ["1", "2"], "min": 1}])
    assert (system.reasons("n1", "n3"), system.reasons("n1", "n2", **MAJORITY)) == ([], ["last_copy"])
    system.says["2"] = {"position": 8}
    assert system.stoppable() == "n2 n3"
    assert "no further failure" in system.status()[1]


def test_group_needs_a_majority_by_default_and_its_replica_must_catch_up(system):
    system.says["2"] = {"groups": [{"name": "stream orders", "members": ["1", "2", "3"], "behind": ["3"]}]}
    assert system.stoppable(**MAJORITY) == "n3"
    with pytest.raises(RoundAborted, match="replicas of stream orders have not caught up"):
        system.maintain("n3", begin=False)
    system.says["2"] = {"groups": [{"name": "stream orders", "members": ["1", "2"]}]}
    assert (system.stoppable(), system.stoppable(**MAJORITY)) == ("n3", "n1 n2 n3")


def test_warning_does_not_block(system):
    system.members["2"]["warning"] = "stream logs goes offline"
    assert system.decide("n2") == ((), ("stopping n2: stream logs goes offline",))


def test_member_without_a_list_can_warn_of_its_own_stop(system):
    system.without_votes("12")
    system.says["2"] = {"members": [], "warning": "backups pause"}
    assert system.decide("n2") == ((), ("stopping n2: backups pause",))


def test_member_that_cannot_return_stops_only_by_name_and_if_all_other_checks_pass(system):
    system.says["2"] = {"cannot_return": "it has no peers"}
    with pytest.raises(RoundAborted, match=r"n2 may not stop: .*no peers.*rolling_will_return=n2.*Nothing was changed"):
        system.maintain("n2", options={"will_return": ["n3"]})
    system.dead = {"3"}
    with pytest.raises(RoundAborted, match="the quorum is 2"):
        system.maintain("n2", options={"will_return": ["n2"]})
    system.dead = set()
    by_host = {"will_return": ["db2.test"], "machines": {"db2.test": ["127.0.0.99", "n2"]}}
    assert system.maintain("n2", options=by_host)["operations"] == ["record"]


@pytest.mark.parametrize("is_needed", [False, True])
@pytest.mark.parametrize("is_allowed", [False, True])
def test_leader_keeps_its_role_only_if_the_program_needs_that_and_the_user_allows_it(system, is_needed, is_allowed):
    system.says["1"] = {"restart_first": is_needed, "pending_restart": "slots is lower"}
    result = system.maintain("n1", options={"leader_first": is_allowed})
    assert (system.leader == "1", result["members"][0]["pending_restart"]) == (
        is_needed and is_allowed,
        "slots is lower",
    )


@pytest.mark.parametrize("is_first", [False, True])
@pytest.mark.parametrize("lags", [False, True])
def test_followers_get_time_to_catch_up_only_with_a_leader_that_has_restarted_first(system, is_first, lags):
    system.says["2"] = {"position": ABSENT} if lags else {}
    waited = system.maintain("n1", begin=False, options={"leader_first": is_first})["waited"]
    assert int(waited) in (range(30, 32) if is_first and lags else range(2))


@pytest.mark.parametrize(("dead", "is_outage"), [({"3"}, False), ({"2", "3"}, True)])
def test_member_that_is_not_back_hides_no_outage(system, dead, is_outage):
    system.dead = dead
    system.common = {"confirmed": False, "leader": None} if is_outage else {}
    with pytest.raises(RoundAborted, match="n3 is not back") as failure:
        system.maintain("n3", begin=False)
    for words in ("the whole cluster may be down", "no member confirms"):
        assert (words in str(failure.value)) == is_outage
    assert "takes no writes" not in str(failure.value)


@pytest.mark.parametrize(
    ("weights", "verdict"),
    [
        ("21", "whole"),
        ("211", "not_whole"),
        ("221", "whole"),
        ("2111", "whole"),
        ("1100", "whole"),
        ("22111", "not_whole"),
    ],
)
def test_unequal_votes_are_whole_only_if_they_cost_no_tolerance(system, weights, verdict):
    system.without_leader("12345"[: len(weights)])
    system.with_weights(sum(map(int, weights)), **{f"n{n}": int(one) for n, one in enumerate(weights, 1)})
    assert system.status()[0] == verdict


def test_any_reply_blocks_every_stop_except_that_of_a_dead_member(system):
    system.without_votes("123")
    system.says["2"] = {"blocked": "it is paused", "members": []}
    assert (system.stoppable(**MAJORITY), system.reasons("n1"), system.status()[0]) == ("", ["blocked"], "not_whole")
    system.dead.add("3")
    assert system.stoppable() == "n3"
    system.says["1"] = {"unreachable": []}
    assert system.stoppable() == ""


def test_needed_member_that_does_not_respond_stays_without_a_quorum(system):
    system.dead, system.common = {"2", "3"}, {"confirmed": False, "leader": None}
    system.members["3"]["needed"] = "it receives a state transfer"
    assert system.stoppable() == "n2"


def test_listed_member_that_does_not_respond_may_be_joining(system):
    system.without_leader("123")
    system.dead.add("3")
    assert (system.stoppable(), system.reasons("n3")) == ("", ["no_answer"])


def test_arbiter_without_an_address_votes_while_the_members_see_it(system):
    system.without_leader("12", garb=GARBD)
    assert system.status()[:2] == ("whole", "3 of 3 members running, quorum 2: 1 failure tolerated")
    assert (system.stoppable(), system.reasons("n1", "garb")) == ("garb n1 n2", ["no_quorum"])
    assert (system.converge("12")["verdict"], refusals(system.converge("12"))) == ("whole", {})
    assert virtual_time.run(check_program(system.topology(), nodes("12"))).problems == []
    system.says["2"] = {"position": 8}
    assert system.reasons("n1") == ["last_copy"]
    for doubt in ({"unreachable": ["garb"]}, {"unreachable": ABSENT}):
        system.says = dict.fromkeys("12", doubt)
        assert system.reasons("n1", **MAJORITY) == ["no_quorum"]


def test_arbiter_in_the_source_is_matched_by_name_and_can_be_maintained(system):
    system.without_leader("12", garb={**GARBD, "name": "n3"})
    system.listed, system.dead = "123", {"3"}
    assert system.status()[0] == "whole"
    system.maintain("n3")
    arbiter = system.members.pop("garb")
    with pytest.raises(RoundAborted, match="does not respond"):
        system.maintain("n3", begin=False)
    system.members["garb"] = arbiter
    assert system.maintain("n3", begin=False)["operations"] == ["clear"]


def test_weights_decide_which_members_may_stop(system):
    system.without_leader("123")
    system.with_weights(5, n1=3, n2=1, n3=1)
    _verdict, line, rows = system.status()
    assert (line, rows["n1"]["Votes"]) == (
        "quorum 3 votes: no further failure is tolerated",
        "3",
    )
    assert (system.stoppable(), system.stoppable(**MAJORITY), system.reasons("n2", "n3")) == ("n2 n3", "n1 n2 n3", [])
    assert "2 of 5 votes would be left" in system.decide("n1").obstacles[0].cause


@pytest.mark.parametrize(("total", "stoppable"), [(3, "garb n1 n2"), (2, "garb"), (4, "n1 n2")])
def test_arbiter_has_the_weight_that_is_left(system, total, stoppable):
    system.without_leader("12", garb=GARBD)
    system.with_weights(total, n1=1, n2=1)
    assert system.stoppable() == stoppable


def test_votes_of_several_unknown_weights_count_only_against_the_quorum(system):
    system.without_leader("1234", garb=GARBD)
    system.dead.add("4")
    system.with_weights(5, n1=1, n2=1, n3=1)
    assert system.reasons("n1") == ["no_quorum"]


def test_total_weight_keeps_the_vote_of_a_member_that_has_left_the_list(system):
    system.without_leader("12345")
    for number in "45":
        system.leave(number)
    assert system.reasons("n1") == []
    system.with_weights(5, n1=1, n2=1, n3=1)
    assert system.reasons("n1", **MAJORITY) == ["no_quorum"]


def test_member_that_has_left_the_list_is_down_and_is_awaited(system):
    system.without_leader("123")
    system.leave("3")
    verdict, line, rows = system.status()
    assert (verdict, rows["n3"]["State"], line.startswith("quorum 2")) == ("not_whole", "down", True)
    assert (system.stoppable(**MAJORITY), refusals(system.converge("123"))) == ("n3", {})
    system.maintain("n3")
    with pytest.raises(RoundAborted, match="does not respond"):
        system.maintain("n3", begin=False)
    system.members["3"], system.dead = entry("3"), set()
    assert system.maintain("n3", begin=False)["operations"] == ["clear"]


def test_node_is_not_taken_for_stopped_while_an_unresponsive_member_has_no_node(system):
    system.without_leader("123")
    system.members["3"], system.dead = {"id": "3", "voter": True}, {"3"}
    assert system.stoppable() == ""


def test_node_outside_the_list_is_cut_off_unless_it_takes_writes_too(system):
    system.without_leader("1234")
    system.says["4"] = {**system.read("4"), "members": [system.members.pop("4")], "confirmed": False, "empty": False}
    assert (system.status()[2]["n4"]["State"], system.stoppable()) == ("apart", "n1 n2 n3 n4")
    system.says["4"]["confirmed"] = True
    assert system.stoppable() == ""
    system.says["4"].update(confirmed=False, position=10)
    assert (system.status()[0], system.stoppable()) == ("partitioned", "")


def test_member_without_an_address_keeps_its_name_while_it_is_down(system):
    system.members = {number: {"id": number, "voter": True} for number in "123"}
    assert system.status()[0] == "whole"
    system.dead.add("3")
    assert (system.stoppable(), system.reasons("n3")) == ("n3", [])


def test_member_list_without_votes_is_changed_only_if_the_program_has_the_operations(system, monkeypatch):
    system.without_votes("123", min_copies=2)
    assert (system.converge("12")["verdict"], system.requests) == ("whole", [])
    system.operations, change = ["add", "remove", "settle"], system.change

    def change_without_votes(request):
        reply = change(request)
        system.members = {number: entry(number, voter=ABSENT) for number in system.members}
        return reply

    monkeypatch.setattr(system, "change", change_without_votes)
    system.says["2"] = {"position": 8}
    assert refusals(system.converge("12")) == {"n3": "last_copy"}
    system.says, system.dead = {}, {"3"}
    assert (system.converge("124")["verdict"], system.requests) == ("whole", ["remove 3", "add 4"])


def test_refused_hand_over_names_the_next_successor(system):
    system.instead["hand_over"] = {"protocol": 1, "outcome": "failed"}
    system.maintain("n1")
    assert (system.requests, system.hand_overs) == (["hand_over 2", "hand_over 3"], [["2", "3"], ["3"]])


def test_permanent_failure_of_a_hand_over_is_not_repeated(system):
    system.instead["hand_over"] = {"protocol": 1, "outcome": "failed", "message": "bad login", "permanent": True}
    with pytest.raises(RoundAborted, match=r"n1 may not stop: .*bad login\. Nothing was changed"):
        system.maintain("n1")
    assert system.requests == ["hand_over 2"]


def test_program_that_crashes_in_hand_over_ends_the_wait(system, monkeypatch):
    crash = FinishedCommand(b"", b"KeyError: 'id'", "failed with exit code 1", False)
    monkeypatch.setattr(system, "change", lambda request: system.requests.append(json.dumps(request)) or crash)
    with pytest.raises(RoundAborted, match=r"KeyError.*3 times in a row\. Nothing was changed"):
        system.maintain("n1")
    assert (len(system.requests), system.stoppable()) == (3, "n1 n2 n3")


@pytest.mark.parametrize(("silent_reads", "run_id"), [(6, "replica"), (10**6, "1")])
def test_run_id_is_known_although_the_leader_restarts_in_its_hand_over(system, monkeypatch, silent_reads, run_id):
    system.without_votes("12")
    read, failures = system.read, iter(range(silent_reads))

    def restart(number):
        if (number, system.leader) != ("1", "2"):
            return read(number)
        is_down = next(failures, None) is not None
        return {"protocol": 1, "error": "starting"} if is_down else {**read(number), "run_id": "replica"}

    system.common["unreachable"] = ABSENT
    monkeypatch.setattr(system, "read", restart)
    assert system.maintain("n1")["members"][0]["run_id"] == run_id


@pytest.mark.parametrize(
    ("fields", "problem"),
    [
        ({"members": [entry("1", voter=ABSENT)]}, r"members\[0\].voter is missing"),
        ({"members": [entry("1"), entry("2", voter=ABSENT)], "min_copies": 1}, r"members\[1\].voter is missing"),
        ({"members": [entry("1", voter=False, learner=False)], "min_copies": 1}, "has no voter"),
        ({"members": [entry("1", voter=ABSENT, learner=True)], "min_copies": 1}, "have no votes"),
        ({"members": [entry("1", voter=ABSENT, weight=2)], "min_copies": 1}, "voter is not true"),
        ({"members": [entry("1", weight=2)], "operations": ["remove", "settle"]}, "need equal votes"),
        ({"total_weight": 3}, "own entry in members has no weight"),
    ],
)
def test_reply_with_contradictory_votes_is_rejected(system, fields, problem):
    with pytest.raises(protocol.BadReplyError, match=problem):
        protocol.check_reply("read", {**system.read("1"), **fields})


def test_accepting_the_loss_of_the_majority_needs_a_vote_that_stays(system):
    system.without_leader("12")
    system.with_weights(1, n1=1, n2=0)
    assert system.stoppable(**MAJORITY) == "n2"
    assert "No other member has a vote" in system.decide("n1", **MAJORITY).obstacles[0].cause


@pytest.mark.parametrize(
    ("replica", "stoppable"),
    [
        ({}, ""),
        ({"position": ABSENT}, ""),
        ({"members_leave": False}, ""),
        ({"leader": None}, "n1"),
        ({"members_leave": False, "position": ABSENT}, "n1"),
    ],
)
def test_primary_that_refuses_connections_stays_while_a_replica_shows_that_it_runs(system, replica, stoppable):
    system.without_votes("12")
    system.dead, system.says["2"] = {"1"}, {"unreachable": ABSENT, **replica}
    assert system.stoppable() == stoppable


@pytest.fixture
def removing(system):
    """Return three voters whose program offers every operation."""
    system.operations = list(protocol.OPERATIONS)
    return system


@pytest.mark.parametrize("is_dead", [False, True])
@pytest.mark.parametrize(
    "says",
    [
        {"members": [entry("1"), entry("2"), entry("3", warning="stream logs has one replica")]},
        {"groups": [{"name": "stream logs", "members": ["3"], "behind": ["3"]}]},
    ],
    ids=["warning", "group"],
)
def test_member_with_the_only_replica_is_removed_only_if_it_is_lost(removing, says, is_dead):
    removing.says["1"], removing.dead = says, {"3"} if is_dead else set()
    assert (refusals(removing.converge("12")), removing.requests) == ({"n3": "last_copy"}, [])
    removing.dead = {"3"}
    assert [one["node"] for one in removing.converge("12", check=True, lost=["3"])["pruned"]] == ["n3"]


def test_running_member_stays_until_the_node_that_replaces_it_runs(removing):
    removing.common, removing.dead = {"members_leave": True}, {"4"}
    assert (refusals(removing.converge("124")).get("n3"), removing.requests) == ("changing", [])


@pytest.mark.parametrize("has_votes", [False, True])
def test_member_without_an_address_stays_while_it_may_be_a_listed_node(removing, has_votes):
    removing.members["3"] = {"id": "3", "voter": True, "holds_data": False}
    removing.common = {"unreachable": []}
    if not has_votes:
        removing.without_votes("123")
        removing.members = {number: {"id": number} for number in "123"}
    removing.dead = {"3"}
    removing.converge("123")
    assert removing.requests == []


def test_tolerance_is_negative_while_no_primary_takes_writes(system):
    system.without_votes("123", leader=None)
    system.dead.add("1")
    assert info_result(system.inspect())["table"]["tolerance"] == -1
    assert system.status()[:2] == ("no_quorum", "no leader can commit a write")
