# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The recipes for EC2 (moto), PostgreSQL (a real server) and Consul's DNS, run on real Erlang nodes."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.dns.nameserver import nameserver
from tests.harness.docs.recipes import Recipe
from tests.harness.erlang.beam import Beam, beams, is_whole, wait_whole
from tests.harness.erlang.clusters import lost_links
from tests.harness.sources.ec2 import ec2
from tests.harness.sources.postgres import postgres

NO_DELAY = "    policy: {absent_for: 0}\n    driver_config:"


@pytest.fixture
def nodes() -> Iterator[list[Beam]]:
    with beams(4, basename="chat") as running_nodes:
        yield running_nodes


@pytest.mark.long
@pytest.mark.runs("docs/examples/ec2")
def test_ec2_recipe_converges_in_a_single_run_and_in_a_loop(
    ansible: Ansible, tmp_path: Path, nodes: list[Beam]
) -> None:
    with ec2() as cloud:
        recipe = Recipe(ansible, tmp_path, "ec2", nodes, SELFHEAL_CLUSTER_DISCOVER="false", **cloud.environment)
        recipe.replace("    driver_config:", NO_DELAY)
        instances = [cloud.run(node.address, cluster="chat") for node in nodes[:3]]
        cloud.run(nodes[0].address.rpartition(".")[0] + ".200", cluster="web")
        recipe.converges(nodes[:3])

        with recipe.loop("-e", "topology_duration=1h", "-e", "topology_interval=1s") as loop:
            assert loop.shows("started", 120), loop.output
            cloud.run(nodes[3].address, cluster="chat")
            wait_whole(nodes, 120)  # a loop keeps a member that only a run by hand has seen listed
            cloud.terminate(instances[2])
            members = [*nodes[:2], nodes[3]]
            wait_whole(members, 240)
        assert lost_links(members, but=[nodes[2]]) == {}


@pytest.mark.long
@pytest.mark.runs("docs/examples/postgresql")
def test_postgresql_recipe_converges_and_prunes_nothing_if_the_query_fails(
    ansible: Ansible, tmp_path: Path, nodes: list[Beam]
) -> None:
    with postgres() as database:
        recipe = Recipe(ansible, tmp_path, "postgresql", nodes, **database.environment)
        recipe.replace("    driver_config:", NO_DELAY)
        database.psql((recipe.directory / "chat.sql").read_text())
        for node in nodes[:3]:
            database.psql(f"INSERT INTO chat VALUES ('{node.address}')")
        recipe.converges(nodes[:3])
        database.psql(f"DELETE FROM chat WHERE address = '{nodes[2].address}'")
        database.psql(f"UPDATE chat SET leaving = true WHERE address = '{nodes[1].address}'")
        recipe.converges(nodes[:2], pruned=[nodes[2]])

        database.psql("DELETE FROM chat")
        recipe.fails("psql printed nothing")
        database.stop()
        recipe.fails("psql failed with exit code 2")
        assert is_whole(nodes[:2])


@pytest.mark.runs("docs/examples/consul_dns")
def test_consul_dns_recipe_converges(ansible: Ansible, tmp_path: Path, nodes: list[Beam]) -> None:
    addresses = [node.address for node in nodes]
    with nameserver({"chat.service.consul": addresses}, zones=("consul",)) as server:
        recipe = Recipe(ansible, tmp_path, "consul_dns", nodes)
        recipe.replace("127.0.0.1:8600", server.spec)
        recipe.converges(nodes)
