# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real Erlang nodes follow a zone through a real Unbound, whose TTL is much longer than a run."""

import time

import pytest

from tests.harness.ansible.inventories import write
from tests.harness.dns import nameserver as zones
from tests.harness.dns.cache import unbound
from tests.harness.erlang.beam import BASENAME, COOKIE, beams, is_whole, write_cookie
from tests.harness.loopback import free_port

pytestmark = pytest.mark.long
QUERY = "app.example.test"


@pytest.mark.parametrize("delay", [0, 3, "10m"])
def test_member_that_left_a_cached_zone_is_pruned_as_promised_or_by_the_printed_command(
    ansible, tmp_path, monkeypatch, delay
):
    monkeypatch.setattr(zones, "TTL", 120)
    with beams(4) as nodes, zones.nameserver() as zone:
        *staying, retired = nodes
        port = free_port(zone.address)
        topology = {
            "strategy": "dns",
            "config": {"query": QUERY, "node_basename": BASENAME, "nameservers": [f"{zone.address}:{port}"]},
            "driver_config": {"cookie_file": str(write_cookie(tmp_path, COOKIE)), "port": retired.port},
            "policy": {"absent_for": delay},
        }
        write(tmp_path, {"chat": topology}, "app.cluster.yml", discover=False)

        def converge(*arguments):
            """A new cache is as empty as one whose record has expired since the last run."""
            with unbound(zone.address, port, zone.port, tmp_path):
                run = ansible.playbook("selfheal.cluster.converge", "-i", str(tmp_path / "app.cluster.yml"), *arguments)
            return run.ok().of("chat", "selfheal.cluster.membership")

        zone.set_addresses(QUERY, [node.address for node in nodes])
        converge()
        time.sleep(2)  # two answers with the same TTL are independent if it could have counted down between them
        zone.set_addresses(QUERY, [node.address for node in staying])
        result = converge()
        assert is_whole(nodes)
        if delay == "10m":
            converge("-e", f"converge_remove={','.join(result['removable'])}")
        else:
            (delayed,) = (one for one in result["findings"] if one["code"] == "not_yet")
            for _run in range(delayed["facts"]["runs"]):
                time.sleep(2)
                converge()
        assert (is_whole(staying), set(retired.peers())) == (True, set())
