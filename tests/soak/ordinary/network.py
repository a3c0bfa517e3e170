# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The network of an ordinary soak, in which hosts come and go, and an address without a host drops all packets."""

from tests.soak.network import BRIDGE_ADDRESS, CONTROLLER, Network, address_of, command_on, run_ip

HOSTS = tuple(f"s{number}" for number in range(1, 100))


class PodNetwork(Network):
    """A network with static neighbour tables.

    A reused address therefore works at once. Static entries also do not count towards the kernel's limit of 1024
    neighbours, which all namespaces of the machine share.
    """

    def __init__(self) -> None:
        super().__init__()
        run_ip([f"link set br0 address {_mac_of(BRIDGE_ADDRESS)}", *_neighbours("br0")])

    def add_host(self, host: str) -> None:
        super().add_host(host)
        run_ip([f"link set eth0 address {_mac_of(address_of(host))}", *_neighbours("eth0")], command_on(host))

    def remove_host(self, host: str) -> None:
        run_ip([f"link delete v-{host}", f"netns delete {host}"])

    def set_connected(self, host: str, is_connected: bool) -> None:
        """Drop all packets from and to a host, or stop doing so."""
        run_ip([f"link set v-{host} {'master br0' if is_connected else 'nomaster'}"])


def _neighbours(device: str) -> list[str]:
    addresses = [BRIDGE_ADDRESS, *map(address_of, (CONTROLLER, *HOSTS))]
    return [f"neighbour replace {one} lladdr {_mac_of(one)} dev {device} nud permanent" for one in addresses]


def _mac_of(address: str) -> str:
    return "02:00:" + ":".join(f"{int(part):02x}" for part in address.split("."))
