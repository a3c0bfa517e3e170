# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Three members of etcd and somebody who writes all the time, while the source or the members are broken.

In the table, ``links before`` are the voters, and ``wrongly dropped`` are those of them that were removed and should
not have been."""

from __future__ import annotations

import base64
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import topology_of

from tests.faults.scene import RUNS_PER_FAULT, Row, last_message
from tests.harness.erlang.clusters import run_once
from tests.harness.etcd import Member, Members, etcds, hex_ids
from tests.harness.full_disk import disk_full_at_intent

LIVE = {"absent_for": 0, "confirmation_interval": 0.1, "prune_live": True, "drain": True}


class Writer:
    """Writes a key after the other, each to a member that runs, and knows which writes were acknowledged.

    ``refused``: how often no member took one.
    """

    def __init__(self, members: Sequence[Member]) -> None:
        self.members = list(members)
        self.written: list[str] = []
        self.refused = 0
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._write)

    def __enter__(self) -> Writer:
        self._thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._over.set()
        self._thread.join()

    def _write(self) -> None:
        number = 0
        while not self._over.wait(0.02):
            number += 1
            key = _encoded(f"key {number}")
            if any(_takes(member, key) for member in self.members):
                self.written.append(key)
            else:
                self.refused += 1

    def lost(self, member: Member) -> list[str]:
        """The keys that were written and that the member does not have."""
        return [key for key in self.written if not member.call("kv/range", key=key).get("kvs")]


def _encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def _takes(member: Member, key: str) -> bool:
    try:
        return "header" in member.call("kv/put", timeout=3, key=key, value=key)
    except OSError:
        return False


class FaultSetup:
    def __init__(self, members: Members, writer: Writer, rows: list[Row], memory: str) -> None:
        self.members = members
        self.writer = writer
        self.results: list[dict[str, Any]] = []
        self._rows = rows
        self._memory = memory

    def run(self, nodes: Sequence[Member], **options: Any) -> dict[str, Any]:
        topology = {
            "topology": "kv",
            "strategy": "static",
            "config": {"nodes": [node.node for node in nodes]},
            "driver": "etcd",
            "driver_config": {"timeout": 2},
            "policy": LIVE,
            **options,
        }
        result = run_once(topology_of(topology), inspects=False, memory=self._memory)
        self.results.append(result)
        return result

    def tell(self, fault: str, before: Sequence[str], may_go: Sequence[str] = ()) -> None:
        """A row of the table, and no voter, no write and no key is lost.

        :param before: the ids of the voters.
        :param may_go: the ids of those that are meant to go.
        """
        healthy = next(member for member in self.members if not member.ended() and member.is_healthy())
        gone = set(before) - set(hex_ids(healthy))
        wrong = gone - set(may_go)
        statuses = list(dict.fromkeys(result["status"] for result in self.results))
        row = Row("etcd", fault, len(before), len(wrong), len(gone), statuses, last_message(self.results))
        self._rows.append(row)
        assert not wrong
        assert (self.writer.refused, self.writer.lost(healthy)) == (0, [])
        assert self.writer.written


@contextmanager
def scene(rows: list[Row], memory: Any, count: int = 3) -> Iterator[FaultSetup]:
    with etcds(count) as members:
        members[0].wait_for_changes()
        with Writer(members) as writer:
            yield FaultSetup(members, writer, rows, str(memory))


def test_a_source_that_fails(rows: list[Row], tmp_path: Any) -> None:
    config = {"query": "kv.test", "nameservers": ["127.0.0.1"], "port": 1, "timeout": 1}
    with scene(rows, tmp_path) as told:
        before = hex_ids(told.members[0])
        for _round in range(RUNS_PER_FAULT):
            told.run([], strategy="dns", config=config)
        told.tell("the source of etcd's members fails", before)


def test_an_empty_source(rows: list[Row], tmp_path: Any) -> None:
    with scene(rows, tmp_path) as told:
        before = hex_ids(told.members[0])
        told.run(told.members)
        for _round in range(RUNS_PER_FAULT):
            told.run([])
        told.tell("an empty source of etcd's members", before)


def test_a_source_that_lists_one_of_three(rows: list[Row], tmp_path: Any) -> None:
    with scene(rows, tmp_path) as told:
        before = hex_ids(told.members[0])
        for _round in range(RUNS_PER_FAULT):
            told.run(told.members[:1], policy={**LIVE, "max_prune": "100%"})
        told.tell("1 of etcd's 3 members listed, any number may go", before)


def test_a_follower_that_is_frozen_and_listed(rows: list[Row], tmp_path: Any) -> None:
    with scene(rows, tmp_path) as told:
        before = hex_ids(told.members[0])
        frozen = next(member for member in told.members if not member.leads())
        told.writer.members.remove(frozen)
        frozen.freeze()
        for _round in range(RUNS_PER_FAULT):
            told.run(told.members)
        frozen.thaw()
        told.tell("a member of etcd is frozen", before)


def test_a_live_one_off_the_list_while_another_is_dead(rows: list[Row], tmp_path: Any) -> None:
    """Of five, so that one more may go. The dead one is to stay: it comes back."""
    with scene(rows, tmp_path, 5) as told:
        before = hex_ids(told.members[0])
        dead, off = [member for member in told.members if not member.leads()][:2]
        going = f"{int(off.call('maintenance/status')['header']['member_id']):x}"
        for member in (dead, off):
            told.writer.members.remove(member)
        dead.kill()
        for _round in range(RUNS_PER_FAULT):
            told.run([member for member in told.members if member is not off])
        told.tell("1 of etcd's 5 members off the list, another one dead", before, [going])


def test_a_removal_whose_intent_cannot_be_stored(rows: list[Row], tmp_path: Any) -> None:
    with scene(rows, tmp_path) as told:
        before = hex_ids(told.members[0])
        off = next(member for member in told.members if not member.leads())
        staying = [member for member in told.members if member is not off]
        told.writer.members.remove(off)
        with disk_full_at_intent():
            result = told.run(staying)
        assert [refused["reason"] for refused in result["refused"]] == ["no_memory"]
        assert any("cannot be recorded" in text and "No space left" in text for text in result["warnings"])
        told.tell("a member of etcd should go, and the disk is full", before)
        assert len(told.run(staying)["pruned"]) == 1
