# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Two laptops with a written list and a state each: the one that has not pulled cuts off no running node."""

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import COOKIE, beams, is_whole, join, wait_whole
from tests.harness.erlang.clusters import clear_link_events, heal, lost_links
from tests.harness.simulation.runs import pruned, refusals

pytestmark = pytest.mark.long


class Laptop:
    """A checkout of the project in a home directory of its own, which holds the default state."""

    def __init__(self, home):
        home.mkdir()
        self.ansible = Ansible(home)

    def run(self, nodes, playbook="converge", **policy):
        (self.ansible.home / "app.cluster.yml").write_text(f"""
            plugin: selfheal.cluster.nodes
            topologies:
              chat:
                strategy: static
                config: {{nodes: {[node.name for node in nodes]}}}
                driver_config: {{cookie: "{COOKIE}", port: {nodes[0].port}}}
                policy: { ({"scope": ["app@*"], "confirmation_interval": 0, **policy}) }
            """)
        return self.ansible.playbook(f"selfheal.cluster.{playbook}", "-i", "app.cluster.yml").ok()


def result(run):
    return run.of("chat", "selfheal.cluster.membership")


@pytest.fixture
def nodes():
    with beams(5) as started:
        yield started


@pytest.fixture
def mine(tmp_path, nodes):
    """A laptop that knows the first three nodes, after a colleague has added the other two."""
    laptop = Laptop(tmp_path / "mine")
    laptop.run(nodes[:3])
    heal(nodes)  # the colleague's run
    wait_whole(nodes)
    clear_link_events(nodes)
    return laptop


def test_old_list_keeps_the_new_nodes_until_the_printed_command_is_run(mine, nodes):
    old, new = nodes[:3], nodes[3:]
    run = mine.run(old)
    assert (result(run)["verdict"], result(run)["changed"], result(run)["refused"]) == ("whole", False, [])
    assert "update your node list" in run.text
    assert (is_whole(nodes), lost_links(nodes)) == (True, {})

    mine.ansible.paste(run, "To remove the guests").ok()
    assert [node.peers() for node in new] == [frozenset()] * 2
    assert (is_whole(old), lost_links(old, but=new)) == (True, {})
    assert "To remove" not in mine.run(old).stdout


@pytest.mark.parametrize("restarts", [False, True])
def test_node_that_this_state_saw_listed_is_no_guest_and_leaves_by_the_printed_command(mine, nodes, restarts):
    deleted, *staying = nodes
    if restarts:
        deleted.restart()
        deleted.wait_ready()
        join(nodes)
    run = mine.run(nodes[1:3])
    assert (result(run)["verdict"], refusals(result(run))) == ("not_whole", {deleted.name: "prune_live"})
    assert (is_whole(nodes), lost_links(nodes)) == (True, {})
    mine.ansible.paste(run, f"To remove {deleted.name}").ok()
    assert (deleted.peers(), is_whole(staying)) == (frozenset(), True)


def test_command_for_a_refused_member_leaves_the_guests_connected(mine, nodes):
    deleted, *staying = nodes
    run = mine.run(nodes[1:3], "status", prune=False)
    mine.ansible.paste(run, f"To remove {deleted.name}").ok()
    assert (deleted.peers(), is_whole(staying)) == (frozenset(), True)


def test_prune_live_removes_the_guests(mine, nodes):
    run = mine.run(nodes[:3], prune_live=True, max_prune=2)
    assert set(pruned(result(run))) == {node.name for node in nodes[3:]}
    assert is_whole(nodes[:3])


def test_command_has_the_override_if_the_policy_forbids_to_prune_running_nodes(mine, nodes):
    *staying, last = nodes
    mine.ansible.paste(mine.run(nodes[:3], prune_live=False), f"To remove {last.name}").ok()
    assert (last.peers(), is_whole(staying)) == (frozenset(), True)
