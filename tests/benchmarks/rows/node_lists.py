# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the share of a run with nothing to do that goes into comparing the node lists of a project's copies."""

import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from tempfile import TemporaryDirectory
from typing import Any
from unittest import mock

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._state import topology_state
from ansible_collections.selfheal.cluster.plugins.module_utils._state.copies.project_copies import ProjectCopies
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions import advance, lists

from tests.benchmarks.commands import static
from tests.benchmarks.findings import Finding
from tests.harness.erlang.beam import beams, join
from tests.harness.erlang.clusters import run_once

_RUN = "the whole run, without Ansible"
_METHODS = ("__init__", "describe_list", "find_restarted_timers", "find_removed", "describe_stale_schedule")
_TIMED = ((topology_state, "identify_copy"), *((ProjectCopies, name) for name in _METHODS))


def findings(quick: bool) -> Iterator[Finding]:
    spent: list[float] = []

    def timed(function: Callable[..., Any]) -> Callable[..., Any]:
        def call(*arguments: Any) -> Any:
            start = time.perf_counter()
            result = function(*arguments)
            spent.append(time.perf_counter() - start)
            return result

        return call

    with TemporaryDirectory() as memory, beams(5) as nodes, ExitStack() as patches:
        join(nodes)
        for owner, name in _TIMED:
            patches.enter_context(mock.patch.object(owner, name, timed(getattr(owner, name))))
        rules = [timed(rule) if rule is lists.record_list else rule for rule in advance._AFTER_DISCOVERY]
        patches.enter_context(mock.patch.object(advance, "_AFTER_DISCOVERY", rules))
        for count, work in (
            (1, "Compare node lists, one topology"),
            (2 if quick else 100, "Compare node lists, a fleet"),
        ):
            topologies = [parse_topology({"topology": f"chat{one}", **static(nodes)}) for one in range(count)]
            comparing, running = [], []
            for _run in range(2 if quick else 8):
                spent.clear()
                start = time.perf_counter()
                assert {run_once(one, memory=memory)["verdict"] for one in topologies} == {"whole"}
                running.append(time.perf_counter() - start)
                comparing.append(sum(spent))
            yield Finding(work, count, {"the comparison": comparing[1:], _RUN: running[1:]}, goals={_RUN: 0.03})
