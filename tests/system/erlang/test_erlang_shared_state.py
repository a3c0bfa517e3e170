# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies of a project that share a state: two clusters are never linked, and an old list removes no new member."""

import json

import pytest

from tests.harness.dns.faults import faulty_nameserver, records
from tests.harness.erlang.beam import beams, join, wait_whole
from tests.harness.erlang.clusters import NO_GUESTS, run_once, topology
from tests.harness.kubernetes.double import kube_api
from tests.harness.simulation.runs import refusals

pytestmark = pytest.mark.long


@pytest.fixture
def sides():
    with beams(6) as nodes:
        yield nodes[:2], nodes[2:4], nodes[4:]


@pytest.fixture
def run(tmp_path, monkeypatch):
    def run_copy(checkout, nodes, schedule="", handover="30m", **options):
        """Run by hand in the checkout, or as the schedule that was installed from it."""
        directory = tmp_path / (schedule or checkout)
        directory.mkdir(exist_ok=True)
        monkeypatch.chdir(directory)
        monkeypatch.setenv("SELFHEAL_CLUSTER_SCHEDULE", schedule)
        monkeypatch.setenv("SELFHEAL_CLUSTER_INSTALLED_FROM", checkout)
        wanted = topology([node.name for node in nodes], nodes[0].port, {"handover_for": handover}, **options)
        result = run_once(wanted, memory=str(tmp_path / "state"))
        assert result["verdict"] == "whole", result
        return result

    return run_copy


def is_kept_apart(result):
    """Return True if the run's only warning is the one for the first list of a second cluster."""
    return ["policy.handover_for links no node of" in one for one in result["warnings"]] == [True]


@pytest.mark.parametrize("schedules", [("", ""), ("one", "two"), ("one", ""), ("", "two")])
def test_staging_and_production_ignore_each_other(sides, run, schedules):
    production, staging, _green = sides
    run("production", production, schedules[0])
    first = run("staging", staging, schedules[1])
    assert first["warnings"] == [] if all(schedules) else is_kept_apart(first), "two schedules have a state each"
    for handover in ("30m", 0):
        assert run("production", production, schedules[0], handover)["warnings"] == []
        assert run("staging", staging, schedules[1], handover)["warnings"] == []
    wait_whole(production)


def test_blue_green_deploy_from_a_new_checkout_says_how_to_link_the_sides(sides, run):
    blue, green, _staging = sides
    run("job 1", blue)
    assert is_kept_apart(run("job 2", green))
    wait_whole(blue)
    run("job 3", [*blue, *green])
    assert run("job 3", green)["warnings"] == []
    wait_whole([*blue, *green])


def test_production_is_recognised_in_a_state_without_owners(sides, run, tmp_path):
    production, staging, _green = sides
    run("production", production)
    (file,) = tmp_path.glob("state/*/state.json")
    stored = json.loads(file.read_text())
    del stored["list_owners"]
    file.write_text(json.dumps(stored))
    assert is_kept_apart(run("staging", staging))
    assert run("staging", staging)["warnings"] == []
    wait_whole(production)


def test_old_side_of_production_is_linked_only_to_production(sides, run):
    blue, staging, green = sides
    run("production", blue)
    run("production", green, handover=0)
    assert is_kept_apart(run("staging", staging))
    run("production", green)
    wait_whole([*blue, *green])


@pytest.mark.parametrize(("by_hand", "installer"), [(["laptop", "colleague"], "laptop"), ([], "new CI container")])
def test_schedule_that_is_installed_again_links_its_old_side_and_then_removes_it(
    sides, run, tmp_path, by_hand, installer
):
    blue, green, _staging = sides
    run("laptop", blue, "schedule")
    for checkout in by_hand:
        run(checkout, blue)
    run(installer, green, "schedule")
    wait_whole([*blue, *green])
    over = topology([node.name for node in green], green[0].port, {"max_prune": 2, **NO_GUESTS})
    assert run_once(over, memory=str(tmp_path / "state"))["verdict"] == "whole"
    wait_whole(green)


@pytest.mark.parametrize("remedy", ["run the other copy", "list both sides"])
def test_schedule_from_another_checkout_waits_for_the_copy_that_lists_the_old_side(sides, run, remedy):
    old, new, _green = sides
    run("production", old)
    run("production", old, "schedule")
    (warning,) = run("other", new, "schedule")["warnings"]
    assert "production on " in warning
    wait_whole(old)
    if remedy == "run the other copy":
        run("production", new)
    else:
        run("other", [*old, *new], "schedule")
    run("other", new, "schedule")
    wait_whole([*old, *new])


