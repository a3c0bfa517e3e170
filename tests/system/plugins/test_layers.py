# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that no place which sets ``policy`` drops the limits of another place."""

import json

import pytest

from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import beams, is_whole, join, static_mesh
from tests.harness.messages import mentions

HEAL = {"selfheal.cluster.membership": {"topology": "chat"}}
ROLE = {"import_role": {"name": "selfheal.cluster.converge"}, "vars": {"topology_name": "chat"}}
RESULT = {"set_fact": {"refused": "{{ converge_result.refused }}"}}
OF_FILE = {"absent_for": 0, "prune_live": True, "scope": ["app@*"], "confirmation_interval": 0.1}
KEEP = {"topology_policy": {"prune": False}}
OTHER = {"topology_policy": {"max_prune": 2, "protect": ["10.9.9.9"], "prune": None}}
PLACES = ("all", "directory", "file", "host_vars", "include", "role", "block", "module_defaults", "extra")


@pytest.fixture(scope="module")
def nodes():
    """Yield a mesh whose last node is not listed."""
    with beams(3) as started:
        join(started)
        yield started


@pytest.fixture
def large_mesh():
    """Yield a mesh of two listed nodes, an unlisted node for each of ``PLACES``, and one more."""
    with beams(len(PLACES) + 3) as started:
        join(started)
        yield started


def prepare(ansible, nodes, files, policy=OF_FILE, **options):
    write(ansible.home, {"chat": static_mesh(nodes[:2], policy=policy)}, discover=False, **options)
    (ansible.home / "hosts").write_text("[web]\nweb1 ansible_connection=ssh ansible_ssh_executable=/bin/false")
    for name, content in files.items():
        (ansible.home / name).parent.mkdir(parents=True, exist_ok=True)
        (ansible.home / name).write_text(json.dumps(content))


def check(ansible, plays, *flags):
    return ansible.playbook(plays, "-i", "hosts", "-i", "app.cluster.yml", "--check", *flags)


def refusals(run):
    results = (line["result"].get("ansible_facts", line["result"]) for line in run.ok().results)
    return [[one["reason"] for one in result["refused"]] for result in results if "refused" in result]


def play(*tasks, hosts="web", **keywords):
    return {"hosts": hosts, "gather_facts": False, "tasks": tasks, **keywords}


def test_limit_in_group_vars_holds_beside_the_policy_of_the_cluster_file(ansible, nodes):
    prepare(ansible, nodes, {"group_vars/topologies.yml": {"topology_policy": {"prune": False}}})
    for plays in ("selfheal.cluster.converge", [play(HEAL)], [play(ROLE, RESULT)]):
        run = ansible.playbook(plays, "-i", "hosts", "-i", "app.cluster.yml")
        assert (refusals(run)[-1], is_whole(nodes)) == (["prune_off"], True)
    lifted = check(ansible, [play(HEAL)], "-e", json.dumps({"topology_policy": {"prune": True}}))
    assert lifted.ok().results[0]["result"]["pruned"], "a later layer can still change a key on purpose"


@pytest.mark.long
def test_protect_from_any_place_survives_all_other_places(ansible, large_mesh):
    """Each place protects another unlisted member. No place protects the last one."""
    protected = dict(zip(PLACES, large_mesh[2:-1], strict=True))

    def layer(name):
        return {"topology_policy": {**OTHER["topology_policy"], "protect": protected[name].name}}

    files = {
        "group_vars/all.yml": layer("all"),
        "group_vars/topologies/a.yml": layer("directory"),
        "group_vars/topologies/b.yml": {"topology_policy": "{{ {'max_prune': 2} }}"},
        "host_vars/chat.yml": layer("host_vars"),
        "extra.yml": layer("extra"),
    }
    task = {"selfheal.cluster.membership": {"topology": "chat", "policy": OTHER["topology_policy"]}, "vars": OTHER}
    files["roles/mine/tasks/main.yml"] = [{"include_tasks": "inner.yml", "vars": layer("include")}]
    files["roles/mine/tasks/inner.yml"] = [{"block": [task], "vars": layer("block")}]
    keywords = {
        "roles": [{"role": "mine", **layer("role")}],
        "module_defaults": {"group/selfheal.cluster.cluster": {"policy": layer("module_defaults")["topology_policy"]}},
    }
    of_file = {**OF_FILE, "protect": layer("file")["topology_policy"]["protect"]}
    for has_host, hosts in ((None, "web"), (True, "chat")):
        prepare(ansible, large_mesh, files, of_file, topology_hosts=has_host)
        run = check(ansible, [play(hosts=hosts, **keywords)], "-e", "@extra.yml", "-e", json.dumps(OTHER)).ok()
        assert {one["node"] for one in run.results[-1]["result"]["pruned"]} == {large_mesh[-1].name}


@pytest.mark.long
@pytest.mark.parametrize(
    ("keywords", "place"),
    [
        ({"vars": KEEP}, "in the vars of the play"),
        ({"vars_files": ["keep.yml"]}, "in the play's vars_files"),
        ({"pre_tasks": [{"set_fact": KEEP}, {"set_fact": OTHER}]}, "by set_fact or include_vars"),
        ({"pre_tasks": [{"include_vars": "keep.yml"}]}, "by set_fact or include_vars"),
        ({"pre_tasks": [{"set_fact": KEEP, "delegate_to": "chat", "delegate_facts": True}]}, "for the host chat by"),
        ({"roles": ["defaults"]}, "in the role defaults"),
        ({"roles": ["vars"]}, "in the role vars"),
        ({"hosts": "kept"}, "for the group kept"),
    ],
)
def test_limit_in_any_other_place_is_refused_even_if_a_later_place_hides_it(ansible, nodes, keywords, place):
    files = {"keep.yml": KEEP, "roles/defaults/defaults/main.yml": KEEP, "roles/vars/vars/main.yml": KEEP}
    files |= {"group_vars/all.yml": OTHER, "kept.json": {"kept": {"hosts": {"db": {}}}}}
    files |= {"group_vars/kept.yml": KEEP} if "hosts" in keywords else {}
    prepare(ansible, nodes, files)
    for task in (HEAL, ROLE):
        run = check(ansible, [play(task, **keywords)], "-i", "kept.json", "-e", json.dumps(OTHER))
        assert (run.code, mentions(run.text, "topology_policy: is set", place, "host_vars/chat")) == (2, True), (
            run.output
        )


