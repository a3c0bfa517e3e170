# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The driver ``external`` against a simulated program, for replies and faults that real servers rarely give."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external import program, protocol
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.check import check_program
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.driver import ExternalDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.inference import find_non_voter_hosts
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.tables.member_lists import Member
from ansible_collections.selfheal.cluster.plugins.module_utils._io.process import CommandTimeoutError, FinishedCommand
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    info_result,
)

from tests.harness.simulation import virtual_time
from tests.harness.simulation.external import ABSENT, DEFINITIONS, SCHEMAS, Cluster, entry, nodes, present
from tests.harness.simulation.runs import refusals


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    simulated = Cluster(tmp_path / "state")
    monkeypatch.setattr(program, "run_to_exit", simulated.run_to_exit)
    return simulated


def test_leader_is_replaced_last_and_hands_over_first(cluster):
    assert cluster.converge("234")["verdict"] == "whole"
    assert cluster.requests == ["add 4", "promote 4", "hand_over 2", "remove 1"]


def test_program_that_only_reads_gets_a_verdict_and_the_gate(cluster):
    cluster.operations = ABSENT
    assert (cluster.converge("123")["verdict"], cluster.may_stop()) == ("whole", "123")
    cluster.dead.add("3")
    assert refusals(cluster.converge("124")) == {"n3": "unsupported", "n4": "unsupported"}
    assert (cluster.may_stop(), cluster.requests) == ("3", [])


def test_cluster_without_a_leader_is_whole_if_each_voter_confirms(cluster):
    cluster.says = {number: {"leader": None, "confirmed": True} for number in "123"}
    assert (cluster.converge("123")["verdict"], cluster.may_stop()) == ("whole", "123")
    cluster.says["3"]["confirmed"] = False
    assert cluster.may_stop() == "3"


@pytest.mark.parametrize("says", [{"position": 8}, {"position": ABSENT}, {"leader": None}, {"confirmed": ABSENT}])
def test_voter_counts_only_if_it_proves_that_it_is_current(cluster, says):
    cluster.says["3"] = says
    result = cluster.converge("123")
    assert (result["verdict"], result["table"]["tolerance"], cluster.may_stop()) == ("not_whole", 0, "3")
    assert (refusals(cluster.converge("13"))["n2"], cluster.requests) == ("no_quorum", [])


def test_voter_that_the_leader_cannot_reach_is_not_current(cluster):
    cluster.says["1"] = {"unreachable": ["3"]}
    assert (cluster.converge("123")["verdict"], cluster.may_stop()) == ("not_whole", "3")
    assert refusals(cluster.converge("13")) == {"n2": "no_quorum"}


def test_idle_follower_that_is_cut_off_counts_for_no_stop_or_removal(cluster):
    cluster.writes, cluster.cut_off = 0, {"3"}
    with pytest.raises(RoundAborted, match="no current data on n3"):
        cluster.maintain("n2")
    cluster.writes = 0
    assert (refusals(cluster.converge("13", confirmations=1)), cluster.requests) == ({"n2": "no_quorum"}, [])
    cluster.cut_off = set()
    cluster.maintain("n2")


def test_member_is_not_back_until_it_votes_again(cluster):
    cluster.maintain("n3")
    cluster.members["3"] = entry("3", voter=False, learner=True)
    cluster.maintain("n3")  # a resumed run
    with pytest.raises(RoundAborted, match="has lost its vote"):
        cluster.maintain("n3", begin=False)
    with pytest.raises(RoundAborted, match="promotion of n3"):
        cluster.maintain("n2")
    cluster.dead = {"3"}
    with pytest.raises(RoundAborted, match="accept_loss"):
        cluster.maintain("n2")
    cluster.dead = set()
    cluster.members.update({"3": entry("3"), "4": entry("4", voter=False, learner=True)})
    cluster.maintain("n3", begin=False)
    cluster.maintain("n4")
    cluster.maintain("n4", begin=False)


