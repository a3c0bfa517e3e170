# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests the role ``converge`` in a play for the cluster's servers, which cannot be reached here."""

import json

import pytest

from tests.harness.erlang.beam import COOKIE, beams, is_whole

ROLE = {"role": "selfheal.cluster.converge", "topology": "chat"}
NO_SSH = "ansible_connection=ssh ansible_ssh_executable=/bin/false"
SHOW = {"name": "afterwards", "debug": {"msg": "{{ converge_result.verdict }}"}}


def play(hooked, *flags, roles=(ROLE,), **keywords):
    hooked.write("hosts", "[web]\n" + "".join(f"web{n} ansible_host=127.0.9.{n} {NO_SSH}\n" for n in (1, 2, 3)))
    plays = [{"hosts": "web", "gather_facts": False, "roles": roles, "tasks": [SHOW], **keywords}]
    return hooked.run("-i", "hosts", *flags, playbook=plays)


def afterwards(run):
    return {line["host"]: line["result"]["msg"] for line in run.results if line["task"] == "afterwards"}


def runs(run):
    return sum(line["action"] == "selfheal.cluster.membership" for line in run.results)


def test_role_heals_once_on_the_controller_and_its_hooks_see_the_variables_of_the_topology(hooked):
    hooked.write("join.yml", [{"shell": f"echo {{{{ word }}}} {{{{ converge_event.node }}}} >> {hooked.home}/joined"}])
    hooked.write("group_vars/topologies.yml", {"word": "right"})
    hooked.write("group_vars/web.yml", {"word": "wrong", "webhook_url": "http://127.0.0.1:1/"})
    with beams(2) as nodes:
        hooked.define(nodes, on_join="join.yml")
        hooked.define(nodes[:1], "shop")
        play(hooked, "--check").ok()
        assert not nodes[0].peers()
        run = play(hooked, "-vvv", "--limit", "web", become=True, become_exe="/bin/false", become_user="nobody").ok()
        assert (is_whole(nodes), runs(run), COOKIE in run.output, "[WARNING]" in run.output) == (True, 1, False, False)
        assert afterwards(run) == dict.fromkeys(("web1", "web2", "web3"), "whole")
        assert (hooked.home / "joined").read_text().split() == ["right", nodes[1].name]
        assert {one["topology"] for one in hooked.receiver.events} == {"chat"}
        assert "changed: " not in play(hooked).ok().stdout


@pytest.mark.long
@pytest.mark.parametrize("has_host", [True, False])
def test_connection_variables_of_the_play_apply_only_to_its_servers(hooked, has_host):
    on_server = {"raw": f"touch {hooked.home}/wrong", "delegate_to": "web2", "ignore_errors": True}
    hooked.write("join.yml", [{"command": f"touch {hooked.home}/ran"}, on_server])
    of_play = {"ansible_connection": "ssh", "ansible_python_interpreter": "/none", "ansible_become": True}
    of_play |= {
        "ansible_become_user": "nobody",
        "ansible_become_exe": "/bin/false",
        "ansible_ssh_executable": "/bin/false",
    }
    with beams(2) as nodes:
        hooked.options["topology_hosts"] = has_host
        hooked.define(nodes, on_join="join.yml", on_event=None)
        play(hooked, vars=of_play).ok()
        assert (is_whole(nodes), (hooked.home / "ran").exists(), (hooked.home / "wrong").exists()) == (
            True,
            True,
            False,
        )


@pytest.mark.long
def test_role_runs_once_for_each_batch_and_for_any_host_that_wants_it(hooked):
    with beams(2) as nodes:
        hooked.define(nodes, on_event=None)
        assert runs(play(hooked, roles=[{**ROLE, "when": "inventory_hostname != 'web1'"}], tasks=[]).ok()) == 1
        assert is_whole(nodes)
        assert runs(play(hooked, serial=2).ok()) == 2
        assert len(afterwards(play(hooked, strategy="free").ok())) == 3
        status = {"import_role": {"name": ROLE["role"], "tasks_from": "status"}, "vars": {"topology_name": "chat"}}
        assert set(afterwards(play(hooked, roles=[], tasks=[status, SHOW]).ok()).values()) == {"whole"}


@pytest.mark.long
def test_failure_of_the_role_or_of_its_hook_stops_all_hosts(hooked):
    hooked.write("join.yml", [{"fail": {"msg": "the hook is broken"}}])
    with beams(2) as nodes:
        hooked.define(nodes, on_join="join.yml", on_event=None)
        run = play(hooked)
        assert (run.code, afterwards(run), "the hook is broken" in run.text) == (2, {}, True)
        nodes[1].kill()
        run = play(hooked, roles=[{**ROLE, "topology_fail_on": ["not_whole"]}])
        assert (run.code, afterwards(run)) == (2, {})
    assert "'chta': the inventory has no such topology" in play(hooked, roles=[{**ROLE, "topology": "chta"}]).text


@pytest.mark.long
def test_role_and_playbook_wait_for_nodes_on_request(hooked):
    with beams(2) as nodes:
        hooked.define(nodes, on_event=None)
        nodes[1].kill()
        hooked.write("group_vars/web.yml", {"ip": "{{ addresses[inventory_hostname] | default('') }}"})
        hooked.write("group_vars/all.yml", {"addresses": {"web1": nodes[0].address, "web2": nodes[1].address}})
        run = play(hooked, roles=[{**ROLE, "topology_wait_timeout": 1}], serial=1)
        assert (run.code, list(afterwards(run))) == (2, ["web1"])
        assert f"(wait_timeout): {nodes[1].name} on web2" in run.text
        assert "(wait_timeout)" in hooked.run("-e", "topology_wait_timeout=1").text


