# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks a playbook with one ``membership`` task on a healthy cluster against a playbook with one ``ping``."""

from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tests.benchmarks import wait_until_idle
from tests.benchmarks.commands import Commands, static
from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.ansible.command import AS_MODULE
from tests.harness.erlang.beam import beams, join

_WORK = "Converge a healthy cluster"
_AS_A_MODULE = f"{_WORK}, as a module"
"""The variant that runs as a separate module process, as with ``become`` or on another host."""
_KEYWORDS: dict[str, Mapping[str, Any]] = {_WORK: {}, _AS_A_MODULE: AS_MODULE}
_GOALS = {(_AS_A_MODULE, 20): None, (_WORK, 200): 1.45}
_PAIRS_FOR_A_GOAL = 41
"""Single runs differ by more than the goals allow, so the median needs many pairs."""


def findings(quick: bool) -> Iterator[Finding]:
    for (work, count), goal in ({(_WORK, 5): None, (_AS_A_MODULE, 5): None} if quick else _GOALS).items():
        with TemporaryDirectory() as directory, beams(count) as nodes:
            join(nodes, 240)
            if not quick:
                wait_until_idle()
            commands = Commands(Path(directory))
            task = {
                "selfheal.cluster.membership": {"topology": "chat", **static(nodes)},
                "failed_when": "result is changed or not result.converged",
            }
            ping = {"ansible.builtin.ping": {}, "failed_when": "result is changed or not result.ping"}
            shared_keywords = {"register": "result", **_KEYWORDS[work]}
            inventory = commands.inventory("one")
            plays = {
                "membership": commands.playbook("ours", {**task, **shared_keywords}),
                "ping": commands.playbook("ping", {**ping, **shared_keywords}),
            }
            rivals = {
                name: partial(commands.run, "ansible-playbook", "-i", inventory, play) for name, play in plays.items()
            }
            pairs = _PAIRS_FOR_A_GOAL if goal else 9
            seconds = time_alternately(rivals, 1 if quick else pairs)
            yield Finding(work, count, seconds, goals={"ping": goal} if goal else {})
