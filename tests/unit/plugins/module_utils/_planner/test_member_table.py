# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans for a simulated voting cluster: they never cost the quorum, and they never deadlock."""

from dataclasses import dataclass, field, replace

from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Refusal
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    SILENT,
    UNSTARTED,
    MemberEntry,
    MemberTable,
    first_blocker,
    quorum_size,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import AbsenceEvidence, Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules
from hypothesis import example, given, settings
from hypothesis import strategies as st

from tests.harness.planner import plan, verdicts_of

POLICY = Policy(scope=("*",), max_prune="100%", confirmations=1)
LIVE = replace(POLICY, prune_live=True, drain=True)
WITH_STATE = AbsenceEvidence(clock=float)
NAMES = [f"kv{number}" for number in range(1, 8)]


@dataclass
class Member:
    """An entry of the member list. ``runs`` is False if the member is frozen or dead."""

    id: int
    voter: bool = True
    started: bool = True
    runs: bool = True
    never_votes: bool = False


@dataclass
class Cluster:
    """A cluster whose members share one member list, which can change only with a quorum."""

    members: dict[str, Member] = field(default_factory=dict)
    last: int = 0

    def add(self, name: str, **state: bool) -> None:
        self.last += 1
        self.members[name] = Member(self.last, **state)

    @property
    def voters(self) -> list[Member]:
        return [member for member in self.members.values() if member.voter]

    @property
    def has_quorum(self) -> bool:
        return sum(member.runs for member in self.voters) >= quorum_size(len(self.voters))

    def observe(self, desired: list[str]) -> Observation:
        """Return what a driver would observe. A stopped member is DEAD only while the cluster has a quorum."""
        silent = DEAD if self.has_quorum else SILENT
        entries = tuple(
            MemberEntry(
                name,
                f"{member.id:x}",
                RUNS if member.runs else silent if member.started else UNSTARTED,
                voter=member.voter,
                awaits_vote=not (member.voter or member.never_votes),
            )
            for name, member in sorted(self.members.items())
        )
        leader = next((entry.name for entry in entries if entry.voter and entry.state == RUNS), None)
        table = MemberTable(
            "etcd",
            entries,
            leader if self.has_quorum else None,
            first_blocker(doubt="" if self.has_quorum else "no quorum"),
            frozenset(desired) - self.members.keys(),
        )
        lists = {
            name: frozenset(self.members) - {name}
            for name, member in self.members.items()
            if member.runs and (member.voter or member.never_votes)
        }
        unreachable = {name: Unreachable("refused") for name in desired if name not in lists}
        return Observation({}, unreachable, replace(table, member_lists=lists))

    def apply(self, action: Action, desired: list[str]) -> None:
        """Apply one change, and assert that etcd would accept it and that it comes in a safe order."""
        assert self.has_quorum, f"{action} without a quorum"
        before = self.members.get(action.node)
        if action.kind == PRUNE:
            assert before
            others = [one for name, one in self.members.items() if name not in desired and one.started and not one.runs]
            assert not before.runs or not others, "a running member is removed before a dead one"
            del self.members[action.node]
        elif before:
            assert before.runs, f"{action.node} would get a vote and does not run"
            before.voter = True
        else:
            assert all(member.voter for member in self.members.values()), "two newcomers at once"
            assert all(member.runs for member in self.voters), "etcd accepts no new member while a voter is down"
            self.add(action.node, voter=False, started=False, runs=False)
        assert self.has_quorum, f"{action} has cost the cluster its quorum"


def planned(
    cluster: Cluster, desired: list[str], policy: Policy, absence: AbsenceEvidence = WITH_STATE
) -> tuple[Plan, VotingRules]:
    rules = VotingRules(reversible=False, drain=policy.drain, min_tolerance=policy.min_tolerance)
    discovery = Discovery.complete([Node(name) for name in desired])
    return plan(discovery, cluster.observe(desired), policy, rules, absence=absence), rules


def run(cluster: Cluster, desired: list[str], policy: Policy) -> list[Action]:
    """Apply one plan, with the guard before each later stage, until a new member has to be started."""
    found, rules = planned(cluster, desired, policy)
    done = []
    for number, stage in enumerate(found.stages):
        assert len(stage) == 1
        if number and rules.find_actions_to_cancel(stage, cluster.observe(desired)):
            continue
        (action,) = stage
        is_new = action.node not in cluster.members
        cluster.apply(action, desired)
        done.append(action)
        if is_new and action.kind == CONNECT:
            break
    return done


