# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter with which the role ``converge`` shows a result."""

from __future__ import annotations

from typing import Any

from ..plugin_utils._report.table import diagram_lines, summary_line
from ..plugin_utils._report.topology_result import parse_result


def result_text(result: Any, check_mode: bool = False) -> str | list[str]:
    """Return the summary of a run, or the diagram and the plan of an inspection. See result_text.yml."""
    parsed = parse_result("", result)
    if parsed.plan is None:
        return summary_line(parsed, check_mode)
    return [line.text for line in diagram_lines([parsed])][:-1]  # the last line is empty


class FilterModule:
    def filters(self) -> dict[str, object]:
        return {"result_text": result_text}
