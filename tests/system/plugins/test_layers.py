# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that no place which sets ``policy`` drops the limits of another place."""

import json

import pytest

from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import beams, is_whole, join, static_mesh

HEAL = {"selfheal.cluster.membership": {"topology": "chat"}}
ROLE = {"import_role": {"name": "selfheal.cluster.converge"}, "vars": {"topology_name": "chat"}}
OF_FILE = {"absent_for": 0, "scope": ["app@*"], "confirmation_interval": 0.1}
KEEP = {"topology_policy": {"prune": False}}
OTHER = {"topology_policy": {"max_prune": 2, "protect": ["10.9.9.9"], "prune": None}}


@pytest.fixture(scope="module")
def nodes():
    """Yield a mesh whose last node is not listed."""
    with beams(3) as started:
        join(started)
        yield started


def prepare(ansible, nodes, files, policy=OF_FILE):
    write(ansible.home, {"chat": static_mesh(nodes[:2], policy=policy)}, discover=False)
    (ansible.home / "hosts").write_text("[web]\nweb1 ansible_connection=ssh ansible_ssh_executable=/bin/false")
    for name, content in files.items():
        (ansible.home / name).parent.mkdir(parents=True, exist_ok=True)
        (ansible.home / name).write_text(json.dumps(content))


def check(ansible, plays, *flags):
    return ansible.playbook(plays, "-i", "hosts", "-i", "app.cluster.yml", "--check", *flags)


def refusals(run):
    return [
        [one["reason"] for one in line["result"]["refused"]] for line in run.ok().results if "refused" in line["result"]
    ]


def play(*tasks, hosts="web", **keywords):
    return {"hosts": hosts, "gather_facts": False, "tasks": tasks, **keywords}


def test_limit_in_group_vars_holds_beside_the_policy_of_the_cluster_file(ansible, nodes):
    prepare(ansible, nodes, {"group_vars/topologies.yml": {"topology_policy": {"prune": False}}})
    plays = [{"import_playbook": "selfheal.cluster.converge"}, play(HEAL, ROLE), play(HEAL, hosts="chat")]
    run = ansible.playbook(plays, "-i", "hosts", "-i", "app.cluster.yml")
    assert (refusals(run), is_whole(nodes)) == ([["prune_off"]] * len(refusals(run)), True)
    assert len(refusals(run)) >= 4
    lifted = check(ansible, [play(HEAL)], "-e", json.dumps({"topology_policy": {"prune": True}}))
    assert lifted.ok().results[0]["result"]["pruned"], "a later layer can still change a key on purpose"


@pytest.mark.long
@pytest.mark.parametrize(
    "place",
    [
        "all",
        "directory",
        "file",
        "host_vars",
        "vars",
        "vars_files",
        "defaults",
        "block",
        "module_defaults",
        "extra",
        None,
    ],
)
def test_protect_from_any_place_survives_all_other_places(ansible, nodes, place):
    def layer(name):
        return {"topology_policy": {"protect": nodes[2].name}} if name == place else OTHER

    files = {
        "group_vars/all.yml": layer("all"),
        "group_vars/topologies/a.yml": layer("directory"),
        "group_vars/topologies/b.yml": {"topology_policy": "{{ {'max_prune': 2} }}"},
        "host_vars/chat.yml": layer("host_vars"),
        "roles/mine/defaults/main.yml": layer("defaults"),
        "more.yml": layer("vars_files"),
        "extra.yml": layer("extra"),
    }
    prepare(ansible, nodes, files, {**OF_FILE, "protect": layer("file")["topology_policy"]["protect"]})
    task = {"selfheal.cluster.membership": {"topology": "chat", "policy": OTHER["topology_policy"]}, "vars": OTHER}
    keywords = {
        "vars": layer("vars"),
        "vars_files": ["more.yml"],
        "roles": ["mine"],
        "module_defaults": {"group/selfheal.cluster.cluster": {"policy": layer("module_defaults")["topology_policy"]}},
    }
    plays = [play({"block": [task], "vars": layer("block")}, hosts=hosts, **keywords) for hosts in ("web", "chat")]
    run = check(ansible, plays, "-e", "@extra.yml", "-e", json.dumps(OTHER)).ok()
    assert [bool(line["result"]["pruned"]) for line in run.results] == [place is None] * 2


