# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``erlang_hosts`` with real epmds and nodes, and Erlang itself as the reference parser of the file."""

import os
import socket
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import DiscoveryError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE, FAILED, PARTIAL, Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.erlang_hosts import (
    parse_hosts_text,
    read_hosts_file,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.harness.ansible.command import Ansible, result_of
from tests.harness.clock import within
from tests.harness.dns.nameserver import nameserver
from tests.harness.erlang import beam
from tests.harness.erlang.beam import is_whole
from tests.harness.erlang.clusters import AT_ONCE, clear_link_events, lost_links
from tests.harness.erlang.hosts import hosts, network
from tests.harness.loopback import free_port, loopback_addresses
from tests.harness.processes import output_of
from tests.harness.waiting import wait_until

NAME = ".hosts.erlang"
FILES = [
    "'a.test'.\n'b.test'.\n",
    "'a.test'. 'b.test'.",
    "'a.test'.'b.test'.",
    "'a.test'",
    "'a.test'.\n'b.te",
    "'a.test'..",
    '"a.test".',
    "a.test.",
    "dunn.",
    "Dunn.",
    "% c\n'a.test'. % c\n",
    "'a.test'.% c\n'b.test'.",
    "'a.test' % c\n .\n",
    "'a.test'\r\n.\r\n",
    "'10.0.0.1'. 'fd00::1'.",
    "",
    "%",
    ".",
    "'a.test',.",
]
"""Valid and invalid hosts files, on which Erlang and this parser must agree."""


def read(file: Path, **config: object) -> Discovery:
    config = {"hosts_file": str(file), **config}
    return discover(parse_source({"topology": "chat", "strategy": "erlang_hosts", "config": config}))


def write(directory: Path, *names: str) -> Path:
    file = directory / NAME
    file.write_text("".join(f"'{name}'.\n" for name in names))
    return file


def erl(expression: str, directory: Path) -> list[str]:
    """Evaluate an Erlang expression and return the lines that it prints."""
    command = ["erl", "-noshell", "-eval", f"{expression}, halt()."]
    environment = {**os.environ, "HOME": str(directory / "home")}
    return output_of(command, cwd=directory, env=environment, timeout=60).splitlines()


def test_hosts_file_is_parsed_as_erlang_parses_it(tmp_path: Path) -> None:
    for number, text in enumerate(FILES):
        (tmp_path / str(number)).write_text(text, encoding="latin-1")
    hosts = 'lists:join(" ", [io_lib:format("~s", [Host]) || Host <- Hosts])'
    each = f'case file:consult(integer_to_list(N)) of {{ok, Hosts}} -> {hosts}; _ -> "error" end'
    theirs = erl(f'[io:format("~s~n", [{each}]) || N <- lists:seq(0, {len(FILES) - 1})]', tmp_path)

    def ours(text: str) -> str:
        try:
            return " ".join(parse_hosts_text(text))
        except DiscoveryError:
            return "error"

    assert [ours(text) for text in FILES] == theirs


@pytest.mark.long
def test_hosts_file_is_searched_where_erlang_searches(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "home").mkdir()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    with pytest.raises(DiscoveryError) as caught:
        read_hosts_file(None)
    (root,) = erl('io:format("~s~n", [code:root_dir()])', tmp_path)
    assert f"tried {tmp_path}/{NAME}, {tmp_path}/home/{NAME}, {root}/{NAME};" in str(caught.value)

    for place in (tmp_path / "home", tmp_path):
        write(place, f"{place.name}.test")
        assert read_hosts_file(None) == erl('[io:format("~s~n", [H]) || H <- net_adm:host_file()]', tmp_path)


def test_all_nodes_of_a_host_are_discovered_including_hidden_nodes(tmp_path: Path) -> None:
    address = loopback_addresses(1)[0]
    with beam.epmd(address) as port, ExitStack() as stack:
        file = write(tmp_path, address)
        assert read(file, epmd_port=port) == Discovery.complete([])
        for name, arguments in (("app", ()), ("tool", ("-hidden",))):
            stack.enter_context(beam.beam(f"{name}@{address}", address, port=None, epmd_port=port, arguments=arguments))
        found = read(file, epmd_port=port)
        assert (found.status, found.names) == (COMPLETE, {f"app@{address}", f"tool@{address}"})
        assert {node.address for node in found.nodes} == {address}
        assert all(1024 <= node.attributes["port"] < 65536 for node in found.nodes)


def test_unresponsive_hosts_are_queried_concurrently(tmp_path: Path) -> None:
    addresses = loopback_addresses(50)
    port = free_port(addresses[0])
    with ExitStack() as stack:
        for address in addresses:
            stack.enter_context(socket.create_server((address, port)))
        with within(2, work=4):
            found = read(write(tmp_path, *addresses), epmd_port=port, timeout=2)
    assert (found.status, found.nodes, len(found.reasons)) == (FAILED, (), 50)
    assert found.reasons[0].startswith(f"host {addresses[0]}: epmd at {addresses[0]}:{port}")


@pytest.mark.long
@pytest.mark.isolated
def test_discovery_fails_if_hosts_are_unknown_or_run_no_epmd(tmp_path: Path) -> None:
    with nameserver(address="127.0.0.1") as other:
        found = read(write(tmp_path, "127.0.0.1", "no-such-host.invalid"), epmd_port=other.port, timeout=2)
    assert (found.status, found.nodes, len(found.reasons)) == (FAILED, (), 2)
    assert found.reasons[1].endswith("names that do not resolve: no-such-host.invalid")


@pytest.mark.long
def test_erlang_hosts_file_is_found_in_the_working_directory_of_the_module(ansible: Ansible, tmp_path: Path) -> None:
    with beam.epmd() as port:
        config = {"epmd_port": port}
        failed = result_of(ansible.task("selfheal.cluster.nodes_info", strategy="erlang_hosts", config=config))
        assert failed["status"] == FAILED
        assert f"not found: tried {tmp_path}/{NAME}" in failed["msg"]
        write(tmp_path, "127.0.0.1")
        found = ansible.module("selfheal.cluster.nodes_info", strategy="erlang_hosts", config=config)
        assert (found["status"], found["nodes"]) == (COMPLETE, [])


def test_mesh_follows_the_hosts_file_and_an_unreachable_host_causes_no_prune(tmp_path: Path) -> None:
    with network(3) as net, hosts(net) as nodes:
        addresses = [host.address for host in net.hosts]
        source = {"strategy": "erlang_hosts", "config": {"hosts_file": str(write(tmp_path, *addresses)), "timeout": 2}}
        source["policy"] = AT_ONCE
        result = net.converge([], **source)
        assert (result["changed"], result["converged"], result["status"]) == (True, True, COMPLETE), result
        assert is_whole(nodes)
        clear_link_events(nodes)

        *staying, leaving = nodes
        write(tmp_path, *addresses[:2], "10.64.255.1")  # the router, which has no epmd
        result = net.converge([], **source)
        assert (result["status"], result["pruned"], result["changed"]) == (PARTIAL, [], False), result
        assert result["reasons"] == ["host 10.64.255.1: connection refused at 10.64.255.1:4369 (epmd)"]
        assert lost_links(nodes) == {}

        (tmp_path / NAME).write_text(f"'{addresses[0]}'.\n'{addresses[1]}'")  # being written
        result = net.converge([], **source)
        assert (result["failed"], result["status"], result["changed"]) == (True, FAILED, False), result
        assert lost_links(nodes) == {}

        write(tmp_path, *addresses[:2])
        result = net.converge([], **source)
        assert ([pruned["node"] for pruned in result["pruned"]], result["converged"]) == ([leaving.name], True), result
        assert lost_links(staying, but=[leaving]) == {}
        wait_until(lambda: is_whole(staying), 30, "a whole mesh of those that stay")


@pytest.mark.long
def test_spare_names_block_only_removals_and_take_one_line(tmp_path: Path) -> None:
    with network(3) as net, hosts(net) as nodes:  # the controller's namespace has no nameserver
        addresses = [host.address for host in net.hosts]

        def run(*names: str, spares: tuple[str, ...] = ("spare1.invalid", "spare2.invalid")) -> dict[str, Any]:
            config = {"hosts_file": str(write(tmp_path, *names, *spares)), "timeout": 2}
            return net.converge([], strategy="erlang_hosts", config=config, policy={**AT_ONCE, "prune_live": True})

        result = run(*addresses)
        assert (result["verdict"], result["converged"], is_whole(nodes)) == ("whole", True, True), result
        (line,) = result["reasons"]
        assert line.endswith("names that do not resolve: spare1.invalid, spare2.invalid")
        assert run(*addresses, "10.64.255.1")["verdict"] == "not_whole"  # the router, which has no epmd
        result = run(*addresses[:2])
        assert (result["status"], result["pruned"], is_whole(nodes)) == (PARTIAL, [], True), result
        assert [one["node"] for one in run(*addresses[:2], spares=())["pruned"]] == [nodes[2].name]
