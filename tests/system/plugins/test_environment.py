# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests which part of the keyword ``environment`` applies to a task that names a topology."""

import pytest

from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import COOKIE, beams, is_whole, static_mesh
from tests.harness.kubernetes.double import kube_api

HEAL = {"selfheal.cluster.membership": {"topology": "chat"}}
LIST = {"selfheal.cluster.nodes_info": {"topology": "chat"}}
LOOKUP = {"debug": {"msg": "{{ query('selfheal.cluster.nodes', 'chat') }}"}}
ROLE = {"import_role": {"name": "selfheal.cluster.converge"}, "vars": {"topology_name": "chat"}}


def play(ansible, hosts, environment, *tasks):
    (ansible.home / "hosts").write_text("web1 ansible_connection=ssh ansible_ssh_executable=/bin/false")
    plays = [{"hosts": hosts, "gather_facts": False, "environment": environment, "tasks": tasks}]
    return ansible.playbook(plays, "-i", "hosts", "-i", "app.cluster.yml")


def listed(run):
    return [[node["name"] for node in one["result"].get("nodes") or one["result"]["msg"]] for one in run.ok().results]


@pytest.mark.long
def test_kubeconfig_of_a_play_never_heals_the_default_cluster(ansible):
    with beams(4) as nodes, kube_api() as production, kube_api() as staging:
        for api, own in ((production, nodes[:2]), (staging, nodes[2:])):
            api.add_slice("chat", [api.endpoint(node.address) for node in own], service="chat")
        (ansible.home / ".kube").mkdir()
        production.kubeconfig(ansible.home / ".kube/config", namespace=production.namespace)
        environment = {"KUBECONFIG": staging.kubeconfig(ansible.home / "staging", namespace=staging.namespace)}
        config, access = {"service_name": "chat", "node_basename": "app"}, {"cookie": COOKIE, "port": nodes[0].port}
        write(
            ansible.home,
            {"chat": {"strategy": "kubernetes", "config": config, "driver_config": access}},
            discover=False,
        )
        of_production, of_staging = (sorted(node.name for node in own) for own in (nodes[:2], nodes[2:]))

        for task in (HEAL, LOOKUP, ROLE):
            refused = play(ansible, "web1", environment, task)
            assert (refused.code, "sets KUBECONFIG, which could select another" in refused.text) == (2, True)
        assert not any(node.peers() for node in nodes)

        play(ansible, "localhost", environment, HEAL, ROLE).ok()
        assert (is_whole(nodes[2:]), nodes[0].peers()) == (True, set())

        advised = [{**LIST, "environment": environment}, {**LOOKUP, "delegate_to": "localhost"}]
        assert (
            listed(play(ansible, "web1", environment, *advised, {**LIST, "delegate_to": "localhost"}))
            == [of_staging] * 3
        )
        assert listed(play(ansible, "localhost", environment, LIST, LOOKUP)) == [of_staging] * 2
        harmless = {"HTTPS_PROXY": "http://127.0.0.1:1", "MIX_ENV": "prod", "PATH": "/of/the/server"}
        assert listed(play(ansible, "web1", harmless, LIST, LOOKUP)) == [of_production] * 2


@pytest.mark.long
def test_variable_of_the_servers_is_refused_only_if_the_program_of_the_source_reads_it(ansible):
    (ansible.home / "list.sh").write_text('echo "${STAGE:-prod}@h"')
    config = {"argv": ["sh", "list.sh"], "format": "lines"}
    write(ansible.home, {"chat": {"strategy": "command", "config": config}}, discover=False)
    assert "sets STAGE" in play(ansible, "web1", {"STAGE": "test"}, LIST).text
    assert listed(play(ansible, "web1", {"STAGES": "test", "KUBE": "a"}, LIST)) == [["prod@h"]]
    assert listed(play(ansible, "localhost", {"STAGE": "test"}, LIST)) == [["test@h"]]


@pytest.mark.long
@pytest.mark.parametrize("options", [{}, {"memory": "~/state"}])
def test_home_of_a_play_does_not_hide_a_pause(ansible, options):
    del ansible.environment["ANSIBLE_HOME"]
    with beams(2) as nodes:
        write(ansible.home, {"chat": static_mesh(nodes, **options)}, discover=False)
        ansible.playbook("selfheal.cluster.pause", "-i", "app.cluster.yml", "-e", "for=1h").ok()
        homes = {"HOME": str(ansible.home / "app"), "ANSIBLE_HOME": str(ansible.home / "other")}
        play(ansible, "localhost", homes, HEAL, ROLE, {**HEAL, "delegate_to": "chat"}).ok()
        play(ansible, "localhost", homes, {"selfheal.cluster.membership": static_mesh(nodes, topology="chat")}).ok()
        defaults = {"group/selfheal.cluster.cluster": {"memory": "none"}}
        refused = play(ansible, "localhost", {}, {**ROLE, "module_defaults": defaults})
        assert ("memory: cannot be set" in refused.text, nodes[0].peers()) == (not options, set())
