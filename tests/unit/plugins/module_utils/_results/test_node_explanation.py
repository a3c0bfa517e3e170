# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The story of one node, for each way in which it can be in or out."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.base import NOT_ASKED, Phase
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.beam.opener import phases_of
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.exec.driver import ExecDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import PortForwardError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import Entry, MemberTable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import ADDRESSES, Answered, Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, REFUSE, Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._results import node_explanation as subject
from ansible_collections.selfheal.cluster.plugins.module_utils._results.node_explanation import (
    Sight,
    nodes_meant,
    story,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import feasible

from tests.harness.paths import ROOT

PHASES = (Phase("epmd", "start epmd", "e"), Phase("cookie", "fit the cookie", "c"), Phase("view", "look at it", "v"))
A, B, C = "app@10.0.0.1", "app@10.0.0.2", "app@10.0.0.3"


def _sight(**changes: Any) -> Sight:
    """Two nodes that are one cluster."""
    whole = Sight(
        "dns",
        PHASES,
        Discovery.complete([Node(A, "10.0.0.1"), Node(B, "10.0.0.2")]),
        Observation({A: View(A, frozenset({B})), B: View(B, frozenset({A}))}),
        Plan((), ((A, B),)),
    )
    return whole._replace(**changes)


def _told(asked: str, sight: Sight) -> dict[str, str]:
    return {line["part"]: line["text"] for line in story(asked, sight, {})["lines"]}


def test_a_healthy_node() -> None:
    answered = Answered("app.test. A", "127.0.0.1", 0, 5)
    told = _told(A, _sight(discovery=replace(_sight().discovery, answers=(answered,))))
    assert told == {
        "node": f"{A} is in the cluster",
        "discovery": "dns lists it, ready: app.test. A of 127.0.0.1",
        "address": "10.0.0.1",
        **{phase.name: "ok" for phase in PHASES},
        "listed by": B,
        "plan": "nothing to do",
        "now": "nothing",
    }


def test_it_ends_with_the_phase_that_failed_and_its_advice() -> None:
    failed = Observation({A: View(A, frozenset())}, {B: Unreachable("rejected", phase="cookie")})
    told = _told(B, _sight(observation=failed, plan=Plan((), ((A,),))))
    assert told["node"] == f"{B} is not in the cluster"
    assert (told["epmd"], told["cookie"]) == ("ok", "rejected")
    assert "view" not in told
    assert (told["listed by"], told["not by"]) == ("nobody", A)
    assert told["plan"] == "nothing before it answers"
    assert (told["now"], told["see"]) == ("fit the cookie", f"{subject.DOCUMENTATION}/c")


@pytest.mark.parametrize(
    ("action", "plan", "now"),
    [
        (Action(PRUNE, C, "not_desired", A, detail="discovery does not list it"), "prune it: discovery", "list it in"),
        (
            Action(REFUSE, C, "max_prune", refused=PRUNE, detail="2 would go"),
            "no prune, which is refused",
            "list it in",
        ),
        (Action(CONNECT, C, "missing", A, detail=f"{A} does not list it"), f"connect it from {A}: ", "list it in"),
    ],
)
def test_a_member_that_discovery_does_not_list(action: Action, plan: str, now: str) -> None:
    seen = Observation({A: View(A, frozenset({C}))}, {C: NOT_ASKED})
    told = _told(C, _sight(observation=seen, plan=Plan((action,), ((A, C),))))
    assert told["discovery"] == "dns does not list it"
    assert told["answer"] == NOT_ASKED.reason, "no phase of its own has failed"
    assert told["plan"].startswith(plan)
    assert told["now"].startswith(now)


def test_a_node_that_is_listed_by_another_name() -> None:
    seen = Observation({A: View(A, frozenset({"app@db"}))}, {B: Unreachable("answers as", answers_as="app@db")})
    assert f"but {B}, which answers by this name" in _told("app@db", _sight(observation=seen))["discovery"]


@pytest.mark.parametrize(
    ("asked", "meant"),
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
def test_whom_somebody_means(asked: str, meant: tuple[str, ...]) -> None:
    pod = Node(C, "10.0.0.3", attributes={ADDRESSES: ["10.0.0.3", "fd00::7"], "pod_name": "chat-7f9"})
    found = Discovery.complete([Node(A), Node(B), pod])
    assert nodes_meant(asked, found, Observation({}, {B: Unreachable("no", answers_as="own@name")})) == meant


def test_nobody_knows_it_and_several_may_be_meant() -> None:
    assert _told("ap@10.0.0.1", _sight())["node"].endswith(f"did you mean {A}?")
    assert _told("app", _sight())["node"] == f"'app' may be {A}, {B}: name one of them"


def test_a_connect_that_no_member_can_make_is_not_foreseen() -> None:
    connects = tuple(Action(CONNECT, node, "missing", A) for node in (B, C))
    seen = Observation({}, {B: Unreachable("it does not run", hopeless=True), C: Unreachable("too far for us")})
    assert feasible(Plan(connects), seen).actions == connects[1:]


def test_each_page_that_is_named_is_there() -> None:
    beam = phases_of({"transport": "port_forward", "port": None})
    assert beam[0].name == PortForwardError.phase
    phases = [*beam, *ExecDriver.phases]
    for guide in {*(phase.guide for phase in phases), subject.CONVERGE, subject.STRATEGIES, subject.REFUSED}:
        page, _hash, anchor = guide.partition("#")
        text = (ROOT / "docs/docsite/rst" / page).read_text()
        titles = re.findall(r"^(.+)\n(?:=+|-+|~+)$", text, re.MULTILINE)
        assert not anchor or anchor in [title.lower().replace(" ", "-") for title in titles], guide
    documentation = yaml.safe_load((ROOT / "galaxy.yml").read_text())["documentation"]
    assert documentation.replace("/tree/", "/blob/") == subject.DOCUMENTATION


def test_a_member_of_a_table_is_found_by_any_of_its_names() -> None:
    table = MemberTable("etcd", (Entry("kv3", "fd42", "dead", ("kv3", "10.0.0.3", "10.0.0.3:2380", "fd42")),))
    seen = Observation({"kv1": View("kv1", frozenset({"kv3"}))}, member_table=table)
    for asked in ("10.0.0.3", "fd42", "KV3"):
        assert nodes_meant(asked, Discovery.complete([]), seen) == ("kv3",)


def test_a_dead_member_is_still_on_the_list() -> None:
    table = MemberTable("etcd", (Entry("kv3", "fd42", "dead"),))
    seen = Observation({"kv1": View("kv1", frozenset({"kv3"}), down=frozenset({"kv3"}))}, member_table=table)
    told = _told("kv3", _sight(observation=seen, plan=Plan((), (("kv1",),))))
    assert told["node"] == "kv3 is on the list of the members, and is dead"
    assert told["down for"] == "kv1"
    assert "listed by" not in told
    assert told["now"] == "list it in the source, if it belongs"
