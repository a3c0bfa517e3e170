# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A project whose topologies of real Erlang nodes send their events to a receiver."""

from collections.abc import Generator, Sequence
from contextlib import contextmanager
from typing import Any

import yaml

from tests.harness.ansible import background
from tests.harness.ansible.command import Ansible, Run
from tests.harness.erlang.beam import COOKIE, Beam
from tests.harness.receiver import POST, Receiver
from tests.harness.timers import age_timers

CONVERGE = "selfheal.cluster.converge"
LOOP = ("-e", "topology_duration=1h", "-e", "topology_interval=1")


class Project:
    def __init__(self, ansible: Ansible, receiver: Receiver) -> None:
        self.ansible, self.receiver, self.home = ansible, receiver, ansible.home
        self.options: dict[str, Any] = {"discover": False}
        self._topologies: dict[str, Any] = {}
        self.write("group_vars/all.yml", {"webhook_url": receiver.url})
        self.write("event.yml", [POST])

    def write(self, name: str, content: Any) -> None:
        (self.home / name).parent.mkdir(parents=True, exist_ok=True)
        (self.home / "draft").write_text(content if isinstance(content, str) else yaml.safe_dump(content))
        (self.home / "draft").replace(self.home / name)

    def list(self, nodes: Sequence[Beam], name: str = "chat") -> None:
        self.write(f"{name}.nodes", "".join(f"{node.name}\n" for node in nodes))

    def define(self, nodes: Sequence[Beam], name: str = "chat", **options: Any) -> None:
        self.list(nodes, name)
        topology = {
            "strategy": "command",
            "config": {"format": "lines", "argv": ["cat", str(self.home / f"{name}.nodes")]},
            "driver_config": {"cookie": COOKIE, "port": nodes[0].port},
            "policy": {"scope": ["app@*"]},
            "on_event": "event.yml",
            **options,
        }
        self._topologies[name] = {key: value for key, value in topology.items() if value is not None}
        content = {"plugin": "selfheal.cluster.nodes", **self.options, "topologies": self._topologies}
        self.write("app.cluster.yml", content)

    def let_time_pass(self, seconds: float) -> None:
        """Advance the timers of trouble in the directory ``state``, and end the pauses of a failed hook."""
        age_timers(self.home / "state", seconds)

    def run(self, *arguments: str, playbook: Any = CONVERGE, **environment: str) -> Run:
        return self.ansible.playbook(playbook, "-i", "app.cluster.yml", *arguments, **environment)

    @contextmanager
    def loop(self, *arguments: str, playbook: str = CONVERGE) -> Generator[background.Run]:
        """Run a loop during the block, and then kill all its processes."""
        with background.run_playbook(self.ansible, playbook, "-i", "app.cluster.yml", *LOOP, *arguments) as running:
            try:
                assert running.shows("started", 120), running.output
                yield running
            except BaseException:
                running.shows("the rest", 0.5)
                print(running.output)
                raise
            finally:
                running.descendants()
