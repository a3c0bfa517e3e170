# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Picks loopback addresses and free ports for tests, and probes ports."""

import errno
import fcntl
import functools
import itertools
import os
import random
import socket
import tempfile
import threading
from collections.abc import Iterator
from ipaddress import IPv4Address

_NETWORKS = range(170, 255)
"""The second bytes of the networks that processes reserve. Tests with fixed addresses use lower ones."""
_FIRST_PORT, _PORTS_PER_NETWORK = 17000, 100
"""These ports are below the kernel's ephemeral ports, and between the Redis bus (16379) and RabbitMQ's 25672."""

_unused_blocks: list[IPv4Address] = []
_lock = threading.Lock()
os.register_at_fork(after_in_child=_unused_blocks.clear)


def loopback_addresses(count: int) -> list[str]:
    """Return consecutive loopback addresses that no other test uses, so that servers can keep their default ports."""
    needed = count // 256 + 1
    with _lock:
        if len(_unused_blocks) < needed:
            network = _reserve_network()
            _unused_blocks[:] = [IPv4Address(f"127.{network}.{block}.1") for block in range(256)]
        first = _unused_blocks[0]
        del _unused_blocks[:needed]
    return [str(first + index) for index in range(count)]


def _reserve_network() -> int:
    """Reserve a network 127.N.0.0/16 until this process ends, and return N."""
    for network in random.sample(_NETWORKS, len(_NETWORKS)):
        path = f"{tempfile.gettempdir()}/selfheal-tests-127.{network}.lock"
        try:
            descriptor = os.open(path, os.O_RDONLY | os.O_CREAT | os.O_NOFOLLOW, 0o644)
        except PermissionError:  # the file of another user
            continue
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            os.close(descriptor)
        else:
            return network
    raise RuntimeError(f"all loopback networks are reserved: see {tempfile.gettempdir()}/selfheal-tests-*.lock")


@functools.cache
def _own_ports() -> Iterator[int]:
    """Return the ports of this process, over and over. They come with a reserved network."""
    first = _FIRST_PORT + _PORTS_PER_NETWORK * _NETWORKS.index(_reserve_network())
    return itertools.cycle(range(first, first + _PORTS_PER_NETWORK))


os.register_at_fork(after_in_child=_own_ports.cache_clear)


def is_listening(address: str, port: int) -> bool:
    """Return True if a TCP port at an IPv4 address accepts connections."""
    with socket.socket() as probe:
        return probe.connect_ex((address, port)) == 0


def free_port(address: str) -> int:
    """Return a port that is free for TCP and UDP, and that neither the kernel nor another test process hands out."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    for port in itertools.islice(_own_ports(), _PORTS_PER_NETWORK):
        with socket.socket(family, socket.SOCK_STREAM) as tcp, socket.socket(family, socket.SOCK_DGRAM) as udp:
            try:
                tcp.bind((address, port))
                udp.bind((address, port))
            except OSError as error:
                if error.errno != errno.EADDRINUSE:
                    raise
            else:
                return port
    raise RuntimeError(f"all ports of this test process are in use on {address}")
