# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""``fail_on: state_unusable`` fails a run whose state needs a person, and not one that meets an outage."""

import socket

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.ansible import inventories
from tests.harness.erlang.beam import beams, is_whole, static_mesh


def codes_of_findings(memory, **connection):
    """Return the codes after a write. The state uses the connection of the strategy ``kubernetes``."""
    options = {"strategy": "static", "config": {"nodes": ["app@10.0.0.1"]}}
    if connection:
        config = {"lookup": "pods", "selector": "app=chat", "node_basename": "app", **connection}
        options = {"strategy": "kubernetes", "config": config}
    state = open_state(parse_topology({"topology": "chat", **options}), memory)
    state.table.store_pending_change("connect", "a", "b")
    return [one.code.value for one in state.findings]


@pytest.mark.parametrize("fault", ["token", "permission", "authority"])
def test_rejected_connection_makes_the_state_unusable(api, fault):
    api.write("POST", "serviceaccounts", None, body={"metadata": {"name": "powerless"}})
    changes = {"token": {"api_key": "an-expired-token"}, "permission": {}, "authority": {"ca_cert": None}}[fault]
    account = {**api.as_account(api.namespace, "powerless"), **changes}
    assert codes_of_findings(f"kubernetes://{api.namespace}", **account) == ["state_unusable"]


def test_outage_differs_from_a_missing_namespace(memory, relay):
    assert codes_of_findings(memory) == []
    assert codes_of_findings("kubernetes://absent") == ["state_unusable"]
    relay.is_down = True
    assert codes_of_findings(memory) == ["state_unavailable"]


@pytest.mark.parametrize(
    ("value", "text"),
    [("1", "within 1 s (environment variable SELFHEAL_CLUSTER_API_TIMEOUT)"), ("1m", "seconds from 1 to 60")],
)
def test_environment_sets_the_timeout_of_the_state(monkeypatch, value, text):
    with socket.create_server(("127.0.0.1", 0)) as unresponsive:
        monkeypatch.setenv("K8S_AUTH_HOST", f"http://127.0.0.1:{unresponsive.getsockname()[1]}")
        monkeypatch.setenv("SELFHEAL_CLUSTER_API_TIMEOUT", value)
        topology = parse_topology({"topology": "chat", "strategy": "static", "config": {"nodes": []}})
        state = open_state(topology, "kubernetes://ops")
        state.table.store_pending_change("connect", "a", "b")
    assert text in state.findings[0].reason


def test_scheduled_run_connects_the_mesh_and_then_fails(controller, relay, tmp_path):
    with beams(2) as nodes:
        chat = static_mesh(nodes, fail_on=["split"], memory="kubernetes://absent")
        file = inventories.write(tmp_path, {"chat": chat})
        as_schedule = ("-e", "converge_also_fail_on=state_unusable")

        def run(playbook, *arguments):
            return controller().playbook(f"selfheal.cluster.{playbook}", "-i", str(file), *arguments)

        assert "the verdict is split, and the stored state cannot be used" in run("status", *as_schedule).text
        scheduled, preview = run("converge", *as_schedule), run("preview_removals")
        assert is_whole(nodes)
        loop = run("converge", *as_schedule, "-e", "topology_duration=1")
        assert (loop.code, "(state_unusable)" in loop.text) == (2, True), loop.output
        for failed in (scheduled, preview):
            assert failed.code == 2, failed.output
            assert "the stored state cannot be used (state_unusable)" in failed.text
            assert failed.text.count('namespaces "absent" not found') == 1, failed.output
            assert "No removal is waiting" not in failed.text
        run("converge").ok()
        run("check", *as_schedule).ok()
        relay.is_down = True
        assert "connection lost" in run("converge", *as_schedule).ok().text
