# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks the hook ``on_event`` in a loop: its delay, the processes of a deploy, and the HAProxy example."""

import time
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmarks.commands import Commands
from tests.benchmarks.findings import Finding
from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import Beam, beams, join
from tests.harness.haproxy import haproxy
from tests.harness.hooked_project import Project
from tests.harness.http_service import running
from tests.harness.receiver import Receiver
from tests.harness.waiting import wait_until

_LOG = "echo {{ now().timestamp() }} {{ __event.mailbox }} {{ converge_event.event }} >>~/log"


def findings(quick: bool) -> Iterator[Finding]:
    tries, replaced = (1, 2) if quick else (7, 50)
    with TemporaryDirectory() as home, running(Receiver()) as receiver, beams(tries + 2) as nodes:
        project, commands, log = Project(Ansible(Path(home)), receiver), Commands(Path(home)), Path(home, "log")
        del project.ansible.environment["ANSIBLE_CALLBACKS_ENABLED"]
        ping = ("-i", commands.inventory("one"), commands.playbook("ping", {"ansible.builtin.ping": {}}))
        project.write("event.yml", [{"ansible.builtin.raw": _LOG}])
        join(nodes)
        project.define(nodes[:2], policy={"scope": ["app@*"], "protect": ["app@*"]})
        project.run().ok()
        seconds: dict[str, list[float]] = {"on_event": [], "ping": []}
        with project.loop("-e", "topology_interval=60") as loop:
            idle = len(loop.descendants())
            for node in nodes[2:]:
                wait_until(lambda: len(loop.descendants()) <= idle, 60, "the end of the hook's process")
                began = time.time()
                commands.run("ansible-playbook", *ping)
                seconds["ping"].append(time.time() - began)
                seconds["on_event"].append(_seconds_from_crash_to_hook(node, log))
            log.write_text("")
            for count in range(replaced):
                nodes[count % 2].kill()
                nodes[count % 2].restart()
                wait_until(lambda n=count: log.read_text().count("member_joined") > n, 120, "the join's event")
                loop.shows("the rest", 0)
        processes = len({line.split()[1] for line in log.read_text().splitlines()})
    yield Finding("From a crash to a loop's hook", 1, seconds, goals={"ping": 1.5})
    yield Finding("Hook processes of a rolling deploy", replaced, {"on_event": [processes]}, unit="starts", at_most=20)
    seconds = {"on_event": [_seconds_from_deploy_to_haproxy(replaced)]}
    yield Finding("From the end of a deploy to HAProxy's list", replaced, seconds, at_most=10)


def _seconds_from_deploy_to_haproxy(size: int) -> float:
    """Replace each node with one at a new address, as soon as the previous one has joined."""
    with TemporaryDirectory() as home, running(Receiver()) as receiver, beams(2 * size) as nodes:
        project = Project(Ansible(Path(home)), receiver)
        del project.ansible.environment["ANSIBLE_CALLBACKS_ENABLED"]
        project.define(nodes[:size], on_event=None)
        project.run().ok()
        project.define(nodes[:size])
        with haproxy(project) as balancer, project.loop("-i", "hosts") as loop:
            for first in range(1, size + 1):
                listed = nodes[first : first + size]
                project.list(listed)
                nodes[first - 1].kill()
                changed = time.time()
                wait_until(lambda new=listed[-1]: len(new.peers()) >= size - 1, 120, "the join")
                loop.shows("the rest", 0)
            balancer.wait_for(listed)
            return time.time() - changed


def _seconds_from_crash_to_hook(node: Beam, log: Path) -> float:
    log.write_text("")
    crashed = time.time()
    node.kill()
    wait_until(log.read_text, 120, "the hook")
    return float(log.read_text().split()[0]) - crashed
