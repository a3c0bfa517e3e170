# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The explanation of one node (the result key ``story``) in each state that the node can be in."""

import re
from dataclasses import replace
from fnmatch import fnmatch
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.base import NOT_QUERIED, ConnectionPhase, Driver
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.opener import connection_phases
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.exec.driver import ExecDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import PortForwardError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import MemberEntry, MemberTable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import (
    ADDRESSES,
    Discovery,
    DnsAnswerMetadata,
    Node,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, REFUSE, Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._results import node_explanation as subject
from ansible_collections.selfheal.cluster.plugins.module_utils._results.node_explanation import (
    RunSnapshot,
    explain_node,
    matching_nodes,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.nodes import build_records
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import without_impossible_connects

from tests.harness.paths import ROOT

PHASES = (
    ConnectionPhase("epmd", "start epmd", "e"),
    ConnectionPhase("cookie", "fit the cookie", "c"),
    ConnectionPhase("view", "look at it", "v"),
)
A, B, C = "app@10.0.0.1", "app@10.0.0.2", "app@10.0.0.3"


def _sight(**changes: Any) -> RunSnapshot:
    """Build what a run observes of a whole two-node cluster, with the given changes."""
    seen = RunSnapshot(
        "dns",
        PHASES,
        Discovery.complete([Node(A, "10.0.0.1"), Node(B, "10.0.0.2")]),
        Observation({A: View(A, frozenset({B})), B: View(B, frozenset({A}))}),
        Plan((), frozenset({A, B})),
        {},
    )._replace(**changes)
    return seen._replace(nodes=build_records(seen.discovery, seen.observation, seen.plan))


def _explain(query: str, sight: RunSnapshot) -> dict[str, str]:
    return {line["part"]: line["text"] for line in explain_node(query, sight, {})["lines"]}


def test_healthy_node_passes_all_phases_and_needs_no_action() -> None:
    answered = DnsAnswerMetadata("app.test. A", "127.0.0.1", 0, 5)
    lines = _explain(A, _sight(discovery=replace(_sight().discovery, answers=(answered,))))
    assert lines == {
        "node": f"{A} is in the cluster",
        "discovery": "dns lists it, ready: app.test. A of 127.0.0.1",
        "address": "10.0.0.1",
        **{phase.name: "ok" for phase in PHASES},
        "listed by": B,
        "plan": "nothing to do",
        "now": "nothing",
    }


def test_node_explanation_stops_at_the_failed_connection_step_and_gives_advice_for_it() -> None:
    failed = Observation({A: View(A, frozenset())}, {B: Unreachable("rejected", phase="cookie")})
    lines = _explain(B, _sight(observation=failed, plan=Plan((), frozenset({A}))))
    assert lines["node"] == f"{B} is not in the cluster (state: down)"
    assert (lines["epmd"], lines["cookie"]) == ("ok", "rejected")
    assert "view" not in lines
    assert (lines["listed by"], lines["not by"]) == ("no member", A)
    assert lines["plan"] == "nothing until the node responds"
    assert (lines["now"], lines["see"]) == ("fit the cookie", f"{subject.DOCUMENTATION}/c")


@pytest.mark.parametrize(
    ("action", "plan", "now"),
    [
        (
            Action(PRUNE, C, "not_desired", A, detail="discovery does not list it"),
            "prune it: discovery",
            "add it to the source",
        ),
        (
            Action(REFUSE, C, "max_prune", refused=PRUNE, detail="2 would go"),
            "prune refused (max_prune)",
            "add it to the source",
        ),
        (
            Action(CONNECT, C, "missing", A, detail=f"{A} does not list it"),
            f"connect it from {A}: ",
            "add it to the source",
        ),
    ],
)
def test_explanation_of_an_unlisted_member_shows_the_plan_and_advice(action: Action, plan: str, now: str) -> None:
    observed = Observation({A: View(A, frozenset({C}))}, {C: NOT_QUERIED})
    lines = _explain(C, _sight(observation=observed, plan=Plan((action,), frozenset({A, C}))))
    assert lines["discovery"] == "dns does not list it"
    assert lines["answer"] == NOT_QUERIED.reason, "the node was not queried, so no phase failed"
    assert lines["plan"].startswith(plan)
    assert now in lines["now"]


def test_node_explanation_says_if_discovery_lists_the_node_under_another_name() -> None:
    observed = Observation({A: View(A, frozenset({"app@db"}))}, {B: Unreachable("answers as", answers_as="app@db")})
    assert (
        f"lists {B}, which reports this name as its own"
        in _explain("app@db", _sight(observation=observed))["discovery"]
    )


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        (A, (A,)),
        ("APP@10.0.0.1", (A,)),
        ("10.0.0.2", (B,)),
        ("fd00:0::7", (C,)),
        ("chat-7f9", (C,)),
        ("own@name", (B,)),
        ("app", (A, B, C)),
        ("app@10.0.0.9", ()),
    ],
)
def test_node_to_explain_is_found_by_name_address_or_attribute(query: str, expected: tuple[str, ...]) -> None:
    pod = Node(C, "10.0.0.3", attributes={ADDRESSES: ["10.0.0.3", "fd00::7"], "pod_name": "chat-7f9"})
    found = Discovery.complete([Node(A), Node(B), pod])
    assert matching_nodes(query, found, Observation({}, {B: Unreachable("no", answers_as="own@name")})) == expected


