# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When an Erlang node is made to leave, and which nodes dial each other in a join, on a simulated mesh."""

import asyncio
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.probe import Attempt
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang import connector, joins
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Failed
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason

from tests.harness.simulation import virtual_time

MESH = "ab ac bc"
SCRIPTS = {joins._DIAL: "dial", joins._ALLOWS: "allows", joins._HAS_LISTENER: "horde", joins._SUSPEND_HORDE: "suspend"}


def views_of(links, lone="", **flags):
    """Return the views of nodes whose names are letters. ``flags``: the nodes for which a field of the view is true."""
    return {
        name: View(
            observer=name,
            peers=frozenset("".join(link for link in links.split() if name in link)) - {name},
            **{field: name in names for field, names in flags.items()},
        )
        for name in sorted(set(links + lone) - {" "})
    }


def connect(pair, reason=Reason.MISSING, **fields):
    """Return the action in which the second node connects to the first."""
    return Action(kind=CONNECT, node=pair[0], reason=reason, observer=pair[1], **fields)


def as_text(pairs):
    return " ".join(sorted(map("".join, pairs)))


@pytest.mark.parametrize(
    ("views", "connects", "options", "expected"),
    [
        pytest.param(views_of(MESH, "xy"), "xa", {}, "xa xb xc", id="an unplanned node stays out"),
        pytest.param(views_of(MESH, "xy"), "xa ay", {}, "xa xb xc ya yb yc yx", id="two nodes"),
        pytest.param(views_of(MESH, "xy"), "xa xy", {"is_transitive": False}, "xa yx", id="only planned links"),
        pytest.param(views_of(MESH, "x"), "xa", {"left_out": {"c"}}, "xa xb", id="a removed or silent member"),
        pytest.param(views_of(MESH, "x", stopping="c"), "xa", {}, "xa xb", id="a stopping member"),
        pytest.param(views_of(MESH, "x", hidden="c"), "xa", {}, "xa xb", id="a hidden member"),
        pytest.param(views_of(MESH, "x", stopping="x"), "xa", {}, "", id="a stopping node"),
        pytest.param(views_of(MESH, "x", stopping="c"), "xa xc", {"is_transitive": False}, "xa", id="a planned one"),
        pytest.param(views_of("ab cd", "x"), "xa", {}, "xa xb", id="another island"),
        pytest.param(views_of("ab cd"), "ca", {}, "", id="no lone node"),
        pytest.param(views_of(MESH, "xy"), "xy", {}, "", id="no member"),
        pytest.param(views_of(MESH, "xy"), "xa yz", {}, "xa xb xc", id="an unread peer"),
        pytest.param(views_of("", "xyz"), "yx zx", {}, "", id="no mesh"),
        pytest.param(views_of("", "xyz"), "yx zx", {"first_member": "x"}, "yx zx zy", id="a first mesh"),
    ],
)
def test_lone_node_dials_only_the_nodes_that_its_join_would_link_it_to(views, connects, options, expected):
    options = {"is_transitive": True, "left_out": set(), **options}
    assert as_text(joins.find_links_of_joins(list(map(connect, connects.split())), views, **options)) == expected


def test_lone_node_does_not_dial_a_member_that_has_just_left_for_a_rejoin():
    connects = [connect("xa"), connect("ca", rejoin=True)]
    assert as_text(joins.find_links_of_joins(connects, views_of(MESH, "x"), True, set())) == "xa xb"


@pytest.mark.parametrize(
    ("link", "reason", "is_finished"),
    [
        ("xa", Reason.MISSING, True),
        ("ax", Reason.MISSING, True),
        ("xb", Reason.MISSING, False),
        ("xb", Reason.ISLAND, True),
        ("xy", Reason.ISLAND, False),
        ("yb", Reason.ISLAND, False),
    ],
)
def test_connect_is_finished_only_by_its_own_link_or_by_a_link_to_the_mesh(link, reason, is_finished):
    assert bool(joins.select_finished([connect("xa", reason)], {tuple(link)}, views_of(MESH, "xy"))) == is_finished


