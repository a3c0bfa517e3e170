# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A source that lists a huge name, or too many nodes, is refused quickly and with a short message."""

import json
import sys
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.exec.output import build_output_parser
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.protocol import (
    BadReplyError,
    check_reply,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import (
    DiscoveryError,
    OptionError,
    UnreachableError,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.inventory.strategy import (
    discovery_from_hosts,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.rancher import parse_service
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.harness.clock import within
from tests.harness.kubernetes import objects
from tests.harness.kubernetes.double import kube_api
from tests.harness.kubernetes.watching import run_discovery

pytestmark = pytest.mark.long
HUGE = 30_000_000


def read(strategy: str, **config: Any) -> Discovery:
    return discover(parse_source({"strategy": strategy, "config": config}))


def printing(expression: str, **config: Any) -> Discovery:
    return read("command", argv=[sys.executable, "-c", f"import json; print({expression})"], **config)


def assert_refused(found: Discovery, status: str, limit: str) -> None:
    assert (found.status, len(str(found)) < 2000, limit in found.reasons[0]) == (status, True, True), str(found)[:2000]


def test_command_may_list_ten_thousand_nodes_but_nothing_beyond_the_limits() -> None:
    found = printing("json.dumps([f'app@h{n}.test' for n in range(10_000)] + ['a@' + 'b' * 253])")
    assert (found.status, len(found.nodes)) == ("complete", 10_001)
    with within(5):
        assert_refused(printing(f"'a' * {HUGE}"), "failed", "more than 4 MB")
        assert_refused(printing("json.dumps(['app@a', 'app@' + 'a.' * 1_900_000])"), "partial", "limit is 255")
        assert_refused(printing("json.dumps([1] * 1_000_000)"), "failed", "more than 100,000 nodes")
        assert_refused(printing("'a' + chr(10) + (chr(10) + 'a') * 1_000_000", format="lines"), "failed", "100,000")


@pytest.mark.parametrize("key", ["name", "address", "peer_address", "state", "port"])
def test_static_entry_with_a_huge_field_is_refused(key: str) -> None:
    with within(2), pytest.raises(OptionError, match="limit is 255") as caught:
        read("static", nodes=[{"name": "app@a", key: "1" * HUGE}])
    assert len(str(caught.value)) < 500


def test_inventory_host_with_a_huge_name_or_address_is_skipped(tmp_path: Path) -> None:
    config = parse_source({"strategy": "inventory", "config": {"sources": [str(tmp_path)]}}).config
    with within(3):
        for name, variables in (("a." * HUGE, {}), ("web2", {"ansible_host": "a." * HUGE})):
            assert_refused(discovery_from_hosts({"10.0.0.1": {}, name: variables}, config, []), "partial", "limit is")


@pytest.mark.parametrize("path", ["metadata.name", "spec.hostname", "status.podIP", "metadata.labels.app"])
def test_pod_with_a_huge_name_is_skipped(path: str) -> None:
    pods = [objects.pod(f"p{n}", f"10.1.0.{n}", namespace="prod", labels={"app": "chat"}) for n in (1, 2)]
    *parents, key = path.split(".")
    part = pods[1]
    for parent in parents:
        part = part[parent]
    part[key] = "a" * HUGE
    with kube_api() as api:
        api.answer(json.dumps({"kind": "PodList", "metadata": {}, "items": pods}).encode())
        with within(5):
            found = run_discovery(api, lookup="pods", node_basename=None, node_basename_label="app")
    assert_refused(found, "partial", "prod/")
    assert found.names == {"chat@10.1.0.1"}


def test_container_with_a_huge_name_is_refused() -> None:
    with pytest.raises(DiscoveryError, match="malformed containers"):
        parse_service("app", {"containers": [{"name": "a" * HUGE, "state": "running", "ips": ["10.0.0.1"]}]})


def test_programs_of_drivers_have_the_same_limits() -> None:
    parse = build_output_parser({"format": "lines", **dict.fromkeys(("path", "down_path", "unsettled_path"))})
    assert len(parse("".join(f"n{n}\n" for n in range(10_000)).encode()).names) == 10_000
    with within(3):
        for output, problem in ((b"a" * 4_000_000, "not a valid node name"), (b"a\n" * 100_001, "100,000 nodes")):
            with pytest.raises(UnreachableError, match=problem):
                parse(output)
        members = [{"id": "a", "address": "a" * 4_000_000, "voter": True}]
        reply = {"protocol": 1, "cluster": "c", "id": "a", "leader": "a", "confirmed": True, "members": members}
        with pytest.raises(BadReplyError, match="address"):
            check_reply("read", reply)
