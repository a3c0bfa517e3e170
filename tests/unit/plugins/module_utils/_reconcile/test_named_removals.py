# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options ``remove`` and ``policy_override``."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import RunContext
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError, RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs, RunsWithoutGuests, pruned, refusals

from .._planner.plans import name, names

FIVE, TWO = names(1, 2, 3, 4, 5), names(1, 2)


@pytest.mark.parametrize("policy", [{"prune": False}, {"absent_for": "1d"}, {"max_prune": "0"}])
def test_only_the_named_members_are_removed_and_a_second_run_is_fine(tmp_path, policy):
    cluster = Cluster(FIVE)
    assert RunsWithoutGuests(tmp_path, cluster, policy=policy).inspect(TWO)["removable"] == [name(3), name(4), name(5)]
    runs = RunsWithoutGuests(tmp_path, cluster, policy=policy, remove=[f"{name(4)},{name(5)}"])
    for check in (True, False):
        result = runs.converge(TWO, check)
        assert (set(pruned(result)), refusals(result)) == (names(4, 5), {name(3): "not_named"})
    assert not runs.converge(TWO)["changed"]


@pytest.mark.parametrize(
    ("policy", "listed", "reason"),
    [
        ({"protect": [name(5)]}, TWO, "protected"),
        ({"prune_live": False}, TWO, "prune_live"),
        ({"min_nodes": 5}, TWO, "min_nodes"),
        ({"scope": ["web@*"]}, TWO, "out_of_scope"),
        ({}, FIVE, "the source lists it"),
        ({}, Discovery.partial([Node(one) for one in TWO], ["a zone failed"]), "partial"),
    ],
)
def test_run_fails_if_another_check_keeps_the_named_member(tmp_path, policy, listed, reason):
    cluster, policy = Cluster(FIVE), {**policy, "prune": False}
    assert name(5) not in Runs(tmp_path, cluster, policy={**policy}).inspect(listed)["removable"]
    with pytest.raises(RoundAborted, match=f"{name(5)} stays.*{reason}"):
        Runs(tmp_path, cluster, policy=policy, remove=[name(5)]).converge(listed)
    assert name(5) in Runs(tmp_path, cluster).inspect(TWO)["members"]


def test_unknown_name_stops_the_run_before_any_change(tmp_path):
    cluster = Cluster(FIVE)
    with pytest.raises(RoundAborted, match="'typo' is not a member"):
        Runs(tmp_path, cluster, remove=[name(5), "typo"]).converge(TWO)
    assert name(5) in Runs(tmp_path, cluster).inspect(TWO)["members"]


def test_empty_list_removes_nothing(tmp_path):
    assert refusals(RunsWithoutGuests(tmp_path, Cluster(FIVE), remove=[]).converge(names(1, 2, 3, 4))) == {
        name(5): "not_named"
    }


def test_run_fails_if_the_source_is_empty(tmp_path):
    with pytest.raises(RoundAborted, match="nothing was removed"):
        Runs(tmp_path, Cluster(FIVE), remove=[name(5)]).converge([])


def test_override_keeps_the_other_keys_and_the_state(tmp_path):
    cluster, policy = Cluster(FIVE), {"protect": [name(5)], "max_prune": "1"}
    runs = RunsWithoutGuests(tmp_path, cluster, policy={**policy}, policy_override={"max_prune": 3, "scope": ["*"]})
    assert runs.folder == RunsWithoutGuests(tmp_path, cluster, policy=policy).folder
    assert set(pruned(runs.converge(TWO))) == names(3, 4)
    with pytest.raises(OptionError, match="policy_override: .*max_prune"):
        RunsWithoutGuests(tmp_path, cluster, policy_override={"max_prun": 3})


@pytest.mark.parametrize("given", ["chat-2", "shop/chat-2"])
@pytest.mark.parametrize("successor", [{}, {4: "chat-2"}], ids=["deleted", "replaced"])
def test_member_is_found_by_the_name_of_its_deleted_pod(tmp_path, given, successor):
    def listing(pods):
        nodes = (Node(name(n), attributes={"namespace": "shop", "pod_name": pod}) for n, pod in pods.items())
        return Discovery.complete(list(nodes))

    def runs(**options):
        return Runs(tmp_path, cluster, policy={"absent_for": "1d"}, **options)

    cluster, staying = Cluster(names(1, 2, 3, *successor)), {1: "chat-0", 2: "chat-1"}
    runs().converge(listing({**staying, 3: "chat-2"}))
    assert not pruned(runs().converge(listing(staying | successor)))
    with pytest.raises(RoundAborted, match="the source lists it"):
        runs(remove=["chat-1"]).converge(listing(staying | successor))
    with pytest.raises(RoundAborted, match="not a member"):
        runs(remove=["other/chat-2"]).converge(listing(staying | successor))
    assert pruned(runs(remove=[given]).converge(listing(staying | successor))) == [name(3)]