def test_last_copy_is_distinguished_from_an_empty_node_without_a_member_list(cluster):
    del cluster.members["3"]
    cluster.dead, cluster.says["1"] = {"2"}, {"id": None, "members": [], "confirmed": False, "leader": None}
    found = virtual_time.run(ExternalDriver(cluster.topology()).observe(nodes("123"), lambda _name: True)).unreachable
    assert "Keep its data" in found["n1"].reason
    assert found["n3"].reason.startswith("the node is empty")


def test_run_names_a_member_whose_id_a_new_node_has_taken(cluster, monkeypatch):
    def displace(_request):
        cluster.members["2"] = entry("2", address="127.0.0.4:70")
        return {"protocol": 1, "outcome": "done"}

    monkeypatch.setattr(cluster, "change", displace)
    (step,) = cluster.converge("1234")["steps"]
    assert (step["state"], "2 has moved from 127.0.0.2:70 to 127.0.0.4:70" in step["reason"]) == ("unknown", True)


def test_wiped_member_may_return_with_its_id_and_the_option_lost_is_then_reported(cluster, monkeypatch):
    cluster.says = {number: {"unreachable": ["3"]} for number in "12"}
    cluster.says["3"] = {"cluster": None, "empty": True, "id": None, "members": []}
    change = cluster.change
    monkeypatch.setattr(cluster, "change", lambda request: cluster.says.clear() or change(request))
    assert cluster.converge("123", lost=["3"], remove=("3",))["verdict"] == "whole"
    assert cluster.requests == ["remove 3", "add 3", "promote 3"]
    assert "Delete 3 from the option" in "".join(cluster.inspect(lost=["3"]).warnings)


def test_check_notes_a_constant_position_and_a_new_node_without_an_id(cluster):
    position, own_id = virtual_time.run(check_program(cluster.topology(), nodes("1234"))).notes
    assert (position.startswith("position does not grow"), own_id.startswith("n4: id is null")) == (True, True)


def test_any_reply_can_mark_a_member_as_needed(cluster):
    cluster.says["3"] = {"members": [entry("1"), entry("2"), entry("3", needed="it has the only copy")]}
    assert (refusals(cluster.converge("12")), cluster.may_stop()) == ({"n3": "last_copy"}, "12")


def test_joint_stop_warns_of_what_the_program_cannot_check(cluster):
    cluster.members.update({number: entry(number) for number in "45"})
    driver = ExternalDriver(cluster.topology())
    observed = virtual_time.run(driver.observe(nodes("12345"), lambda _name: True))
    (risk,) = driver.rules.build_readiness(observed.member_table).joint_risks({"n2", "n3"})
    assert (risk.refusal, "for each member alone" in risk.cause) == (None, True)


def test_old_list_of_a_cut_off_member_blocks_no_repair(cluster):
    cluster.members["4"] = entry("4", voter=False, learner=False)
    cluster.says["4"], cluster.dead = {"leader": None, "members": list(cluster.members.values())}, {"3"}
    assert (cluster.converge("1245")["verdict"], cluster.requests) == ("not_whole", ["remove 3", "add 5", "promote 5"])


def test_quorum_never_comes_to_depend_on_a_new_voter_without_data(cluster):
    cluster.members = {"1": entry("1"), "2": entry("2", voter=False, learner=True, holds_data=False)}
    assert refusals(cluster.converge("12")) == {"n2": "no_quorum"}
    del cluster.members["2"]
    cluster.operations.remove("promote")
    assert (refusals(cluster.converge("12")), cluster.requests) == ({"n2": "no_quorum"}, [])


def test_dead_voter_is_replaced_in_one_run_without_learners(cluster):
    cluster.operations.remove("promote")
    cluster.dead.add("3")
    assert (cluster.converge("124")["verdict"], cluster.requests) == ("whole", ["remove 3", "add 4"])


