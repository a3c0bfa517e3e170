# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Why is this node out? ``status -e node=NAME`` on real nodes."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect

from tests.harness.ansible.command import Ansible
from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import COOKIE, Beam, beam, beams, join
from tests.harness.erlang.clusters import topology
from tests.harness.loopback import loopback_addresses

STATUS = "selfheal.cluster.status"
OTHER_COOKIE = "another-cookie-of-the-tests"


class World(NamedTuple):
    """Two nodes are one cluster with a third that nobody lists; of the others discovery lists each."""

    nodes: list[Beam]
    stranger: Beam
    renamed: Beam
    listed: list[str]

    @property
    def dead(self) -> str:
        return self.listed[-1]


@pytest.fixture(scope="module")
def world() -> Iterator[World]:
    dead, foreign, other = loopback_addresses(3)
    with (
        beams(3) as nodes,
        beam(f"app@{foreign}", foreign, port=nodes[0].port, cookie=OTHER_COOKIE) as stranger,
        beam(f"web@{other}", other, port=nodes[0].port) as renamed,
    ):
        join(nodes)
        listed = [nodes[0].name, nodes[1].name, stranger.name, f"app@{other}", f"app@{dead}"]
        yield World(nodes, stranger, renamed, listed)


def _told(world: World, node: str) -> dict[str, str]:
    found = inspect(topology(world.listed, world.nodes[0].port), node=node).values["story"]
    told = {line["part"]: line["text"] for line in found["lines"]}
    assert len(told) == len(found["lines"]) <= 13
    assert COOKIE not in json.dumps(told)
    return told


def test_a_healthy_node(world: World) -> None:
    first, second, _unlisted = world.nodes
    told = _told(world, first.address)
    assert told["node"] == f"{first.name} is in the cluster"
    assert [told[phase] for phase in ("port", "handshake", "cookie", "view")] == ["ok"] * 4
    assert second.name in told["listed by"]


def test_a_node_with_another_cookie(world: World) -> None:
    told = _told(world, world.stranger.name)
    assert (told["port"], told["handshake"]) == ("ok", "ok")
    assert told["cookie"].startswith("cookie rejected by")
    assert told["now"] == "give the topology and the node the same cookie"
    assert told["see"].endswith("erlang.rst#the-cookie")


def test_a_node_that_does_not_run(world: World) -> None:
    told = _told(world, world.dead)
    assert told["port"].endswith("Connection refused")
    assert told["listed by"] == "nobody"
    assert told["now"].startswith("start the node")


def test_a_member_that_discovery_does_not_list(world: World) -> None:
    told = _told(world, world.nodes[2].name)
    assert told["discovery"] == "static does not list it"
    assert "unconfirmed" in told["plan"]


def test_a_node_that_is_listed_by_another_name(world: World) -> None:
    told = _told(world, world.renamed.name)
    assert f"answers as {world.renamed.name!r}" in told["handshake"]
    assert told["now"].startswith("check that the node name is correct")


@pytest.mark.parametrize("callback", ["default", "minimal", "oneline", "stats_json"])
def test_it_is_shown_by_the_topologies_that_know_the_node(
    ansible: Ansible, tmp_path: Path, world: World, callback: str
) -> None:
    def static(nodes: list[str]) -> dict[str, Any]:
        driver_config = {"cookie": COOKIE, "port": world.nodes[0].port}
        return {"strategy": "static", "config": {"nodes": nodes}, "driver_config": driver_config}

    topologies = {"chat": static(world.listed), "pay": static([world.nodes[1].name])}
    file = write(tmp_path, topologies, discover=False)
    # The callback oneline is deprecated, which is the user's choice.
    environment = {"ANSIBLE_STDOUT_CALLBACK": callback, "ANSIBLE_DEPRECATION_WARNINGS": "false"}
    run = ansible.playbook(STATUS, "-i", str(file), "-e", f"node={world.dead}", **environment).ok()
    shown = (run.stderr if callback == "stats_json" else run.stdout).splitlines()
    start = shown.index(f"chat: {world.dead} is not in the cluster")
    assert shown[start + 1] == "  discovery  static lists it, ready"
    assert not any(line.startswith("pay: ") for line in shown)
    assert COOKIE not in run.output


def test_nobody_knows_it(ansible: Ansible, tmp_path: Path) -> None:
    topologies = {"chat": {"strategy": "static", "config": {"nodes": []}, "driver_config": {"cookie": COOKIE}}}
    file = write(tmp_path, topologies, discover=False)
    run = ansible.playbook(STATUS, "-i", str(file), "-e", "node=app@nowhere").ok()
    assert "no source lists 'app@nowhere', and no member does" in run.stdout.splitlines()
