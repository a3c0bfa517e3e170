# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Feeds raw bytes to the resolver as a nameserver's datagram."""

import socket

import dns.message
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common import nameservers


def parse_response(query: dns.message.Message, wire: bytes) -> dns.message.Message:
    """Parse bytes as the response to ``query``; raise NameserverError if they are not a valid response."""
    server, client = socket.socketpair(type=socket.SOCK_DGRAM)
    with server, client:
        server.send(wire[:65535])
        return nameservers._receive_datagram(client, [query], timeout=30)[0]
