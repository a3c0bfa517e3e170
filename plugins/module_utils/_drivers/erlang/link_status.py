# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Erlang code with which a member reports on its links: which peers are silent, and when a link is lost."""

from collections.abc import Collection

from ..._erldist.calls import NOTICE, RemoteCall
from ..._erldist.terms import Atom, Pid
from ..beam.forms import eval_script_call

# This is the request of net_adm:ping/1. That function would connect to a peer whose link has just closed.
_PING_PEERS = """
{_, Monitor} = spawn_monitor(fun() ->
    Deadline = erlang:monotonic_time(millisecond) + Milliseconds,
    [erlang:send({net_kernel, Peer}, {'$gen_call', {self(), Peer}, {is_auth, node()}}, [noconnect, nosuspend])
     || Peer <- Peers],
    Replies = [{Peer, receive {Peer, _} -> answering
                      after max(0, Deadline - erlang:monotonic_time(millisecond)) -> silent
                      end} || Peer <- Peers, lists:member(Peer, nodes())],
    exit([{Peer, Reply} || {Peer, Reply} <- Replies, lists:member(Peer, nodes())])
end),
receive {'DOWN', Monitor, _, _, Result} -> Result end
"""
# The process ends with the driver's connection, and never opens one.
_REPORT_LOST_LINKS = """
spawn(fun() ->
    net_kernel:monitor_nodes(true, [{node_type, all}]),
    Wait = fun Wait() ->
        receive
            {nodedown, Node, _} when Node =:= node(Driver) -> ok;
            {nodedown, _, [{node_type, visible}]} -> erlang:send(Driver, Notice, [noconnect, nosuspend]), Wait();
            _ -> Wait()
        end
    end,
    lists:member(node(Driver), nodes(hidden)) andalso Wait()
end),
ok
"""
HAS_HORDE = eval_script_call(
    "lists:any(fun erlang:module_loaded/1, Modules)",
    {"Modules": [Atom("Elixir.Horde.DynamicSupervisor"), Atom("Elixir.Horde.Registry")]},
)
"""Horde reconnects a node that has left. Both sides start all processes meanwhile, and the copies can win the merge."""

READ_UPTIME = eval_script_call(
    "erlang:convert_time_unit(erlang:monotonic_time() - erlang:system_info(start_time), native, second)", {}
)


def build_call_to_ping_peers(peers: Collection[str], timeout: float) -> RemoteCall:
    """Build the call that returns ``{Peer, answering}`` or ``{Peer, silent}`` for each peer that is linked."""
    return eval_script_call(_PING_PEERS, {"Peers": list(map(Atom, peers)), "Milliseconds": int(timeout * 1000)})


def build_call_to_report_lost_links(driver: Pid | None) -> RemoteCall:
    """Build the call after which the member sends a notice to ``driver`` whenever it loses a link."""
    return eval_script_call(_REPORT_LOST_LINKS, {"Driver": driver, "Notice": NOTICE})
