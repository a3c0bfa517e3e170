# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults of the source and of members in an etcd cluster, while a client writes continuously.

In the table of results, "links before" counts the voters, and "wrongly dropped" those that were removed by mistake.
"""

import threading
from collections.abc import Generator, Sequence
from contextlib import contextmanager
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology

from tests.faults.scene import RUNS_PER_FAULT, Row, last_message, refusal_reasons, run_with_broken_source
from tests.harness.erlang.clusters import run_once
from tests.harness.etcd import Member, Members, encoded, etcds, hex_ids
from tests.harness.full_disk import disk_full_at_intent
from tests.harness.loopback import loopback_addresses
from tests.harness.waiting import wait_until

LIVE = {"absent_for": 0, "confirmation_interval": 0.1, "prune_live": True, "drain": True}
PATIENT: dict[str, Any] = {"driver_config": {"timeout": 30}}
"""For tests of a refusal's reason: on a busy machine, a timeout would give another reason."""


class Writer:
    """Writes keys to the first member that accepts them, and records the acknowledged writes.

    ``refused``: the number of writes that no member accepted.
    """

    def __init__(self, members: Sequence[Member]) -> None:
        self.members = list(members)
        self.written: list[str] = []
        self.refused = 0
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._write)

    def __enter__(self) -> Writer:
        self._thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._stopped.set()
        self._thread.join()

    def _write(self) -> None:
        number = 0
        while not self._stopped.wait(0.02):
            number += 1
            key = encoded(f"key {number}")
            if any(_accepts_write(member, key) for member in self.members):
                self.written.append(key)
            else:
                self.refused += 1

    def lost(self, member: Member) -> list[str]:
        """Return the acknowledged keys that the member does not have."""
        acknowledged = set(self.written)  # the writer may still be running
        stored = member.call("kv/range", key=encoded("key"), range_end=encoded("kez"), keys_only=True).get("kvs", [])
        return sorted(acknowledged - {entry["key"] for entry in stored})


def _accepts_write(member: Member, key: str) -> bool:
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

    def topology(self, nodes: Sequence[Member], **options: Any) -> dict[str, Any]:
        return {
            "topology": "kv",
            "strategy": "static",
            "config": {"nodes": [node.node for node in nodes]},
            "driver": "etcd",
            "driver_config": {"timeout": 2},
            "policy": LIVE,
            **options,
        }

    def run(self, nodes: Sequence[Member], **options: Any) -> dict[str, Any]:
        result = run_once(parse_topology(self.topology(nodes, **options)), inspects=False, memory=self._memory)
        self.results.append(result)
        return result

    def record(self, fault: str, before: Sequence[str], expected_removals: Sequence[str] = ()) -> None:
        """Add a row to the table, and assert that no voter, write or key was lost.

        :param before: the ids of the voters.
        :param expected_removals: the ids of the voters that should be removed.
        """
        healthy = next(member for member in self.members if not member.ended() and member.is_healthy())
        gone = set(before) - set(hex_ids(healthy))
        wrong = gone - set(expected_removals)
        statuses = list(dict.fromkeys(result["status"] for result in self.results))
        row = Row("etcd", fault, len(before), len(wrong), len(gone), statuses, last_message(self.results))
        self._rows.append(row)
        assert not wrong
        assert (self.writer.refused, self.writer.lost(healthy)) == (0, [])
        assert self.writer.written


@contextmanager
def fault_setup(rows: list[Row], memory: Any, count: int = 3) -> Generator[FaultSetup]:
    with etcds(count) as members:
        members[0].wait_for_changes()
        with Writer(members) as writer:
            wait_until(lambda: bool(writer.written), 30, "the first write")
            yield FaultSetup(members, writer, rows, str(memory))


def test_failing_or_empty_source_removes_no_member(rows: list[Row], tmp_path: Any) -> None:
    with fault_setup(rows, tmp_path) as setup:
        before = hex_ids(setup.members[0])
        topology = setup.topology(setup.members, policy={**LIVE, "max_prune": "100%", "min_nodes": 0}, **PATIENT)
        setup.results = run_with_broken_source(topology, tmp_path / "failing", fails=True)
        setup.record("the source of etcd's members fails", before)
        setup.results = run_with_broken_source(topology, tmp_path / "empty", fails=False)
        setup.record("an empty source of etcd's members", before)


def test_member_that_is_listed_under_an_unreachable_address_stays(rows: list[Row], tmp_path: Any) -> None:
    with fault_setup(rows, tmp_path) as setup:
        before = hex_ids(setup.members[0])
        *others, moved = setup.members
        entry = {"name": loopback_addresses(1)[0], "attributes": {"inventory_hostname": moved.address}}
        for _round in range(RUNS_PER_FAULT):
            result = setup.run([], config={"nodes": [*(member.node for member in others), entry]}, **PATIENT)
            assert refusal_reasons(result) == {"unidentified"}
        setup.record("a member of etcd is listed under another address", before)


def test_source_that_lists_one_of_three_members_removes_no_member(rows: list[Row], tmp_path: Any) -> None:
    with fault_setup(rows, tmp_path) as setup:
        before = hex_ids(setup.members[0])
        for _round in range(RUNS_PER_FAULT):
            result = setup.run(setup.members[:1], policy={**LIVE, "max_prune": "100%"}, **PATIENT)
            assert refusal_reasons(result) == {"too_few_desired"}
        setup.record("1 of etcd's 3 members listed, any number may go", before)


def test_frozen_follower_is_not_removed_while_discovery_lists_it(rows: list[Row], tmp_path: Any) -> None:
    with fault_setup(rows, tmp_path) as setup:
        before = hex_ids(setup.members[0])
        frozen = next(member for member in setup.members if not member.leads())
        setup.writer.members.remove(frozen)
        frozen.freeze()
        for _round in range(RUNS_PER_FAULT):
            setup.run(setup.members)
        frozen.thaw()
        setup.record("a member of etcd is frozen", before)


def test_member_dropped_by_discovery_is_removed_while_another_member_is_dead(rows: list[Row], tmp_path: Any) -> None:
    """With five members, the quorum survives both. The dead member is still listed, so it stays."""
    with fault_setup(rows, tmp_path, 5) as setup:
        before = hex_ids(setup.members[0])
        dead, unlisted = [member for member in setup.members if not member.leads()][:2]
        going = unlisted.id
        for member in (dead, unlisted):
            setup.writer.members.remove(member)
        dead.kill()
        for _round in range(RUNS_PER_FAULT):
            setup.run([member for member in setup.members if member is not unlisted])
        setup.record("1 of etcd's 5 members off the list, another one dead", before, [going])


def test_removal_is_refused_if_it_cannot_first_be_recorded_on_disk(rows: list[Row], tmp_path: Any) -> None:
    with fault_setup(rows, tmp_path) as setup:
        before = hex_ids(setup.members[0])
        unlisted = next(member for member in setup.members if not member.leads())
        staying = [member for member in setup.members if member is not unlisted]
        setup.writer.members.remove(unlisted)
        with disk_full_at_intent():
            result = setup.run(staying)
        assert [refused["reason"] for refused in result["refused"]] == ["no_memory"]
        assert any("cannot be recorded" in text and "No space left" in text for text in result["warnings"])
        setup.record("a member of etcd should go, and the disk is full", before)
        assert len(setup.run(staying)["pruned"]) == 1
