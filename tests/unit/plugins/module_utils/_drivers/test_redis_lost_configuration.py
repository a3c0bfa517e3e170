# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The advice for a Redis node without its nodes.conf keeps what may be the only copy of a shard."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.lost_configuration import (
    describe_lost_configurations,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.replies import (
    NodeReport,
    build_node_report,
)


def line(number: int, flags: str, slots: str, epoch: int = 0) -> str:
    return f"{number:040x} 10.0.0.{number}:6379@16379 {flags} - 0 0 {epoch} connected {slots}".strip()


def report(keys: int, *lines: str) -> NodeReport:
    info = {"redis_version": "7.0.15", "master_repl_offset": "1", "db0": f"keys={keys}"}
    return build_node_report(info, "\n".join(lines).encode(), b"cluster_state:ok", [], "")


def remedy(member: NodeReport, slots: str = "5-9", absent: tuple[str, ...] = ()) -> str:
    reports = {"lost": report(1000, line(9, "myself,master", slots)), "member": member}
    return describe_lost_configurations(reports, absent)["lost"].remedy


@pytest.mark.parametrize(("keys", "may_empty"), [(0, False), (10, False), (990, True), (5000, True)])
def test_node_is_emptied_only_if_the_members_that_serve_its_slots_have_the_keys(keys: int, may_empty: bool) -> None:
    member = report(keys, line(1, "myself,master", "0-99", 1), line(2, "master", "100-16383", 2))
    assert ("FLUSHALL" in remedy(member), "only copy" in remedy(member)) == (may_empty, not may_empty)


def test_node_that_claims_no_slot_is_not_emptied() -> None:
    member = report(5000, line(1, "myself,master", "100-16383", 1), line(2, "master,fail", "0-99", 2))
    assert "by hand" in remedy(member, slots="")


def test_stopped_node_is_started_before_a_node_takes_the_slots_of_a_dead_primary() -> None:
    member = report(5000, line(1, "myself,master", "100-16383", 1), line(2, "master,fail", "0-99", 2))
    assert remedy(member, absent=("stopped",)).startswith("First bring back stopped")
    assert "SET-CONFIG-EPOCH 3" in remedy(member)
