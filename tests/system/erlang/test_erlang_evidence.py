# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""With the default policy, a running node is removed only on good evidence, and repeated repairs are trouble."""

from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.erlang.beam import BASENAME, beams, join, wait_whole
from tests.harness.erlang.clusters import generated_list, lost_links, topology
from tests.harness.simulation.runs import Clock, pruned, refusals
from tests.harness.sources.inventory import InventoryScript
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def started():
    with beams(4) as nodes:
        yield nodes


@pytest.fixture
def nodes(started):
    join(started)
    for node in started:
        node.forget()
    return started


class Project:
    """Runs with one state, 100 seconds apart on its clock."""

    def __init__(self, home: Path, nodes) -> None:
        self.clock = Clock()
        self._home, self._nodes = home, nodes

    def run(self, seconds=100, **options):
        self.clock.advance(seconds)
        wanted = topology([node.name for node in self._nodes], self._nodes[0].port, **options)
        state = open_state(wanted, str(self._home / "state"), clock=self.clock)
        return converge(wanted, False, 5, state=state).values

    def command(self, listed, **options):
        return self.run(**generated_list(self._home, [node.name for node in listed]), **options)

    def inventory(self, listed, **options):
        lines = (f"web{self._nodes.index(node) + 1} ansible_host={node.address}\n" for node in listed)
        (self._home / "hosts.ini").write_text("".join(lines))
        return self._read_inventory(self._home / "hosts.ini", **options)

    def dynamic_inventory(self, listed):
        script = InventoryScript(self._home / "hosts.sh")
        script.lists(node.address for node in listed)
        return self._read_inventory(script.path)

    def _read_inventory(self, path, **options):
        return self.run(strategy="inventory", config={"sources": [str(path)], "node_basename": BASENAME}, **options)


@pytest.fixture
def project(tmp_path, nodes):
    return Project(tmp_path, nodes)


def guests(result):
    return [node for one in result["findings"] if one["code"] == "guests" for node in one["nodes"]]


@pytest.mark.parametrize("remedy", ["name", "prune_live"])
def test_runner_that_was_never_listed_stays_until_a_person_decides(project, nodes, remedy):
    *members, runner = nodes
    for _run in range(5):
        result = project.command(members)
        assert (result["verdict"], result["changed"], guests(result)) == ("whole", False, [runner.name])
    assert lost_links(nodes) == {}
    decision = {"remove": [runner.name]} if remedy == "name" else {"policy": {"prune_live": True}}
    assert pruned(project.command(members, **decision)) == [runner.name]
    wait_whole(members)


def test_member_outlasts_a_short_omission_and_goes_after_five_minutes(project, nodes):
    *members, last = nodes
    project.command(nodes)
    assert refusals(project.command(members)) == {last.name: "not_yet"}
    assert project.command(nodes, seconds=5)["verdict"] == "whole"
    for _run in range(3):
        assert project.command(members)["verdict"] == "changing"
    assert lost_links(nodes) == {}
    assert pruned(project.command(members)) == [last.name]


def test_member_that_restarts_and_rejoins_before_it_is_unlisted_is_no_guest(project, nodes):
    project.command(nodes)
    nodes[3].restart()
    nodes[3].wait_ready()
    join(nodes)
    assert refusals(project.command(nodes[:3])) == {nodes[3].name: "not_yet"}


def test_running_member_waits_for_a_delay_in_a_dynamic_inventory_and_for_its_name_in_a_written_one(project, nodes):
    assert guests(project.dynamic_inventory(nodes[:3])) == [nodes[3].name]
    project.dynamic_inventory(nodes)
    assert refusals(project.dynamic_inventory(nodes[:3])) == {nodes[3].name: "not_yet"}
    project.clock.advance(86400)  # the state of the other source claims the node
    project.inventory(nodes)
    for seconds in (100, 100, 100, 3600):
        result = project.inventory(nodes[:3], seconds=seconds)
        assert (result["verdict"], refusals(result)) == ("not_whole", {nodes[3].name: "prune_live"})
    assert lost_links(nodes) == {}
    assert pruned(project.inventory(nodes[:3], remove=result["removable"])) == [nodes[3].name]


def test_inventory_name_protects_its_node_after_the_host_was_deleted(project, nodes):
    project.inventory(nodes)
    result = project.inventory(nodes[:2], policy={"protect": ["web3"], "prune_live": True})
    assert (result["verdict"], pruned(result)) == ("whole", [nodes[3].name])
    wait_whole(nodes[:3])


@pytest.mark.parametrize("remedy", ["name", "full name"])
def test_unknown_name_in_protect_keeps_a_running_member(project, nodes, remedy):
    project.inventory(nodes)
    result = project.inventory(nodes[:3], policy={"protect": ["web9"], "prune_live": True})
    assert refusals(result) == {nodes[3].name: "unplaced"}
    assert "web9" in result["refusal_causes"][0]["detail"]
    named = {"remove": [nodes[3].name], "policy": {"protect": ["web9"]}}
    corrected = {"policy": {"protect": [f"{BASENAME}@web9", "10.9.9.9"], "prune_live": True}}
    options = named if remedy == "name" else corrected
    assert pruned(project.inventory(nodes[:3], **options)) == [nodes[3].name]


@pytest.mark.parametrize(("seconds", "is_trouble"), [(40, True), (3600, False)])
def test_member_that_keeps_losing_its_links_is_trouble(project, nodes, seconds, is_trouble):
    project.run()
    found = []
    for _loss in range(6):
        nodes[0].eval("global:disconnect()")
        wait_until(lambda: not any(nodes[0].name in node.peers() for node in nodes), 10, "the loss of the links")
        result = project.run(seconds)
        assert result["verdict"] == "whole"
        found += [one["reason"] for one in result["events"] if one["event"] == "trouble_began"]
    assert [f"{nodes[0].name} has stopped or lost its links 6 times" in one for one in found] == [True] * is_trouble
