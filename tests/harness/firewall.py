# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drops packets between addresses with nftables, inside a network namespace that the test has made."""

import os
import subprocess
from collections.abc import Generator, Iterable, Sequence
from contextlib import contextmanager


@contextmanager
def dropping(
    pairs: Iterable[tuple[str, str]],
    prefix: Sequence[str] = (),
    spare_port: int = 0,
    verdict: str = "drop",
    cuts_connections: bool = False,
    table: str = "test",
) -> Generator[None]:
    """Drop new TCP connections from the first address of each pair to the second. Existing connections keep working.

    :param prefix: runs a command in the namespace. Without it, the test must be marked ``isolated``.
    :param spare_port: a port that stays open.
    :param verdict: what nftables does with the first packet.
    :param cuts_connections: also drop the packets of existing connections.
    :param table: a name that no other block uses at the same time.
    """
    assert prefix or "TEST_IS_ISOLATED" in os.environ, "this would change the firewall of the machine"
    first_packet = f"tcp dport != {spare_port}{'' if cuts_connections else ' tcp flags == syn'}"
    rules = [
        f"add rule ip {table} drops ip saddr {source} ip daddr {target} {first_packet} {verdict}"
        for source, target in pairs
    ]

    def nft(*commands: str) -> None:
        subprocess.run([*prefix, "nft", "-f", "-"], input="\n".join(commands), text=True, check=True)

    nft(f"add table ip {table}", f"add chain ip {table} drops {{ type filter hook prerouting priority 0; }}", *rules)
    try:
        yield
    finally:
        nft(f"delete table ip {table}")


def both_ways(address: str, others: Iterable[str]) -> list[tuple[str, str]]:
    return [pair for other in others for pair in ((address, other), (other, address))]
