# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which members would drop out of their cluster with their pod."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.tables.stop_risks import find_pod_address_risk
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node

POD = {"pod_name": "mq-0"}


@pytest.mark.parametrize(
    ("address", "attributes", "stored", "is_risk"),
    [
        ("10.0.0.1", POD, ["10.0.0.1"], True),
        ("fd00::1", POD, ["fd00:0::1"], True),
        ("10.0.0.1", POD, ["mq-0.mq"], False),
        ("10.0.0.1", POD, ["10.0.0.1", "mq-0.mq"], False),
        pytest.param("10.0.0.1", POD, ["10.96.0.7"], False, id="the address of a Service"),
        ("mq-0.mq", POD, ["mq-0.mq"], False),
        ("10.0.0.1", {**POD, "host_network": True}, ["10.0.0.1"], False),
        ("10.0.0.1", {}, ["10.0.0.1"], False),
    ],
)
def test_only_a_pods_own_address_ends_with_the_pod(address, attributes, stored, is_risk):
    risks = find_pod_address_risk(Node("mq", address=address, attributes=attributes), stored, "")
    assert [(one.member, one.code) for one in risks] == [("mq", "cannot_return")] * is_risk
