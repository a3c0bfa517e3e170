# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The connection that a list is read over. The topologies of one process take turns on one for each API server.

HTTP/1.1 has one request at a time. So a list has the connection to itself, and its abort hits no other one. A list
whose turn does not come soon opens another connection; one stays open when all are done.
"""

from __future__ import annotations

import threading
import time
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from typing import Any, Hashable, Iterator, Optional

from .._io.sharing import shared
from .abortable_connection import AbortableConnection
from .auth import ApiConnection
from .transport import pool_of

STALLED = 0.1
"""Seconds without a change of turns after which nobody waits any more."""
LONGEST_WAIT = 1.0
"""The most seconds for which a list waits while others take their turns."""
LIFETIME = 300.0
"""Seconds after which a connection is not used again, so that the server's name and certificate are checked anew."""


class ListConnection:
    """One socket at a time, which is opened by the first request, and again if it was closed.

    ``has_rested``: its last request was of an earlier list, so the other end may have dropped it since.

    :raises urllib3.exceptions.HTTPError: the host is none that can be connected to.
    """

    def __init__(self, api: ApiConnection) -> None:
        self.abortable = AbortableConnection()
        self.has_rested = False
        self._made_at = time.monotonic()
        self._manager = pool_of(api.configuration, api.tls)
        self._pool = self._manager.connection_from_url(api.host)
        self.abortable.guard(self._pool)

    @property
    def is_old(self) -> bool:
        return time.monotonic() - self._made_at >= LIFETIME

    def used_by(self, api: ApiConnection) -> ApiConnection:
        """``api`` over this connection. The token and all other headers stay its own."""
        return replace(api, pool=self._manager)

    def close(self) -> None:
        self.abortable.abort()  # a page may be under way
        self._pool.close()
        self.abortable.close()


@dataclass
class _Turns:
    """Those at one API server. ``lists``: how many wait or read. ``changed_at``: a time of ``time.monotonic``."""

    given_back: threading.Condition
    free: Optional[ListConnection] = None
    lists: int = 0
    reading: int = 0
    changed_at: float = field(default_factory=time.monotonic)

    def take(self) -> Optional[ListConnection]:
        """:returns: None where the caller has to open one."""
        self.lists += 1
        latest = time.monotonic() + LONGEST_WAIT
        while self.reading and not self.free:
            left = min(latest, self.changed_at + STALLED) - time.monotonic()
            if left <= 0:
                break
            self.given_back.wait(left)
        else:
            self.changed_at = time.monotonic()
        self.reading += 1
        taken, self.free = self.free, None
        return taken

    def give_back(self, connection: Optional[ListConnection]) -> None:
        """:param connection: None where it is of no more use."""
        self.lists -= 1
        self.reading -= 1
        if connection:
            self.close()
            self.free, self.changed_at = connection, time.monotonic()
            connection.has_rested = True
        self.given_back.notify()

    def close(self) -> None:
        if self.free:
            self.free.close()
        self.free = None


class _Servers:
    """The turns at all API servers."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._turns: dict[Hashable, _Turns] = {}

    def take(self, route: Hashable) -> Optional[ListConnection]:
        with self._lock:
            self._forget_old()
            return self._turns.setdefault(route, _Turns(threading.Condition(self._lock))).take()

    def give_back(self, route: Hashable, connection: Optional[ListConnection]) -> None:
        with self._lock:
            self._turns[route].give_back(connection)

    def close(self) -> None:
        with self._lock:
            for turns in self._turns.values():
                turns.close()

    def _forget_old(self) -> None:
        """Of all routes: nobody comes back to one whose certificate was renewed."""
        for route, turns in list(self._turns.items()):
            if turns.free and turns.free.is_old:
                turns.close()
            if not turns.free and not turns.lists:
                del self._turns[route]


@contextmanager
def list_connection(api: ApiConnection) -> Iterator[ListConnection]:
    """A connection for the requests of one list. It is kept for the next list only within ``sharing``, and only if this
    one succeeds: behind a load balancer, a new one may lead to a server that is well.

    :raises urllib3.exceptions.HTTPError: see :class:`ListConnection`.
    """
    servers, route = shared(_Servers), _route_of(api)
    connection = servers.take(route) if servers else None
    kept = None
    try:
        connection = connection or ListConnection(api)
        yield connection
        kept = connection if servers and not connection.is_old else None
    finally:
        if connection and not kept:
            connection.close()
        if servers:
            servers.give_back(route, kept)


def _route_of(api: ApiConnection) -> tuple[Any, ...]:
    """All that holds for a whole connection: where it leads, who is trusted there, and which certificate signs in."""
    return api.host, getattr(api.pool, "proxy", None), api.configuration.proxy, api.tls_identity
