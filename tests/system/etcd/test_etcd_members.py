# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the etcd driver matches listed nodes with real members."""

import pytest

from tests.harness.etcd import etcds, hex_ids
from tests.harness.etcd_runs import heal, refusals, start_options


def test_server_that_is_listed_under_several_names_is_one_member() -> None:
    with etcds(1) as members:
        (member,) = members
        member.wait_for_changes()
        addresses = (member.address, f"::ffff:{member.address}")
        others = [{"name": f"other{number}", "address": address} for number, address in enumerate(addresses)]
        result = heal(members, config={"nodes": [member.node, *others]})
        assert (result["changed"], len(hex_ids(member))) == (False, 1)
        assert list(result["unreachable_nodes"]) == ["other0", "other1"]
        assert all(f"address as {member.name}" in reason for reason in result["unreachable_nodes"].values())


@pytest.mark.long
def test_new_server_with_the_name_of_a_running_member_is_added_as_another_member() -> None:
    with etcds(3) as members:
        members[0].wait_for_changes()
        newcomer = members.newcomer()
        old = members[2]
        newcomer.name = old.name
        result = heal([*members[:2], newcomer])
        assert refusals(result) == {f"{old.name} ({old.id})": "unidentified", old.name: "awaiting_start"}
        newcomer.start_with(start_options(result))
        assert newcomer.id in hex_ids(old)


def test_dead_member_is_kept_while_discovery_lists_it_as_host_and_port() -> None:
    with etcds(3) as members:
        *others, dead = members
        dead.kill()
        result = heal(members, config={"nodes": [*(other.node for other in others), f"{dead.address}:2379"]})
        assert (result["pruned"], result["refused"], result["verdict"]) == ([], [], "not_whole")
