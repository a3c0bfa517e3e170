# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts real Serf agents, each on its own loopback address with Serf's default ports.

    with agents(3) as nodes:                      # web1 … web3, each alone
        join(nodes)                               # one cluster
        nodes[0].members()                        # {"web1": "alive", …}
        nodes[2].kill()

The other agents report a killed agent as failed after 6 or 7 seconds. Serf's ``local`` profile would be a second
faster, but it gossips to so few peers that some learn of a change only half a minute later.
"""

import json
import signal
import subprocess
from collections.abc import Generator, Sequence
from contextlib import ExitStack, contextmanager
from typing import Any

import yaml

from tests.harness.docs.code_blocks import files, guide
from tests.harness.loopback import is_listening, loopback_addresses
from tests.harness.processes import output_of, start_server
from tests.harness.starting import starting
from tests.harness.waiting import wait_frozen, wait_until

RPC_PORT = 7373


class Agent:
    """A running Serf agent."""

    def __init__(self, name: str, address: str) -> None:
        self.name = name
        self.address = address
        command = ["serf", "agent", f"-node={name}", f"-bind={address}:7946", f"-rpc-addr={self.rpc}"]
        self.process = start_server(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    @property
    def rpc(self) -> str:
        return f"{self.address}:{RPC_PORT}"

    @property
    def node(self) -> dict[str, str]:
        """The agent as a node entry for strategy ``static``."""
        return {"name": self.name, "address": self.address}

    def wait_ready(self) -> None:
        wait_until(self._listens, 20, f"{self.name} to listen")

    def members(self) -> dict[str, str]:
        """Return the status of each member, as this agent sees it."""
        members = json.loads(self.serf("members", "-format=json"))["members"]
        return {member["name"]: member["status"] for member in members}

    def serf(self, command: str, *arguments: str) -> str:
        return output_of(["serf", command, f"-rpc-addr={self.rpc}", *arguments], timeout=20)

    def freeze(self) -> None:
        self.process.send_signal(signal.SIGSTOP)
        wait_frozen(self.process.pid)

    def kill(self) -> None:
        """Kill the agent with SIGKILL, and wait until it has exited."""
        self.process.kill()
        self.process.wait()

    def _listens(self) -> bool:
        assert self.process.poll() is None, f"{self.name} ended with {self.process.returncode}"
        return is_listening(self.address, RPC_PORT)


@contextmanager
def agents(count: int) -> Generator[list[Agent]]:
    """Start ``count`` unconnected agents named web1, web2 and so on."""
    with ExitStack() as stack:
        nodes = []
        for number, address in enumerate(loopback_addresses(count), start=1):
            node = Agent(f"web{number}", address)
            stack.callback(node.kill)
            nodes.append(node)
        with starting("Serf"):
            for node in nodes:
                node.wait_ready()
        yield nodes


def join(nodes: Sequence[Agent]) -> None:
    """Form one cluster by joining every agent to every other.

    Gossip alone misses an agent in about 1 % of five-node clusters (Serf 0.9.4), until the next full state exchange 33
    to 45 seconds later. A join performs that exchange at once.
    """
    for met, node in enumerate(nodes[1:], start=1):
        node.serf("join", *(f"{other.address}:7946" for other in nodes[:met]))
    wait_until(lambda: is_whole(nodes), 20, "one cluster")


def is_whole(nodes: Sequence[Agent]) -> bool:
    """Return True if every agent lists all agents as alive."""
    names = {node.name for node in nodes}
    return all({name for name, status in node.members().items() if status == "alive"} >= names for node in nodes)


def wait_failed(gone: Agent, observers: Sequence[Agent]) -> None:
    """Wait until all observers report ``gone`` as failed. An observer that gossip misses needs about 30 seconds."""
    wait_until(lambda: all(node.members()[gone.name] == "failed" for node in observers), 90, f"{gone.name} to fail")


def documented_inventory() -> dict[str, Any]:
    """Return the inventory file from the exec driver's guide."""
    found: dict[str, Any] = yaml.safe_load(files(guide("exec"))["web.cluster.yml"])
    return found


def topology(nodes: Sequence[Agent], policy: dict[str, Any] | None = None, **options: Any) -> dict[str, Any]:
    """Return the guide's topology for these agents, with a confirmation interval of 0.

    :param options: the topology's other options; ``driver_config`` is added to what is documented.
    """
    shown = documented_inventory()["topologies"]["pool"]
    driver_config = {**shown["driver_config"], **options.pop("driver_config", {})}
    return {
        **shown,
        "config": {"nodes": [node.node for node in nodes]},
        "driver_config": driver_config,
        "policy": {**shown["policy"], "confirmation_interval": 0, **(policy or {})},
        **options,
    }
