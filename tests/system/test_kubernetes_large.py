# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a long list of large pods takes of memory."""

from __future__ import annotations

import json
import tracemalloc
from collections.abc import Callable

from tests.benchmarks.api import NAMESPACE, api, pods
from tests.benchmarks.discover_pods import discovered
from tests.benchmarks.raw_get import PAGE
from tests.harness.kubernetes.asking import ask
from tests.harness.kubernetes.double import any_kube_api


def _peak(work: Callable[[], object]) -> int:
    tracemalloc.start()
    try:
        work()
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


def test_a_list_takes_less_than_one_of_its_pages_would() -> None:
    page = json.dumps(pods(PAGE)).encode()
    with api(3 * PAGE) as server:
        assert discovered(server.auth, NAMESPACE, "pods") == 3 * PAGE
        assert _peak(lambda: discovered(server.auth, NAMESPACE, "pods")) < _peak(lambda: json.loads(page))


def test_a_label_is_not_left_out_for_its_name() -> None:
    with any_kube_api() as cluster:
        cluster.add_pod("chat-0", "10.1.0.1", labels={"volumes": "chat"})
        found = ask(**cluster.auth, namespace=cluster.namespace, node_basename=None, node_basename_label="volumes")
    assert found.names == {"chat@10.1.0.1"}
