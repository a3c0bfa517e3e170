# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The results of a test of paths, for simulated drivers."""

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.probe import Attempt, describe_attempt
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import BrokenPath


def blocked_path(source: str, target: str, port: int = 4369, both_ways: bool = False) -> BrokenPath:
    """Return a path on which a firewall drops the packets from ``source`` to ``target``."""
    attempt = Attempt(Code.CONNECT_TIMEOUT, "links.blocked", True, facts=frozendict(ports=(str(port),)))
    directions = [(source, target), (target, source)][: 1 + both_ways]
    return BrokenPath(source, target, tuple(describe_attempt(*ends, attempt) for ends in directions))
