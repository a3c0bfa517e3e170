# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests on real nodes that single runs deliver each event to the hook ``on_event``."""

import re

import pytest

from tests.harness.erlang.beam import COOKIE, beams, join, wait_whole
from tests.harness.full_disk import unwritable
from tests.harness.http_service import status
from tests.harness.receiver import POST
from tests.harness.timers import age_timers

STATUS, TEST_EVENT = "selfheal.cluster.status", "selfheal.cluster.test_event"
SCHEDULED = {"SELFHEAL_CLUSTER_SCHEDULE": "selfheal"}


def test_changes_between_runs_reach_only_the_new_hook_and_a_failed_hook_is_repeated(hooked):
    receiver = hooked.receiver
    hooked.write("old.yml", [{"ansible.builtin.fail": {"msg": "an old hook ran"}}])
    with beams(4) as (first, second, old, new):
        join([first, second, old])
        hooked.define([first, second, old], on_join="old.yml", on_leave="old.yml")
        assert hooked.run().ok().of("chat", "")["events"] == []

        old.kill()
        new.connect(first)
        wait_whole([first, second, new])
        hooked.list([first, second, new])
        receiver.fault = status(503)
        failed = hooked.run(**SCHEDULED)
        expected = [("member_joined", new.name), ("member_left", old.name)]
        assert [(one["event"], one["node"]) for one in failed.of("chat", "")["events"]] == expected
        assert not failed.of("chat", "")["changed"]
        assert failed.code == 2
        assert "on_event failed for member_joined: Status code was 503" in failed.text
        assert "an old hook ran" not in failed.text

        receiver.fault = None
        hooked.run("--check").ok()
        shown = hooked.run("-v", playbook=STATUS).ok()
        assert f"{old.name} left: " in shown.text
        assert "2 events are waiting" in shown.text
        assert shown.of("chat", "")["changes"] == []
        other = hooked.run("-e", f"webhook_url={receiver.url}/mine").ok()
        assert "the waiting events are left to the schedule" in other.text
        assert receiver.posts == []

        hooked.write("hosts", f"web3 ip={old.address}\n")
        hooked.run("-i", "hosts").ok()
        assert hooked.run().ok().of("chat", "")["waiting_events"] == 0
    assert [(one["event"], one["node"]) for one in receiver.posts] == expected
    left = receiver.posts[1]
    assert (left["host"], left["address"], left["by"], left["topology"]) == ("web3", old.address, None, "chat")
    assert left["members"] == sorted(node.name for node in (first, second, new))


@pytest.mark.long
@pytest.mark.parametrize("together", ["true", "false"])
def test_run_that_fails_before_its_verdict_has_one_event_and_so_has_the_recovery(hooked, tmp_path, together):
    (tmp_path / "{{ 7 * 7 }}").touch()
    empty_file = f"{tmp_path}/" + "{% raw %}{{ 7 * 7 }}{% endraw %}"
    arguments = ("-e", f"converge_together={together}")
    with beams(1) as nodes:
        for broken in ({"cookie_file": empty_file}, {"cookie": "{{ unknown }}"}):
            hooked.receiver.posts.clear()
            hooked.define(nodes, driver_config=broken)
            assert [hooked.run(*arguments, **SCHEDULED).code for _run in range(2)] == [2, 2]
            hooked.define(nodes)
            hooked.run(*arguments, **SCHEDULED).ok()
            names = [one["event"] for one in hooked.receiver.events]
            assert names == ["run_failed", "trouble_began", "run_recovered", "trouble_ended"]
            assert ("{{ 7 * 7 }}" in hooked.receiver.posts[0]["text"]) == ("cookie_file" in broken)
        assert re.search(r"UTC chat: run failed \(started by the schedule on", hooked.run("-v", playbook=STATUS).text)


@pytest.mark.long
def test_each_topology_gets_its_events_beside_a_hanging_hook_and_with_run_once(hooked):
    hooked.write("event.yml", [{**POST, "run_once": True, "when": "converge_event.event == 'member_joined'"}])
    hooked.write("hang.yml", [{"ansible.builtin.raw": "sleep 8"}])
    with beams(6) as nodes:
        hooked.define(nodes[:2], "a", on_event="hang.yml", event_timeout=2)
        hooked.define(nodes[2:4], "b")
        hooked.define(nodes[4:], "c")
        run = hooked.run()
    assert "Timed out after 2 second" in run.text
    assert sorted((one["topology"], one["by"]) for one in hooked.receiver.posts) == [("b", "person"), ("c", "person")]
    assert COOKIE not in str(hooked.receiver.posts)


@pytest.mark.long
def test_test_event_and_mistakes(hooked):
    with beams(2) as nodes:
        hooked.define(nodes)
        hooked.run("--check", playbook=TEST_EVENT).ok()
        run = hooked.run(playbook=TEST_EVENT).ok()
        assert hooked.receiver.named("") == [("test", None)]
        assert hooked.receiver.posts[0]["members"] == [min(node.name for node in nodes)]
        assert "did not finish" not in run.text

        hooked.write("group_vars/all.yml", {})
        assert "'webhook_url' is undefined" in hooked.run(playbook=TEST_EVENT).text
        hooked.define(nodes, on_event=None)
        assert "there is no hook to test" in hooked.run(playbook=TEST_EVENT).text
        for mistake, message in [
            ({"memory": "false"}, "on_event: needs stored state"),
            ({"event_timeout": "soon"}, "event_timeout: 'soon'"),
            ({"on_event": "https://chat.example.net/token"}, "on_event: must be the path of a task file, but is a URL"),
            ({"on_event": "none.yml"}, "none.yml does not exist"),
        ]:
            hooked.define(nodes, **mistake)
            assert message in hooked.run().text
        assert not nodes[0].peers()
        hooked.define(nodes)
    hooked.run("-e", f"webhook_url={hooked.receiver.url}", playbook=TEST_EVENT).ok()
    assert "members" not in hooked.receiver.posts[1]


