# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The messages about the stored state, and about the schedules and copies of the project that share it."""

from ..findings import Code
from ..reasons import Reason
from .planner import REMOVE
from .template import Playbook, Template

_UPDATE = "install the schedule again (in AWX, push the change to its project; restart a loop)"
_WAITING = "{count} {count:event is|events are} waiting"

STATE = {
    "schedule_overdue": Template(
        Code.SCHEDULE_OVERDUE,
        "no scheduled run has come since {since:time}",
        "Check that the schedule is turned on, and read its last output. If you have removed it, this warning ends at "
        "{until:due}",
        Playbook("To check the cluster without its schedule", "check", {"check_schedule": "false"}),
    ),
    "schedule_failing": Template(
        Code.SCHEDULE_FAILING,
        "scheduled runs have failed or been blocked since {since:time}: {failure}",
        "If you have changed the project or a secret, update the schedule. This warning ends when one of its runs "
        "succeeds",
    ),
    "schedule_behind": Template(
        Code.SCHEDULE_BEHIND,
        "the schedule last used another node list than this run: it {extra:?listed {extra}}"
        "{extra:?{lacking:? and }}{lacking:?left out {lacking}}",
        f"If this run's list is the right one, {_UPDATE}. This warning then ends with the schedule's next run. "
        "Otherwise update this copy of the project",
    ),
    "superseded.prune": Template(
        Reason.SUPERSEDED,
        "{by} has listed the member, and the schedule's node list has never had it, so that list may be old",
        f"To keep the member, list it and {_UPDATE}",
        REMOVE,
        needs_subject=True,
    ),
    "superseded.connect": Template(
        Reason.SUPERSEDED,
        "the schedule's node list may be old: {by} has removed the node at {since:time}, so it is not added again",
        f"Delete it from the list, and {_UPDATE}. If the node should return, run converge by hand with a list that "
        "has it",
        needs_subject=True,
    ),
    "not_yet.restarted": Template(
        Reason.NOT_YET,
        "{by} {is_listed:?still lists}{is_listed:!has never listed} the member, and each of its runs "
        "restarts the delay",
        f"{{is_listed:?To let the delay run, {_UPDATE}}}",
        REMOVE,
        needs_subject=True,
    ),
    "events_waiting": Template(
        Code.EVENTS_WAITING,
        f"{_WAITING} for the hook on_event",
        "Run converge with the cluster file that has the hook",
    ),
    "events_waiting.failed": Template(
        Code.EVENTS_WAITING,
        f"the hook on_event has failed for {{event}}, so {_WAITING}",
        "The output of converge has the error. Later runs repeat the hook",
    ),
    "state_reset.restored": Template(
        Code.STATE_RESET,
        "the state in {path} (option memory) was restored or copied, so the absence timers of missing members restart "
        "from zero",
        "If you set a pause or began a maintenance after the copy was made, do that again",
    ),
    "state_reset.damaged": Template(
        Code.STATE_RESET,
        "state file {path} (option memory) {problem}, so its copy is used. The absence timers of missing members "
        "restart",
    ),
    "state_not_shared.order": Template(
        Code.STATE_NOT_SHARED,
        "the state in {path} has a maintenance, which this run does not obey, because the topology's first source "
        "selects another state",
        "Restore the earlier order of the sources",
    ),
    "log_not_written": Template(
        Code.LOG_NOT_WRITTEN, "the change history in {path} (option memory) cannot be written: {problem}"
    ),
}
