# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the longest gap between writes in a rolling restart of Patroni with that of a switchover alone."""

import subprocess
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmarks.findings import Finding
from tests.harness.patroni import Patroni, patroni_cluster, wait_until_healthy, writes
from tests.harness.shipped_programs import Shipped

_OURS, _BASELINE = "the playbook rolling", "patronictl switchover"


def _roll(members: Sequence[Patroni]) -> None:
    run, order = Shipped("patroni", members).roll(members[0].directory.parent, Patroni.restart)
    run.ok()
    assert sorted(order) == sorted(one.name for one in members)


def _switch_over(members: Sequence[Patroni]) -> None:
    leader, candidate = members[:2]
    command = [Path(sys.executable).with_name("patronictl"), "-c", leader.config_file, "switchover", "--force"]
    subprocess.run([*command, "--leader", leader.name, "--candidate", candidate.name], check=True, capture_output=True)


def findings(quick: bool) -> Iterator[Finding]:
    gaps: dict[str, list[float]] = {_OURS: [], _BASELINE: []}
    with TemporaryDirectory() as home, patroni_cluster(Path(home), 3, settings={}) as members:
        for _pair in range(1 if quick else 5):
            for name, work in ((_OURS, _roll), (_BASELINE, _switch_over)):
                leader_first = wait_until_healthy(members)
                with writes(members, pause=0.01) as writer:
                    work(leader_first)
                assert not leader_first[0].leads()
                gaps[name].append(writer.longest_gap)
    yield Finding("Restart Patroni: longest gap between writes", 3, gaps, goals={_BASELINE: 1.2})
