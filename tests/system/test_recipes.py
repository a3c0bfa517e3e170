# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The recipes for an inventory group, a URL and Consul, run on real Erlang nodes."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.harness.ansible.command import Ansible
from tests.harness.dns.nameserver import nameserver
from tests.harness.docs.recipes import Recipe
from tests.harness.erlang.beam import Beam, beams, is_whole
from tests.harness.http_service import Fault, Handler, HttpService, raw, running, status
from tests.harness.sources.consul import TOKEN, consul, no_leader


@pytest.fixture
def nodes() -> Iterator[list[Beam]]:
    with beams(4, basename="chat") as running_nodes:
        yield running_nodes


@pytest.mark.long
def test_group_recipe_converges_and_fails_safely(ansible: Ansible, tmp_path: Path, nodes: list[Beam]) -> None:
    recipe = Recipe(ansible, tmp_path, "group", nodes)
    hosts = recipe.directory / "hosts.yml"
    for number, node in enumerate(nodes[:3], 1):
        recipe.replace(f"10.0.0.{number}\n", f"{node.address}\n")
    recipe.converges(nodes[:3])
    recipe.replace(nodes[2].address, nodes[3].address)
    members = [*nodes[:2], nodes[3]]
    recipe.converges(members, pruned=[nodes[2]])

    whole = hosts.read_text()
    hosts.write_text(whole.replace(f"ansible_host: {nodes[3].address}", "zone: b"))
    recipe.fails("has no attribute 'ansible_host'")
    # One inventory has part of the group, and the inventory with the rest is broken.
    hosts.write_text(whole.replace(f"    three:\n      ansible_host: {nodes[3].address}\n", ""))
    (recipe.directory / "chat.aws_ec2.yml").write_text(f"{whole}    : broken")
    recipe.fails("Completely failed to parse")
    assert is_whole(members)


class Cmdb(HttpService):
    """An HTTP service that returns a node list as JSON, and fails on chosen paths."""

    def __init__(self) -> None:
        super().__init__()
        self.nodes: Any = None
        self.faults: dict[str, Fault] = {}

    def respond(self, handler: Handler) -> None:
        if handler.path in self.faults:
            self.faults[handler.path](handler)
        else:
            handler.answer(200, json.dumps(self.nodes).encode(), "application/json")


@pytest.mark.long
def test_url_recipe_converges_and_fails_safely(ansible: Ansible, tmp_path: Path, nodes: list[Beam]) -> None:
    recipe = Recipe(ansible, tmp_path, "url", nodes)
    with running(Cmdb()) as cmdb:
        recipe.replace("https://cmdb.example.net", cmdb.url)
        cmdb.nodes = [node.name for node in nodes[:3]]
        recipe.converges(nodes[:3])
        cmdb.nodes = [nodes[0].name, {"name": nodes[1].name, "state": "not_ready"}]
        recipe.converges(nodes[:2], pruned=[nodes[2]])

        whole = json.dumps([node.name for node in nodes]).encode()
        cmdb.faults = {
            "/down": status(503),
            "/cut": status(200, whole[:-30]),
            "/shorter": raw(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % (len(whole) + 1) + whole),
            "/null": status(200, b"null"),
            "/word": status(200, b'"chat"'),
        }
        _copy_topology_per_path(recipe, cmdb.faults)
        run = recipe.fails("config.nodes", "503")
        assert set(re.findall(r"fatal: \[(\w+)\]", run.output)) == {path.strip("/") for path in cmdb.faults}
    assert is_whole(nodes[:2])


def _copy_topology_per_path(recipe: Recipe, paths: Any) -> None:
    """Replace the recipe's topology with one copy for each URL path."""
    file = recipe.directory / "chat.cluster.yml"
    content = yaml.safe_load(file.read_text())
    own = yaml.safe_dump(content["topologies"].pop("chat"))
    for path in paths:
        content["topologies"][path.strip("/")] = yaml.safe_load(own.replace("/chat.json", path))
    file.write_text(yaml.safe_dump({**content, "discover": False}))


@pytest.mark.long
def test_consul_recipe_converges_and_fails_safely(ansible: Ansible, tmp_path: Path, nodes: list[Beam]) -> None:
    with consul("chat", [node.address for node in nodes[:3]]) as agent:
        recipe = Recipe(ansible, tmp_path, "consul", nodes, CONSUL_HTTP_TOKEN=TOKEN)
        recipe.replace("http://127.0.0.1:8500", agent.url)
        recipe.converges(nodes[:3])
        agent.addresses.pop()
        agent.failing.add(nodes[1].address)
        recipe.converges(nodes[:2], pruned=[nodes[2]])

        agent.fault = no_leader
        recipe.fails("Consul returned 500")
        agent.fault = None
        agent.addresses.pop()
        agent.filtered = True
        recipe.fails("Consul returned 200", "unfiltered")
        assert is_whole(nodes[:2])


def test_consul_recipe_fails_on_unknown_service_or_token(ansible: Ansible, tmp_path: Path, nodes: list[Beam]) -> None:
    with consul("chat", []) as agent:
        recipe = Recipe(ansible, tmp_path, "consul", nodes, CONSUL_HTTP_TOKEN=TOKEN)
        recipe.replace("http://127.0.0.1:8500", agent.url)
        recipe.fails("Consul returned 200", "non-empty")
        recipe.replace("'CONSUL_HTTP_TOKEN'", "'HOME'")
        run = recipe.fails("Consul returned 403")
        assert agent.requests[-1][1]["X-Consul-Token"] == str(tmp_path)
        assert f"X-Consul-Token: {tmp_path}" not in run.text


def test_consul_dns_recipe_converges(ansible: Ansible, tmp_path: Path, nodes: list[Beam]) -> None:
    addresses = [node.address for node in nodes]
    with nameserver({"chat.service.consul": addresses}, zones=("consul",)) as server:
        recipe = Recipe(ansible, tmp_path, "consul_dns", nodes)
        recipe.replace("127.0.0.1:8600", server.spec)
        recipe.converges(nodes)
