# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks reading a replica set through the driver ``external`` against running its programs alone."""

import json
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.mongodb import PROGRAM, Mongod, initiate, may_stop, mongods

_ALONE = "the programs alone, side by side"


def _run_program(server: Mongod) -> None:
    node = {"name": server.name, "host": server.address, "port": None, "attributes": {}}
    request = json.dumps({"operation": "read", "node": node, "timeout": 10, "options": {}, "secrets": {}})
    assert "members" in json.loads(subprocess.check_output([sys.executable, PROGRAM], input=request.encode()))


def findings(quick: bool) -> Iterator[Finding]:
    with TemporaryDirectory() as home, mongods(Path(home), 3) as servers, ThreadPoolExecutor(3) as threads:
        initiate(servers, settings={})

        def read() -> None:
            assert len(may_stop(servers)) == 3

        ways = {"driver external": read, _ALONE: lambda: list(threads.map(_run_program, servers))}
        values = time_alternately(ways, 1 if quick else 11)
        yield Finding("Read MongoDB through the driver external", 3, values, goals={_ALONE: 1.2})
