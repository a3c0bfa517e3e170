# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a discovery from the gossip heartbeats that were received.

Any host can send packets, so there are limits on packets per sender per second, on node names per sender and in total,
and on the number of senders tracked. Exceeding a limit makes the discovery partial.
"""

from dataclasses import dataclass, field

from ..._model.errors import DiscoveryError
from ..._model.nodes import Discovery, Node
from .packet import PacketParser, UnreadablePacketError

MAX_PACKETS_PER_SECOND = 1000
"""The rate limit per source address and port. A libcluster node sends a packet every 2.5 seconds on average."""
MAX_NAMES_PER_SENDER = 256
MAX_NAMES = 4096
MAX_SENDERS = 4096
_MAX_SENDERS_PER_NAME = 8
_MAX_SENDERS_SHOWN = 3

_RATE_LIMITED = (
    f"the packets were ignored, because one sender sent more than {MAX_PACKETS_PER_SECOND} packets per second"
)
_TOO_MANY_NAMES_FROM_SENDER = (
    f"the packets were ignored, because one sender announced more than {MAX_NAMES_PER_SENDER} node names"
)
_TOO_MANY_NAMES = f"the packets were ignored, because more than {MAX_NAMES} node names were announced"
_NO_PACKETS = (
    "no packet arrived; check config.port, config.multicast_addr and config.multicast_if. Also check the nodes' "
    "multicast_ttl, any firewalls, and that this machine is in the nodes' network"
)


@dataclass
class _IgnoredPackets:
    """The count and the senders of packets that were ignored for the same reason."""

    count: int = 0
    senders: set[str] = field(default_factory=set)

    def add_sender(self, sender: str) -> None:
        self.count += 1
        if len(self.senders) < MAX_SENDERS:
            self.senders.add(sender)

    def __str__(self) -> str:
        packets = "1 packet" if self.count == 1 else f"{self.count} packets"
        shown = ", ".join(sorted(self.senders)[:_MAX_SENDERS_SHOWN])
        number = len(self.senders)
        if number <= _MAX_SENDERS_SHOWN:
            return f"{packets} from {shown}"
        at_least = "at least " if number == MAX_SENDERS else ""
        return f"{packets} from {at_least}{number} senders ({shown}, …)"


class HeartbeatCollector:
    """Builds a discovery from gossip packets. ``node_of`` extracts the sending node's name from a packet."""

    def __init__(self, node_of: PacketParser) -> None:
        self._node_of = node_of
        self._senders_by_name: dict[str, set[str]] = {}
        self._names_by_sender: dict[str, int] = {}
        self._ignored: dict[str, _IgnoredPackets] = {}
        self._second: int | None = None
        self._this_second: dict[tuple[str, int], int] = {}

    def collect_packet(self, packet: bytes, address: str, port: int, now: float) -> None:
        """Record the node that a packet announces, or the reason why the packet is ignored.

        :param address: the sender's address; ``port`` is its port.
        :param now: seconds, on any clock.
        """
        if self._exceeds_rate_limit((address, port), now):
            self._ignore_packet(_RATE_LIMITED, address)
            return
        try:
            name = self._node_of(packet)
        except UnreadablePacketError as error:
            self._ignore_packet(error.reason, address)
            return
        self._record_node_name(name, address)

    def build_discovery(self, where: str, seconds: float, dropped: int) -> Discovery:
        """Build the discovery from the packets collected so far.

        :param where: describes the address that was listened on.
        :param seconds: how long the listener ran.
        :param dropped: the number of packets that the kernel dropped before they were read.
        :raises DiscoveryError: no heartbeat was received.
        """
        reasons = [f"{packets}: {reason}" for reason, packets in sorted(self._ignored.items())]
        reasons += [
            f"{name!r} was heard from {len(senders)} addresses ({', '.join(sorted(senders)[:_MAX_SENDERS_SHOWN])}"
            f"{', …' if len(senders) > _MAX_SENDERS_SHOWN else ''}): several nodes may be using this name"
            for name, senders in sorted(self._senders_by_name.items())
            if len(senders) > 1
        ]
        if dropped:
            reasons.append(f"{dropped} packets were dropped because they arrived faster than they could be read")
        if not self._senders_by_name:
            raise DiscoveryError(
                f"no heartbeat was received in {seconds:g} s on {where}: {'; '.join(reasons) or _NO_PACKETS}"
            )
        nodes = [
            Node(name, name.partition("@")[2], attributes={"heard_from": sorted(senders)})
            for name, senders in sorted(self._senders_by_name.items())
        ]
        if reasons:
            return Discovery.partial(nodes, reasons, authoritative=False)
        return Discovery.complete(nodes, authoritative=False)

    def _exceeds_rate_limit(self, sender: tuple[str, int], now: float) -> bool:
        """Count a packet, and return True if its sender exceeds the rate limit.

        The limit applies per source address and port. Another program on a node's host therefore cannot use up the
        node's allowance.
        """
        if int(now) != self._second:
            self._second, self._this_second = int(now), {}
        number = self._this_second.get(sender, 0) + 1
        if number > 1 or len(self._this_second) < MAX_SENDERS:
            self._this_second[sender] = number
        return number > MAX_PACKETS_PER_SECOND

    def _record_node_name(self, name: str, sender: str) -> None:
        senders = self._senders_by_name.get(name)
        if senders is None:
            if self._names_by_sender.get(sender, 0) >= MAX_NAMES_PER_SENDER:
                self._ignore_packet(_TOO_MANY_NAMES_FROM_SENDER, sender)
                return
            if len(self._senders_by_name) >= MAX_NAMES:
                self._ignore_packet(_TOO_MANY_NAMES, sender)
                return
            self._names_by_sender[sender] = self._names_by_sender.get(sender, 0) + 1
            senders = self._senders_by_name[name] = set()
        if len(senders) < _MAX_SENDERS_PER_NAME:
            senders.add(sender)

    def _ignore_packet(self, reason: str, sender: str) -> None:
        self._ignored.setdefault(reason, _IgnoredPackets()).add_sender(sender)