def _address(number):
    return name(number).partition("@")[2]


@pytest.fixture
def inventory(monkeypatch):
    hosts = {
        "web5.example.net": [_address(5), "ip-5.internal"],
        "web4.a.example": [_address(4)],
        "web4.b.example": [_address(3)],
        "web3.production": [_address(3)],
        "web3.staging": [_address(7)],
        "blue": [_address(1)],
        "green": [_address(1)],
        "new": [_address(6)],
        "chat.node5": name(5),
    }
    monkeypatch.setattr(Runs, "context", RunContext(named_hosts=hosts))


@pytest.mark.parametrize("given", ["web5.example.net", "WEB5", "ip-5.internal", "chat.node5", _address(5)])
def test_member_is_removed_by_any_name_of_its_host(tmp_path, inventory, given):
    assert set(pruned(RunsWithoutGuests(tmp_path, Cluster(FIVE), remove=[given]).converge(TWO))) == {name(5)}


def _hosts(**numbers):
    nodes = [Node(name(number), attributes={"inventory_hostname": host}) for host, number in numbers.items()]
    return Discovery.complete(nodes)


@pytest.mark.parametrize("runs_between", [0, 2])
def test_member_is_removed_by_a_host_that_has_left_the_inventory(tmp_path, runs_between):
    cluster, policy, rest = Cluster(names(1, 2, 3, 4)), {"absent_for": "1d"}, _hosts(web1=1, web2=2)
    for listed in (_hosts(web1=1, web2=2, web3=3, web4=4), *[rest] * runs_between):
        Runs(tmp_path, cluster, policy={**policy}).converge(listed)
    for check in (True, False):
        assert pruned(Runs(tmp_path, cluster, policy={**policy}, remove=["web3"]).converge(rest, check)) == [name(3)]


@pytest.mark.parametrize("later", [[{"new": 3}], [{"new": 3}, {}], [{}, {"new": 3}, {}]])
def test_former_host_does_not_name_the_member_that_has_taken_its_address(tmp_path, later):
    cluster, policy = Cluster(names(1, 2, 3, 4)), {"absent_for": "1d"}
    *earlier, last = (_hosts(web1=1, web2=2, **more) for more in ({"web3": 3, "web4": 4}, *later))
    for listed in earlier:
        Runs(tmp_path, cluster, policy={**policy}).converge(listed)
    with pytest.raises(RoundAborted, match="'web3' is not a member"):
        Runs(tmp_path, cluster, policy={**policy}, remove=["web3"]).converge(last)


def test_host_that_was_kept_for_its_protection_does_not_name_a_later_member(tmp_path):
    cluster = Cluster(names(1, 2, 3))
    for more in ({"web3": 3}, {"new": 3}):
        Runs(tmp_path, cluster, policy={"protect": ["web3"]}).converge(_hosts(web1=1, web2=2, **more))
    with pytest.raises(RoundAborted, match="'web3' is not a member"):
        Runs(tmp_path, cluster, remove=["web3"]).converge(_hosts(web1=1, web2=2))


def test_second_removal_by_host_changes_nothing(tmp_path, inventory):
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE), remove=["web5.example.net"])
    assert [runs.converge(TWO)["changed"] for _run in range(2)] == [True, False]


@pytest.mark.parametrize(
    ("given", "problem"),
    [
        ("web4", f"matches {name(3)}, {name(4)}"),
        ("blue", "matches the hosts blue, green"),
        ("web3", "is not a member"),
        ("new", "is not a member"),
        ("web5.example.org", "is not a member"),
        (name(5).partition("@")[0], "is not a member"),
    ],
)
def test_name_that_may_mean_another_member_removes_none(tmp_path, inventory, given, problem):
    with pytest.raises(RoundAborted, match=f"{problem}.*Nothing was changed"):
        RunsWithoutGuests(tmp_path, Cluster(FIVE), remove=[given]).converge(names(2, 6))