def test_node_that_copies_the_data_first_joins_with_its_own_id(cluster):
    cluster.says["4"] = {**cluster.read("2"), "id": "4", "empty": False, "may_join": True, "members": []}
    assert (cluster.converge("1234")["verdict"], cluster.requests) == ("whole", ["add 4", "promote 4"])


@pytest.mark.parametrize(
    "former_peer",
    [
        {"id": None, "position": 10, "may_join": True},
        {"id": "4", "position": 10, "members": [], "confirmed": False, "leader": None},
        {"id": "4", "position": 8, "members": [entry(one) for one in "145"], "confirmed": False, "leader": None},
    ],
)
def test_fork_is_not_changed_while_a_former_peer_runs(cluster, former_peer):
    cluster.says["4"] = {"cluster": "c", "empty": False, **former_peer}
    assert (cluster.converge("12346")["verdict"], cluster.may_stop("1234"), cluster.requests) == ("partitioned", "", [])


def test_removed_member_that_still_runs_is_no_fork(cluster):
    members = [entry(one) for one in "1234"]
    cluster.says["4"] = {**cluster.read("2"), "id": "4", "empty": False, "leader": None, "members": members}
    cluster.converge("12345")
    assert cluster.requests == ["add 5", "promote 5"]


def test_copying_node_that_is_read_after_the_leader_is_no_fork(cluster):
    cluster.writes = 0
    cluster.says["4"] = {"cluster": "c", "id": None, "empty": False, "may_join": True, "position": 11}
    assert info_result(cluster.inspect("1234"))["verdict"] != "partitioned"


def test_run_stops_and_names_a_voter_that_the_program_removed_by_mistake(cluster, monkeypatch):
    change = cluster.change
    monkeypatch.setattr(cluster, "change", lambda request: cluster.members.pop("2") and change(request))
    (step,) = cluster.converge("1234")["steps"]
    assert (step["state"], "n2 is no longer a voter" in str(step)) == ("unknown", True)


def test_node_that_the_program_rejects_is_refused_and_holds_up_no_other(cluster):
    cluster.instead["add"] = {"protocol": 1, "outcome": "failed"}
    assert refusals(cluster.converge("12345")) == {"n4": "unsupported"}
    assert cluster.requests == ["add 4", "add 5", "promote 5"]


def test_min_tolerance_counts_only_current_voters(cluster):
    cluster.members.update({"4": entry("4"), "5": entry("5", holds_data=False)})
    assert (cluster.may_stop("12345"), cluster.may_stop("12345", min_tolerance=1)) == ("12345", "5")
    assert refusals(cluster.converge("1235", min_tolerance=1)) == {"n4": "min_tolerance"}


@pytest.mark.parametrize(
    ("says", "reason"),
    [
        ({"2": {"unreachable": ABSENT}}, "no_answer"),
        ({"1": {"confirmed": False}}, "no_quorum"),
        ({"1": {"position": ABSENT}}, "no_quorum"),
        ({"2": {"confirmed": True, "leader": "2"}}, "no_quorum"),
        ({"2": {"members": [entry("1"), entry("2"), entry("3", voter=False, learner=False)]}}, "no_quorum"),
    ],
)
def test_dead_member_stays_while_there_is_a_doubt(cluster, says, reason):
    cluster.dead, cluster.says = {"3"}, says
    assert (refusals(cluster.converge("12")), cluster.requests) == ({"n3": reason}, [])
    cluster.says = {}
    assert (cluster.converge("12")["verdict"], cluster.requests) == ("whole", ["remove 3"])


@pytest.mark.parametrize(
    "says",
    [
        {"empty": ABSENT},
        {"empty": "true"},
        {"id": "1"},
        {"problems": ["it has another version"]},
        {"empty": False, "cluster": "c", "id": None},
        {"empty": False, "cluster": "other", "id": None, "may_join": True},
        {"empty": ABSENT, "cluster": ABSENT, "error": "down", "refused": True},
    ],
)
def test_node_that_is_not_known_to_be_empty_replaces_no_member(cluster, says):
    cluster.says["4"] = says
    assert (refusals(cluster.converge("124")).keys(), cluster.requests) == ({"n3", "n4"}, [])


