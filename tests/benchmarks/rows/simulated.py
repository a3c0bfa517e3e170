# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks reading and planning a large cluster of simulated members, end to end."""

import asyncio
import subprocess
import sys
from collections.abc import Iterator
from functools import partial

from tests.benchmarks.findings import Finding, time_alternately
from tests.benchmarks.read_members import whole
from tests.harness.erlang.simulated import address, simulated


def _connect(port: int, count: int) -> None:
    """Open a TCP connection to each member, 64 at a time."""
    asyncio.run(_connected(port, count))


async def _connected(port: int, count: int) -> None:
    slots = asyncio.Semaphore(64)

    async def one(number: int) -> None:
        async with slots:
            _reader, writer = await asyncio.open_connection(address(number), port)
            writer.close()

    await asyncio.gather(*(one(number) for number in range(count)))


def _peak(port: int, count: int) -> float:
    """Return the peak memory in MB of a process that reads and plans the cluster once."""
    command = [sys.executable, "-m", "tests.benchmarks.read_members", str(port), str(count)]
    return int(subprocess.run(command, capture_output=True, text=True, check=True).stdout) / 1024


def findings(quick: bool) -> Iterator[Finding]:
    for count in [10] if quick else [10, 100, 1000]:
        with simulated() as port:
            rivals = {
                "membership_info": partial(whole, port, count),
                "TCP connect": partial(_connect, port, count),
            }
            seconds = time_alternately(rivals, 1 if quick else 21)
            goals = {"TCP connect": 4.5} if count == 1000 else {}
            yield Finding("Read and plan simulated members", count, seconds, goals=goals)
            peak = {"membership_info": [_peak(port, count) for _run in range(1 if quick else 3)]}
            yield Finding("Read and plan simulated members: peak memory", count, peak, unit="MB")
