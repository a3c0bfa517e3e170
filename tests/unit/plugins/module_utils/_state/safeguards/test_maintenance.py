# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a maintenance record follows a member that returns under another name."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import MaintenanceRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.maintenance import key_by_current_name

LISTED = ("v1@a", "worker@a", "v1@b")


def pod(name, pod_name):
    return Node(name, attributes={"namespace": "shop", "pod_name": pod_name})


@pytest.mark.parametrize(
    ("pod_name", "listed", "nodes", "expected"),
    [
        ("", LISTED, [Node("v2@a"), Node("worker@a")], "v2@a"),
        ("", LISTED, [Node("worker@a"), Node("v2@b")], "v1@a"),
        ("", LISTED, [Node("v1@a"), Node("v2@a")], "v1@a"),
        ("", None, [Node("worker@a")], "v1@a"),
        ("shop/web-0", LISTED, [pod("v1@c", "web-3"), pod("v1@d", "web-0")], "v1@d"),
        ("shop/web-x7k", LISTED, [pod("v1@b", "web-9qz"), pod("v1@c", "web-m2p")], "v1@c"),
    ],
    ids=["new build", "other nodes", "still listed", "earlier release", "StatefulSet", "Deployment"],
)
def test_record_follows_only_the_node_that_took_the_members_place(pod_name, listed, nodes, expected):
    record = MaintenanceRecord(1.0, name="v1@a", pod=pod_name, listed=listed)
    assert key_by_current_name([record], None, nodes) == {expected: record}