def test_one_listed_node_of_a_larger_cluster_gains_no_members(cluster):
    members = [entry(number) for number in "5678"]
    for number in "5678":
        cluster.says[number] = {
            **cluster.read("1"),
            "cluster": "x",
            "id": number,
            "leader": "5",
            "members": members,
            "empty": False,
        }
    assert refusals(cluster.converge("12345")) == {"n5": "other_cluster"}
    assert cluster.requests == ["add 4", "promote 4"]
    assert cluster.converge("1234")["verdict"] == "whole"
    assert refusals(cluster.converge("56789")) == {"n9": "new_cluster"}


def test_learner_gets_its_vote_only_after_it_has_caught_up(cluster):
    cluster.says["4"] = {"position": 1}
    assert (cluster.converge("12345")["verdict"], cluster.requests) == ("changing", ["add 4"])
    cluster.says = {}
    assert cluster.converge("12345")["verdict"] == "whole"
    assert cluster.requests == ["add 4", "promote 4", "add 5", "promote 5"]


def test_learner_gets_its_vote_only_if_every_voter_reaches_it(cluster):
    cluster.members["4"] = entry("4", voter=False, learner=True)
    cluster.says["2"] = {"unreachable": ["4"]}
    result = cluster.converge("1234")
    assert (refusals(result), cluster.requests) == ({"n4": "no_answer"}, [])
    assert "n2 cannot reach the learner at 127.0.0.4" in str(result)
    cluster.says = {}
    assert (cluster.converge("1234")["verdict"], cluster.requests) == ("whole", ["promote 4"])


def test_voter_that_cannot_reach_its_successor_is_replaced(cluster):
    cluster.members["4"] = entry("4", voter=False, learner=True)
    cluster.says["2"] = {"unreachable": ["4"]}
    assert (cluster.converge("134")["verdict"], cluster.requests) == ("whole", ["promote 4", "remove 2"])


@pytest.mark.parametrize(("name", "attributes"), [("db4", {}), ("app@DB4.x:70", {}), ("10.0.0.4", {"hostname": "db4"})])
def test_only_a_non_voter_is_matched_by_its_name(name, attributes):
    learners = [Member(host, peers=(f"{host}:70",), voter=False) for host in ("db4.x", "db44.x")]
    voter = Member("voter", peers=("db4.x.y:70",))
    assert find_non_voter_hosts(Node(name, attributes=attributes), [*learners, voter]) == {"db4.x"}
    assert not find_non_voter_hosts(Node("db4.y", attributes={"hostname": "db4"}), learners)


def test_second_voter_is_not_added_while_the_first_has_no_data(cluster):
    cluster.operations.remove("promote")
    cluster.says["4"] = {"position": 1}
    assert (refusals(cluster.converge("12345")), cluster.requests) == ({"n5": "changing"}, ["add 4"])


def test_wiped_member_is_replaced_only_if_it_is_declared_lost(cluster):
    cluster.members["old"] = {**cluster.members.pop("3"), "id": "old"}
    cluster.dead.add("old")
    assert (cluster.converge("123")["verdict"], cluster.requests) == ("not_whole", [])
    assert cluster.converge("123", check=True, lost=["old"])["pruned"]


