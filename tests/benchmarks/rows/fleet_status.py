# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks how the CPU time of ``status`` scales with the number of topologies that have a member to prune."""

from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmarks import cpu_time_of_children
from tests.benchmarks.commands import Commands, static
from tests.benchmarks.findings import Finding
from tests.harness.erlang.beam import beams, join

_TENTH = "a tenth of the topologies"
_POLICY = {"scope": ["app@*"], "prune_live": True}


def findings(quick: bool) -> Iterator[Finding]:
    count = 10 if quick else 1000
    with TemporaryDirectory() as directory, beams(4) as nodes:
        join(nodes)
        commands = Commands(Path(directory))

        def seconds(size: int) -> float:
            topologies = {f"chat{number}": {**static(nodes[:3]), "policy": _POLICY} for number in range(size)}
            file = {"plugin": "selfheal.cluster.nodes", "discover": False, "topologies": topologies}
            arguments = ("-i", commands.write(f"of{size}.cluster.yml", file), "selfheal.cluster.status")
            before = cpu_time_of_children()
            printed = commands.run("ansible-playbook", *arguments, SELFHEAL_CLUSTER_MEMORY=f"{directory}/{size}")
            assert "claimed" not in printed, printed
            return cpu_time_of_children() - before

        pairs = [(seconds(count), seconds(count // 10)) for _run in range(1 if quick else 3)]
    ours, tenth = zip(*pairs, strict=True)
    yield Finding("Read a fleet with prunes: CPU time", count, {"all": ours, _TENTH: tenth}, goals={_TENTH: 11.7})
