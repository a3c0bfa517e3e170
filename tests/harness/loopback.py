# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Picks loopback addresses and free ports for tests."""

from __future__ import annotations

import fcntl
import os
import random
import socket
import tempfile
import threading
from ipaddress import IPv4Address

_NETWORKS = range(170, 255)
"""The second bytes of the networks that processes reserve. Tests with fixed addresses use lower ones."""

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


def free_port(address: str) -> int:
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with socket.socket(family) as probe:
        probe.bind((address, 0))
        return int(probe.getsockname()[1])
