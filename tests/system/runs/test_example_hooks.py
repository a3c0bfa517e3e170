# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests the hooks of the manual on real nodes."""

import json
import re
from functools import partial

import pytest
import yaml

from tests.harness.docs.code_blocks import files, guide
from tests.harness.erlang.beam import COOKIE, beams, join
from tests.harness.erlang.clusters import heal
from tests.harness.haproxy import haproxy
from tests.harness.http_service import status
from tests.harness.paths import ROOT

SCHEDULED = {"SELFHEAL_CLUSTER_SCHEDULE": "selfheal"}
pytestmark = pytest.mark.long


def _use_chat_hook(hooked):
    hooked.write("event.yml", (ROOT / "docs/examples" / "webhook" / "chat.yml").read_text())
    hooked.write("group_vars/all.yml", {"chat_webhook": hooked.receiver.url})


def _restart(*nodes):
    for node in nodes:
        node.restart()
        node.wait_ready()


def _chat_after(hooked, seconds, *arguments):
    """Return what the chat hears in a scheduled run that comes so much later."""
    hooked.let_time_pass(seconds)
    hooked.receiver.posts.clear()
    hooked.run(*arguments, **SCHEDULED)
    return "\n".join(one["text"] for one in hooked.receiver.posts)


def test_outside_text_cannot_notify_the_whole_chat(hooked):
    _use_chat_hook(hooked)
    event = {"event": "left", "text": "chat: left <!channel>@10.0.0.1"}
    task = {"include_tasks": "event.yml", "vars": {"converge_event": event}}
    hooked.ansible.playbook([{"hosts": "localhost", "gather_facts": False, "tasks": [task]}]).ok()
    assert hooked.receiver.posts == [{"text": "chat: left &lt;!channel>@10.0.0.1"}]


@pytest.mark.runs("docs/examples/webhook")
def test_chat_gets_one_message_when_trouble_begins_and_one_when_it_ends(hooked):
    run_after = partial(_chat_after, hooked)
    _use_chat_hook(hooked)
    with beams(4) as nodes:
        join(nodes)
        hooked.define(nodes, memory=str(hooked.home / "state"))
        hooked.run(**SCHEDULED).ok()
        _restart(nodes[2])
        nodes[1].kill()
        nodes[2].eval("erlang:set_cookie(another)")
        assert run_after(0) == ""
        down, cookie = f"chat: {nodes[1].name} is down since ", f"{nodes[2].name} has the wrong cookie"
        text = run_after(180)
        assert re.fullmatch("chat: .*correct it on the node.*", text)
        assert (down in text, cookie in text, COOKIE in text) == (True, True, False)

        (hooked.home / "chat.nodes").unlink()
        assert run_after(180) == ""
        assert re.fullmatch("chat: since .*discovery failed.*No such file.*", run_after(180))
        hooked.list(nodes)
        assert re.fullmatch("chat: the trouble with the runs since .* is over", run_after(180))
        _restart(*nodes[1:3])
        assert re.fullmatch(f"chat: .*{nodes[1].name}.* is over", run_after(0))
    (history,) = (hooked.home / "state").glob("*/changes.jsonl")
    assert f'"member_left","node":"{nodes[2].name}","reason":"cookie rejected' in history.read_text()


def test_chat_hears_of_each_failed_job_whose_state_does_not_last(hooked):
    _use_chat_hook(hooked)
    with beams(1) as nodes:
        hooked.define(nodes)
    for number, job in enumerate([{"JOB_ID": "7", "AWX_HOST": "https://awx.example.net"}, {"CI": "true"}], 1):
        state = f"{hooked.home}/runner{number}"
        assert hooked.run("-e", f"topology_memory={state}", **job).code == 2
        assert ["runs are failing: none of" in one["text"] for one in hooked.receiver.posts] == [True] * number


@pytest.mark.runs("docs/examples/haproxy")
def test_haproxy_has_the_members_and_reloads_only_on_a_change(hooked):
    def run(playbook="converge", *arguments):
        return hooked.run("-i", "hosts", *arguments, playbook=f"selfheal.cluster.{playbook}")

    with beams(3) as nodes, haproxy(hooked) as balancer:
        join(nodes[:2])
        hooked.define(nodes[:2])
        run("test_event").ok()
        balancer.wait_for(nodes[:2])
        (hooked.home / "chat.nodes").unlink()
        assert run().code == 2  # its event has an empty list
        hooked.list(nodes[:2])
        run().ok()
        _restart(*nodes[:2])
        run().ok()
        assert balancer.reloads == 1

        hooked.write("reload-fails", "")
        hooked.list(nodes)
        assert run().code == 2
        (hooked.home / "reload-fails").unlink()
        run().ok()
        balancer.wait_for(nodes)

        run("pause", "-e", "for=1h").ok()
        _restart(nodes[2])
        assert "Healing was paused" in str(run().ok().of("chat", "")["events"])
        balancer.wait_for(nodes[:2])
        nodes[2].kill()
        run("test_event").ok()  # it has no list
        assert balancer.reloads == 3


def _add_chat_to_balancer(hooked, is_first=False):
    chat, balancer = (ROOT / "docs/examples/webhook/chat.yml").read_text(), (hooked.home / "event.yml").read_text()
    tasks = [*yaml.safe_load(balancer), *yaml.safe_load(chat)]
    hooked.write("event.yml", tasks[::-1] if is_first else tasks)
    hooked.write("group_vars/all.yml", {"chat_webhook": hooked.receiver.url})