@pytest.mark.long
@pytest.mark.parametrize("duration", ["0", "0.1"])
def test_colleagues_hook_takes_no_event_of_the_schedule(hooked, duration):
    hooked.write("mine.yml", [{"ansible.builtin.debug": {"msg": "my hook ran"}}])
    mine = ("-e", f"topology_on_event=mine.yml topology_duration={duration}")
    with beams(2) as nodes:
        hooked.define(nodes[:1])
        hooked.run(**SCHEDULED).ok()
        hooked.list(nodes)
        text = hooked.run(*mine).ok().text
        assert ("my hook ran" in text, text.count("left to the schedule")) == (False, 1)
        assert "my hook ran" in hooked.run(*mine, playbook=TEST_EVENT).ok().text
        hooked.run(**SCHEDULED).ok()
    assert hooked.receiver.named("member_") == [("member_joined", nodes[1].name)]


@pytest.mark.long
@pytest.mark.parametrize("duration", ["0", "0.1"])
def test_advice_for_an_undefined_variable_works(hooked, duration):
    hooked.write("event.yml", [{**POST, "no_log": True}])
    hooked.write("inventory/hosts", "web1")
    (hooked.home / "group_vars").rename(hooked.home / "inventory/group_vars")
    with beams(2) as nodes:
        hooked.define(nodes)
        text = hooked.run("-e", f"topology_duration={duration}").text
        assert re.search("on_event failed for .*'webhook_url' is undefined. If .* command: -i inventory", text)
        hooked.run("-i", "inventory").ok()
    assert hooked.receiver.named("member_")


@pytest.mark.long
def test_running_members_stay_while_their_source_fails_or_lists_a_smaller_side(hooked):
    config = {"format": "lines", "argv": ["cat", str(hooked.home / "web.nodes")]}
    with beams(6) as (worker, *web, new):
        join([worker, *web])
        hooked.list(web, "web")
        hooked.define([worker], extra_sources=[{"strategy": "command", "config": config}])
        hooked.run().ok()
        (hooked.home / "web.nodes").unlink()
        web[0].kill()
        wait_whole([worker, *web[1:]])
        worker.eval("[erlang:disconnect_node(N) || N <- nodes()]")
        web[1].freeze()
        hooked.run().ok()
        web[1].thaw()
        assert hooked.receiver.named("member_") == [("member_left", web[0].name)]

        hooked.list([new], "web")
        hooked.run().ok()
        assert hooked.receiver.named("member_")[1:] == [("member_joined", new.name)]
        hooked.run(playbook=TEST_EVENT).ok()
        assert "members" not in hooked.receiver.wait_for("test")
        web[1].kill()
        hooked.run().ok()
    assert hooked.receiver.running_members(one.name for one in (worker, *web)) == {worker.name, new.name}


@pytest.mark.long
@pytest.mark.parametrize("duration", ["0", "0.1"])
def test_hooks_error_shows_a_vault_value_of_several_lines_only_if_ansible_shows_short_ones(hooked, duration):
    """Ansible masks Vault values from version 2.22."""
    hooked.write("password", "vault-password")
    hooked.write("secrets.yml", {"token": "very-secret-token", "key": "line-one-of-key\nline-two-of-key\n"})
    vault = ("--vault-password-file", "password")
    hooked.ansible.run("ansible-vault", "encrypt", *vault, "secrets.yml").ok()
    hooked.write("event.yml", [{"ansible.builtin.fail": {"msg": "rejected {{ token }} with {{ key }} end"}}])
    with beams(2) as nodes:
        hooked.define(nodes)
        output = hooked.run(*vault, "-e", "@secrets.yml", "-e", f"topology_duration={duration}").output
    assert "rejected" in output
    assert ("of-key" in output) == ("very-secret-token" in output), output


@pytest.mark.long
def test_trouble_is_delivered_once_while_the_state_cannot_be_written(hooked):
    with beams(2) as nodes:
        hooked.define(nodes, memory=str(hooked.home / "state"))
        hooked.run(**SCHEDULED).ok()
        (folder,) = (hooked.home / "state").iterdir()
        nodes[1].kill()
        with unwritable(folder):
            hooked.run(**SCHEDULED).ok()
            assert not hooked.receiver.named("trouble_")
            age_timers(folder.parent, 180, "reserve.json")
            for _run in range(2):
                hooked.run(**SCHEDULED).ok()
            began = hooked.receiver.wait_for("trouble_began")
            assert (began["nodes"], "cannot be written" in began["reason"]) == ([nodes[1].name], True)
        nodes[1].restart()
        nodes[1].wait_ready()
        hooked.run(**SCHEDULED).ok()
    assert hooked.receiver.wait_for("trouble_ended")["trouble"] == began["id"]
    assert len(hooked.receiver.named("trouble_")) == 2