def test_unknown_or_ambiguous_node_to_explain_gets_suggestions() -> None:
    assert _explain("ap@10.0.0.1", _sight())["node"].endswith(f"did you mean {A}?")
    assert _explain("app", _sight())["node"].startswith(f"'app' matches several nodes: {A}, {B}")


def test_connect_to_a_down_node_is_not_predicted() -> None:
    connects = tuple(Action(CONNECT, node, "missing", A) for node in (B, C))
    observed = Observation({}, {B: Unreachable("it does not run", is_down=True), C: Unreachable("too far for us")})
    assert without_impossible_connects(Plan(connects), observed).actions == connects[1:]


def test_every_referenced_guide_and_section_exists() -> None:
    beam = connection_phases({"transport": "port_forward", "port": None})
    assert beam[0].name == PortForwardError.phase
    phases = [*beam, *ExecDriver.phases, *Driver.phases]
    for guide in {*(phase.guide for phase in phases), subject.CONVERGE, subject.STRATEGIES, subject.REFUSED}:
        page, _hash, anchor = guide.partition("#")
        text = (ROOT / subject.DOCUMENTATION / page).read_text()
        titles = re.findall(r"^(.+)\n(?:=+|-+|~+)$", text, re.MULTILINE)
        assert not anchor or anchor in [title.lower().replace(" ", "-") for title in titles], guide
    ignored = yaml.safe_load((ROOT / "galaxy.yml").read_text())["build_ignore"]
    assert not [one for one in ignored if fnmatch(f"{subject.DOCUMENTATION}/", f"{one}*")], "guides must ship"


def test_member_to_explain_is_found_by_name_address_or_member_id() -> None:
    table = MemberTable("etcd", (MemberEntry("kv3", "fd42", "dead", ("kv3", "10.0.0.3", "10.0.0.3:2380", "fd42")),))
    observed = Observation({"kv1": View("kv1", frozenset({"kv3"}))}, member_table=table)
    for query in ("10.0.0.3", "fd42", "KV3"):
        assert matching_nodes(query, Discovery.complete([]), observed) == ("kv3",)


def test_dead_member_is_shown_as_still_in_the_member_list() -> None:
    table = MemberTable("etcd", (MemberEntry("kv3", "fd42", "dead"),))
    observed = Observation({"kv1": View("kv1", frozenset({"kv3"}), down=frozenset({"kv3"}))}, member_table=table)
    lines = _explain("kv3", _sight(observation=observed, plan=Plan((), frozenset({"kv1"}))))
    assert lines["node"] == "kv3 is in the cluster (state: unreachable)"
    assert lines["down for"] == "kv1"
    assert "listed by" not in lines
    assert "add it to the source" in lines["now"]


def test_membership_is_unknown_if_no_node_can_be_queried() -> None:
    failed = _sight(observation=Observation({}, dict.fromkeys((A, B), Unreachable("rejected", phase="cookie"))))
    assert _explain(B, failed)["node"].startswith(f"{B} may or may not be in the cluster")
    assert "listed by" not in _explain(B, failed)
    assert "now" not in _explain("chat@10.0.0.2", failed), "the source's basename may be wrong"


def test_member_on_a_lost_host_is_not_shown_as_healthy() -> None:
    lost = Observation({A: View(A, frozenset({B}))}, {B: Unreachable("no reply", phase="epmd")})
    assert _explain(B, _sight(observation=lost))["node"] == f"{B} is in the cluster (state: unreachable)"
