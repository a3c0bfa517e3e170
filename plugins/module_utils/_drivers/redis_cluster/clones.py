# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the servers that share a node id, because they have started from copies of one nodes.conf. No I/O.

A server that is listed twice also reports one id twice, but with the same ``run_id``.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace

from ..._model.findings import Code, Finding
from .replies import NodeReport


def choose_report_for_each_id(reports: Iterable[NodeReport]) -> dict[str, NodeReport]:
    """Return, by id, the first report with that id. A server that has peers, or else data, is preferred."""
    chosen: dict[str, NodeReport] = {}
    for report in sorted(reports, key=lambda one: (one.blank, len(one.lines) == 1)):
        chosen.setdefault(report.id, report)
    return chosen


def find_clones(reports: Mapping[str, NodeReport]) -> dict[str, NodeReport]:
    """Return the servers that have the id of another server, by name, each marked as a clone that may not join."""
    chosen, found = choose_report_for_each_id(reports.values()), {}
    for name, report in reports.items():
        first = chosen[report.id]
        if report.info.get("run_id") == first.info.get("run_id"):
            continue
        other = next(key for key, one in reports.items() if one is first)
        remedy = (
            f"This server is empty, so give it an id of its own: {report.cli.command('CLUSTER', 'RESET', 'HARD')}"
            if report.blank
            else f"The run cannot tell which of the two is the copy, and clients may have written to both. Save both "
            f"with {report.cli.save_command} and {first.cli.save_command}. Then stop the copy, move its nodes.conf and "
            "its data files away, and start it again. It starts empty, so restore from its saved file any keys that "
            "the cluster lacks"
        )
        cause = f"the node and {other} are different servers with the same node id, as after cloning a nodes.conf"
        cause += "" if report.blank else f" (the node has {report.keys:,} keys, and {other} has {first.keys:,})"
        found[name] = replace(report, blank=False, clone=Finding(cause, Code.WRONG_IDENTITY, remedy))
    return found
