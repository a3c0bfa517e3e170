# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which members are tested with a login before a join, by which nodes, and which failures hold the join."""

from types import SimpleNamespace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.probe import Attempt
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang import logins
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code

from tests.harness.simulation import virtual_time

from .test_erlang_connector import MESH, as_text, views_of

COOKIE, TLS = Attempt(Code.LOGIN_FAILED, "rejected"), Attempt(Code.TLS_FAILED, "expired")


@pytest.fixture
def run(monkeypatch):
    """Return a function that tests the joins of x and y to the mesh of a, b and c. Most options are sets of nodes."""

    def run(failures=None, *, new="x", unread="", logged_in="", fenced="", booting="", stopping="", gone="", **pings):
        tests, pinged = [], set()
        views = {name: one for name, one in views_of(MESH, "xy", stopping=stopping).items() if name not in unread}

        async def probe(_members, pairs, timeout):
            tests.append(as_text(pairs))
            found = {pair: (failures or {}).get("".join(pair), Attempt()) for pair in pairs}
            return {pair: one[timeout == 5] if isinstance(one, list) else one for pair, one in found.items()}

        async def find_answering_peers(names):
            pinged.update(names)
            return set(names) - set(gone)

        monkeypatch.setattr(logins, "probe_logins", probe)
        members = SimpleNamespace(
            timeout=5,
            views=views,
            pings=SimpleNamespace(**{key: set(pings.get(key, "")) for key in ("answering", "silent")}),
            logged_in=set(logged_in),
            fencing=SimpleNamespace(fenced=set(fenced)) if fenced else None,
            is_responding=views.__contains__,
            is_booting=booting.__contains__,
            find_answering_peers=find_answering_peers,
        )
        pairs = [(node, member) for node in new for member in "abc"]
        broken = virtual_time.run(logins.find_members_that_reject_logins(members, pairs))
        return SimpleNamespace(tests=tests, pinged=pinged, broken=broken, held=as_text(one[:2] for one in broken))

    return run


@pytest.mark.parametrize(
    ("options", "tested", "pinged"),
    [
        pytest.param({}, "xa xb xc", "", id="old connections"),
        pytest.param({"logged_in": "ab"}, "xc", "", id="new connections"),
        pytest.param({"booting": "a", "stopping": "b"}, "xc", "", id="a booting and a stopping member"),
        pytest.param({"unread": "a", "answering": "a"}, "xa xb xc", "", id="a member that only its peers reach"),
        pytest.param({"unread": "a"}, "xa xb xc", "a", id="before any ping"),
        pytest.param({"unread": "a", "silent": "a"}, "xb xc", "", id="a silent member"),
        pytest.param({"unread": "a", "gone": "a"}, "xb xc", "a", id="a member that is found silent"),
        pytest.param({"unread": "x"}, "ab ac ba", "", id="an unreachable new node"),
        pytest.param({"fenced": "x"}, "ab ac ba", "", id="a fenced new node"),
        pytest.param({"unread": "xc", "fenced": "b", "logged_in": "bc"}, "", "", id="no node can test"),
    ],
)
def test_each_doubtful_member_is_tested_once_and_a_success_holds_nothing(run, options, tested, pinged):
    found = run(**options)
    assert (found.tests, found.pinged, found.held) == ([tested, ""], set(pinged), "")


@pytest.mark.parametrize(
    ("failures", "options", "held"),
    [
        pytest.param({"xa": COOKIE}, {}, "xa", id="a changed cookie"),
        pytest.param({"xa": Attempt(Code.UNRESPONSIVE, "no reply")}, {}, "xa", id="a hanging acceptor"),
        pytest.param({"xa": COOKIE, "ya": COOKIE}, {"new": "xy"}, "xa ya", id="two new nodes"),
        pytest.param({"xa": [COOKIE, Attempt()]}, {}, "", id="only the quick test fails"),
        pytest.param({"xa": [Attempt(), COOKIE]}, {}, "", id="the quick test passes"),
        pytest.param({"xa": COOKIE}, {"gone": "a"}, "", id="the member has stopped"),
        pytest.param({"xa": Attempt(Code.NO_ROUTE, "no route")}, {"unread": "a"}, "", id="left to the test of paths"),
        pytest.param(dict.fromkeys(["ab", "ac", "ba", "ca"], COOKIE), {"unread": "x"}, "xa", id="a faulty tester"),
        pytest.param({"xa": TLS}, {}, "xa", id="TLS fails for one member"),
        pytest.param({"xa": TLS}, {"unread": "a", "logged_in": "bc"}, "xa", id="TLS fails for the driver too"),
        pytest.param(dict.fromkeys(["xa", "xb", "xc"], TLS), {}, "", id="TLS fails for every member"),
    ],
)
def test_join_is_held_only_for_a_running_member_whose_handshake_fails_twice(run, failures, options, held):
    assert run(failures, **options).held == held


def test_finding_names_the_member_to_restart(run):
    (path,) = run({"xa": COOKIE}).broken
    (finding,) = path.findings
    assert (finding.template, finding.code) == ("links.no_login", Code.LOGIN_FAILED)
    assert (finding.nodes, finding.observer) == (("a",), "x")
