# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers for tests of Redis slot migrations: accounts, open slots, and a client that appends to lists."""

import itertools
import re
import threading
from collections import defaultdict
from collections.abc import Iterable, Sequence

import redis

from tests.harness.paths import ROOT
from tests.harness.redis_cluster import (
    PATIENCE,
    Cluster,
    ClusterClient,
    RedisNode,
    keys_in_slots,
    server_program,
    server_version,
)
from tests.harness.waiting import wait_until

PASSWORD = "s3cret-of-the-driver"
GUIDE = (ROOT / "docs/docsite/rst/redis_cluster.rst").read_text()
FIRST_BATCH = range(536, 600)
"""The slots that ``cheap_drain`` moves first."""


def guide_acl(user: str = "selfheal", reads_only: bool = False) -> str:
    """Return the guide's ACL rule for the server under test, without its first word and with this test's password."""
    (rule,) = re.findall(r"^   user selfheal (on (?:.+\n)+)", GUIDE, flags=re.MULTILINE)
    words = (" ".join(rule.splitlines()[:2]) if reads_only else rule).replace(">PASSWORD", f">{PASSWORD}").split()
    for name, version, text in re.findall(r"^- (Redis|Valkey) ([\d.]+) and newer: (.+)", GUIDE, flags=re.MULTILINE):
        if name.lower() in server_program() and server_version() >= tuple(map(int, version.split("."))):
            words += re.findall(r"``(\+\S+)``, also for" if reads_only else r"``(\+\S+)``", text)
    return " ".join([user, *words])


def has_redis_imports() -> bool:
    return server_program() == "redis-server" and server_version() >= (8, 4)


def use_account_without(cluster: Cluster, *commands: str) -> None:
    """Let the driver log in as the user ``limited``, which has the guide's rule without these commands."""
    for node in cluster.running:
        node.call("ACL", "SETUSER", *guide_acl("limited").split(), *(f"-{one}" for one in commands))
    cluster.driver_config |= {"username": "limited", "password": PASSWORD}


def open_slots(source: RedisNode, target: RedisNode, slots: Iterable[int]) -> None:
    target.pipeline([("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id) for slot in slots])
    source.pipeline([("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id) for slot in slots])


def fill_slot_with_lists(node: RedisNode, slot: int, count: int) -> list[str]:
    """Create lists with the one element ``first``. Return their names in the order in which the node lists them."""
    (tag,) = keys_in_slots([slot], 1)
    node.pipeline([("RPUSH", f"{{{tag}}}{number}", "first") for number in range(count)])
    return [key for key in node.call("CLUSTER", "GETKEYSINSLOT", slot, 2 * count) if key.startswith("{")]


class Appender:
    """Appends to the lists of :func:`fill_slot_with_lists` in a thread, and stores each acknowledged element."""

    def __init__(self, cluster: Cluster, keys: Sequence[str]) -> None:
        self._cluster = cluster
        self._keys = keys
        self._appended: defaultdict[str, list[str]] = defaultdict(list)
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._append)

    def __enter__(self) -> Appender:
        self._thread.start()
        wait_until(lambda: bool(self._appended), PATIENCE, "the first append")
        return self

    def __exit__(self, *_error: object) -> None:
        self._is_over.set()
        self._thread.join()

    def lost(self, owner: RedisNode) -> list[str]:
        """Return the lists that lack an element on the node that owns their slot."""
        found = owner.pipeline([("LRANGE", key, 0, -1) for key in self._keys])
        return [
            key for key, has in zip(self._keys, found, strict=False) if not {"first", *self._appended[key]} <= set(has)
        ]

    def _append(self) -> None:
        client = ClusterClient(lambda: [(node.address, node.port) for node in self._cluster[1:]])
        for number, key in enumerate(itertools.cycle(self._keys)):
            if self._is_over.wait(0.001):
                break
            try:
                client.call("RPUSH", key, number)
            except redis.RedisError:
                continue
            self._appended[key].append(str(number))
        client.close()
