# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints a report when Ansible exits, because no task runs after an unreachable host, a syntax error or Ctrl-C."""

import json
from collections.abc import Sequence
from pathlib import Path

from ansible import constants as C

lazy from .._report.table import TableLine  # a task that only calls a module needs no report
lazy from .._report.terminal import print_lines


def set_exit_report(topology: str, lines: Sequence[str]) -> None:
    """Store the lines that Ansible's main process prints when it exits, in place of the topology's earlier lines."""
    draft = Path(C.DEFAULT_LOCAL_TMP, "exit-report-draft")
    draft.write_text(json.dumps(lines))
    draft.replace(draft.with_name(f"{topology.encode().hex()[:200]}.exit-report"))


def print_exit_reports() -> None:
    for path in sorted(Path(C.DEFAULT_LOCAL_TMP).glob("*.exit-report")):
        lines = json.loads(path.read_text())
        path.unlink()
        if lines:
            print_lines([TableLine(line) for line in lines])
