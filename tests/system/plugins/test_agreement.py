# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that a play whose hosts disagree with a topology on a variable of its templates is refused."""

import json

import pytest

from tests.harness.ansible.inventories import SECRET, static, write
from tests.harness.erlang.beam import beams, is_whole, static_mesh
from tests.harness.messages import mentions

LIST = {"selfheal.cluster.nodes_info": {"topology": "chat"}}
LOOKUP = {"debug": {"msg": "{{ query('selfheal.cluster.nodes', 'chat') }}"}}
ROLE = {"include_role": {"name": "selfheal.cluster.converge"}, "vars": {"topology": "chat"}}
STAGING = {"stage": "staging"}
CHAT = static("{{ stage }}@127.0.8.1")


def run(ansible, chat, files, *tasks, flags=(), **keywords):
    write(ansible.home, {"chat": chat})
    files = {"group_vars/all.yml": {"stage": "prod"}, "staging.yml": STAGING, **files}
    for name, content in files.items():
        (ansible.home / name).parent.mkdir(parents=True, exist_ok=True)
        (ansible.home / name).write_text(json.dumps(content))
    (ansible.home / "hosts").write_text("[web]\nweb1 ansible_ssh_executable=/bin/false\n[db]\ndb1")
    plays = [{"hosts": "web", "gather_facts": False, "tasks": tasks, **keywords}]
    return ansible.playbook(plays, "-i", "hosts", "-i", "app.cluster.yml", *flags)


def listed(done):
    return [(line["result"].get("nodes") or line["result"]["msg"])[0]["name"] for line in done.ok().results]


def test_play_for_staging_never_heals_production(ansible):
    with beams(4) as nodes:
        lists = {"prod": [one.name for one in nodes[:2]], "staging": [one.name for one in nodes[2:]]}
        chat, files = (
            static_mesh(nodes, config={"nodes": "{{ lists[stage] }}"}),
            {"group_vars/all/a.yml": {"lists": lists, "stage": "prod"}},
        )
        heal = {"selfheal.cluster.membership": {"topology": "chat"}}
        for tasks in (
            [{"set_fact": STAGING}, heal],
            [{"include_vars": "staging.yml"}, ROLE],
            [{**heal, "loop": ["staging"], "loop_control": {"loop_var": "stage"}}],
        ):
            refused = run(ansible, chat, files, *tasks)
            assert refused.code == 2
            assert mentions(
                refused.text, "config.nodes uses the variable stage", "'prod'", "'staging' for the host web1"
            )
        assert not any(node.peers() for node in nodes)
        run(ansible, chat, files, {"set_fact": STAGING}, heal, flags=("-e", "stage=staging")).ok()
        assert (is_whole(nodes[2:]), nodes[0].peers()) == (True, set())


@pytest.mark.long
@pytest.mark.parametrize(
    ("chat", "files"),
    [
        (CHAT, {"group_vars/web.yml": STAGING}),
        (static("{{ zone | default('a') }}@127.0.8.1"), {"host_vars/web1.yml": {"zone": "b"}}),
        (static("{{ lookup('vars', 'stage') }}@127.0.8.1"), {"group_vars/web.yml": STAGING}),
        (
            static("{{ name }}"),
            {"group_vars/all.yml": {"name": "{{ stage }}@h", "stage": "a"}, "host_vars/web1.yml": STAGING},
        ),
        ({**CHAT, "vars_from": "db"}, {"group_vars/db.yml": {"stage": "live"}, "group_vars/web.yml": STAGING}),
        (CHAT, {"group_vars/all.yml": {"stage": "{{ 'staging' if 'web' in group_names else 'prod' }}"}}),
    ],
    ids=["group", "default", "vars", "indirect", "vars_from", "group_names"],
)
def test_variable_of_the_plays_host_that_differs_is_refused_unless_it_is_declared(ansible, chat, files):
    refused = run(ansible, chat, files, LIST, LOOKUP, ignore_errors=True)
    assert ["for the host web1. Nothing was changed" in str(one["result"]) for one in refused.results] == [True] * 2
    assert len(listed(run(ansible, {**chat, "own_variables": ["stage", "zone"]}, files, LIST, LOOKUP))) == 2


@pytest.mark.long
@pytest.mark.parametrize(
    ("chat", "files", "keywords", "name"),
    [
        (CHAT, {"group_vars/web.yml": {"stage": "{{ 'pr' ~ 'od' }}"}}, {}, "prod"),
        (CHAT, {}, {"vars_files": ["staging.yml"]}, "staging"),
        (CHAT, {"host_vars/chat.yml": {"stage": "own"}, "group_vars/web.yml": STAGING}, {}, "own"),
        ({**CHAT, "vars_from": "web"}, {"group_vars/web.yml": STAGING}, {}, "staging"),
        ({**CHAT, "vars_from": "db"}, {"group_vars/db.yml": {"stage": "live"}}, {}, "live"),
        (static("{{ inventory_hostname }}@127.0.8.1"), {}, {}, "chat"),
        (static("{{ {'stage': 'a'}.stage }}@127.0.8.1"), {"group_vars/web.yml": STAGING}, {}, "a"),
        (static("{{ 'a' if inventory_dir is defined else 'b' }}@127.0.8.1"), {}, {}, "a"),
    ],
    ids=["same value", "play", "own", "vars_from", "vars_from over all", "magic", "attribute", "inventory_dir"],
)
def test_harmless_difference_is_accepted(ansible, chat, files, keywords, name):
    assert listed(run(ansible, chat, files, LIST, LOOKUP, **keywords)) == [f"{name}@127.0.8.1"] * 2


@pytest.mark.long
def test_limit_in_the_file_that_a_group_turns_on_is_not_lost_and_no_secret_is_shown(ansible):
    read = {"selfheal.cluster.membership_info": {"topology": "chat"}}
    chat = static("a@127.0.8.1", policy={"prune": "{{ may_prune | default(true) }}"})
    refused = run(ansible, chat, {"group_vars/web.yml": {"may_prune": False}}, read)
    assert "policy.prune uses the variable may_prune, which is undefined for the topology, but 'False'" in refused.text

    chat = static("a@127.0.8.1", driver_config={"cookie": "{{ word }}"})
    files = {"group_vars/all.yml": {"word": f"{SECRET}-1"}, "group_vars/web.yml": {"word": f"{SECRET}-2"}}
    refused = run(ansible, chat, files, read, flags=("-vvv",))
    assert ("but another value for the host web1" in refused.text, SECRET in refused.output) == (True, False)