@pytest.mark.parametrize(
    "reply",
    [
        CommandTimeoutError("too slow"),
        FinishedCommand(b'{"protocol": 1, "outcome": "failed"}', b"", "failed with exit code 1", False),
        FinishedCommand(b"ok", b"", None, False),
        {"protocol": 1},
        {"protocol": 1, "outcome": "unknown"},
        {"protocol": 1, "outcome": "done"},
    ],
)
def test_unknown_outcome_blocks_changes_and_stops_until_it_is_settled(cluster, reply):
    cluster.instead = {"remove": reply, "settle": {"protocol": 1, "outcome": "failed"}}
    assert [step["state"] for step in cluster.converge("12")["steps"]] == ["unknown"]
    assert cluster.converge("1234", check=True)["changed"]
    cluster.converge("1234", paused_until="2099-01-01")
    assert (cluster.may_stop(), cluster.requests) == ("", ["remove 3"])
    assert refusals(cluster.converge("1234")) == {"n4": "unknown"}
    assert cluster.converge("1234")["verdict"] == "whole"
    assert cluster.requests == ["remove 3", "settle 1", "settle 1", "add 4", "promote 4"]


@pytest.mark.parametrize(("outcome", "state"), [("failed", "failed"), ("retry", "done")])
def test_refused_change_needs_no_settling(cluster, outcome, state):
    cluster.instead["remove"] = {"protocol": 1, "outcome": outcome}
    assert [step["state"] for step in cluster.converge("12")["steps"]] == [state]
    assert (cluster.converge("12")["verdict"], cluster.requests) == ("whole", ["remove 3"] * 2)


@pytest.mark.parametrize(
    ("says", "fact"),
    [
        ({"1": {"confirmed": False}}, "confirmed is false for every node"),
        ({"2": {"id": "3"}}, "member 2 at its address 127.0.0.2:70 gives the id 3"),
        ({number: {"id": f"n{number}"} for number in "123"}, "own id is not in its list"),
        ({"2": {"cluster": "d"}}, "n2: the node belongs to another cluster"),
        ({"2": {"leader": "127.0.0.1"}}, "n2: the member does not report the confirmed leader"),
        ({"2": {"unreachable": ABSENT}}, "n2: unreachable or members is missing"),
        ({"2": {"postion": 9}}, "did you mean position?"),
        ({"2": {"members": [entry("1"), entry("1")]}}, "members has the same id twice"),
        ({"2": {"empty": True}}, "empty is true, but cluster is not null"),
        ({"2": {"operations": ["remove"]}}, "operations lacks settle"),
    ],
)
def test_check_names_what_is_missing_or_inconsistent(cluster, says, fact):
    cluster.writes, cluster.says = 0, {"4": {"id": "4"}}
    assert virtual_time.run(check_program(cluster.topology(), nodes("1234")))[1:] == ([], [])
    cluster.says = says
    assert fact in "\n".join(virtual_time.run(check_program(cluster.topology(), nodes("123"))).problems)
    assert not cluster.requests


@pytest.mark.parametrize("kind", ["report", "member", "group", "error", "outcome"])
def test_schema_and_driver_accept_the_same_values_and_the_driver_names_a_bad_field(kind, monkeypatch):
    monkeypatch.setattr(protocol, "_check_consistency", lambda _report: None)  # the schema does not express these
    report = {"protocol": 1, "cluster": "c", "id": "1", "members": [], "confirmed": False, "leader": None}
    group = {"name": "stream orders", "members": ["1"]}
    valid = {"report": report, "member": entry("1", voter=False, learner=False), "group": group}.get(
        kind, {"protocol": 1, kind: "done"}
    )
    fields = getattr(protocol, f"{kind.upper()}_FIELDS")
    assert fields.keys() == DEFINITIONS[kind]["properties"].keys()
    for field in (*fields, "other"):
        for value in (ABSENT, None, True, False, -1, 0, 1, 2, 0.5, "", "a", "a b", [], ["add"], [1], {}):
            message, problem = present({**valid, field: value}), ""
            try:
                reply = {**report, f"{kind}s": [message]} if kind in ("member", "group") else message
                protocol.check_reply("add" if kind == "outcome" else "read", reply)
            except protocol.BadReplyError as error:
                problem = str(error)
            assert SCHEMAS[kind].is_valid(message) == (not problem), message
            assert not problem or field in problem or (field, value) == ("error", ABSENT)
