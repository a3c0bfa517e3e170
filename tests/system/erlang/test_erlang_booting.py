# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An application that waits for its first link does not find the driver among its connected nodes."""

import json

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang import members as erlang_members

from tests.harness.erlang.beam import beams, join, wait_whole
from tests.harness.erlang.clusters import NO_GUESTS, heal, looping, lost_links, topology
from tests.harness.waiting import wait_until
from tests.system.erlang.test_erlang_joins import start_listener

pytestmark = pytest.mark.long

APPLICATION = (
    "-module(chat).",
    "-export([start/2]).",
    """start(_, _) ->
        register(chat, self()),
        net_kernel:monitor_nodes(true),
        receive {nodeup, _} -> ok end,
        Seen = [begin Hidden = nodes(hidden), timer:sleep(10), Hidden end || _ <- lists:seq(1, 50)],
        persistent_term:put(seen, lists:usort(lists:append(Seen))),
        receive finish -> {ok, spawn_link(fun() -> timer:sleep(infinity) end)} end.""",
)
"""No package has Cachex. Its routers read ``nodes(connected)`` once, and this application does so 50 times."""


def begin_to_boot(node):
    forms = json.dumps([" ".join(form.split()) for form in APPLICATION])
    parse = "element(2, erl_parse:parse_form(element(2, erl_scan:string(Text))))"
    node.eval(
        f"{{ok, M, C}} = compile:forms([{parse} || Text <- {forms}]), code:load_binary(M, [], C), "
        "application:load({application, chat, [{mod, {chat, []}}]}), spawn(application, start, [chat])"
    )
    wait_until(lambda: node.eval("whereis(chat)") != "undefined", 30, "the application to begin its start")


def hidden_nodes_seen(node):
    wait_until(lambda: node.eval("persistent_term:get(seen, none)") != "none", 60, "the first link")
    return node.names("persistent_term:get(seen)")


@pytest.mark.parametrize(
    ("running", "has_horde", "kernel"),
    [(2, False, {}), (2, True, {}), (2, False, {"connect_all": False}), (0, False, {}), (0, True, {})],
    ids=["a mesh", "a mesh with Horde", "no connect_all", "the first nodes", "the first nodes with Horde"],
)
def test_booting_nodes_join_without_seeing_the_driver(running, has_horde, kernel):
    with beams(running + 2 if running else 3, **kernel) as nodes:
        if running:
            join(nodes[:running])
        for node in nodes[running:]:
            if has_horde:
                start_listener(node, "Elixir.Horde.NodeListener")
            begin_to_boot(node)
        result = heal(nodes)
        assert (result["verdict"], result["warnings"]) == ("whole", [])
        assert {step["state"] for step in result["steps"]} == {"done"}
        assert [hidden_nodes_seen(node) for node in nodes[running:]] == [set()] * len(nodes[running:])
        assert lost_links(nodes) == {}


def test_loop_stays_connected_to_a_node_only_after_it_has_booted(monkeypatch):
    monkeypatch.setattr(erlang_members, "_BOOT_INTERVAL", 0.5)
    with beams(3) as nodes:
        *members, new = nodes
        join(members)
        begin_to_boot(new)
        with looping(topology([node.name for node in nodes], new.port)) as events:
            assert hidden_nodes_seen(new) == set()
            wait_whole(nodes)
            assert (len(members[0].names("nodes(hidden)")), new.names("nodes(hidden)")) == (1, set())
            new.eval("chat ! finish")
            wait_until(lambda: new.names("nodes(hidden)"), 60, "the loop's connection")
            assert "unreachable" not in str(events)


def test_loop_removes_a_booting_node_that_it_reads_through_a_peer():
    with beams(3) as nodes:
        *members, new = nodes
        begin_to_boot(new)
        join(nodes)
        with looping(topology([node.name for node in members], new.port, NO_GUESTS)) as events:
            wait_until(lambda: "left" in [one["event"] for one in events], 60, "the removal")
            assert "failed" not in str(events)
        assert (new.peers(), lost_links(members, but=[new])) == (set(), {})
