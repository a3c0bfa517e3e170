# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests the errors and warnings for plays and task files that expect other hosts than a cluster file adds."""

import json

import pytest
from ansible import context
from ansible.utils.context_objects import CLIArgs
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.jobs import SCHEDULE_VARIABLE
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.host_warnings import HostWarnings
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.playbooks import (
    describe_play_without_hosts,
    list_plays_of_run,
)

CHECKS = HostWarnings({"chat": {"on_event": "hook.yml"}}, True, True, {"web"}.__contains__, {})
HEAL = {"selfheal.cluster.membership": {"topology": "chat"}}


def play(hosts, *tasks, **keywords):
    return {"hosts": hosts, "tasks": tasks, **keywords}


def show(expression):
    return {"debug": {"msg": f"{{{{ {expression} }}}}"}}


def find_error(plays):
    return describe_play_without_hosts(plays, ["chat"], CHECKS.is_declared, True, True)


@pytest.fixture
def read(tmp_path, monkeypatch):
    def read_playbook(*plays):
        (tmp_path / "site.yml").write_text(json.dumps(plays))
        monkeypatch.setattr(context, "CLIARGS", CLIArgs({"args": [str(tmp_path / "site.yml")], "start_at_task": None}))
        return list_plays_of_run()

    return read_playbook


@pytest.mark.parametrize(
    ("entry", "option"),
    [
        (play("chat", HEAL), "topology_hosts"),
        (play("chat", roles=["heal"]), "topology_hosts"),
        (play("all:&topologies"), "topology_hosts"),
        (play("{{ target | default('topologies') }}"), "topology_hosts"),
        (play("web", show("groups['topologies'] | default([])")), "topology_hosts"),
        (play('{{ target | d("cluster_chat", true) }}'), "discover"),
        (play("web", show("groups.cluster_chat | default([])")), "discover"),
        (play("web", show("groups.get('cluster_chat', [\"\"])")), "discover"),
    ],
)
def test_missing_hosts_are_reported_until_the_file_or_the_inventory_has_them(read, entry, option):
    plays = read(entry)
    (warning,) = CHECKS.check_plays(plays)
    assert f"'{option}: true'" in warning
    assert not find_error(plays)
    for fixed in ({"lacks_nodes" if option == "discover" else "lacks_hosts": False}, {"is_declared": bool}):
        assert not list(CHECKS._replace(**fixed).check_plays(plays))


@pytest.mark.parametrize(
    "entry",
    [
        play("localhost", HEAL),
        play("all:!topologies"),
        play("other"),
        play("web", show("groups.chat | default([])"), show("groups.cluster_chatroom")),
        play("web", show("groups.all | difference(groups.topologies | default([]))")),
        play("web", {"ping": None, "when": "'topologies' not in group_names"}),
        play("{{ target | default('chat') }}", vars={"target": "web"}),
        play("{{ target | default('chat') }}", vars_files=["target.yml"]),
    ],
)
def test_correct_play_causes_no_alarm(read, entry):
    assert (find_error(read(entry)), list(CHECKS.check_plays(read(entry)))) == (None, [])


@pytest.mark.parametrize(
    ("hosts", "target", "count"),
    [("{{ target }}", "web,chat", 1), ("{{ target | default('chat') }}", "web", 0), ("{{ target }}_web", "chat", 0)],
)
def test_extra_variable_selects_the_hosts(read, hosts, target, count):
    assert len(list(CHECKS._replace(extra_vars={"target": target}).check_plays(read(play(hosts))))) == count


@pytest.mark.parametrize(
    ("task", "may_add"),
    [
        ({"group_by": {"key": "os_{{ ansible_facts.distribution }}"}}, False),
        ({"group_by": "key=os_{{ ansible_facts.distribution }}"}, False),
        ({"add_host": {"name": "{{ item }}", "groups": ["new"]}}, False),
        ({"block": [{"ansible.builtin.add_host": {"name": "a", "groups": "new,cluster_chat"}}]}, True),
        ({"group_by": {"key": "cluster_{{ application }}"}}, True),
        ({"add_host": None, "args": {"name": "a", "groups": "cluster_chat"}}, True),
        ({"local_action": "add_host name=a groups=cluster_chat"}, True),
    ],
)
def test_only_a_task_that_may_create_the_group_excuses_a_play(read, task, may_add):
    plays = read(play("web", task), play("cluster_chat"))
    assert [bool(find_error(plays)), bool(list(CHECKS.check_plays(plays)))] == [not may_add] * 2


def test_schedule_fails_where_a_run_by_hand_warns(read, monkeypatch):
    monkeypatch.setenv(SCHEDULE_VARIABLE, "selfheal")
    assert "has no host for chat" in find_error(read(play("chat", HEAL)))
    assert not find_error(read(play("web", HEAL)))


@pytest.mark.parametrize("name", ["hook.yml", "join.yml", "restart.yml"])
@pytest.mark.parametrize(
    ("text", "advice"),
    [
        ("- loop: '{{ groups.all }}'", "groups.web"),
        ("- loop: '{{ groups[\"all\"] }}'", "groups.web"),
        ("- loop: '{{ groups.cluster_chat | default([]) }}'", "discover: true"),
        ("- loop: '{{ groups.all | difference(groups.topologies) }}'", None),
        ("- loop: '{{ groups.all_servers }}'  # not groups.all", None),
        ("- user: {groups: all}", None),
        ("- [", None),
    ],
)
def test_task_file_that_expects_other_hosts_is_reported(tmp_path, name, text, advice):
    (tmp_path / name).write_text(text)
    extra_vars = {"rolling_tasks": "restart.yml", "topology_on_join": "join.yml"}
    warnings = CHECKS._replace(extra_vars=extra_vars).check_task_files(str(tmp_path))
    assert [name in one and advice in one for one in warnings] == [True] * bool(advice)
