# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which unready pods are outside a cluster that has a member table."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import NOT_READY, Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import State
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.outsiders import find_outsiders


@pytest.mark.parametrize(
    ("entry", "uid", "is_lost"),
    [
        pytest.param(MemberEntry("b", "2", RUNS), "old", None, id="running member"),
        pytest.param(MemberEntry("b", "2", DEAD), "new", None, id="dead voter, which is a fault of the table"),
        pytest.param(MemberEntry("b", "2", DEAD, voter=False), "old", True, id="crashed replica"),
        pytest.param(MemberEntry("b", "2", DEAD, voter=False), "new", False, id="recreated replica"),
        pytest.param(None, "old", True, id="member that the table has dropped"),
        pytest.param(None, "new", False, id="new pod"),
    ],
)
def test_only_the_pod_of_a_former_member_is_lost(entry, uid, is_lost):
    table = MemberTable("id", (MemberEntry("a", "1", RUNS), *filter(None, [entry])))
    listed = Discovery.complete([Node("a"), Node("b", state=NOT_READY, attributes={"pod_uid": uid})])
    seen = Observation({"a": View("a", frozenset())}, member_table=table)
    found = find_outsiders(State(member_pods=frozenset(["old"])), listed, seen, Policy(), 0.0)
    assert (found["b"].is_lost if found else None) == is_lost
