# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""AMQP clients for the RabbitMQ tests.

with client("127.0.0.1") as shop:
    shop.declare("orders", "quorum")
    shop.publish("orders", b"1")          # returns once it is confirmed
    shop.take("orders")                   # b"1", or None if the queue is empty
"""

import socket
import threading
from collections.abc import Generator
from contextlib import contextmanager
from typing import Any

from pika import BasicProperties, Connection, ConnectionParameters, frame
from pika.spec import Basic
from pika.spec import Connection as Connect

from tests.harness.erlang.rabbitmq import AMQP
from tests.harness.waiting import wait_until

_TIMEOUT = 60
_TRANSIENT, _PERSISTENT = 1, 2


class Client:
    def __init__(self, connection: Connection) -> None:
        self._channel = connection.channel()
        self._answered = threading.Event()
        self._is_acked = False
        self._channel.confirm_delivery(self._confirm)

    def declare(self, queue: str, kind: str = "classic", replicas: int = 0) -> None:
        size = "x-initial-cluster-size" if kind == "stream" else "x-quorum-initial-group-size"
        arguments = {"x-queue-type": kind, **({size: replicas} if replicas else {})}
        self._channel.queue_declare(queue, durable=True, arguments=arguments, timeout=_TIMEOUT)

    def declare_temporary(self, queue: str, **flags: bool) -> None:
        """Declare a classic queue with the flags ``durable``, ``exclusive`` and ``auto_delete``, false by default."""
        self._channel.queue_declare(queue, timeout=_TIMEOUT, **flags)

    def subscribe(self, queue: str) -> None:
        """Add a consumer that acknowledges nothing."""
        self._channel.basic_consume(queue, lambda *_delivery: None)

    def send(self, queue: str, message: bytes, is_persistent: bool = True) -> None:
        """Publish without waiting for the confirmation."""
        mode = _PERSISTENT if is_persistent else _TRANSIENT
        self._channel.basic_publish("", queue, message, BasicProperties(delivery_mode=mode))

    def publish(self, queue: str, message: bytes, is_persistent: bool = True) -> None:
        self._answered.clear()
        self.send(queue, message, is_persistent)
        assert self._answered.wait(_TIMEOUT), "no confirmation"
        assert self._is_acked, "RabbitMQ rejected the message"

    def take(self, queue: str) -> Any:
        return self._channel.basic_get(queue, auto_ack=True)[2]

    def _confirm(self, frame: Any) -> None:
        self._is_acked = isinstance(frame.method, Basic.Ack)
        self._answered.set()


@contextmanager
def client(address: str) -> Generator[Client]:
    with Connection(ConnectionParameters(address, AMQP), timeout=_TIMEOUT) as connection:
        yield Client(connection)


@contextmanager
def connecting(address: str) -> Generator[None]:
    """Hold a connection that has logged in but has not opened a virtual host."""
    with socket.create_connection((address, AMQP), timeout=_TIMEOUT) as raw:
        raw.sendall(frame.ProtocolHeader().marshal())
        raw.recv(1 << 16)
        login = Connect.StartOk(client_properties={}, response=b"\0guest\0guest")
        raw.sendall(frame.Method(0, login).marshal())
        raw.recv(1 << 16)
        raw.sendall(frame.Method(0, Connect.TuneOk(frame_max=1 << 17)).marshal())
        yield


class Publisher:
    """Publishes numbers to a queue in a thread, and waits for each confirmation."""

    def __init__(self, address: str, queue: str) -> None:
        self._address, self._queue = address, queue
        self._sent: list[bytes] = []
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._publish)
        self._thread.start()
        wait_until(lambda: bool(self._sent), _TIMEOUT, "the first message to be confirmed")

    def stop(self) -> list[bytes]:
        """Stop publishing, and return the confirmed messages."""
        self._stopped.set()
        self._thread.join(2 * _TIMEOUT)
        return self._sent

    def _publish(self) -> None:
        with client(self._address) as shop:
            while not self._stopped.is_set():
                message = str(len(self._sent)).encode()
                shop.publish(self._queue, message)
                self._sent.append(message)