def heal(cluster: Cluster, desired: list[str], policy: Policy) -> None:
    """Run until nothing is left to do, and start the desired members between the runs."""
    for _run in range(4 * len(NAMES)):
        if not run(cluster, desired, policy) and all(member.runs for member in cluster.members.values()):
            return
        for name, member in cluster.members.items():
            if name in desired:
                member.started = member.runs = True


EVENTS = st.lists(
    st.tuples(st.sampled_from(["stop", "stop", "start", "run", "run"]), st.sampled_from(NAMES[:5])), max_size=10
)


@given(
    size=st.sampled_from([1, 2, 3, 4, 5, 5, 5]),
    gone=st.sets(st.sampled_from(NAMES[:5]), max_size=2),
    new=st.sets(st.sampled_from(NAMES[5:]), max_size=2),
    events=EVENTS,
    policy=st.sampled_from([POLICY, LIVE, LIVE, replace(LIVE, min_tolerance=1)]),
)
@example(5, {"kv1", "kv4"}, set(), [("stop", "kv4"), ("run", "kv1")], LIVE)
@example(5, {"kv1"}, set(), [("stop", "kv4"), ("stop", "kv5"), ("run", "kv1")], LIVE)
@settings(max_examples=4 * settings().max_examples)
def test_reconciliation_keeps_quorum_and_converges_under_random_member_stops_and_starts(
    size: int, gone: set[str], new: set[str], events: list[tuple[str, str]], policy: Policy
) -> None:
    cluster = Cluster()
    for name in NAMES[:size]:
        cluster.add(name)
    desired = sorted({*NAMES[:size]} - gone | new) or NAMES[:1]
    for what, name in events:
        if what == "run":
            before = {one for one, member in cluster.members.items() if member.runs}
            for action in run(cluster, desired, policy):
                assert action.kind == CONNECT or action.node not in desired, "a desired member was removed"
                assert action.kind == CONNECT or policy.drain or action.node not in before, (
                    "a running member was removed"
                )
        elif name in cluster.members:
            member = cluster.members[name]
            member.runs = what == "start"
            member.started = member.started or member.runs

    # An operator restarts all members.
    for member in cluster.members.values():
        member.started = member.runs = True
    staying = [member for name, member in cluster.members.items() if name in desired and member.voter]
    heal(cluster, desired, policy)
    assert set(desired) <= cluster.members.keys()
    assert all(cluster.members[name].voter for name in desired)
    if policy.drain and not policy.min_tolerance and 2 * len(staying) > len(cluster.voters):
        assert set(cluster.members) == set(desired)
        assert planned(cluster, desired, policy)[0].converged


def test_no_running_member_is_removed_if_discovery_lists_only_a_minority_of_voters() -> None:
    cluster = Cluster()
    for name in NAMES[:5]:
        cluster.add(name)
    found, _rules = planned(cluster, NAMES[:2], LIVE)
    assert {action.reason for action in found.refusals} == {"too_few_desired"}


def test_dead_member_is_removed_even_if_most_discovered_nodes_are_not_yet_members() -> None:
    cluster = Cluster()
    for name in NAMES[:3]:
        cluster.add(name)
    cluster.members["kv3"].runs = False
    desired = ["kv1", "kv2", "kv4", "kv5", "kv6"]
    assert [(action.kind, action.node) for action in run(cluster, desired, POLICY)][0] == (PRUNE, "kv3")
    heal(cluster, desired, POLICY)
    assert sorted(cluster.members) == desired


def test_no_member_is_removed_without_a_state_directory() -> None:
    cluster = Cluster()
    for name in NAMES[:3]:
        cluster.add(name)
    cluster.members["kv3"].runs = False
    found, _rules = planned(cluster, NAMES[:2], POLICY, AbsenceEvidence())
    assert [(action.node, action.reason) for action in found.refusals] == [("kv3", "no_memory")]


def test_absence_timer_of_a_member_uses_its_discovered_name_and_not_its_member_name() -> None:
    cluster = Cluster()
    for name in NAMES[:3]:
        cluster.add(name)
    cluster.members["kv3"].runs = False
    policy = replace(POLICY, absent_for=600.0, absent_for_live=600.0)
    known = AbsenceEvidence(missing={"node3": 5.0, "kv3": 9000.0}, known={"3": "node3"}, clock=float)
    found, _rules = planned(cluster, NAMES[:2], policy, known)
    assert [(action.node, action.reason) for action in found.refusals] == [("kv3", "not_yet")]


