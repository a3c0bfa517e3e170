# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests how long the symptoms of a cluster with a member table may last."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code, findings_with_code
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    UNSTARTED,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, REFUSE, Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._model.trouble import CLUSTER, QUORUM
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._results.roster import Sighting
from ansible_collections.selfheal.cluster.plugins.module_utils._results.symptoms import Examination


def _examine(listed, states, refusals, faults=(), lag=0):
    states = {**dict.fromkeys("abc", RUNS), **states}
    entries = tuple(MemberEntry(name, name, state, voter=state != UNSTARTED) for name, state in states.items())
    table = MemberTable("kv", entries, needs_leader=False, member_lists={"a": frozenset(states) - {"a"}})
    down = {name: Unreachable("", Code.PORT_CLOSED) for name in listed if states.get(name) != RUNS}
    actions = (
        Action(REFUSE, name, why, refused=CONNECT if name in listed else PRUNE) for name, why in refusals.items()
    )
    seen = Sighting(
        Discovery.complete([*map(Node, listed)]),
        Observation({}, down, table),
        Plan((*actions,), blockers=findings_with_code(Code.CLUSTER_FAULT, *faults)),
    )
    record = RunRecord("kv", False)
    record.sightings, (record.discovery, record.observation, record.plan) = [seen], seen
    return Examination(record, set(), set(), set(), lag).build_checkup(())


@pytest.mark.parametrize(
    ("scene", "limits"),
    [
        (("abc", {}, {}), {}),
        (("abc", {}, {}, ("an alarm",)), {CLUSTER: 180}),
        (("abc", {"c": DEAD}, {}, ("a queue lacks a replica",)), {"c": 180, CLUSTER: 3600}),
        (("abc", {"c": DEAD}, {}, (), 30), {"c": 210}),
        (("abd", {"c": DEAD}, {"c": Reason.NOT_YET, "d": Reason.NO_ANSWER}), {"d": 3600}),
        (("ab", {"c": DEAD}, {"c": Reason.PRUNE_OFF}), {"c": 180}),
        (("abcd", {"c": DEAD, "d": UNSTARTED}, {"d": Reason.AWAITING_START}), {"c": 180, "d": 3600}),
        (("abcd", {"c": DEAD, "d": DEAD}, {}), {"c": 180, "d": 180, QUORUM: 60}),
    ],
)
def test_limits(scene, limits):
    assert {subject: one.limit for subject, one in _examine(*scene).symptoms.items()} == limits


def test_lost_quorum_does_not_end_the_trouble_of_a_fault():
    assert CLUSTER in _examine("abc", {"c": DEAD}, {}).healthy
    assert CLUSTER not in _examine("abc", {"b": DEAD, "c": DEAD}, {}).healthy
