# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the benchmark results into the tables of the performance guide.

python -m tests.benchmarks.page
"""

import csv
import io
from collections.abc import Sequence

from tests.benchmarks.findings import (
    RESULTS_DIRECTORY,
    Finding,
    by_work,
    format_ratio,
    format_value,
    read,
)
from tests.harness.paths import ROOT

GUIDE = ROOT / "docs" / "docsite" / "rst" / "performance.rst"
_BEGIN, _END = ".. Written by make bench: begin", ".. Written by make bench: end"
_COLUMNS = ("Operation", "Size", "Result", "Baseline", "Ratio", "Benchmark")
_WIDTHS = (30, 7, 9, 26, 12, 11)
_QUESTIONS: dict[str, dict[str, str | None]] = {
    "How soon does a loop react?": {
        "Mesh a new node from DNS": "as dns_cluster does",
        "Mesh a new node from DNS: p95": "as dns_cluster does",
        "Mesh a new node behind a DNS cache, TTL 30 s": None,
        "Poll a DNS fleet: mesh a new node": None,
        "A loop's pod: first link of a new pod": None,
        "Mesh a new node from DNS, ten dead addresses": "as dns_cluster does",
        "Link a new node, member just fallen silent": None,
        "Mesh again after a partition: p95": None,
        "Mesh a new node after one of two loops was killed": None,
        "Mesh a new node after one of two loops was killed: longest": None,
        "From a crash to a loop's hook": "ping",
        "From the end of a deploy to HAProxy's list": None,
    },
    "How much memory and CPU does a loop need?": {
        "A loop's pod: memory of all processes": None,
        "A loop's pod: peak memory with hooks": None,
        "A loop's pod: CPU": None,
        "Poll a DNS fleet: memory": None,
        "Poll a DNS fleet: idle CPU": None,
    },
    "How long does a change take, and what do clients notice?": {
        "Connect isolated nodes, default": "lists:foreach on one node",
        "Prune one live member": None,
        "Replace a dead member of etcd": "etcdctl: remove, add, start, promote",
        "Restart etcd: longest gap between writes": "serial: 1 and wait_for",
        "Roll through a cluster: CPU time": "debug with serial: 1",
        "Restart Patroni: longest gap between writes": "patronictl switchover",
        "Drain 5,461 slots of Redis": "redis-cli --cluster rebalance",
        "Drain 5,461 slots of Redis: a client's p99 latency": "redis-cli --cluster rebalance",
    },
    "What does a run on a healthy cluster cost?": {
        "The module membership: CPU time": "debug",
        "The role converge: CPU time": "debug",
        "The playbook converge: CPU time": "debug",
        "The playbook status: CPU time": "debug",
        "The playbook check: CPU time": "debug",
        "The module in a play of many hosts: CPU time": "as many debug tasks",
        "The role in a play of many hosts: CPU time": "as many debug tasks",
        "Converge a healthy cluster": "ping",
    },
    "How many clusters can one run manage?": {
        "Converge with the role: CPU time": "one debug task per topology",
        "Converge a fleet": "one debug task per topology",
        "Converge a large fleet": "a tenth of the topologies",
        "Converge a large fleet: CPU time of the first run": "a tenth of the topologies",
        "Converge a large fleet: peak memory": "a tenth of the topologies",
        "Converge a fleet, state in Kubernetes": "a state directory",
    },
    "How long does it take to read a source or a cluster?": {
        "Discover pods through Ansible": "kubernetes.core.k8s_info",
        "Discover pods through Ansible: peak memory": "kubernetes.core.k8s_info",
        "Discover SRV records": "dig +tcp",
        "Discover with nodes_info, dns: CPU time": "debug",
        "Inventory": "the same hosts in static YAML",
        "Poll an inventory": "ansible-inventory --list",
        "Read the views through Ansible": "one erl_call task per member",
        "Read etcd's members": "as many bare requests, side by side",
        "Read MongoDB through the driver external": "the programs alone, side by side",
        "Read the nodes of a Redis Cluster": "as many bare commands, side by side",
    },
}
"""The heading of each table, and its operations with their baselines. A row shows the largest size."""


def tables(works: dict[str, list[Finding]], benchmark_of: dict[str, str], old: str) -> str:
    """Return a section for each question. An operation without new results keeps its row from the old text."""
    kept = {row[0]: row for row in csv.reader(map(str.strip, old.splitlines())) if row}
    sections = []
    for question, baselines in _QUESTIONS.items():
        rows = [
            (*_row(works[work], rival), benchmark_of[work]) if work in works else kept[work]
            for work, rival in baselines.items()
            if work in works or work in kept
        ]
        sections.append(f"{question}\n{'-' * len(question)}\n\n{_table(rows)}")
    return "\n\n".join(sections)


def _table(rows: Sequence[Sequence[str]]) -> str:
    written = io.StringIO()
    csv.writer(written, lineterminator="\n").writerows(rows)
    options = (f"   :header: {', '.join(_COLUMNS)}", f"   :widths: {', '.join(map(str, _WIDTHS))}")
    return "\n".join([".. csv-table::", *options, "", *(f"   {line}" for line in written.getvalue().splitlines())])


def _row(findings: Sequence[Finding], rival: str | None) -> tuple[str, ...]:
    """Return a row's cells. They omit the baseline's median, because the paired ratio is not a quotient of medians."""
    found = findings[-1]
    baseline = (rival, format_ratio(found.ratio(rival), found.unit)) if rival else ("", "")
    return (
        found.work,
        f"{found.size:,}",
        format_value(found.median(found.ours), found.unit),
        *baseline,
    )


def main() -> None:
    results = {file.stem: read(file) for file in sorted(RESULTS_DIRECTORY.glob("*.json"))}
    benchmark_of = {finding.work: name for name, findings in results.items() for finding in findings}
    works = by_work(finding for findings in results.values() for finding in findings)
    written = GUIDE.read_text()
    before, _begin, rest = written.partition(_BEGIN)
    old, _end, after = rest.partition(_END)
    parts = (_BEGIN, tables(works, benchmark_of, old), _END)
    GUIDE.write_text(before + "\n\n".join(parts) + after)


if __name__ == "__main__":
    main()
