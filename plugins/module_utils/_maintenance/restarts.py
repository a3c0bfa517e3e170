# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a maintenance from ending before the restart that the user's tasks have only scheduled.

Until then the member looks healthy, so the next member would be allowed to stop, and both could be down together.
"""

from .._model.findings import Code, Finding
from .._state.document.records import MaintenanceRecord
from .._state.safeguards.maintenance import STOPPED
from .poll import ClusterPoll
from .request import MaintenanceRequest
from .selection import Selection
from .session import Session

_OPTION = "expect_restart: false (or rolling_expect_restart)"


def is_restart_due(record: MaintenanceRecord | None, request: MaintenanceRequest, is_target: bool) -> bool:
    """Return True if the tasks of a maintenance that is being renewed may have scheduled a restart.

    Of an earlier run, only a rolling restart that has ended in order has stored what its tasks did.
    """
    if not (record and record.run_id):
        return False
    is_unknown = record.holder != request.holder and record.rolling != STOPPED
    return record.is_restart_due or (is_target and (request.tasks_changed or is_unknown))


async def record_processes(session: Session, poll: ClusterPoll, members: Selection) -> None:
    """Store the process that each member has before the user's tasks. A restart stays due only for the same process."""
    records = session.state.maintenance.unexpired_records(poll.observation.member_table, poll.discovery.nodes)
    old, new = members.own_records(records), []
    for name in filter(records.__contains__, members.names):
        record = records[name]
        # One slow reply must not cost the member its protection.
        run_id = session.outcome.processes[name].run_id or (await session.driver.read_process(name)).run_id
        is_due = record.is_restart_due and run_id in (record.run_id, None)
        if poll.rules.is_down(name) or not session.request.expect_restart:
            new.append(record._replace(run_id=None, is_restart_due=False))
        else:
            new.append(record._replace(run_id=record.run_id if is_due else run_id or "", is_restart_due=is_due))
    session.state.maintenance.replace_records(old, new)


class RestartWatch:
    """The restarts that the end of a maintenance waits for."""

    def __init__(self, session: Session, poll: ClusterPoll, members: Selection) -> None:
        self._session = session
        self._awaited: dict[str, str] = {}  # the old process, by the member's name in the selection
        request = session.request
        if request.force or request.check_mode or not request.expect_restart:
            return
        for first, name in members.current_names.items():
            record = poll.records.get(name)
            run_id = record.run_id if record else request.run_ids.get(name)
            is_due = (request.tasks_changed and first in members.targets) or (record and record.is_restart_due)
            if is_due and run_id is not None:
                self._awaited[first] = run_id

    async def find_missing(self, poll: ClusterPoll, members: Selection) -> dict[str, str | None]:
        """Return the members that have shown no restart yet, each with its process if that can be read."""
        missing = {}
        for first, old in list(self._awaited.items()):
            name = members.current_names[first]
            run_id = (await self._session.driver.read_process(name)).run_id
            if not old:
                if poll.rules.is_down(name) or name != members.identities[first].name:
                    del self._awaited[first]
            elif run_id in (old, None):
                missing[name] = run_id
        return missing

    def warn_of_unconfirmed(self, members: Selection) -> None:
        """Report the members that show no process and were not seen down. A finished restart looks just like that."""
        for name in (members.current_names[first] for first, old in self._awaited.items() if not old):
            cause = f"the restart of {name} cannot be confirmed, because the member does not identify its process"
            remedy = "Use only tasks that wait until the member has stopped"
            self._session.outcome.findings.append(Finding(cause, Code.STOP_RISK, remedy))


def describe_missing_restart(run_id: str | None) -> str:
    cause = "the member has not restarted" if run_id else "the member does not show whether it has restarted"
    return f"the tasks may have changed something, but {cause}. If they need no restart, as in a reload, set {_OPTION}"