def from_dns(server):
    config = {"query": "chat.example.test", "node_basename": "app", "types": ["A"], **server.config}
    return {"strategy": "dns", "config": config}


def test_one_dns_name_is_one_cluster_only_on_the_same_servers(sides, run):
    blue, staging, green = sides
    listed, others = ([node.address for node in side] for side in (blue, staging))
    with faulty_nameserver(records({"A": listed})) as server, faulty_nameserver(records({"A": others})) as other:
        run("production", blue, **from_dns(server))
        assert is_kept_apart(run("staging", staging, **from_dns(other)))
        listed[:] = [node.address for node in green]
        run("another checkout of production", green, **from_dns(server))
    wait_whole([*blue, *green])


def test_two_routes_to_one_source_are_one_cluster(sides, run):
    blue, green, _staging = sides
    listed = [node.address for node in blue]
    with faulty_nameserver(records({"A": listed})) as server, faulty_nameserver(records({"A": listed})) as other:
        run("laptop", blue, **from_dns(other))
        run("laptop", blue, "schedule", **from_dns(server))
        listed[:] = [node.address for node in green]
        run("laptop", green, "schedule", **from_dns(server))
    wait_whole([*blue, *green])


def test_clusters_that_only_the_variable_kubeconfig_selects_are_not_linked(sides, run, tmp_path, monkeypatch):
    config = {"lookup": "pods", "selector": "app=chat", "node_basename": "app"}
    with kube_api() as first, kube_api() as second:
        for name, api, nodes in zip(("production", "staging"), (first, second), sides, strict=False):
            for number, node in enumerate(nodes):
                api.add_pod(f"app-{number}", node.address, labels={"app": "chat"})
            api.kubeconfig(tmp_path / f"{name}.yml", namespace=api.namespace)
            monkeypatch.setenv("KUBECONFIG", str(tmp_path / f"{name}.yml"))
            result = run(name, nodes, strategy="kubernetes", config=config)
    assert is_kept_apart(result)
    wait_whole(sides[0])


def test_outage_of_one_cluster_is_not_hidden_by_the_other(sides, run, tmp_path, monkeypatch):
    production, staging, _green = sides
    listed, others = ([node.address for node in side] for side in (production, staging))
    with faulty_nameserver(records({"A": listed})) as server, faulty_nameserver(records({"A": others})) as other:
        run("production", production, **from_dns(server))
        run("staging", staging, **from_dns(other))
        for node in production:
            node.kill()
        monkeypatch.chdir(tmp_path / "production")
        result = run_once(topology([], production[0].port, **from_dns(server)), memory=str(tmp_path / "state"))
    assert result["verdict"] == "no_node_answers"


def test_change_in_dns_causes_no_warning_in_copies_that_also_have_a_static_source(sides, run):
    fixed, first, second = sides
    listed, static = [], {"strategy": "static", "config": {"nodes": [node.name for node in fixed]}}
    with faulty_nameserver(records({"A": listed})) as server:
        for checkout, nodes in (("schedule", first + second), ("laptop", first), ("schedule", first + second)):
            listed[:] = [node.address for node in nodes]
            assert run(checkout, fixed, extra_sources=[static], **from_dns(server))["warnings"] == []


@pytest.mark.parametrize("remedy", ["list it", "name it"])
def test_schedule_keeps_a_node_that_the_user_has_joined_until_a_person_decides(sides, run, tmp_path, remedy):
    old, (new, _other), _green = sides
    run("laptop", old, "schedule", handover=0)
    join([*old, new])
    assert run("laptop", old, "schedule", handover=0)["removable"] == [new.name]
    result = run_once(topology([node.name for node in old], new.port, NO_GUESTS), memory=str(tmp_path / "state"))
    assert (refusals(result), result["verdict"], old[0].downs()) == ({new.name: "never_listed"}, "not_whole", [])
    if remedy == "list it":
        run("laptop", [*old, new], "schedule", handover=0)
    else:
        run("laptop", old, handover=0, remove=[new.name])
        run("laptop", old, "schedule", handover=0)
    wait_whole([*old, new] if remedy == "list it" else old)
