# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and plans a cluster of simulated members with minimal imports, to measure peak memory."""

import sys

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect_cluster

from tests.benchmarks import peak_memory
from tests.harness.erlang.beam import COOKIE
from tests.harness.erlang.simulated import address


def whole(port: int, count: int) -> None:
    """Inspect ``count`` simulated members on ``port``, and assert that the cluster is whole."""
    topology = {
        "topology": "chat",
        "strategy": "static",
        "config": {"nodes": [f"app@{address(number)}" for number in range(count)]},
        "driver_config": {"cookie": COOKIE, "port": port},
    }
    result = inspect_cluster(parse_topology(topology)).values
    assert result["verdict"] == "whole", result
    assert len(result["islands"][0]) == count


if __name__ == "__main__":
    whole(*map(int, sys.argv[1:]))
    print(peak_memory())
