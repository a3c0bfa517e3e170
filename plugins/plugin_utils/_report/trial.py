# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Passes the outcome of a schedule's trial run to the role ``schedule``, as one line of JSON in the run's output.

AWX alters a job's output, so a trial there publishes the outcome as an artifact instead.
"""

import json
import os
import pwd
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from ...module_utils._io.run_context import read_run_context
from ...module_utils._model.findings import SCHEDULE_CODES, Code
from ...module_utils._model.reasons import Reason, Verdict
from ...module_utils._state.identity.schedules import HOMES
from ...module_utils._state.places.known_schedules import TRIAL_KEY
from .topology_result import TopologyResult
from .words import topology_status

TRIAL_VARIABLE = "__schedule_trial"
"""The extra variable that makes the playbook ``status`` a trial."""
TRIAL_ARTIFACT = "selfheal_cluster_trial"
_PREFIX = "selfheal.cluster trial: "
_SSH_FAILURE = re.compile(r"connect to the host via ssh: (?!ssh: connect to host)")
"""Ansible's error for an SSH login that fails although the host may be up."""
_UNREAD = (Verdict.DISCOVERY_FAILED, Verdict.NO_NODE_ANSWERS)
_NO_STATE = (Code.STATE_UNUSABLE, Code.STATE_UNAVAILABLE)


class TrialOutcome(NamedTuple):
    """``mistakes`` and ``warnings`` hold a message for each topology that has one.

    ``unknown_user``: the ID of the run's user, if the passwd database lacks it.
    ``unpaused``: the topologies for which the schedule knows of no pause.
    ``stateless``: in AWX, the topologies whose state ends with the job.
    ``clusters``: what the trial has found out for the schedule's record.
    """

    table: list[str]
    topologies: list[str]
    mistakes: dict[str, str]
    warnings: dict[str, str]
    unknown_user: int | None
    unpaused: list[str]
    stateless: list[str]
    clusters: Mapping[str, Mapping[str, Any]]

    def describe_warnings(self) -> list[str]:
        return [
            f"topology {name!r}: {text} in the trial run. Scheduled runs cannot heal it until that is resolved"
            for name, text in self.warnings.items()
        ]


def is_ssh_failure(mistake: str) -> bool:
    return bool(_SSH_FAILURE.search(mistake))


def wants_artifact(variables: Mapping[str, Any]) -> bool:
    """Return True in a trial that publishes its outcome as an artifact.

    Its topologies do not fail their hosts, because Ansible takes no artifacts from a failed task.
    """
    return "artifact" in variables.get(TRIAL_VARIABLE, ())


def explain_stateless_refusals(results: Sequence[TopologyResult]) -> None:
    """Replace the advice to configure a state directory, because only the trial runs without one.

    The failures of the schedule that is being replaced are left out too.
    """
    detail = "the trial stores no state, so only the scheduled runs can decide on this removal"
    for one in results:
        one.findings = [found for found in one.findings if found.code not in (*SCHEDULE_CODES, Reason.NO_MEMORY)]
        one.refused = [row._replace(detail=detail) if row.reason == Reason.NO_MEMORY else row for row in one.refused]


def find_outcome(results: Sequence[TopologyResult], table: Sequence[str], reports: Sequence[Path] = ()) -> TrialOutcome:
    """Return the outcome. A failure before the verdict, or state that cannot be read, shows a mistake in the set-up.

    :param reports: the page and the metrics file that the scheduled runs will write.
    """
    unwritable = {
        one.topology: f"the job cannot write {path}. Create its directory, and let the schedule's user write there. "
        "With systemd, add it to ReadWritePaths in schedule_systemd_settings too"
        for path in filter(_is_unwritable, reports)
        for one in results[:1]
    }
    without_state = {one.topology: found.reason for one in results for found in one.findings if found.code in _NO_STATE}
    return TrialOutcome(
        list(table),
        [one.topology for one in results],
        unwritable
        | {name: f"the job cannot use its state: {cause}" for name, cause in without_state.items()}
        | {one.topology: one.failure for one in results if one.failure and not one.verdict},
        {one.topology: topology_status(one).label for one in results if one.verdict in _UNREAD},
        _find_unknown_user(),
        [one.topology for one in results if not one.memory["paused"]],
        [one.topology for one in results if not one.memory["lasts"]],
        {one.topology: found for one in results if isinstance(found := one.memory.get(TRIAL_KEY), dict)},
    )


def _is_unwritable(report: Path) -> bool:
    """A trial in a container may lack the schedule's volume, and a first trial on a host lacks the schedule's home."""
    is_unknown = read_run_context().job or str(report).startswith(HOMES)
    return not (is_unknown or os.access(report.resolve().parent, os.W_OK | os.X_OK))


def format_trial_line(outcome: TrialOutcome) -> str:
    return _PREFIX + json.dumps(outcome._asdict())


def _find_unknown_user() -> int | None:
    try:
        pwd.getpwuid(os.getuid())
    except KeyError:
        return os.getuid()
    return None


def parse_trial_output(output: str) -> TrialOutcome | None:
    """Return the outcome in a trial's output, or None if the run ended before its report."""
    found = re.search(rf"^(?:\x1b\[[\d;]*\w)*{_PREFIX}", output, re.MULTILINE)
    try:
        return read_outcome(json.JSONDecoder().raw_decode(output, found.end())[0]) if found else None
    except ValueError:
        return None


def read_outcome(data: Any) -> TrialOutcome | None:
    """Return the published outcome, or None if the data is not a complete outcome."""
    try:
        return TrialOutcome(**{field: data[field] for field in TrialOutcome._fields})
    except LookupError, TypeError:
        return None
