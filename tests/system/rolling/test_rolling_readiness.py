# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A restarted pod of a real Erlang application is joined, and then awaited until Kubernetes calls it ready."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest

from tests.harness.erlang.beam import beams, join, static_mesh, wait_whole
from tests.harness.kubernetes.double import kube_api
from tests.harness.rolling import maintain_once

pytestmark = pytest.mark.long


@pytest.mark.parametrize(
    "config", [{}, {"include_not_ready": True}, {"lookup": "pods"}], ids=["published", "include_not_ready", "pods"]
)
def test_next_pod_waits_until_the_restarted_one_is_ready(tmp_path, config):
    with kube_api() as api, beams(3) as nodes:
        first, labels = nodes[0], {"app": "chat"}

        def set_ready(is_ready):
            api.set_ready("chat-0", is_ready)
            endpoints = [api.endpoint(one.address, f"chat-{index}") for index, one in enumerate(nodes)]
            endpoints[0]["conditions"] = {"ready": is_ready or not config, "serving": is_ready}
            api.set_slice("chat-1", endpoints)

        def maintain(is_present, wait):
            return maintain_once(topology, tmp_path / "state", MaintenanceRequest(first.name, is_present, wait))

        api.add_service("chat", selector=labels)
        api.add_slice("chat-1", service="chat")
        for index, node in enumerate(nodes):
            api.add_pod(f"chat-{index}", node.address, labels=labels)
        source = {"namespace": api.namespace, "service_name": "chat", "node_basename": first.name.partition("@")[0]}
        options = {"topology": "chat", "strategy": "kubernetes", "config": {**api.auth, **source, **config}}
        topology = parse_topology({**static_mesh(nodes), **options})
        join(nodes)
        set_ready(True)

        assert "msg" not in maintain(True, 30)
        first.restart()
        first.wait_ready()
        set_ready(False)
        assert "msg" in maintain(False, 2)
        wait_whole(nodes)
        assert "has joined, but the source does not call it ready" in maintain(False, 0)["msg"]
        set_ready(True)
        assert maintain(False, 30)["operations"] == ["clear"]
