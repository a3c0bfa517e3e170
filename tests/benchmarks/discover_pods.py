# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the ``kubernetes`` strategy with minimal imports, to measure its peak memory."""

import json
import sys
from collections.abc import Mapping
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.benchmarks import peak_memory


def discovered(auth: Mapping[str, Any], namespace: str, lookup: str) -> int:
    """Run one discovery, and return the number of nodes."""
    config = {"namespace": namespace, "lookup": lookup, "node_basename": "chat", **auth}
    discovery = discover(parse_source({"topology": "chat", "strategy": "kubernetes", "config": config}))
    assert discovery.status == "complete", discovery
    return len(discovery.nodes)


if __name__ == "__main__":
    discovered(*json.loads(sys.argv[1]))
    print(peak_memory())
