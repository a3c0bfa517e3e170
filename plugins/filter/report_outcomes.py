# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the role ``report`` shows unless it is told."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.outcomes import outcomes


def report_outcomes(hosts: Iterable[str], hostvars: Mapping[str, Mapping[str, Any]]) -> dict[str, dict[str, Any]]:
    """See DOCUMENTATION in report_outcomes.yml."""
    found = list(outcomes(hosts, hostvars))
    return {
        "results": {one.host: one.result or {} for one in found},
        "failures": {one.host: one.failure or "" for one in found},
    }


class FilterModule:
    def filters(self) -> dict[str, object]:
        return {"report_outcomes": report_outcomes}
