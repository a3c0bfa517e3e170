# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real etcd member does not stop during a backup, or if its peers would not find it again."""

from contextlib import closing
from http.client import HTTPConnection

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest

from tests.harness.etcd import etcds, peer_urls, start_at_unregistered_peer_url
from tests.harness.etcd_runs import may_stop
from tests.harness.rolling import maintain_once
from tests.harness.waiting import wait_until

from .test_etcd_settings import MIB, put, reasons

pytestmark = pytest.mark.long


def test_member_stops_only_after_its_backup():
    with etcds(3) as members:
        source = members[0]
        for _ in range(30):  # more than the buffers of the connections hold
            put(source, MIB)
        free = {one.name: [] for one in members}
        with closing(HTTPConnection(source.endpoint)) as backup:
            backup.request("POST", "/v3/maintenance/snapshot", "{}")
            reply = backup.getresponse()
            assert reasons(members) == {**free, source.name: ["changing"]}
            reply.read()
        wait_until(lambda: reasons(members) == free, 10, "the end of the backup")


def as_pods(members, **attributes):
    return {"nodes": [{**one.node, "attributes": {"pod_name": one.name, **attributes}} for one in members]}


def test_members_that_are_stored_under_their_pods_addresses_stop_only_if_their_peer_urls_are_updated(tmp_path):
    def maintain(member, is_present, wait, **config):
        params = {"topology": "kv", "strategy": "static", "config": as_pods(members), "driver": "etcd"}
        topology = parse_topology({**params, "driver_config": config})
        return maintain_once(topology, tmp_path / "state", MaintenanceRequest(member.name, is_present, wait))

    with etcds(3) as members:
        assert all(one["ok"] for one in may_stop(members, config=as_pods(members, host_network=True)).values())
        refused = maintain(members[0], True, 60)
        assert (refused["changed"], "set driver_config.update_peer_urls: true" in refused["msg"]) == (False, True)
        for member in members:
            assert not maintain(member, True, 60, update_peer_urls=True).get("failed")
            member.kill()
            member.move()
            start_at_unregistered_peer_url(member, members)
            if member is members[0]:
                assert "etcdctl member update" in maintain(member, False, 0)["msg"]
                assert reasons(members)[members[1].name] == ["no_quorum"]
            assert not maintain(member, False, 60, update_peer_urls=True).get("failed")
        assert peer_urls(members[0]) == {one.peer_url for one in members}