@pytest.mark.long
def test_loop_in_a_play_for_servers_delivers_its_events_at_once(hooked):
    with beams(2) as nodes:
        hooked.define(nodes)
        hooked.write("hosts", f"web1 ansible_host=127.0.9.1 {NO_SSH}")
        hooked.write("own.yml", json.dumps([{"hosts": "web1", "gather_facts": False, "roles": [ROLE]}]))
        with hooked.loop("-i", "hosts", playbook="own.yml"):
            hooked.receiver.wait_for("joined", nodes[1].name)


@pytest.mark.long
def test_healthy_role_has_three_tasks_and_a_failure_shows_its_cause_once(hooked):
    with beams(2) as nodes:
        hooked.define(nodes)
        play(hooked).ok()
        healthy = play(hooked, tasks=[]).ok()
        assert (healthy.stdout.count("TASK ["), healthy.stdout.count("2 of 2 connected")) == (3, 1)
        hooked.define(nodes, on_event=None, config={"argv": ["sh", "-c", "echo the list is $0 >&2; exit 1", "away"]})
        for role, cause in ((ROLE, "the list is away"), ({**ROLE, "topology": "chta"}, "no such topology")):
            failed = play(hooked, roles=[role])
            # Ansible prints a failed task's message as an error, and again with the host.
            assert (failed.code, failed.output.count(cause), failed.output.count("fatal: ")) == (2, 2, 3), failed.output


@pytest.mark.long
def test_variable_called_topology_outside_the_call_is_the_users_own(hooked):
    with beams(1) as nodes:
        hooked.define(nodes, on_event=None)
        for own in ("ring", {"shape": "ring"}):
            play(hooked, roles=[{"role": ROLE["role"], "topology_name": "chat"}], vars={"topology": own}).ok()
        assert (
            "topology_name or topology_strategy" in play(hooked, roles=[ROLE["role"]], vars={"topology": "chat"}).text
        )


@pytest.mark.long
def test_report_shows_each_topology_that_the_role_has_run_for(hooked):
    each = {"include_role": {"name": ROLE["role"]}, "vars": {"topology": "{{ item }}"}, "loop": ["chat", "shop"]}
    report = {"import_role": {"name": "selfheal.cluster.report"}, "vars": {"report_page": f"{hooked.home}/page.html"}}
    with beams(2) as nodes:
        hooked.define(nodes[:1], on_event=None)
        hooked.define(nodes[1:], "shop", on_event=None)
        run = play(hooked, roles=[], tasks=[each, report]).ok()
        assert run.of("web1", "selfheal.cluster.report_files")["statuses"] == {"chat": "whole", "shop": "whole"}
        assert "no host of this play has a result" in play(hooked, roles=[], tasks=[report]).text


@pytest.mark.long
def test_task_files_run_on_the_controller_and_keep_the_limits_of_the_call(hooked):
    views = {"a": ["b", "c"], "b": ["a", "c"], "c": ["a", "b"]}
    hooked.write("list.yml", [{"command": "true"}, {"set_fact": {"converge_views": views}}])
    hooked.write("change.yml", [{"command": f"touch {hooked.home}/changed"}])
    hooked.write("group_vars/all.yml", {"may_prune": True})
    hooked.write("group_vars/web.yml", {"may_prune": False})
    files = {"list_nodes_tasks": "list.yml", "connect_tasks": "change.yml", "disconnect_tasks": "change.yml"}
    policy = {"scope": ["*"], "absent_for": 0, "confirmation_interval": 0, "prune_live": True}
    chat = {"strategy": "static", "config": {"nodes": ["a", "b"]}, "policy": policy, **files}
    hooked.write("app.cluster.yml", {"plugin": "selfheal.cluster.nodes", "topologies": {"chat": chat}})
    refusal = {"name": "afterwards", "debug": {"msg": "{{ converge_result.refused[0].reason }}"}}
    run = play(hooked, roles=[{**ROLE, "topology_policy": {"prune": "{{ may_prune }}"}}], tasks=[refusal]).ok()
    assert (set(afterwards(run).values()), (hooked.home / "changed").exists()) == ({"prune_off"}, False)


@pytest.mark.long
def test_hooks_are_refused_if_localhost_is_another_machine(hooked):
    hooked.write("join.yml", [{"raw": f"touch {hooked.home}/ran"}])
    with beams(2) as nodes:
        hooked.define(nodes, on_join="join.yml", on_event=None)
        hooked.write("vm", f"127.0.0.1 ansible_port=1 {NO_SSH}")
        refused = play(hooked, "-i", "vm")
        assert (refused.code, "Otherwise rename it" in refused.text, nodes[0].peers()) == (2, True, set())
        hooked.write("vm", f"vm ansible_host=127.0.0.1 ansible_port=1 {NO_SSH}")
        play(hooked, "-i", "vm", roles=[{**ROLE, "delegate_facts": True}]).ok()
        assert (hooked.home / "ran").exists()


@pytest.mark.long
def test_call_with_the_names_of_two_topologies_is_refused(hooked):
    with beams(1) as nodes:
        hooked.define(nodes, on_event=None)
        run = play(hooked, roles=[{**ROLE, "topology_name": "shop"}])
        assert (run.code, "topology is 'chat', but topology_name is 'shop'" in run.text) == (2, True)


@pytest.mark.long
def test_each_event_is_delivered_once_if_the_hosts_do_not_wait_for_each_other(hooked):
    with beams(2) as nodes:
        hooked.define(nodes)
        play(hooked, strategy="free").ok()
    assert [one["event"] for one in hooked.receiver.posts] == ["member_joined", "joined", "verdict_changed"]
