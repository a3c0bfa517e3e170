# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The error for a closed port names the transport ``port_forward`` only where it could help."""

from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect_cluster

from tests.harness.erlang.beam import BASENAME, COOKIE, beams, static_mesh
from tests.harness.kubernetes.double import kube_api


def _is_advised(options: dict[str, Any]) -> bool:
    try:
        text = str(inspect_cluster(parse_topology(options)).values["unreachable_nodes"])
    except RoundError as error:
        text = str(error)
    assert BASENAME in text
    return "set driver_config.transport: port_forward" in text


def test_closed_port_names_port_forward_if_no_pod_responds(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("KUBERNETES_SERVICE_HOST", raising=False)
    with kube_api() as api, beams(2) as nodes:
        for number, node in enumerate(nodes):
            api.add_pod(f"chat-{number}", node.address, labels={"app": "chat"})
        config = {"namespace": api.namespace, "node_basename": BASENAME, "lookup": "pods", "selector": "app=chat"}
        pods = static_mesh(nodes, strategy="kubernetes", config={**config, **api.auth})
        nodes[0].kill()
        assert not _is_advised(pods)
        nodes[1].kill()
        assert _is_advised(pods)
        assert _is_advised({**pods, "driver_config": {"cookie": COOKIE, "epmd_port": nodes[0].port}})
        assert not _is_advised({**pods, "driver_config": {**pods["driver_config"], "transport": "port_forward"}})
        assert not _is_advised(static_mesh(nodes))
        monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
        assert not _is_advised(pods)
