# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the install page: upgrades a loop under a running systemd, and rotates a cookie."""

import re
import subprocess
from functools import partial
from pathlib import Path

import pytest
import yaml

from tests.harness.ansible.command import copy_checkout, copy_checkout_as
from tests.harness.docs.code_blocks import files, guide
from tests.harness.erlang.beam import COOKIE, beams, is_whole, join, write_cookie
from tests.harness.paths import ROOT
from tests.harness.schedule.booted import Control, booted
from tests.harness.schedule.role import Role, scheduler, topology_of_nodes
from tests.harness.waiting import wait_until

VERSION = yaml.safe_load((ROOT / "galaxy.yml").read_text())["version"]
OLD_VERSION = "0.1.0"
PAGE = (ROOT / "docs/docsite/rst/install.rst").read_text()
NEW_COOKIE = "the-cookie-after-the-rotation"


def change_cookie(node):
    (expression,) = re.findall(r"``(erlang:set_cookie.*?)``", PAGE)
    node.eval(expression.replace("NEW", NEW_COOKIE))


def test_elixir_changes_its_cookie(tmp_path):
    (expression,) = re.findall(r"``(Node.set_cookie.*?)``", PAGE)
    node = ("--name", "chat@127.0.0.1", "--erl", "-start_epmd false -dist_listen false")
    command = ("env", f"HOME={tmp_path}", "elixir", *node, "-e", f"{expression}; IO.write(:erlang.get_cookie())")
    assert subprocess.check_output(command, text=True) == "NEW"


@pytest.mark.parametrize("restarts", [False, True])
def test_cookie_is_rotated_under_a_schedule(restarts, tmp_path):
    with scheduler(tmp_path, backend="cron", secrets={"CHAT_COOKIE": COOKIE}) as schedule, beams(3) as nodes:
        file = schedule.inventory(chat=topology_of_nodes(nodes))
        run = partial(schedule.host.run, "/etc/selfheal/selfheal/run")
        schedule.apply().ok()
        join(nodes)
        assert run().returncode == 0
        cookie = write_cookie(Path(nodes[0].eval('{text, os:getenv("HOME")}')), NEW_COOKIE)
        for node in nodes:
            status = schedule.ansible.playbook("selfheal.cluster.status", "-i", str(file), CHAT_COOKIE_FILE=str(cookie))
            assert re.search(rf"{re.escape(node.name)}\b.*cookie", status.text)
            if restarts:
                node.restart()
                node.wait_ready()
            else:
                change_cookie(node)
            run()
            assert not node.peers() if restarts else is_whole(nodes)
        assert run().returncode != 0
        assert NEW_COOKIE not in schedule.apply(schedule_secrets={"CHAT_COOKIE": NEW_COOKIE}).ok().output
        assert run().returncode == 0
        assert is_whole(nodes)
        assert restarts or not any(node.downs() for node in nodes)


@pytest.mark.booted
@pytest.mark.timeout(1800)
def test_upgrade_restarts_a_systemd_loop_with_its_state(tmp_path):
    install = guide("install")[-1].text
    (stop,) = re.findall(r"``(sudo systemctl .*?)``", PAGE)
    name = yaml.safe_load(files(guide("start_application"))["app.schedule.yml"])["schedule_name"]
    copy_checkout(tmp_path / "new")
    with booted() as host, beams(2) as nodes:
        host.write("/etc/hosts", f"127.0.0.1 localhost {host.ok('uname', '-n')}")  # sudo looks up the host's name
        host.uninstall_collection()
        host.copy_tree(copy_checkout_as(OLD_VERSION, tmp_path / "old"), "/root/old")
        host.copy_tree(tmp_path / "new", "/root/new")
        schedule = Role(
            Control(host),
            host.write,
            schedule_name=name,
            schedule_backend="systemd",
            schedule_loop=True,
            schedule_interval=1,
            schedule_ansible_playbook="/opt/ansible/bin/ansible-playbook",
            schedule_collections_path=None,
            schedule_systemd_start=None,
            schedule_trial=None,
        )
        schedule.inventory(chat=topology_of_nodes(nodes, cookie_file=None, cookie=COOKIE))

        def play(name, *arguments):
            command = ("/opt/ansible/bin/ansible-playbook", "-i", str(schedule.file), f"selfheal.cluster.{name}")
            return host.ok(*command, *arguments)

        host.ok("sh", "-ec", f"cd /root/old\n{install}")
        schedule.apply().ok()
        wait_until(lambda: is_whole(nodes), 200, "the old loop to link the nodes")
        play("pause", "-e", "for=1h")
        nodes[0].eval(f"erlang:disconnect_node('{nodes[1].name}')")

        host.ok("sh", "-ec", f"cd /root/new\n{stop}\n{install}")
        assert f"Version: {VERSION}; schedule of chat: {OLD_VERSION}\n" in play("status")
        schedule.apply().ok()
        wait_until(lambda: f"Version: {VERSION}\n" in play("status", "-v"), 200, "a round of the new loop")

        assert not is_whole(nodes), "the pause of the old release still holds"
        play("pause", "-e", "for=0")
        wait_until(lambda: is_whole(nodes), 200, "the new loop to link the nodes")

        # Most releases change none of the role's files.
        host.ok("sh", "-ec", stop)
        nodes[0].eval(f"erlang:disconnect_node('{nodes[1].name}')")
        schedule.apply().ok()
        wait_until(lambda: is_whole(nodes), 200, "the role to start the loop again")

        for node in nodes:
            change_cookie(node)
        schedule.inventory(chat=topology_of_nodes(nodes, cookie_file=None, cookie=NEW_COOKIE))
        schedule.apply().ok()
        for node in nodes:  # a loop with the old cookie could still use its open connections
            node.eval("[erlang:disconnect_node(Node) || Node <- nodes(connected)]")
        wait_until(lambda: is_whole(nodes), 200, "the loop to use the new cookie")
