# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""On which hosts the last task of a playbook runs, which shows all topologies and fails some."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Verdict
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.outcomes import outcomes


def report_hosts(
    topologies: Iterable[str], hostvars: Mapping[str, Mapping[str, Any]], allow: Collection[str] | None = None
) -> dict[str, Any]:
    """See DOCUMENTATION in report_hosts.yml."""
    worked_on, failing, reachable = [], [], []
    for name, result, failure in outcomes(topologies, hostvars):
        if result is None and failure is None:
            continue
        worked_on.append(name)
        if _fails(result or {}, failure, allow):
            failing.append(name)
        if not (result or {}).get("unreachable"):
            reachable.append(name)
    # Ansible takes no statistics from a task that fails. Those of a check have none.
    well = [name for name in reachable if name not in failing] if allow is None else []
    shown_by = (well or reachable)[:1]
    return {
        "topologies": worked_on,
        "shown_by": "".join(shown_by),
        "hosts": [*failing, *(name for name in shown_by if name not in failing)],
    }


def _fails(result: Mapping[str, Any], failure: Any, allow: Collection[str] | None) -> bool:
    # Only the result of a run that failed has a message.
    failed = failure is not None or "msg" in result
    if allow is None:
        return failed
    verdict = result.get("verdict")
    return verdict not in allow and (failed or verdict != Verdict.WHOLE)


class FilterModule:
    def filters(self) -> dict[str, object]:
        return {"report_hosts": report_hosts}