@pytest.mark.long
def test_limit_stays_with_a_role_whose_name_an_extra_variable_replaces(ansible, nodes):
    prepare(ansible, nodes, {})
    for key in ("topology", "topology_name"):
        role = {"role": "selfheal.cluster.converge", key: "shop", **KEEP}
        assert refusals(check(ansible, [play(roles=[role])], "-e", f"{key}=chat"))[0] == ["prune_off"]
    run = check(ansible, [play(ROLE, vars={"topology_name": "shop", **KEEP})], "-e", "topology_name=chat")
    assert "topology_policy: is set in the vars of the play" in run.text


@pytest.mark.long
def test_limit_of_a_parent_group_in_a_later_inventory_holds(ansible, nodes):
    prepare(ansible, nodes, {"group_vars/prod.yml": KEEP})
    (ansible.home / "later").write_text("[prod:children]\ntopologies\n[topologies:vars]\ncolour=red")
    run = check(ansible, [play(HEAL)], "-i", "later")
    assert (refusals(run), "Unable to parse" in run.output) == ([["prune_off"]], False)


@pytest.mark.long
@pytest.mark.parametrize("file", ["group_vars/web.yml", "group_vars/web/limits.yml", "host_vars/web1"])
def test_limit_for_servers_outside_the_play_is_refused_unless_they_have_another_topology(ansible, nodes, file):
    for plays in ("selfheal.cluster.converge", [play(HEAL, hosts="localhost")]):
        prepare(ansible, nodes, {file: KEEP})
        assert "topology_policy: is set for the " in check(ansible, plays).text
        for other in ({"topology_name": "shop"}, {"topology_strategy": "gossip"}):
            prepare(ansible, nodes, {file: {**KEEP, **other}})
            assert check(ansible, plays).ok().results[0]["result"]["pruned"]


@pytest.mark.long
def test_settings_are_combined_as_ansible_is_configured_to(ansible, nodes):
    shared = {**KEEP, "topology_config": {"node_basename": "app"}}
    prepare(ansible, nodes, {"group_vars/topologies.yml": shared})
    chat = static_mesh(nodes, config={"nodes": [node.address for node in nodes[:2]]}, policy=OF_FILE)
    write(ansible.home, {"chat": chat})
    ansible.environment["ANSIBLE_HASH_BEHAVIOUR"] = "merge"
    for plays in ("selfheal.cluster.converge", [play(HEAL)]):
        assert refusals(check(ansible, plays))[0] == ["prune_off"]


@pytest.mark.long
def test_vars_of_import_playbook_are_refused(ansible, nodes):
    prepare(ansible, nodes, {}, topology_hosts=True)
    run = check(ansible, [{"import_playbook": "selfheal.cluster.converge", "vars": KEEP}])
    assert (run.code, "is set in the vars of the play or of import_playbook" in run.text) == (2, True)


@pytest.mark.long
def test_template_in_the_call_sees_the_variables_of_the_plays_host(ansible, nodes):
    prepare(ansible, nodes, {"group_vars/web.yml": {"limits": {"prune": False}}, "group_vars/all.yml": {"limits": {}}})
    limited = {"topology_policy": "{{ limits }}"}
    role = {"role": "selfheal.cluster.converge", "topology": "chat", **limited}
    assert refusals(check(ansible, [play({**HEAL, "vars": limited}), play(roles=[role])])) == [["prune_off"]] * 2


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
    files = {"roles/other/tasks/main.yml": [], "roles/other/defaults/main.yml": {"topology_policy": {"prune": True}}}
    prepare(ansible, nodes, files, {**OF_FILE, "prune": False})
    other = {"role": "other", "vars": {"topology_name": "shop", "topology_policy": {"prune": True}}}
    own = {"role": "selfheal.cluster.converge", "vars": {"topology_name": "chat"}}
    assert set(map(tuple, refusals(check(ansible, [play(HEAL, RESULT, roles=[own, other])])))) == {("prune_off",)}


@pytest.mark.long
def test_policy_of_a_server_is_refused_instead_of_ignored(ansible, nodes):
    prepare(ansible, nodes, {"group_vars/web.yml": {"topology_policy": {"prune": False}}})
    assert "topology_policy: is set for the group web" in check(ansible, [play(HEAL)]).text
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
    runs = ["selfheal.cluster.converge", [play(HEAL, ROLE, RESULT)]]
    prepare(ansible, nodes, {"group_vars/topologies.yml": {"topology_policy": drain}})
    for run in (check(ansible, one) for one in runs):
        assert (refusals(run)[-1], "policy.drain" in run.text) == (["prune_off"], False)
    refusal = "policy.drain: has no effect with driver 'erlang'"
    of_task = {"selfheal.cluster.membership": {"topology": "chat", "policy": drain}}
    assert refusal in check(ansible, [play(of_task)]).text
    prepare(ansible, nodes, {}, {**OF_FILE, **drain})
    for one in runs:
        run = check(ansible, one)
        assert (run.code != 0, refusal in run.text) == (True, True)
