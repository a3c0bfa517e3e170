# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks pruning one live member, and counts the links that the other members lose."""

import time
from collections.abc import Iterator

from tests.benchmarks.findings import Finding
from tests.harness.erlang.beam import beams, join, wait_whole
from tests.harness.erlang.clusters import clear_link_events, heal, lost_links

_OURS = "membership"


def findings(quick: bool) -> Iterator[Finding]:
    for count in [5] if quick else [10, 20, 50]:
        seconds, downs = [], []
        with beams(count) as nodes:
            join(nodes, 240)
            *staying, leaving = nodes
            for _run in range(1 if quick else 10):
                clear_link_events(nodes)
                start = time.perf_counter()
                result = heal(staying, policy={"prune_live": True})
                seconds.append(time.perf_counter() - start)
                assert [one["node"] for one in result["pruned"]] == [leaving.name], result
                wait_whole(staying)
                downs.append(float(sum(map(len, lost_links(staying, but=[leaving]).values()))))
                leaving.connect(staying[0])
                wait_whole(nodes)
        yield Finding("Prune one live member", count, {_OURS: seconds})
        yield Finding(
            "Prune one live member: links lost by other members", count, {_OURS: downs}, unit="links", at_most=0
        )