@pytest.mark.long
@pytest.mark.parametrize("place", ["file", "group_vars/topologies/a.yml", "host_vars/chat/a.yml"])
def test_export_keeps_each_policy_that_it_replaces(ansible, nodes, place):
    files = {"host_vars/chat/b.yml": OTHER, "group_vars/topologies/b.yml": OTHER, place: KEEP}
    prepare(ansible, nodes, files, {**OF_FILE, **(KEEP["topology_policy"] if place == "file" else {})})
    for environment, plays in (
        ({}, [play(HEAL, hosts="localhost")]),
        ({"SELFHEAL_CLUSTER_DISCOVER": "false"}, "selfheal.cluster.converge"),
    ):
        exported = ansible.run("ansible-inventory", "--list", "--export", "-i", "app.cluster.yml", **environment).ok()
        script = ansible.home / "imported"
        script.write_text(f"#!/bin/sh\ncat <<'END'\n{exported.stdout}\nEND\n")
        script.chmod(0o755)
        assert refusals(ansible.playbook(plays, "-i", "imported"))[0] == ["prune_off"]


@pytest.mark.long
def test_policy_of_one_inventory_survives_that_of_the_next(ansible, nodes):
    prepare(ansible, nodes, {"a.json": {"all": {"vars": KEEP}}, "b.json": {"all": {"vars": OTHER}}})
    assert refusals(check(ansible, [play(HEAL)], "-i", "a.json", "-i", "b.json")) == [["prune_off"]]


@pytest.mark.long
def test_policy_that_a_role_has_for_another_topology_does_not_apply(ansible, nodes):
    prepare(ansible, nodes, {"roles/other/tasks/main.yml": []}, {**OF_FILE, "prune": False})
    other = {"role": "other", "vars": {"topology_name": "shop", "topology_policy": {"prune": True}}}
    own = {"role": "selfheal.cluster.converge", "vars": {"topology_name": "chat"}}
    assert set(map(tuple, refusals(check(ansible, [play(HEAL, roles=[own, other])])))) == {("prune_off",)}


@pytest.mark.long
def test_policy_of_a_server_is_refused_instead_of_ignored(ansible, nodes):
    prepare(ansible, nodes, {"group_vars/web.yml": {"topology_policy": {"prune": False}}})
    assert "topology_policy: is set for the host web1" in check(ansible, [play(HEAL)]).text
    (ansible.home / "group_vars/web.yml").rename(ansible.home / "group_vars/topologies.yml")
    assert refusals(check(ansible, [play(HEAL)])) == [["prune_off"]]
    prepare(ansible, nodes, {"host_vars/web1.yml": {"topology_file": "lab.svg"}})
    assert "add it to topology_own_variables" in check(ansible, [play(HEAL)]).text
    check(ansible, [play(HEAL)], "-e", "topology_own_variables=topology_file").ok()
    fact = {"set_fact": {"topology_policy": {"protect": ["*"]}}}
    assert "is set for the host localhost" in check(ansible, [play(fact, HEAL, hosts="localhost")]).text


@pytest.mark.long
def test_key_for_other_drivers_is_accepted_from_a_group_and_refused_from_the_topology_itself(ansible, nodes):
    drain = {"drain": True, "prune": False}
    plays = [{"import_playbook": "selfheal.cluster.converge"}, play(HEAL, ROLE)]
    prepare(ansible, nodes, {"group_vars/topologies.yml": {"topology_policy": drain}})
    run = check(ansible, plays)
    assert (refusals(run)[-1], "policy.drain" in run.text) == (["prune_off"], False)
    refusal = "policy.drain: has no effect with driver 'erlang'"
    of_task = {"selfheal.cluster.membership": {"topology": "chat", "policy": drain}}
    assert refusal in check(ansible, [play(of_task)]).text
    prepare(ansible, nodes, {}, {**OF_FILE, **drain})
    for one in plays:
        run = check(ansible, [one])
        assert (run.code != 0, refusal in run.text) == (True, True)