class Mesh:
    """Stands in for ``ErlangMembers``. ``log`` has the calls that change a node.

    ``answers``: the replies that differ from success, by the name of a script or call and its nodes.
    ``attempts``: the tests of paths that fail.
    """

    timeout, links_spread, uses_tls = 5, True, False

    def __init__(self, monkeypatch):
        self.views, self.down, self.answers, self.attempts, self.log = views_of(MESH, "xy"), set(), {}, {}, []
        self.pings = SimpleNamespace(silent=set(), replaced=set())
        self.pruned, self.working_paths, self.mesh = set(), set(), SimpleNamespace(rejoined=set())
        self.leaving, self.booting, self.call_to_link = set(), set(), self.call_member
        self.fencing, self.outcomes, self.links = None, {}, MESH
        self.why_member_cannot_reach, self.has_come_up = AsyncMock(return_value=None), AsyncMock(return_value=False)
        self.pruner = SimpleNamespace(disconnect_from_all_peers=self._disconnect)
        monkeypatch.setattr(joins, "evaluate_for_pairs", self._evaluate)
        monkeypatch.setattr(joins, "probe_directions", self._probe)
        monkeypatch.setattr(connector, "explain_failed_link", AsyncMock(return_value=None))
        monkeypatch.setattr(connector, "eval_call", lambda *_arguments: ("leave",))
        monkeypatch.setattr(connector, "RemoteCall", lambda _module, function, words: (function, words[-1]))

    def connect(self, *actions, custom=None):
        """Perform the actions, and return the connector."""
        subject = connector.ErlangConnector(self, self.pruner, custom)
        desired = list(map(Node, self.views))
        virtual_time.run(subject.connect(actions, desired, lambda one, end: self.outcomes.update({one.node: end})))
        return subject

    def is_responding(self, name):
        return name in self.views and name not in self.down

    def is_booting(self, name):
        return name in self.booting

    def keep_away_from(self, names):
        self.log += [f"keep away from {name}" for name in names if name in self.booting]

    def why_unreachable(self, _name):
        return None

    async def read_views(self, _nodes, _names):
        return views_of(self.links, "".join(self.views))

    async def call_member(self, name, call, _timeout=0):
        function, *targets = call
        if function == "map":
            return [self._answer(f"connect {name}{target}") for target in targets[0]]
        answer = self._answer(f"{function.removesuffix('_node')} {name}{''.join(targets)}")
        if function == "leave" and answer == "true":
            self._drop_links(name)
        return answer

    async def _disconnect(self, name):
        answer = self._answer(f"disconnect {name}", None)
        if not answer:
            self._drop_links(name)
        return answer

    def _drop_links(self, name):
        """Drop a node's links. Its peers notice that a little later."""

        def drop():
            self.links = " ".join(link for link in self.links.split() if name not in link)
            self.log.append(f"{name} is out")

        asyncio.get_running_loop().call_later(1, drop)

    def _answer(self, call, success="true"):
        if call.split()[0] not in ("allows", "horde"):
            self.log.append(call)
        answer = self.answers.get(call, success)
        if isinstance(answer, Exception):
            raise answer
        return answer

    async def _evaluate(self, _members, script, bindings, _timeout, pairs, _call=None):
        kind = SCRIPTS[script]
        suffix = "".join(f" until {name}" for name in bindings.get("Stopping", ()))
        default = self.answers.get(kind, "false" if kind == "horde" else "true")
        return {pair: self._answer(f"{kind} {''.join(pair)}{suffix}", default) for pair in pairs}

    async def _probe(self, _members, pairs, _timeout, with_handshake=False):
        found = {pair: self.attempts.get("".join(pair), Attempt()) for pair in pairs}
        hidden = () if with_handshake else (Code.TLS_FAILED, Code.WRONG_IDENTITY)
        return {pair: Attempt() if one.code in hidden else one for pair, one in found.items()}


@pytest.fixture
def mesh(monkeypatch):
    return Mesh(monkeypatch)


def open_links(mesh, links="xa xb ya yb yx"):
    return as_text(virtual_time.run(joins.open_links(mesh, list(map(tuple, links.split())))))


@pytest.mark.parametrize("pair", ["xa", "ax"])
@pytest.mark.parametrize("cause", ["allow list", Code.TLS_FAILED, Code.WRONG_IDENTITY])
def test_node_that_one_member_may_reject_neither_dials_nor_is_dialled(mesh, cause, pair):
    if cause == "allow list":
        mesh.answers[f"allows {pair}"] = "false"
    else:
        mesh.uses_tls, mesh.attempts[pair] = True, Attempt(code=cause, failure="rejected")
    assert (open_links(mesh), mesh.log) == ("ya yb", ["dial ya", "dial yb"])


def test_driver_disconnects_from_a_booting_node_before_a_member_dials_it(mesh):
    mesh.booting, mesh.attempts["xa"] = {"x"}, Attempt(failure="refused")
    assert (open_links(mesh, "xa"), mesh.log) == ("xa", ["keep away from x", "dial ax"])


