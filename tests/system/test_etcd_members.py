# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Driver ``etcd``: which node of the source is which member."""

from __future__ import annotations

from tests.harness.etcd import etcds, hex_ids
from tests.harness.etcd_runs import heal, refusals
from tests.harness.waiting import wait_until


def test_a_node_that_was_started_as_a_cluster_of_its_own_is_told() -> None:
    with etcds(3) as members:
        lost = members[2]
        lost.kill()
        lost.wipe()
        lost.start(new=[lost])
        wait_until(lost.is_healthy, 30, "the lonely one")
        result = heal(members)
        assert (result["changed"], refusals(result)) == (False, {lost.name: "other_cluster"})
        assert "stop it and delete its data" in " ".join(result["warnings"])


def test_a_member_that_moved_to_another_address_is_known_by_its_id() -> None:
    with etcds(3) as members:
        moved = members[2]
        moved.kill()
        moved.move()
        moved.start()
        wait_until(moved.is_healthy, 30, "the moved one")
        result = heal(members)
        assert (result["changed"], result["refused"], result["verdict"]) == (False, [], "whole"), result["warnings"]


def test_a_server_that_the_source_lists_by_several_names_is_one_member() -> None:
    with etcds(1) as members:
        (member,) = members
        member.wait_for_changes()
        addresses = (member.address, f"::ffff:{member.address}")
        others = [{"name": f"other{number}", "address": address} for number, address in enumerate(addresses)]
        result = heal(members, config={"nodes": [member.node, *others]})
        assert (result["changed"], len(hex_ids(member))) == (False, 1)
        assert f"other0, other1 did not respond: it is {member.name}" in " ".join(result["warnings"])


def test_a_new_server_with_the_name_of_a_member_that_runs_is_another_one() -> None:
    with etcds(3) as members:
        members[0].wait_for_changes()
        newcomer = members.newcomer()
        old = members[2]
        newcomer.name = old.name
        result = heal([*members[:2], newcomer])
        number = f"{int(old.call('maintenance/status')['header']['member_id']):x}"
        assert refusals(result) == {f"{old.name} ({number})": "prune_live", old.name: "awaiting_start"}


def test_a_dead_member_that_is_listed_with_a_port_stays() -> None:
    with etcds(3) as members:
        *others, dead = members
        dead.kill()
        result = heal(members, config={"nodes": [*(other.node for other in others), f"{dead.address}:2379"]})
        assert (result["pruned"], result["refused"], result["verdict"]) == ([], [], "not_whole")
