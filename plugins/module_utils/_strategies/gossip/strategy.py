# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``gossip``: discovers nodes by listening for the UDP heartbeats of libcluster's Gossip strategy.

A listener cannot know which nodes it missed, so a node that was not heard may still exist: the discovery is not
authoritative. This strategy sends no packets.
"""

import selectors
import socket
import time
from collections.abc import Mapping
from typing import Any

from ..._model.errors import DiscoveryError
from ..._model.nodes import Discovery
from .collector import HeartbeatCollector
from .listener import dropped_packets, open_socket, parse_gossip_address
from .packet import MAX_BYTES, build_packet_parser


def discover(config: Mapping[str, Any], attempt: int) -> Discovery:
    """Listen for heartbeats for ``config.listen`` seconds, and return the nodes that sent them.

    :raises OptionError: an address is malformed, of the wrong kind, or this machine cannot listen on it.
    :raises MissingLibraryError: there is a secret, and cryptography is missing.
    :raises DiscoveryError: the socket failed, or no heartbeat was received.
    """
    channel = parse_gossip_address(config)
    collector = HeartbeatCollector(build_packet_parser(config["secret"]))
    with open_socket(channel) as sock:
        try:
            _listen(sock, config["listen"], collector)
        except OSError as error:
            raise DiscoveryError(f"listening on {channel} failed: {error.strerror}") from error
        lost = dropped_packets(sock)
    return collector.build_discovery(str(channel), config["listen"], lost)


def _listen(sock: socket.socket, seconds: float, collector: HeartbeatCollector) -> None:
    deadline = time.monotonic() + seconds
    with selectors.DefaultSelector() as selector:
        selector.register(sock, selectors.EVENT_READ)
        while True:
            now = time.monotonic()
            if now >= deadline:
                return
            try:
                # Read one byte more than the maximum, to detect oversized packets.
                packet, (address, port) = sock.recvfrom(MAX_BYTES + 1)
            except BlockingIOError:
                selector.select(deadline - now)
                continue
            collector.collect_packet(packet, address, port, now)
