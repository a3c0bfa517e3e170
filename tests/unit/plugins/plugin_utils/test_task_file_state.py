# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for runs with task files that share only a state directory."""

import asyncio
import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.lock import FileLock

from .test_task_file_steps import Cluster, events


@pytest.fixture
def memory(tmp_path: Path) -> str:
    return str(tmp_path / "memory")


def refusals(step: Mapping[str, Any]) -> dict[str, str]:
    return {entry["node"]: entry["reason"] for entry in step["result"]["refused"]}


def state(memory: str) -> Any:
    (file,) = Path(memory).glob("*/state.json")
    return json.loads(file.read_text())


def test_max_prune_limit_applies_across_task_file_runs(memory: str) -> None:
    policy = {"max_prune": "1"}
    first = Cluster("abcxy", desired="abcx", memory=memory, policy=policy).run()
    assert events(first) == [("left", "y")]
    second = Cluster("abcx", desired="abc", memory=memory, policy=policy).run()
    assert (events(second), refusals(second)) == ([("prune_refused", "x")], {"x": "max_prune"})


def test_task_file_run_records_each_change_once_although_its_steps_are_replayed(memory: str) -> None:
    cluster = Cluster("abcx", memory=memory)
    cluster.run()
    assert cluster.step_names() == ["discover", "list", "discover", "list", "disconnect", "list", "end"]
    (history,) = Path(memory).glob("*/changes.jsonl")
    assert [json.loads(line)["node"] for line in history.read_text().splitlines()] == ["x"]
    assert list(state(memory)["pruned"]) == ["x"]


def test_paused_cluster_is_not_changed(memory: str) -> None:
    cluster = Cluster("ab", "c", memory=memory, paused_until="2100-01-01T00:00:00Z")
    end = cluster.run()
    assert (cluster.step_names(), refusals(end)) == (["discover", "list", "end"], {"c": "paused"})


def test_prune_by_a_concurrent_run_counts_towards_the_max_prune_limit(memory: str) -> None:
    """Each run plans one prune, and max_prune allows only one in total."""
    policy = {"max_prune": "1", "confirmation_interval": 0}
    late, other = (Cluster("abcxy", desired="abcxy", memory=memory, policy=policy) for _number in range(2))
    late.listings, other.listings = [late.listing("abcx")], [other.listing("abcy")]
    read = late.read

    def read_late() -> Mapping[str, Any]:
        if late.step_names().count("list") == 2:
            assert events(other.run()) == [("left", "x")]
        return read()

    late.list = read_late
    assert (events(late.run()), "disconnect" in late.step_names()) == ([("prune_refused", "y")], False)


def test_run_changes_nothing_while_another_holds_the_lock(memory: str) -> None:
    Cluster("abc", memory=memory).run()
    (folder,) = Path(memory).iterdir()
    other = FileLock(str(folder), "2027-01-15 08:00 UTC")
    assert asyncio.run(other.acquire(0)) is None
    cluster = Cluster("ab", "c", memory=memory)
    end = cluster.run()
    assert (cluster.step_names(), end["result"]["changed"]) == (["discover", "list", "end"], False)
    assert end["result"]["reasons"][0].startswith("busy: process ")
    other.release()
    assert events(Cluster("ab", "c", memory=memory).run()) == [("joined", "c")]


def test_unusable_state_directory_does_not_stop_the_run(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    end = Cluster("ab", "c", memory=str(tmp_path / "file")).run()
    assert events(end) == [("joined", "c")]
    assert end["result"]["memory"]["folder"] is None
