# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulated discovery sources that list numbered nodes, and the DNS caches in front of them."""

from collections.abc import Callable, Sequence
from dataclasses import replace

from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, DnsAnswerMetadata, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import ClockReading

CACHES = ("cache", "cache that serves expired records", "cache that other clients fill")
RESOLVERS = ("nameserver", *CACHES)
_STALE_TTL = 30


class SimulatedSource:
    """Lists the nodes in ``listed``. A cache that cannot reach the zone has ``is_cut_off``.

    :param kind: one of ``RESOLVERS`` for DNS. Any other source answers at once, and has no TTL.
    :param node: returns the node with a number.
    """

    def __init__(
        self,
        kind: str,
        ttl: int,
        clock: Callable[[], ClockReading],
        node: Callable[[int], Node],
        listed: Sequence[int] = (1, 2, 3, 4, 5),
        query: str = "app.example.test",
    ) -> None:
        self.kind, self.ttl, self.clock, self.node, self.query = kind, ttl, clock, node, query
        self.listed, self.is_cut_off = listed, False
        self.cached: Sequence[int] = ()
        self.fetched = float("-inf")

    def answer(self) -> Discovery:
        if self.kind not in RESOLVERS:
            return Discovery.complete(list(map(self.node, self.listed)))
        listed, ttl = self._read_cache() if self.kind in CACHES else (self.listed, self.ttl)
        asked, is_direct = self.clock().seconds, self.kind not in CACHES
        answer = DnsAnswerMetadata(f"{self.query} A", "127.0.0.53:53", asked, ttl, is_direct)
        return replace(Discovery.complete(list(map(self.node, listed))), answers=(answer,), is_generated=True)

    def _read_cache(self) -> tuple[Sequence[int], int]:
        now, ttl = self.clock().wall, self.ttl
        if self.kind == CACHES[2] and self.cached and ttl and not self.is_cut_off and now - self.fetched >= ttl:
            self.cached, self.fetched = self.listed, now - (now - self.fetched) % ttl
        if now - self.fetched < ttl:
            return self.cached, ttl - int(now - self.fetched)
        is_stale = self.kind != CACHES[0] and self.cached and ttl
        answer = (self.cached, _STALE_TTL) if is_stale else (self.listed, ttl)
        if not self.is_cut_off:
            self.cached, self.fetched = self.listed, now
        return answer
