# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The limits and warnings of one source must not be applied to another."""

from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import (
    NOT_READY,
    Discovery,
    DnsAnswerMetadata,
    Node,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common.union import unite

from tests.harness.planner import plan

from .plans import AT_ONCE, PAIRWISE, discovered, mesh, name
from .test_several_sources import fates, pods, topology


def test_source_that_loses_no_member_need_not_have_min_nodes():
    found = [discovered(1, 2, 3), Discovery.complete([Node("worker@10.0.1.1")])]
    assert fates(topology(pods(), pods("worker"), min_nodes=2), found, mesh((1, 2, 3, 9))) == {"prune"}


def test_lack_of_ready_nodes_is_no_fault_if_one_source_connects_them_anyway():
    wanted = topology(pods(include_not_ready=True), pods(include_not_ready=False))
    found = unite(wanted.source.parts, [Discovery.complete([Node(name(number), state=NOT_READY)]) for number in (1, 2)])
    assert not plan(found, mesh((1, 2)), wanted.policy, PAIRWISE).blockers


def test_unused_address_family_is_reported_if_any_name_is_queried_for_both():
    answers = tuple(DnsAnswerMetadata(question, "ns", 0, 5) for question in ("a A", "a AAAA", "b A"))
    found = Discovery.complete([Node(name(1), "10.0.0.1"), Node("app@fd00::1", "fd00::1")]).derive(answers=answers)
    observation = Observation(mesh((1,)).views, {"app@fd00::1": Unreachable("connection refused")})
    assert "config.types" in plan(found, observation, AT_ONCE, PAIRWISE).blockers[0].cause