def test_member_that_stops_during_the_path_test_is_not_dialled(mesh, monkeypatch):
    monkeypatch.setattr(joins, "probe_directions", AsyncMock(side_effect=lambda *_all: mesh.down.add("b") or {}))
    assert (open_links(mesh, "xa xb"), mesh.log) == ("xa", ["dial xa"])


@pytest.mark.parametrize(("failing", "linked"), [("xa ax", "xb ya yb yx"), ("xa ax xb bx", "ya yb")])
def test_next_node_dials_an_earlier_one_only_if_that_node_has_joined(mesh, failing, linked):
    mesh.answers.update({f"dial {pair}": "false" for pair in failing.split()})
    assert (open_links(mesh), "dial yx" in mesh.log) == (linked, "yx" in linked)


@pytest.mark.parametrize(
    ("attempt", "answers", "dials", "linked"),
    [
        (Attempt(), {}, "xa", "xa"),
        (Attempt(), {"xa": "false"}, "xa ax", "xa"),
        (Attempt(), {"xa": "waiting"}, "xa", ""),
        (Attempt(failure="refused"), {}, "ax", "xa"),
        (Attempt(failure="refused"), {"ax": "waiting"}, "ax", ""),
        (Attempt(failure="no reply", is_timeout=True), {}, "ax", "xa"),
        (Attempt(failure="no reply", is_timeout=True), {"ax": "waiting"}, "ax xa", "xa"),
    ],
)
def test_direction_that_failed_its_test_is_dialled_only_if_the_test_may_be_wrong(mesh, attempt, answers, dials, linked):
    mesh.attempts["xa"], mesh.answers = attempt, {f"dial {pair}": answer for pair, answer in answers.items()}
    assert (open_links(mesh, "xa"), mesh.log) == (linked, [f"dial {pair}" for pair in dials.split()])


@pytest.mark.parametrize(
    ("stopping", "silent", "links_spread", "waits"),
    [("", "", True, ""), ("cy", "", True, " until c"), ("c", "z", True, ""), ("c", "", False, "")],
)
def test_horde_is_suspended_before_the_dials_until_every_member_is_linked(mesh, stopping, silent, links_spread, waits):
    mesh.views, mesh.links_spread = views_of(MESH, "xy", stopping=stopping), links_spread
    mesh.answers["horde"], mesh.pings.silent = "true", set(silent)
    open_links(mesh, "xa")
    assert mesh.log == [f"suspend xa{waits}", "dial xa"]


@pytest.mark.parametrize(
    ("links", "has_horde", "expected"), [("", "true", "x"), ("", "false", None), (MESH, "true", None)]
)
def test_nodes_with_horde_form_their_first_mesh_around_one_node(mesh, links, has_horde, expected):
    mesh.views, mesh.answers["horde"] = views_of(links, "xy"), has_horde
    assert virtual_time.run(joins.find_first_member(mesh, [connect("yx")])) == expected


@pytest.mark.parametrize(
    ("pruned", "silent", "replaced", "log"),
    [
        ("", "", "", ["dial xa", "dial xb", "dial xc"]),
        ("b", "c", "", ["dial xa"]),
        ("", "", "x", ["connect xa"]),
    ],
)
def test_join_dials_no_removed_or_silent_member_and_replaces_one_old_link_at_a_time(
    mesh, pruned, silent, replaced, log
):
    mesh.pruned, mesh.pings.silent, mesh.pings.replaced = set(pruned), set(silent), set(replaced)
    mesh.connect(connect("xa"))
    assert (mesh.log, mesh.outcomes) == (log, {"x": Done()})


def test_custom_connect_function_is_the_only_way_in(mesh):
    mesh.pings.replaced = {"x"}
    mesh.connect(connect("xa"), connect("ya"), custom=Mock(build_remote_call=lambda name: ("custom", name)))
    assert mesh.log == ["custom ax", "custom ay"]


@pytest.mark.parametrize(
    ("links", "rejoin", "log"),
    [
        pytest.param("ab ac", True, ["leave c", "c is out", "connect ac"], id="a link is missing"),
        pytest.param(MESH, True, ["connect ac"], id="the link has been restored"),
        pytest.param("ab", True, ["connect ac"], id="the node has left already"),
        pytest.param("ab ac", False, ["connect ac"], id="no rejoin is planned"),
    ],
)
def test_member_is_made_to_leave_only_for_a_planned_rejoin_that_is_still_needed(mesh, links, rejoin, log):
    mesh.links = links
    forced_out = mesh.connect(connect("ca", rejoin=rejoin)).forced_out
    assert (mesh.log, mesh.outcomes, forced_out) == (log, {"c": Done()}, {"c"} if "leave c" in log else set())


