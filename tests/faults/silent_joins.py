# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repeats a loop's join beside frozen Erlang members, and counts the trials that cost the other nodes a link.

Usage: python -m tests.faults.silent_joins FIRST_SEED COUNT JOBS

Each seed chooses how many members freeze, how many nodes join, and when the frozen members resume. The trials in which
no node joins show what Erlang does by itself.
"""

import random
import sys
import threading
import time
from collections import Counter
from concurrent.futures import ProcessPoolExecutor

from ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop import run_loop
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.timing import LoopTiming
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError

from tests.harness.erlang.beam import beams, is_whole, join
from tests.harness.erlang.clusters import lost_links, topology

_TICK_TIME = 16
_RETURNS = {"never": None, "at the join": (3.5, 5.5), "after the join": (6, 11), "during the timeout": (14, 20)}
"""The seconds after the freeze. The join follows the driver's timeout of 3 s and the members' ping of 1 s."""


def run_trial(seed):
    """Return the kind of trial, and what went wrong in it."""
    rng = random.Random(seed)  # noqa: S311
    when, silent_count = rng.choice(list(_RETURNS)), rng.choice((1, 1, 2, 3))
    new_count = rng.choice((0, 1, 2) if when == "during the timeout" else (1, 1, 2))
    with beams(3 + silent_count + new_count, arguments=("-kernel", "net_ticktime", str(_TICK_TIME))) as started:
        nodes = rng.sample(started, len(started))  # global treats the greatest name specially
        silent, answering = nodes[:silent_count], nodes[silent_count:]
        join([*silent, *answering[:3]])
        for node in silent:
            node.freeze()
            if _RETURNS[when]:
                threading.Timer(rng.uniform(*_RETURNS[when]), node.thaw).start()
        wanted = topology([node.name for node in nodes], nodes[0].port, driver_config={"timeout": 3})
        try:
            result = run_loop(wanted, 5, False, LoopTiming(duration=30, interval=60), lambda _event: None).values
        except RoundError as error:
            result = {**error.result, "failed": True}
        running, deadline = nodes if _RETURNS[when] else answering, time.monotonic() + 20
        while not (is_healed := is_whole(running)) and time.monotonic() < deadline:
            time.sleep(1)
        rejoined = "persistent_term:get(selfheal_cluster_rejoined, no) =/= no"
        faults = {
            "lost link": lost_links(answering, but=silent),
            "rejoin": any(node.eval(rejoined) == "true" for node in answering),
            "failed run": result.get("failed"),
            "not healed": not is_healed,
        }
    return f"return {when}{'' if new_count else ', no join'}", [name for name, found in faults.items() if found]


def main(first, count, jobs):
    totals, seeds = {}, range(first, first + count)
    with ProcessPoolExecutor(jobs) as pool:
        for seed, (kind, faults) in zip(seeds, pool.map(run_trial, seeds), strict=True):
            totals.setdefault(kind, Counter()).update(["trials", *faults])
            print(f"seed {seed}, {kind}: {', '.join(faults) or 'no harm'}", flush=True)
    for kind, counts in sorted(totals.items()):
        print(f"{kind}: {dict(counts)}")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
