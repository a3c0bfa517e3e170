# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A test of the permissions that the API server grants to a deployed schedule's service account."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.harness.ansible.command import Ansible
from tests.harness.kubernetes.deployed import any_control, as_account
from tests.harness.kubernetes.watching import watching
from tests.harness.schedule.kubernetes import NAME, NAMESPACE, Schedule, connection

LOOKUPS = ("endpoint_slices", "endpoints", "pods")


@pytest.mark.extended
def test_service_account_has_only_the_permissions_that_its_topologies_need(ansible: Ansible) -> None:
    with any_control(NAMESPACE, "prod", "other") as (api, control):

        def topology(lookup: str, namespace: str = "prod", **config: Any) -> dict[str, Any]:
            config = {"namespace": control.real(namespace), "node_basename": "chat", "lookup": lookup, **config}
            return {"strategy": "kubernetes", "config": config}

        schedule = Schedule(ansible, loop=True, kubernetes_namespace=control.real(NAMESPACE), **connection(api))
        schedule.topologies({lookup: topology(lookup) for lookup in LOOKUPS})
        schedule.run().ok()
        prod = control.real("prod")
        api.add_pod("chat-0", "10.1.0.1", namespace=prod)
        api.add_service("chat", namespace=prod)
        api.add_endpoints("chat", [api.address("10.1.0.1", "chat-0", namespace=prod)], namespace=prod)
        api.add_slice("chat-1", [api.endpoint("10.1.0.1", "chat-0", namespace=prod)], service="chat", namespace=prod)

        own = as_account(api, control, NAMESPACE, NAME, "prod")
        for lookup in LOOKUPS:
            found = discover(parse_source({"topology": "t", **topology(lookup, service_name="chat", **own)}))
            assert (found.status, found.names) == ("complete", {"chat@10.1.0.1"}), found
            with watching(topology(lookup, **own)) as heard:
                heard.await_change()
                assert heard.lines == []
            elsewhere = discover(parse_source({"topology": "t", **topology(lookup, "other", **own)}))
            assert elsewhere.status == "failed"
            assert "must allow the verb 'list'" in " ".join(elsewhere.reasons), elsewhere