@pytest.mark.parametrize(
    ("answers", "log", "outcome"),
    [
        ({"leave c": UnreachableError("frozen")}, ["leave c"], Failed),
        ({"leave c": "must_leave"}, ["leave c", "disconnect c", "c is out", "connect ac"], Done),
        ({"leave c": "must_leave", "disconnect c": "frozen"}, ["leave c", "disconnect c"], Failed),
    ],
    ids=["no reply", "before OTP 25.1", "no reply before OTP 25.1"],
)
def test_member_rejoins_only_after_it_has_left(mesh, answers, log, outcome):
    mesh.links, mesh.answers = "ab ac", answers
    mesh.connect(connect("ca", rejoin=True))
    assert (mesh.log, type(mesh.outcomes["c"])) == (log, outcome)


def test_interrupted_run_reconnects_the_member_that_has_left_and_makes_no_other_leave(mesh):
    mesh.links, actions = "ab ac", [connect("ca", rejoin=True), connect("ba", rejoin=True)]
    subject = connector.ErlangConnector(mesh, mesh.pruner, None)
    virtual_time.run_interrupted(lambda: subject.connect(actions, list(map(Node, "abc")), Mock()), 0.5)
    assert mesh.log == ["leave c", "c is out", "connect ac"]


def fence(mesh, names):
    mesh.fencing = SimpleNamespace(fenced=set(names), fence=Mock(build_unfence_call=lambda _name: ("unfence",)))


@pytest.mark.parametrize("answer", ["false", UnreachableError("frozen")])
@pytest.mark.parametrize("fenced", "ca")
def test_no_node_leaves_or_connects_while_one_end_stays_fenced(mesh, fenced, answer):
    fence(mesh, fenced)
    mesh.links, mesh.answers[f"unfence {fenced}"] = "ab ac", answer
    mesh.connect(connect("ca", rejoin=True))
    assert (mesh.log, type(mesh.outcomes["c"]), mesh.fencing.fenced) == ([f"unfence {fenced}"], Failed, {fenced})


def test_only_the_nodes_of_a_connect_are_unfenced(mesh):
    fence(mesh, "xy")
    mesh.connect(connect("xa"))
    assert (mesh.log[:2], mesh.fencing.fenced) == (["unfence x", "dial xa"], {"y"})


@pytest.mark.parametrize(
    ("answer", "fenced", "outcome", "calls"),
    [
        ("true", "c", Done, 1),
        ("ok", "", Done, 1),
        (("ok", 1), "", Done, 1),
        (("error", 1), "", Failed, 1),
        ("ignored", "", Failed, 1),
        ("false", "", Failed, 1),
        ("false", "c", Failed, 2),
        ("false", "a", Failed, 2),
        (UnreachableError("frozen"), "", Failed, 1),
    ],
)
@pytest.mark.parametrize("down", ["", "c"], ids=["in a batch", "in its own call"])
def test_failed_connect_is_reported_and_repeated_only_after_a_fence(mesh, down, answer, fenced, outcome, calls):
    fence(mesh, fenced)
    mesh.down, mesh.answers["connect ac"] = set(down), answer
    mesh.connect(connect("ca"))
    assert (type(mesh.outcomes["c"]), mesh.log.count("connect ac")) == (outcome, calls)


@pytest.mark.parametrize("has_come_up", [False, True])
def test_member_does_not_connect_to_a_node_that_it_cannot_reach_or_whose_paths_are_untested(mesh, has_come_up):
    mesh.has_come_up.side_effect = lambda _name, may_query: has_come_up and may_query
    mesh.why_member_cannot_reach.return_value = None if has_come_up else Failed("no route")
    mesh.connect(connect("za"))
    assert (mesh.log, mesh.outcomes["z"] == Failed("no route")) == ([], not has_come_up)


@pytest.mark.parametrize(
    ("listed", "leaves", "stay_out"),
    [([""], "xy", "xy"), (["y", ""], "xyy", "xy"), (["y"] * 9, "xyyyy", "x")],
    ids=["both leave", "one returns once", "one keeps returning"],
)
def test_undo_disconnects_only_responding_nodes_that_are_still_in_the_mesh(mesh, listed, leaves, stay_out, monkeypatch):
    monkeypatch.setattr(connector, "watch_removal", AsyncMock(side_effect=[Mock(listed=set(one)) for one in listed]))
    found = virtual_time.run(connector.ErlangConnector(mesh, mesh.pruner, None).undo_connects("xyz", "abc"))
    assert (mesh.log, found) == ([f"disconnect {name}" for name in leaves], list(stay_out))
