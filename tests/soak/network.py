# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The network of a soak: one bridge, and a network namespace for each server and for the controller.

The soak itself runs in the namespace of the bridge, so no partition affects its client or its checks.
"""

import os
import subprocess
from collections.abc import Iterable

BRIDGE_ADDRESS = "10.77.0.1"
CONTROLLER = "controller"
_FIRST_EPHEMERAL_PORT = 32768


def address_of(host: str) -> str:
    """Return the address of the controller, or of a server such as ``s3``."""
    return "10.77.0.2" if host == CONTROLLER else f"10.77.1.{host[1:]}"


def command_on(host: str) -> list[str]:
    """Return the prefix that runs a command in the network namespace of a host."""
    return ["nsenter", f"--net=/run/netns/{host}"]


def enter(host: str) -> None:
    """Move the calling thread into the network namespace of a host."""
    with open(f"/run/netns/{host}") as namespace:
        os.setns(namespace, os.CLONE_NEWNET)


class Network:
    """``blocked``: each pair of hosts of which the first cannot connect to the second."""

    def __init__(self) -> None:
        self.blocked: set[tuple[str, str]] = set()
        run_ip(["link set lo up", "link add name br0 type bridge", *_bring_up("br0", BRIDGE_ADDRESS)])
        self.add_host(CONTROLLER)

    def add_host(self, host: str) -> None:
        veth = f"link add name v-{host} type veth peer name eth0 netns {host}"
        run_ip([f"netns add {host}", veth, f"link set v-{host} master br0 up"])
        run_ip(["link set lo up", *_bring_up("eth0", address_of(host))], command_on(host))

    def unplug(self, host: str) -> None:
        """Disconnect a host for good, like a deleted virtual machine."""
        run_ip([f"link delete v-{host}"])

    def cut(self, one: str, other: str) -> None:
        """Drop all packets between two hosts."""
        self._drop(one, other)
        self._drop(other, one)

    def cut_one_way(self, source: str, target: str) -> None:
        """Drop the connections that ``source`` makes to ``target``. Those in the other direction keep working."""
        self._drop(source, target, f"tcp dport < {_FIRST_EPHEMERAL_PORT}")

    def heal(self) -> None:
        for target in {target for _source, target in self.blocked}:
            _nft(target, ["flush ruleset"])
        self.blocked.clear()

    def are_connected(self, one: str, other: str) -> bool:
        return self.blocked.isdisjoint({(one, other), (other, one)})

    def can_either_connect(self, one: str, other: str) -> bool:
        return not self.blocked >= {(one, other), (other, one)}

    def _drop(self, source: str, target: str, match: str = "") -> None:
        chain = ["add table ip soak", "add chain ip soak input { type filter hook input priority 0; }"]
        _nft(target, [*chain, f"add rule ip soak input ip saddr {address_of(source)} {match} drop"])
        self.blocked.add((source, target))


def _bring_up(device: str, address: str) -> list[str]:
    return [f"address add {address}/16 dev {device}", f"link set {device} up"]


def run_ip(commands: Iterable[str], prefix: Iterable[str] = ()) -> None:
    subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def _nft(host: str, commands: Iterable[str]) -> None:
    subprocess.run([*command_on(host), "nft", "-f", "-"], input="\n".join(commands), text=True, check=True)
