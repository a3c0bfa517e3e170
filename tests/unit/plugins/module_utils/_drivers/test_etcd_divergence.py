# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The comparison of etcd's revisions, with scripted readings."""

import asyncio
from types import SimpleNamespace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.divergence import (
    mark_diverged_members,
    read_highest_revision,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.replies import MemberStatus
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import DataRevision
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node


@pytest.mark.parametrize(
    ("first", "readings", "diverged", "unproven"),
    [
        pytest.param({"a": 5, "b": 5, "c": None}, [], "", "", id="idle, beside a member without a quorum"),
        pytest.param({"a": None}, [], "", "", id="no quorum"),
        pytest.param({"a": 5, "b": 4}, [5, 5, 6, 9], "", "", id="equal members while clients write"),
        pytest.param({"a": 5, "b": 4}, [5, 4, 6, 6], "b", "", id="the first is ahead"),
        pytest.param({"a": 4, "b": 5}, [4, 5, 4, 5], "a", "", id="the last is ahead"),
        pytest.param({"a": 9, "b": 1, "c": 1}, [9, 1, 1, 9, 1, 1], "bc", "", id="one holder"),
        pytest.param({"a": 5, "b": 4}, [None, 5, 6], "", "a", id="a member stops"),
    ],
)
def test_revision_that_goes_backwards_proves_different_data(first, readings, diverged, unproven):
    responding = {
        key: (Node(key), MemberStatus(key, (), revision is not None, revision=revision or 0))
        for key, revision in first.items()
    }
    left = list(readings)

    async def read_revision(_node):
        return left.pop(0)

    reports = asyncio.run(mark_diverged_members(read_revision, responding))
    assert "".join(key for key, one in reports.items() if one.has_diverged) == diverged
    assert "".join(key for key, one in reports.items() if not one.proven) == unproven
    assert not left


@pytest.mark.parametrize(("known", "reads"), [(4, 0), (5, 0), (6, 2)])
def test_revision_below_the_stored_one_is_read_again(known, reads):
    left = [7, 7]

    async def read_revision(_node):
        return left.pop()

    asyncio.run(
        mark_diverged_members(read_revision, {"a": (Node("a"), MemberStatus("a", (), True, revision=5))}, known)
    )
    assert 2 - len(left) == reads


@pytest.mark.parametrize(
    ("known", "was_lost", "is_lost"), [(4, False, False), (5, False, False), (6, False, True), (4, True, True)]
)
def test_writes_are_lost_once_no_member_with_a_quorum_has_the_stored_revision(known, was_lost, is_lost):
    reports = {revision: MemberStatus("a", (), revision < 9, revision=revision) for revision in (1, 5, 9)}
    stored = DataRevision("c", known, was_lost)
    expected = ("c", 0 if was_lost else 5, is_lost)
    assert read_highest_revision(SimpleNamespace(responding_reports=reports), stored) == expected
    assert read_highest_revision(SimpleNamespace(responding_reports={9: reports[9]}), stored) is None
