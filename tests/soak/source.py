# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The source of a soak: a nameserver that lists servers, and that can fail."""

from collections.abc import Callable

import dns.message

from tests.harness.dns.faults import FaultyNameserver, rcode, records
from tests.soak.network import BRIDGE_ADDRESS


class Source:
    """``fault``: one of ``SOURCE_FAULTS``, or None. ``config``: the options of the strategy ``dns``."""

    def __init__(self, addresses: Callable[[], list[str]]) -> None:
        self.fault: str | None = None
        self._addresses = addresses
        nameserver = FaultyNameserver(self._answer, BRIDGE_ADDRESS, tcp=False)
        self.config = {"query": "cluster.example.test", "types": ["A"], "timeout": 2, **nameserver.config}

    def _answer(self, query: dns.message.Message, transport: str) -> bytes | dns.message.Message | None:
        if self.fault == "timeout":
            return None
        if self.fault in ("servfail", "nxdomain"):
            return rcode(self.fault.upper())(query, transport)
        addresses = [] if self.fault == "empty" else self._addresses()
        if self.fault == "incomplete":
            # Two such answers in a row would be a valid reason to remove the member.
            self.fault = None
            del addresses[0]
        response = records({"A": addresses})(query, transport)
        for record_set in response.answer:
            record_set.ttl = 0
        return response
