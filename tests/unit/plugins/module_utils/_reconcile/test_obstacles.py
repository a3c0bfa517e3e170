# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One refusal has all obstacles, and one run with its variables overrides them."""

import json

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery

from tests.harness.simulation.rabbitmq import SimulatedRabbitMQ
from tests.harness.simulation.runs import refusals


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    brokers = SimulatedRabbitMQ(1, tmp_path, monkeypatch)
    brokers.policy, brokers.driver_config["grow"] = {"absent_for": 600}, False
    assert (len(brokers.listed), brokers.run()["verdict"]) == (3, "whole")
    return brokers


def lose_host(cluster):
    broker = cluster.listed[-1]
    cluster.publish(broker)
    cluster.delete_host(broker)
    return broker.name


def run_with(cluster, override):
    variables = json.loads(override["variables"])
    return cluster.run(**{name.removeprefix("converge_"): value for name, value in variables.items()})


def test_dead_broker_is_replaced_by_the_one_run_that_its_refusal_offers(cluster):
    name = lose_host(cluster)
    result = cluster.run()
    assert (refusals(result), result["removable"]) == ({name: "last_copy"}, [])
    detail = result["refusal_causes"][0]["detail"]
    places = [detail.index(word) for word in ("3 obstacles", "To keep the data", "To accept", "no_answer", "not_yet")]
    assert places == sorted(places)
    (override,) = result["overrides"]
    assert json.loads(override["variables"]) == {
        "converge_remove": [name],
        "converge_policy_override": {"accept_loss": override["gives_up"], "silent_is_dead": True},
    }
    assert run_with(cluster, override)["verdict"] == "whole"
    assert cluster.replicas == cluster.members == {one.name for one in cluster.listed}


@pytest.mark.parametrize("queue", ["queue://*", "queue://a[1]?", "queue://{{ 7 * 7 }}{% x %}", "queue://a, b\n"])
def test_override_gives_up_exactly_the_named_queue_and_keeps_the_accepted_ones(cluster, monkeypatch, queue):
    at_risk = [queue, "stream://log"]

    async def find_queues_at_risk(*_arguments):
        return tuple(at_risk)

    cluster.policy["accept_loss"] = ["stream:*"]
    name = lose_host(cluster)
    monkeypatch.setattr(cluster, "find_queues_at_risk", find_queues_at_risk)
    (override,) = cluster.run()["overrides"]
    assert override["gives_up"] == [queue]
    assert "{{" not in override["variables"]
    assert "{%" not in override["variables"]
    at_risk.append("queue://a1x")
    assert refusals(run_with(cluster, override)) == {name: "last_copy"}
    at_risk.pop()
    assert name not in run_with(cluster, override)["members"]


def test_running_member_needs_both_switches_for_one_run(cluster):
    broker = cluster.listed[-1]
    cluster.list_new_server()
    cluster.run()
    cluster.unlist(broker)
    result = cluster.run()
    assert refusals(result) == {broker.name: "prune_live"}
    (override,) = result["overrides"]
    assert json.loads(override["variables"])["converge_policy_override"] == {"prune_live": True, "drain": True}
    assert broker.name not in run_with(cluster, override)["members"]


@pytest.mark.parametrize("obstacle", ["quorum", "partial", "pause", "min_nodes"])
def test_no_override_is_offered_if_an_obstacle_has_none(cluster, monkeypatch, obstacle):
    name, options = lose_host(cluster), {}
    if obstacle == "quorum":
        cluster.kill(cluster.listed[0])
    elif obstacle == "partial":
        monkeypatch.setattr(Discovery, "complete", lambda nodes: Discovery.partial(nodes, ["a file is empty"]))
    elif obstacle == "pause":
        options["paused_until"] = "2999-01-01T00:00:00Z"
    else:
        cluster.policy["min_nodes"] = 5
    result = cluster.run(**options)
    assert name in refusals(result)
    assert (result["overrides"], result["removable"]) == ([], [])
    if obstacle in ("pause", "min_nodes"):
        assert any("last_copy" in one["detail"] and obstacle in one["detail"] for one in result["refusal_causes"])


def test_override_repeats_the_options_of_the_refused_run(cluster):
    name = lose_host(cluster)
    (override,) = cluster.run(policy_override={"silent_is_dead": True})["overrides"]
    assert name not in run_with(cluster, override)["members"]


def test_no_override_is_offered_while_the_source_lists_a_minority(cluster):
    for broker in cluster.listed[1:]:
        cluster.unlist(broker)
    result = cluster.run()
    assert not result["overrides"]
    assert all("too_few_desired" in one["detail"] for one in result["refusal_causes"])


def test_no_override_is_offered_while_the_replacement_of_a_running_member_is_down(cluster):
    cluster.list_new_server()
    cluster.kill(cluster.listed[-1])
    cluster.unlist(cluster.listed[0])
    result = cluster.run()
    assert not result["overrides"]
    assert any("changing" in one["detail"] for one in result["refusal_causes"])


def test_member_that_only_waits_has_no_override_and_stays_removable(cluster):
    broker = cluster.listed[-1]
    cluster.replace(broker)
    result = cluster.run()
    assert (refusals(result), result["overrides"]) == ({broker.name: "not_yet"}, [])
    assert result["removable"] == [broker.name]


@pytest.mark.parametrize("override", [{"cookie": "s3cret"}, {"gro": True}, {"grow": "perhaps"}])
def test_driver_override_takes_no_secret_and_no_unknown_key(override):
    options = {"strategy": "static", "config": {"nodes": []}, "driver": "rabbitmq", "driver_override": override}
    with pytest.raises(OptionError, match="driver_override") as raised:
        parse_topology(options)
    assert "s3cret" not in str(raised.value)


def test_removed_broker_that_is_listed_again_is_not_taken_for_a_new_one(cluster):
    broker = cluster.listed[-1]
    lose_host(cluster)
    (override,) = cluster.run()["overrides"]
    assert run_with(cluster, override)["verdict"] == "whole"
    cluster.listed[-1] = broker
    assert "A run removed this member" in cluster.run()["unreachable_nodes"][broker.name]
