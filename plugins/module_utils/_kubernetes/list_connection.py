# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shares one HTTP connection per API server among the list requests of all topologies in a process.

HTTP/1.1 allows one request at a time, so list requests queue for the connection, and aborting one request does not
affect the others. A request that would wait too long opens another connection. One connection stays open for later
requests.
"""

import threading
import time
from collections.abc import Generator, Hashable
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from typing import Any

from .._io.http import HttpChannel
from .._io.sharing import get_shared_instance
from .auth import ApiConnection
from .transport import create_pool

STALL_TIMEOUT = 0.1
"""Waiting lists open their own connection if the shared connection has not changed hands for this many seconds."""
MAX_WAIT = 1.0
"""The maximum number of seconds that a list waits for the shared connection."""
LIFETIME = 300.0
"""Seconds after which a connection is not reused, so that the server's name and certificate are checked again."""


class ListConnection:
    """A reusable connection for list requests. Its socket opens on the first request, and reopens if it was closed.

    ``was_idle``: whether the connection has been idle since an earlier list request. If so, the server may have dropped
    it.

    :raises urllib3.exceptions.HTTPError: the API server's URL is invalid.
    """

    def __init__(self, api: ApiConnection) -> None:
        self.was_idle = False
        self._created_at = time.monotonic()
        self._manager = create_pool(api.configuration, api.tls)
        pool = self._manager.connection_from_url(api.host)
        self.channel = HttpChannel()
        self.channel.adopt_pool(pool)

    @property
    def is_expired(self) -> bool:
        return time.monotonic() - self._created_at >= LIFETIME

    def bind_api_connection(self, api: ApiConnection) -> ApiConnection:
        """Return a copy of ``api`` that keeps its token and headers but sends its requests over this connection."""
        return replace(api, pool=self._manager)


@dataclass
class _ConnectionQueue:
    """The queue of list requests that wait for the shared connection to one API server.

    ``lists``: the number of requests that are waiting for the connection or using it.
    ``changed_at``: when the connection was last handed over, on ``time.monotonic``.
    """

    released: threading.Condition
    free: ListConnection | None = None
    lists: int = 0
    reading: int = 0
    changed_at: float = field(default_factory=time.monotonic)

    def acquire(self) -> ListConnection | None:
        """Wait for the shared connection and return it; return None if the caller must open a new connection."""
        self.lists += 1
        latest = time.monotonic() + MAX_WAIT
        while self.reading and not self.free:
            left = min(latest, self.changed_at + STALL_TIMEOUT) - time.monotonic()
            if left <= 0:
                break
            self.released.wait(left)
        else:
            self.changed_at = time.monotonic()
        self.reading += 1
        taken, self.free = self.free, None
        return taken

    def release(self, connection: ListConnection | None) -> None:
        """Hand the connection to the next waiting request. Pass None if the connection cannot be reused."""
        self.lists -= 1
        self.reading -= 1
        if connection:
            self.close()
            self.free, self.changed_at = connection, time.monotonic()
            connection.was_idle = True
        self.released.notify()

    def close(self) -> None:
        if self.free:
            self.free.channel.close()
        self.free = None


class _ConnectionQueues:
    """The connection queues of all API servers."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._queues: dict[Hashable, _ConnectionQueue] = {}

    def acquire(self, route: Hashable) -> ListConnection | None:
        with self._lock:
            self._close_expired()
            return self._queues.setdefault(route, _ConnectionQueue(threading.Condition(self._lock))).acquire()

    def release(self, route: Hashable, connection: ListConnection | None) -> None:
        with self._lock:
            self._queues[route].release(connection)

    def close(self) -> None:
        with self._lock:
            for queue in self._queues.values():
                queue.close()

    def _close_expired(self) -> None:
        """Close the expired idle connections to all API servers.

        Every queue is checked, not only the current one: renewing a client certificate creates a new queue, and the old
        queue's connection would otherwise stay open.
        """
        for route, queue in list(self._queues.items()):
            if queue.free and queue.free.is_expired:
                queue.close()
            if not queue.free and not queue.lists:
                del self._queues[route]


@contextmanager
def borrow_list_connection(api: ApiConnection) -> Generator[ListConnection]:
    """Provide an HTTP connection for reading all pages of one Kubernetes list.

    Inside :func:`share_instances`, the connection is kept for reuse. After a failure it is not reused: behind a load
    balancer, a new connection may reach a healthy server.

    :raises urllib3.exceptions.HTTPError: see :class:`ListConnection`.
    """
    servers, route = get_shared_instance(_ConnectionQueues), _connection_sharing_key(api)
    connection = servers.acquire(route) if servers else None
    kept = None
    try:
        connection = connection or ListConnection(api)
        yield connection
        kept = connection if servers and not connection.is_expired else None
    finally:
        if connection and not kept:
            connection.channel.close()
        if servers:
            servers.release(route, kept)


def _connection_sharing_key(api: ApiConnection) -> tuple[Any, ...]:
    """Return the settings that must match for requests to share a connection: server, proxy and TLS certificates."""
    return api.host, getattr(api.pool, "proxy", None), api.configuration.proxy, api.tls_identity
