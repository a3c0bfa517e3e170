# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that a member with an unresponsive ``global`` is never left disconnected by the driver."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang import connector
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.kinds import mesh as mesh_steps
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links import exclusive

from tests.harness.erlang.beam import beams, is_whole, join, wait_whole
from tests.harness.erlang.clusters import heal, lost_links, run_once, topology
from tests.harness.hooked_project import Project
from tests.harness.http_service import running
from tests.harness.receiver import Receiver
from tests.harness.waiting import wait_until

_SUSPEND_GLOBAL = "sys:suspend(global_name_server)"
_RESUME_GLOBAL = "sys:resume(global_name_server)"

pytestmark = pytest.mark.long


@pytest.mark.parametrize("count", [2, 5])
def test_hung_global_name_server_is_reported_and_no_node_is_disconnected(count: int) -> None:
    with beams(count) as nodes:
        join(nodes)
        busy = nodes[0]
        busy.eval(_SUSPEND_GLOBAL)
        result = heal(nodes)
        busy.eval(_RESUME_GLOBAL)
        assert is_whole(nodes), "no node leaves later either"
        assert lost_links(nodes) == {}
        assert (result["changed"], result["converged"]) == (False, False)
        assert any(f"`global` on {busy.name} is busy" in warning for warning in result["warnings"])
        assert heal(nodes)["converged"]


def test_node_reconnects_by_itself_if_its_disconnect_takes_effect_after_the_run(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Simulate a member that becomes busy right after it returned its view."""
    monkeypatch.setattr(exclusive, "_why_rejoin_is_unsafe", lambda *_island: None)
    monkeypatch.setattr(connector, "_RECONNECT_DELAY", 1.0)
    with beams(5) as nodes:
        join(nodes)
        busy = nodes[2]
        busy.eval(_SUSPEND_GLOBAL)
        assert not heal(nodes, driver_config={"timeout": 2})["converged"]
        assert lost_links(nodes) == {}
        busy.eval(_RESUME_GLOBAL)
        wait_until(lambda: len(busy.downs()) == 4, 30, "the delayed disconnect")
        wait_whole(nodes)
        assert lost_links([node for node in nodes if node is not busy], but=[busy]) == {}


def set_synchronised(node, peers):
    """Overwrite the peers with which ``global`` counts as synchronised. After a freeze, that list can stay short."""
    node.eval(f"sys:replace_state(global_name_server, fun(State) -> setelement(4, State, {peers}) end), ok")


def test_repair_of_a_stuck_global_is_reported_as_rejoined_and_never_as_left(ansible):
    with beams(4) as nodes, running(Receiver()) as receiver:
        join(nodes)
        project, stuck = Project(ansible, receiver), nodes[1]
        project.write("leave.yml", [{"ansible.builtin.fail": {}}])
        project.define(nodes, on_leave="leave.yml")
        project.run().ok()
        set_synchronised(stuck, "[]")
        repair = project.run().ok()
        assert len(stuck.downs()) == 3
        wait_whole(nodes)
        cause = "has to leave and rejoin, because its global names and locks do not synchronise"
        assert cause in repair.text
        (event,) = (one for one in receiver.posts if one["node"])
        assert (event["event"], event["node"], cause in event["text"]) == ("rejoined", stuck.name, True)
        assert f"rejoined {stuck.name}" in project.run(playbook="selfheal.cluster.status").ok().text


def test_node_that_recovers_just_before_its_repair_is_not_reported_as_rejoined(monkeypatch):
    connect = connector.ErlangConnector.connect

    async def recover_and_connect(*arguments):
        set_synchronised(nodes[1], "nodes()")
        await connect(*arguments)

    monkeypatch.setattr(connector.ErlangConnector, "connect", recover_and_connect)
    monkeypatch.setattr(mesh_steps, "_WAITS_FOR_SYNCHRONISATION", 1)
    with beams(3) as nodes:
        join(nodes)
        set_synchronised(nodes[1], "[]")
        result = run_once(topology([node.name for node in nodes], nodes[0].port))
        assert (result["verdict"], result["warnings"], lost_links(nodes)) == ("whole", [], {})
        assert not [one for one in result["events"] if one["node"]]
