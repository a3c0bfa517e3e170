# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the benchmarks, and fails if one misses its goal.

Usage: python -m tests.benchmarks [--quick] [BENCHMARK...]

Each benchmark runs in its own process and stores its results in .build/benchmarks. ``python -m tests.benchmarks.page``
then updates the table in the docs.
"""

import argparse
import importlib
import os
import shutil
import subprocess
import sys

from tests.benchmarks.findings import RESULTS_DIRECTORY, ROWS, by_work, growth, text, write
from tests.harness.isolation import is_isolated, run_isolated
from tests.harness.paths import ROOT


def measure(row: str, quick: bool) -> bool:
    """Run one benchmark, print and store its results, and return True if it reached all goals."""
    found = []
    for finding in importlib.import_module(f"tests.benchmarks.rows.{row}").findings(quick):
        print(text(finding), flush=True)
        found.append(finding)
    for sizes in by_work(found).values():
        if len(sizes) > 1 and all(one.median(one.ours) for one in sizes):
            print(growth(sizes), flush=True)
    if not quick:
        write(RESULTS_DIRECTORY / f"{row}.json", found)
    return all(one.reached(rival) is not False for one in found for rival in (None, *one.rivals))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("rows", nargs="*", metavar="BENCHMARK", help=", ".join(ROWS))
    parser.add_argument("--quick", action="store_true", help="run once at a small size, as a smoke test")
    arguments = parser.parse_args()
    if unknown := set(arguments.rows) - set(ROWS):
        parser.error(f"unknown benchmark: {', '.join(sorted(unknown))}; choose from {', '.join(ROWS)}")
    if arguments.rows in (["pods"], ["pod_loop"], ["replicas"], ["state"]) and "TEST_KUBECONFIG" not in os.environ:
        command = [ROOT / "scripts" / "with-kubernetes", sys.executable, "-m", "tests.benchmarks", *sys.argv[1:]]
        return subprocess.run(command, check=False).returncode
    if arguments.rows == ["external"] and not shutil.which("mongod"):
        command = [ROOT / "scripts" / "with-conda", "mongodb=8.0", sys.executable, "-m", "tests.benchmarks"]
        return subprocess.run([*command, *sys.argv[1:]], check=False).returncode
    if arguments.rows in (["dns_loop"], ["partition"]) and not is_isolated():
        return run_isolated([sys.executable, "-m", "tests.benchmarks", *sys.argv[1:]]).returncode
    if len(arguments.rows) == 1:
        return 0 if measure(arguments.rows[0], arguments.quick) or arguments.quick else 1
    options = ["--quick"] if arguments.quick else []
    codes = [
        subprocess.run([sys.executable, "-m", "tests.benchmarks", *options, row], check=False).returncode
        for row in arguments.rows or ROWS
    ]
    return max(codes)


if __name__ == "__main__":
    sys.exit(main())
