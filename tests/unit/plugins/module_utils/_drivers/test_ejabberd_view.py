# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of parsing an ejabberd member's replies."""

from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.ejabberd.changes import (
    parse_forget_error,
    parse_join_error,
    parse_leave_error,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.ejabberd.view import parse_view
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.terms import Atom
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import View

ME, OTHER, DEAD = Atom("x@1"), Atom("x@2"), Atom("x@3")
STARTED = (Atom("started"), Atom("started"))


def test_known_member_that_is_not_running_is_down() -> None:
    stopping = (Atom("stopping"), Atom("started"))
    view = parse_view("x@1", ([ME, OTHER, DEAD], [ME, OTHER], [Atom("passwd")], stopping, []))
    peers, holds = frozenset(["x@2", "x@3"]), frozenset(["passwd"])
    assert view == View("x@1", peers, down=frozenset(["x@3"]), stopping=True, holds=holds)
    assert parse_view("x@1", ([ME], [ME, OTHER], [], STARTED, [])) == View("x@1", frozenset(["x@2"]))


def test_mnesia_table_is_flagged_if_some_members_lack_it_or_all_its_replicas_are_down() -> None:
    tables = [(Atom("own"), [DEAD]), (Atom("of two"), [OTHER, DEAD])]
    view = parse_view("x@1", ([ME, OTHER, DEAD], [ME, OTHER], [], STARTED, tables))
    assert view.partly_replicated == {("x@3", "table:own")}
    view = parse_view("x@1", ([ME, OTHER, DEAD], [ME], [], STARTED, tables))
    assert view.partly_replicated == {("x@3", "table:own"), ("x@3", "table:of two"), ("x@2", "table:of two")}
    view = parse_view("x@1", ([ME, OTHER, DEAD], [ME, OTHER], [], STARTED, [(Atom("mine"), [ME, OTHER])]))
    assert view.partly_replicated == {("x@1", "table:mine"), ("x@2", "table:mine")}


@pytest.mark.parametrize(
    "answer",
    [
        Atom("not_running"),
        Atom("other"),
        (),
        ([], [], []),
        ([ME], Atom("running"), [], STARTED, []),
        ([b"x@1"], [ME], [], STARTED, []),
        ([ME], [ME], [(Atom("passwd"), 1)], STARTED, []),
        ([ME], [ME], [], STARTED, Atom("none")),
        ([ME], [ME], [], STARTED, [(Atom("passwd"), [b"x@1"])]),
    ],
)
def test_malformed_ejabberd_reply_is_an_error_and_not_an_empty_member_list(answer: Any) -> None:
    with pytest.raises(UnreachableError):
        parse_view("x@1", answer)


def test_ejabberd_error_shows_only_the_leading_atoms_of_a_reply_to_hide_secrets() -> None:
    assert parse_join_error(Atom("ok")) is None
    problem = parse_join_error((Atom("error"), (Atom("no_ping"), b"secret")))
    assert "could not connect to the member" in str(problem)
    problem = parse_join_error((Atom("error"), (Atom("no_schema"), b"secret")))
    assert "ejabberd_cluster:join returned error no_schema;" in str(problem)
    assert "secret" not in str(problem)
    assert parse_leave_error((Atom("error"), b"secret")).endswith("returned error")
    assert "unexpected value" in parse_leave_error([])
    assert parse_leave_error(Atom("alone")).startswith("nothing was done")
    aborted = (Atom("aborted"), (Atom("active"), b"Mnesia is running", ME))
    assert parse_forget_error(aborted) == "mnesia:del_table_copy returned aborted active"
    assert parse_forget_error((Atom("atomic"), Atom("ok"))) is None
