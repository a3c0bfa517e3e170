# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of a Redis slot migration that need no server: batches, slots of keys, and the cause of a loss."""

import asyncio
from types import SimpleNamespace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.connection import (
    CommandRefusedError,
    ConnectionSettings,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.key_transfer import (
    Key,
    KeyTransfer,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.migration import _choose_batch
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.move_audit import MoveAudit
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.server import Server
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.slot_survey import slot_of_key
from hypothesis import given
from hypothesis import strategies as st

from .test_redis_cluster import healthy, planned, report_of

IDLE = {"maxmemory": "1000", "used_memory": "500", "used_memory_dataset": "5000", "cmdstat_del": "calls=7"}


@pytest.mark.parametrize(
    ("key", "hashed"),
    [(b"{a}b", b"a"), (b"x{a}{b}", b"a"), (b"}{a}", b"a"), (b"x{{a}}", b"{a")],
)
def test_only_the_hash_tag_decides_the_slot(key, hashed):
    assert slot_of_key(key) == slot_of_key(hashed)


def test_key_without_a_complete_hash_tag_is_hashed_whole():
    assert slot_of_key(b"123456789") == 0x31C3
    assert len({slot_of_key(key) for key in (b"a", b"{a", b"{}{a}", b"")}) == 4


@given(st.lists(st.sampled_from([0, 10, 9000, 50_000]), min_size=2, max_size=140))
def test_no_batch_has_a_single_slot(counts):
    left = dict(enumerate(counts))
    while left:
        batch = _choose_batch(dict(list(left.items())[:64]), len(left))
        assert 2 <= len(batch) <= 64
        assert list(batch) == list(left)[: len(batch)]
        left = dict(list(left.items())[len(batch) :])


def test_primary_without_the_search_indexes_gets_no_slots():
    nodes = healthy()
    nodes[1].info = {"search_number_of_indexes": "1"}
    assert ("data", 1) in planned(nodes, [2, 3, 5, 6], policy={"min_tolerance": 0}, min_primaries=2)


def measured_size(reply):
    """Return the size of a key for which MEMORY USAGE gets this reply."""

    async def try_in_database(_database, commands):
        return [CommandRefusedError(reply, reply) if isinstance(reply, str) else reply for _command in commands]

    nodes = healthy()
    nodes[1].info = {"used_memory": "900"}
    server = Server("node", report_of(1, nodes))
    endpoint = SimpleNamespace(server=server, try_in_database=try_in_database)
    transfer = KeyTransfer(endpoint, endpoint, server.report.own_cluster_nodes_line, ConnectionSettings(1))
    return asyncio.run(transfer.measure([Key(0, 0, b"key", 0)]))[0].size


@pytest.mark.parametrize(("reply", "size"), [(7, 7), (None, 0), ("ASK", 0), ("MOVED", 0), ("TRYAGAIN", 0)])
def test_only_a_key_that_is_gone_has_no_size(reply, size):
    assert measured_size(reply) == size


@pytest.mark.parametrize("code", ["BUSY", "LOADING", "CLUSTERDOWN", "NOAUTH", "NOPERM", "ERR"])
def test_refused_measurement_is_an_error(code):
    with pytest.raises(CommandRefusedError, match=code):
        measured_size(code)


def losses(sender, receiver, sent_bytes=10, shortfall=0, sent_keys=1):
    """Return the size and certainty of each loss, given the fields of INFO that changed on the two primaries."""

    def endpoint(changes):
        replies = iter([IDLE, {**IDLE, **changes}])

        async def read_info(*_sections):
            return next(replies)

        return SimpleNamespace(server=SimpleNamespace(name="node"), read_info=read_info)

    audit = MoveAudit(endpoint(sender), endpoint(receiver), accept_eviction=False)
    asyncio.run(audit.read_counters())
    audit.sent_keys, audit.sent_bytes, audit.shortfall = sent_keys, sent_bytes, shortfall
    asyncio.run(audit.read_counters())
    return [(loss.keys, loss.is_certain) for loss in audit.find_losses()]


@pytest.mark.parametrize(
    ("sender", "receiver", "sent_bytes", "is_certain"),
    [
        ({}, {"cmdstat_restore-asking": "calls=9", "cmdstat_cluster|setslot": "calls=9"}, 10, True),
        ({}, {"cmdstat_set": "calls=1"}, 10, False),
        ({}, {"cmdstat_set": "calls=1"}, 500, True),
        ({"used_memory_dataset": "100"}, {"cmdstat_set": "calls=1"}, 10, True),
        ({"used_memory_dataset": "100", "cmdstat_del": "calls=8"}, {"cmdstat_set": "calls=1"}, 10, False),
        ({}, {"cmdstat_config|set": "calls=1"}, 500, False),
    ],
)
def test_evictions_are_certain_only_if_the_move_alone_explains_them(sender, receiver, sent_bytes, is_certain):
    assert losses(sender, {"evicted_keys": "3", **receiver}, sent_bytes) == [(3, is_certain)]


def test_evictions_before_any_key_is_sent_are_not_a_loss():
    assert losses({}, {"evicted_keys": "3"}, sent_keys=0) == []


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({"cmdstat_rpush": "calls=100"}, [(5, True)]),
        ({"expired_keys": "2"}, [(3, True)]),
        ({"expired_keys": "2", "evicted_keys": "1", "cmdstat_del": "calls=9"}, []),
        ({"cmdstat_flushall": "calls=1"}, [(4, False)]),
        ({"cmdstat_json.clear": "calls=1"}, [(5, False)]),
        ({"cmdstat_config|resetstat": "calls=1"}, [(5, False)]),
    ],
)
def test_missing_keys_are_certain_only_if_no_client_can_have_deleted_them(changes, expected):
    assert losses(changes, {}, shortfall=5) == expected
