# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real etcd member whose pod waits for a machine keeps its place, so that it can return with its volume."""

import pytest

from tests.harness.etcd import etcds
from tests.harness.etcd_runs import AT_ONCE, heal, refusals
from tests.harness.kubernetes.double import kube_api
from tests.harness.loopback import loopback_addresses
from tests.harness.simulation.runs import Clock
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long
LABELS = {"app": "kv"}


@pytest.mark.parametrize(("lookup", "ending"), [("pods", "deleted"), ("endpoint_slices", "named")])
def test_member_stays_while_its_pod_is_pending(lookup, ending):
    with kube_api() as api, etcds(3) as members:
        *others, last = members
        config = {**api.auth, "namespace": api.namespace, "service_name": "kv", "lookup": lookup}

        def run(**options):
            return heal(members, strategy="kubernetes", config=config, policy=AT_ONCE, **options)

        def publish(listed):
            api.set_slice("kv-1", [api.endpoint(one.address, one.name) for one in listed])

        def reschedule(address):
            api.remove_pod(last.name)
            api.add_pod(last.name, address, labels=LABELS, phase="Running" if address else "Pending")
            publish(members if address else others)

        api.add_service("kv", selector=LABELS)
        api.add_slice("kv-1", service="kv")
        api.add_pod("never-scheduled", labels=LABELS, phase="Pending")
        for one in members:
            api.add_pod(one.name, one.address, labels=LABELS)
        publish(members)
        assert run()["verdict"] == "whole"

        last.kill()
        reschedule(None)
        wait_until(lambda: run()["removable"], 60, "the command that removes the member")
        assert list(refusals(run()).values()) == ["still_running"]
        last.start()
        reschedule(last.address)
        wait_until(lambda: run()["verdict"] == "whole", 60, "the member's return")

        last.kill()
        reschedule(None)
        wait_until(lambda: run()["removable"], 60, "the command that removes the member")
        if ending == "deleted":
            api.remove_pod(last.name)
        named = {"remove": [f"{api.namespace}/{last.name}"]} if ending == "named" else {}
        assert len(run(**named)["pruned"]) == 1


@pytest.mark.parametrize("lookup", ["pods", "endpoint_slices"])
def test_pod_that_gets_a_new_address_after_a_long_wait_has_the_whole_delay_to_start(lookup):
    with kube_api() as api, etcds(3) as members:
        last, clock, (address,) = members[2], Clock(), loopback_addresses(1)
        config = {**api.auth, "namespace": api.namespace, "service_name": "kv", "lookup": lookup}
        endpoints = [api.endpoint(one.address, one.name) for one in members]

        def run(seconds):
            clock.advance(seconds)
            policy = {"confirmation_interval": 0.1}
            return heal(members, strategy="kubernetes", config=config, policy=policy, clock=clock)

        def reschedule(address):
            api.remove_pod(last.name)
            api.add_pod(last.name, address, labels=LABELS, phase="Pending", ready=False)

        api.add_service("kv", selector=LABELS)
        api.add_slice("kv-1", endpoints, service="kv")
        for one in members:
            api.add_pod(one.name, one.address, labels=LABELS)
        assert run(0)["verdict"] == "whole"
        last.kill()
        reschedule(None)
        api.set_slice("kv-1", endpoints[:2])
        wait_until(lambda: run(0)["removable"], 60, "the command that removes the member")
        assert not any(run(200)["pruned"] for _run in range(4))
        reschedule(address)
        assert not run(5)["pruned"], "the slice is late"
        api.set_slice("kv-1", [*endpoints[:2], api.endpoint(address, last.name, ready=False)])
        assert not any(run(seconds)["pruned"] for seconds in (5, 190, 190, 190))
        assert run(200)["pruned"]
