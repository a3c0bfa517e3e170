# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The messages about the stored state, and about the schedules and copies of the project that share it."""

from functools import partial

from ..findings import Code
from ..reasons import Reason
from .planner import REMOVE
from .template import ALLOW_NEW_CLUSTER, Playbook, Template

_UPDATE = "install the schedule again (in AWX, push the change to its project; restart a loop)"
_WAITING = "{count} {count:event is|events are} waiting"
_OTHER_VERSION = "another version of this topology, with another source, driver or scope,"
_UNKNOWN_CLAIM = "the stored state could not be read in full, so another topology may still list the member"
_about_claim = partial(Template, Reason.CLAIMED, needs_subject=True)


def _new_cluster(cause: str, remedy: str, purpose: str) -> Template:
    step = Playbook(
        f"{purpose}, set policy.allow_new_cluster once, for this topology only", "converge", ALLOW_NEW_CLUSTER
    )
    return Template(Code.CLUSTER_FAULT, cause, remedy, step)


STATE = {
    "claimed": _about_claim(
        "topology {other} manages the same cluster and still lists the member",
        "Give each topology its own policy.scope, or merge the two topologies. If {other} was renamed or no longer "
        "runs, the wait ends at {until:time}. To end it now, run `{command}`",
    ),
    "claimed.several": _about_claim(
        "{count} stored states ({other}) still list members of this cluster",
        "If one of these topologies still runs, give each its own policy.scope, or merge them. If all were renamed, "
        "edited or no longer run, the wait ends at {until:time}. To end it now, run `{command}`",
    ),
    "claimed.scheduled": _about_claim(
        f"{{by}}{{by:!a schedule runs {_OTHER_VERSION} which}} lists the member, and would add it again",
        "If the schedule's version is newer, update this copy of the project. Otherwise install the schedule again "
        "(restart a loop). Once it has run, remove the member by name (converge_remove)",
    ),
    "claimed.edited": _about_claim(
        f"{_OTHER_VERSION} lists the member",
        "If that version is newer, update this copy of the project. Otherwise the wait ends at {until:time}, unless "
        "that version runs again",
        REMOVE,
    ),
    "claimed.unlisted": _about_claim(_UNKNOWN_CLAIM, "The next run checks again"),
    "claimed.damaged": _about_claim(
        _UNKNOWN_CLAIM, "This clears a day after {path} was last written, or when it is deleted"
    ),
    "maintenance": Template(
        Reason.MAINTENANCE,
        "{member:nodes} is in maintenance until {until:time} at the latest",
        "To end it earlier, run selfheal.cluster.maintenance for that member with state: absent",
        needs_subject=True,
    ),
    "pending_change": Template(
        Reason.UNKNOWN,
        "the request to {verb} {member:nodes}, sent to {asked:nodes} at {since:time}, may still take effect. No other "
        "change is made until a converge run finds {asked:nodes} responding or dead, and the request over",
        "If you have checked the outcome yourself, run the module membership once with memory_settle: true",
        needs_subject=True,
    ),
    "new_cluster": _new_cluster(
        "earlier runs saw a cluster with the members {old:nodes}, but discovery now finds a new or different cluster, "
        "on {new:nodes}. The old members may have the only copy of the data",
        "Add an old member that still has its disk to the source, and start that member. If it fails to start, stop "
        "{new:nodes} until the old members run",
        "To give up the old cluster",
    ),
    "new_cluster.dropped": _new_cluster(
        "{old:nodes} were most of the cluster that earlier runs saw, but are missing from the member list of "
        "{new:nodes}. That list may have been forced or started afresh, and the missing members may have the only copy "
        "of acknowledged writes",
        "Keep their data. To go back to it, stop {new:nodes} and start the missing members",
        "To give it up",
    ),
    "new_cluster.unread": _new_cluster(
        "no earlier run has stored this cluster, and its members ({new:nodes}) are fewer than the listed nodes that do "
        "not respond ({old:nodes}). Those nodes may be the real cluster, with the only copy of its data",
        "If they have ever run, keep their data, stop {new:nodes}, and start them",
        "If they are new servers",
    ),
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
