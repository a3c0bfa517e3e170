# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keys in the slots of another primary: the steps and the advice that must not destroy them."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.maintenance import (
    build_maintenance_readiness,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.replies import StrayKeys

from .test_redis_cluster import healthy, name, observed, planned

REDIS_8_2, REDIS_8_4 = {"redis_version": "8.2.1"}, {"redis_version": "8.4.0"}
VALKEY = {"redis_version": "7.2.4", "valkey_version": "9.1.0"}


def divided(info, size=6):
    """Return a cluster in which the first primary has stray keys in unknown slots."""
    nodes = {number: node for number, node in healthy().items() if number <= size}
    for node in nodes.values():
        node.info = info
    nodes[1].stray_keys = StrayKeys(1, 0, (0,))
    return nodes


@pytest.mark.parametrize(
    ("info", "size", "is_refused"),
    [(REDIS_8_2, 3, False), (REDIS_8_4, 3, True), (VALKEY, 3, True), (REDIS_8_4, 6, False), (VALKEY, 6, True)],
)
def test_primary_may_not_stop_if_its_restart_or_its_heir_would_delete_stray_keys(info, size, is_refused):
    nodes = divided(info, size)
    risks = build_maintenance_readiness(observed(nodes, nodes, {}, {})[3].member_table).risks
    assert any("A divided slot" in str(risk) and name(1) in str(risk) for risk in risks) == is_refused


@pytest.mark.parametrize(("info", "first"), [(REDIS_8_4, ("failover", 4)), (VALKEY, ("data", 1))])
def test_unlisted_primary_does_not_hand_its_stray_keys_to_valkey(info, first):
    assert first in planned(divided(info), range(2, 7))


@pytest.mark.parametrize(("info", "is_printed"), [(REDIS_8_4, True), (VALKEY, False)])
def test_script_that_crashes_valkey_is_printed_only_for_redis(info, is_printed):
    nodes = divided(info)
    faults = observed(nodes, nodes, {}, {})[3].member_table.faults
    assert any("EVAL" in fault.cause for fault in faults) == is_printed