@pytest.mark.parametrize("example", ["new", "old"])
def test_chat_hears_of_a_dead_node_while_the_balancer_is_unreachable(hooked, example):
    """The old example runs for trouble too, so the chat has to wait."""
    with beams(3) as nodes, haproxy(hooked) as balancer:
        if example == "old":
            new = (hooked.home / "event.yml").read_text()
            hooked.write("event.yml", new.replace("converge_event.event is not match('trouble_') and ", ""))
        _add_chat_to_balancer(hooked)
        hooked.write("down", f"lb1 ansible_host={nodes[0].address} ansible_port=1")
        hooked.define(nodes, memory=str(hooked.home / "state"))
        hooked.run("-i", "hosts", **SCHEDULED).ok()
        nodes[2].kill()
        assert _chat_after(hooked, 0, "-i", "down") == ""
        early = _chat_after(hooked, 180, "-i", "down")
        late = _chat_after(hooked, 0, "-i", "hosts")
        alarm, other = (early, late) if example == "new" else (late, early)
        assert re.fullmatch(f"chat: {nodes[2].name} is down since .*Start it, or remove it from the node list", alarm)
        assert (len(alarm) < 220, other) == (True, ""), alarm
        balancer.wait_for(nodes[:2])


def test_balancer_follows_the_members_while_the_webhook_is_revoked(hooked):
    with beams(4) as nodes, haproxy(hooked) as balancer:
        _add_chat_to_balancer(hooked, is_first=True)
        policy = {"scope": ["app@*"], "absent_for": 0, "confirmation_interval": 0}
        hooked.define(nodes[:3], memory=str(hooked.home / "state"), policy=policy)
        hooked.run("-i", "hosts", **SCHEDULED).ok()
        hooked.receiver.fault = status(404)
        hooked.list(nodes[:2])
        assert hooked.run("-i", "hosts", **SCHEDULED).code == 2
        hooked.list([*nodes[:2], nodes[3]])
        assert _chat_after(hooked, 0, "-i", "hosts") + _chat_after(hooked, 180, "-i", "hosts") == ""
        balancer.wait_for([*nodes[:2], nodes[3]])
        hooked.receiver.fault = None
        heard = _chat_after(hooked, 0, "-i", "hosts")
        assert (f"left {nodes[2].name}" in heard, "the hook on_event has failed" in heard) == (True, True), heard
        assert re.fullmatch(
            "chat: the trouble with the hook on_event since .* is over", _chat_after(hooked, 0, "-i", "hosts")
        )


def test_chat_hears_of_the_member_at_which_a_rolling_restart_gives_up(hooked):
    _use_chat_hook(hooked)
    with beams(3) as nodes:
        join(nodes)
        hooked.define(nodes, memory=str(hooked.home / "state"))
        hooked.run(**SCHEDULED).ok()
        pids = {node.name: node.process.pid for node in nodes}
        hooked.write(
            "stop.yml", [{"ansible.builtin.raw": "kill -9 {{ pids[rolling_node.name] }}", "vars": {"pids": pids}}]
        )
        options = "rolling_tasks=stop.yml rolling_wait_timeout=2"
        assert hooked.run("-e", options, playbook="selfheal.cluster.rolling").code == 2
        (dead,) = (node.name for node in nodes if node.process.poll() is not None)
        (file,) = (hooked.home / "state").glob("*/state.json")
        assert json.loads(file.read_text())["maintenance_rolling"] == {dead: "stopped"}
        text = hooked.run(**SCHEDULED).text
        assert ("may be planned" in text, "A rolling restart has stopped here" in text) == (False, True)
        assert _chat_after(hooked, 180).startswith(f"chat: {dead} is down since ")


def test_chat_hears_that_an_older_schedule_may_undo_a_removal(hooked):
    _use_chat_hook(hooked)
    with beams(3) as nodes:
        join(nodes)
        policy = {"scope": ["app@*"], "absent_for": 0, "confirmation_interval": 0}
        hooked.define(nodes, memory=str(hooked.home / "state"), policy=policy)
        hooked.run(**SCHEDULED).ok()
        hooked.list(nodes[:2])
        hooked.run(**SCHEDULED).ok()
        assert heal(nodes)["changed"]
        assert "schedule or checkout" in _chat_after(hooked, 0) + _chat_after(hooked, 180)


@pytest.mark.parametrize("duration", ["0", "0.1"])
def test_task_for_the_node_skips_the_events_without_a_host(hooked, duration):
    task = files(guide("hooks"))["hooks/node.yml"]
    hooked.write("event.yml", task.replace("logger joined the cluster", f"touch {hooked.home}/ran-{{{{ item }}}}"))
    with beams(3) as nodes:
        hooked.define(nodes, nodes[2].address)  # the topology is named like the host of a node
        hooked.list(nodes[:1], nodes[2].address)
        hooked.run().ok()
        hooked.list(nodes, nodes[2].address)
        hooked.write("hosts", f"web2 ip={nodes[1].address} ansible_connection=local")
        hooked.run("-i", "hosts", playbook="selfheal.cluster.test_event").ok()
        assert "hook_failed" not in hooked.run("-i", "hosts", "-e", f"topology_duration={duration}").ok().text
    assert [one.name for one in hooked.home.glob("ran-*")] == ["ran-web2"]