def test_running_learner_is_not_removed_without_prune_live() -> None:
    cluster = Cluster()
    for name in NAMES[:3]:
        cluster.add(name)
    cluster.add("kv4", voter=False)
    found, _rules = planned(cluster, NAMES[:3], replace(POLICY, drain=True))
    assert [(action.node, action.reason) for action in found.refusals] == [("kv4", "prune_live")]


def test_removal_is_held_back_if_the_member_responds_again() -> None:
    cluster = Cluster()
    for name in NAMES[:5]:
        cluster.add(name)
    for name in ("kv4", "kv5"):
        cluster.members[name].runs = False
    found, rules = planned(cluster, NAMES[:3], POLICY)
    cluster.members["kv5"].runs = True
    (_first, last) = found.stages
    (obstacle,) = rules.find_actions_to_cancel(last, cluster.observe(NAMES[:3])).values()
    assert obstacle.code == "prune_live"


def test_scope_and_protect_match_all_names_of_a_member() -> None:
    cluster = Cluster()
    for name in NAMES[:3]:
        cluster.add(name)
    cluster.members["kv3"].runs = False
    seen = cluster.observe(NAMES[:2])
    assert seen.member_table
    *others, last = seen.member_table.entries
    entries = (*others, last._replace(names=("10.0.0.3",)))
    known = replace(seen, member_table=replace(seen.member_table, entries=entries))
    discovery = Discovery.complete([Node(name) for name in NAMES[:2]])
    for policy in (replace(POLICY, protect=("10.0.0.*",)), replace(POLICY, scope=("kv1", "10.1.*"))):
        assert not plan(discovery, known, policy, VotingRules(reversible=False), absence=WITH_STATE).prunes
    in_scope = replace(POLICY, scope=("10.0.0.3",))
    assert plan(discovery, known, in_scope, VotingRules(reversible=False), absence=WITH_STATE).prunes


def _cluster(voters: int, dead: str = "", learners: tuple[str, ...] = ()) -> Cluster:
    cluster = Cluster()
    for name in NAMES[:voters]:
        cluster.add(name, runs=name != dead)
    for name in learners:
        cluster.add(name, voter=False)
    return cluster


def test_unlisted_learners_are_removed_before_an_unlisted_voter() -> None:
    cluster, desired = _cluster(3, learners=("kv4", "kv5")), ["kv1", "kv3", "kv6"]
    assert [action.node for action in run(cluster, desired, LIVE)] == ["kv4"]
    heal(cluster, desired, LIVE)
    assert sorted(cluster.members) == desired


def test_permanent_non_voter_is_not_promoted_and_blocks_no_change() -> None:
    cluster, desired = _cluster(3), NAMES[:4]
    cluster.add("kv4", voter=False, never_votes=True)
    found, _rules = planned(cluster, desired, LIVE)
    discovery, observed = Discovery.complete(map(Node, desired)), cluster.observe(desired)
    assert verdicts_of(discovery, observed, found) == ("whole",)
    assert [(one.kind, one.node) for one in planned(cluster, NAMES[:5], LIVE)[0].actions] == [(CONNECT, "kv5")]
    assert [(one.kind, one.node) for one in planned(cluster, NAMES[1:4], LIVE)[0].actions] == [(PRUNE, "kv1")]


def test_learner_outside_the_scope_still_blocks_an_addition() -> None:
    found, _rules = planned(_cluster(3, learners=("kv4",)), [*NAMES[:3], "kv5"], replace(LIVE, scope=("kv[1-35]",)))
    assert [(action.node, action.reason) for action in found.refusals] == [("kv5", "changing")]


def test_discovery_that_omits_most_voters_must_list_replacements_before_a_dead_member_is_removed() -> None:
    assert not planned(_cluster(3, dead="kv3"), ["kv1"], LIVE)[0].prunes
    found, _rules = planned(_cluster(3, dead="kv3"), ["kv1", "kv4", "kv5"], LIVE)
    assert [action.node for action in found.prunes] == ["kv3"]
    assert ("kv2", "too_few_desired") in [(action.node, action.reason) for action in found.refusals]


def test_nodes_of_another_cluster_are_not_replacements_for_a_dead_member() -> None:
    desired = ["kv1", "kv4", "kv5"]
    observation = _cluster(3, dead="kv3").observe(desired)
    table = replace(observation.member_table, unjoinable={"kv4": Refusal("it is in another cluster", Reason.SPLIT)})
    found = plan(
        Discovery.complete(map(Node, desired)),
        replace(observation, member_table=table),
        LIVE,
        VotingRules(reversible=False, drain=True),
        absence=WITH_STATE,
    )
    assert ("kv3", "too_few_desired") in [(action.node, action.reason) for action in found.refusals]
