# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The messages of the planner: why a step is refused, and why a node is kept."""

from functools import partial

from ..findings import Code
from ..nodes import INCLUDE_NOT_READY
from ..reasons import Reason
from .template import Playbook, Template, Wait

_about_step = partial(Template, needs_subject=True)

REMOVE: Playbook = Playbook("{is_stuck:!To remove {nodes} now}", "converge", {"converge_remove": "{keys}"})
"""``is_stuck``: a run that names the members would be refused for another reason."""
_CLEAR_HOLDS = Playbook("{until:?To try sooner}{until:!To end the hold}", "converge", {"converge_clear_holds": True})

_LEFT = "{nodes} {since:?left {source} at {since:clock}}{since:!{nodes:is|are} not in {source}}"
_KEEP_RUNNING = (
    "{has_schedule:?That needs a run}{has_schedule:!Run converge} every {minutes:minute|{minutes} minutes}"
    "{has_schedule:! until {nodes:it is|they are} gone}"
)
_AFTER_DELAY = "{is_early:?unless it stops by itself, the member will also stay after the delay: }"
_IN_SOURCE = "{source:?counting only {source}, }"
_KEEP_STATE = "To keep one, give the task a name in the option topology, or set memory to a directory"
_CACHED = "the repeated DNS answer may come from a cache, so only a later answer can confirm the removal"
_ONE_ANSWER = "To trust one answer, set policy.confirmations: 1"
_STOP_OR_PROTECT = "stop the node, list it in the source, or add it to policy.protect"

PLANNER = {
    # Nodes that are kept.
    "guest": Template(
        Reason.GUEST,
        "{nodes} {nodes:stays as a guest|stay as guests}, because no run with this state has seen {nodes:it|them} in "
        "the source",
        "{is_written:?If a colleague has added {nodes:it|them}, update your node list. }"
        "If {nodes:it|they} should leave, stop {nodes:it|them}",
        REMOVE,
    ),
    "guest.no_state": Template(
        Reason.GUEST,
        "{nodes} {nodes:stays as a guest|stay as guests}, because no state shows that the source has ever listed "
        "{nodes:it|them}",
        "Runs prune a running node only if they keep a state (options topology and memory), and have seen it listed. "
        "If {nodes:it|they} should leave, stop {nodes:it|them}",
        REMOVE,
    ),
    "handover": _about_step(
        Reason.HANDOVER, "the member stays linked for {seconds:.0f} s after it left the source (policy.handover_for)"
    ),
    "not_ready": _about_step(
        Reason.NOT_READY,
        "the node is not ready, so it is neither connected nor pruned",
        f"To connect it, {INCLUDE_NOT_READY}",
    ),
    "out_of_scope": _about_step(Reason.OUT_OF_SCOPE, "the member is outside policy.scope ({patterns})"),
    "out_of_scope.self_managed": _about_step(Reason.OUT_OF_SCOPE, "the system manages its member list itself"),
    "protected": _about_step(Reason.PROTECTED, "the member matches policy.protect ({patterns})"),
    "terminating": _about_step(Reason.TERMINATING, "the node is shutting down, so it is neither connected nor pruned"),
    "terminating.unlisted": _about_step(Reason.TERMINATING, "the member reports that it is stopping"),
    # Removals that wait.
    "not_yet": Template(
        Reason.NOT_YET,
        _LEFT + "{has_stopped:? and stopped later}, and can be {is_mesh:?disconnected}{is_mesh:!removed} "
        "after {due:due}",
        _KEEP_RUNNING,
        step=Wait("due"),
    ),
    "not_yet.scheduled": Template(Reason.NOT_YET, _LEFT + ", and will be disconnected by {by:due}", step=Wait("by")),
    "not_yet.lost": Template(
        Reason.NOT_YET,
        "{nodes} {nodes:is|are} declared lost{since:? since {since:clock}}, and can be removed after {due:due}",
        _KEEP_RUNNING,
        step=Wait("due"),
    ),
    "not_yet.paused": _about_step(Reason.NOT_YET, "the member stays for its delay, and until the pause ends: {pause}"),
    "not_yet.no_state": _about_step(
        Reason.NOT_YET,
        "the member has been absent for {missing:.0f} s of the {needed:.0f} s that policy.absent_for requires. This "
        "run keeps no state, so the absence timer restarts with each run",
        f"{_KEEP_STATE}. A loop also works, if its duration covers policy.absent_for and at least four discoveries. "
        "Only if you accept that a brief gap in the source can remove a running member, set policy.absent_for: 0",
    ),
    "not_yet.cached": _about_step(
        Reason.NOT_YET, f"{_CACHED}. This run keeps no state for the next run", f"{_KEEP_STATE}. {_ONE_ANSWER}"
    ),
    "draining": _about_step(
        Reason.MAX_PRUNE,
        "the node has left the source and is still linked, and the policy keeps it",
        "In a scale-down, let it stop. If it should stay, check the source",
    ),
    "unconfirmed": _about_step(
        Reason.UNCONFIRMED,
        "the member must be absent from {confirmations} complete discoveries in a row (policy.confirmations)",
        "A converge run repeats the discovery to confirm this",
    ),
    "unconfirmed.stale": _about_step(
        Reason.UNCONFIRMED,
        "the DNS answer may have expired, so it does not count: the TTL of {question} from {server} is {ttl:.0f} s, "
        "but was {longest:.0f} s within the last day",
        "This clears when the cache can renew the record, or within a day if the zone's TTL was lowered",
        REMOVE._replace(purpose="{is_stuck:!If you know that {nodes} should leave}"),
    ),
    "samples": _about_step(Reason.SAMPLES, "pruning waits until consecutive answers of the source are consistent"),
    "partial": _about_step(Reason.PARTIAL, "pruning waits for a complete discovery"),
    "still_running": _about_step(
        Reason.STILL_RUNNING,
        "the source does not list the member, but its pod is still running or starting",
        "Pruning waits until the pod has stopped or is deleted",
    ),
    "still_running.pending": _about_step(
        Reason.STILL_RUNNING,
        "the pod {pod} is pending, and may start with this member's data",
        "Pruning waits until the pod has started or is deleted",
        REMOVE._replace(purpose="{is_stuck:!If the data of {nodes} is gone}"),
    ),
    "no_answer": _about_step(
        Reason.NO_ANSWER,
        "the member does not respond, and making the other members disconnect it would break healthy links",
        "This clears when it responds or the other members drop it",
    ),
    "no_answer.minority": _about_step(
        Reason.NO_ANSWER,
        "only {answering} of {desired} desired nodes respond, too few to confirm that the member is dead",
        "This clears when a majority responds",
    ),
    # Removals that need a state.
    "no_memory": _about_step(
        Reason.NO_MEMORY,
        "removing a member from a member table requires a state directory",
        "Give the topology a name, or set the option memory to a directory",
    ),
    "no_memory.unusable": _about_step(
        Reason.NO_MEMORY, "the removal cannot be recorded, so it is postponed until this problem is fixed: {problem}"
    ),
    "no_memory.delay": _about_step(
        Reason.NO_MEMORY, "policy.absent_for requires {needed:.0f} s of absence, which cannot be counted: {problem}"
    ),
    "no_memory.cached": _about_step(Reason.NO_MEMORY, f"{_CACHED}, and none can be counted: {{problem}}", _ONE_ANSWER),
    "no_memory.handover": _about_step(
        Reason.NO_MEMORY, "policy.handover_for needs a state that lasts: {problem}{problem:!set the option memory}"
    ),
    # Removals that the policy forbids.
    "prune_off": _about_step(Reason.PRUNE_OFF, "pruning is turned off, so a person must approve it", step=REMOVE),
    "not_named": _about_step(Reason.NOT_NAMED, "this run removes only the members that converge_remove names"),
    "unauthoritative": _about_step(
        Reason.UNAUTHORITATIVE,
        "this discovery strategy cannot list every node, so the member may still be wanted",
        "To prune anyway, set policy.prune_unauthoritative: true",
    ),
    "no_scope": _about_step(
        Reason.NO_SCOPE,
        "no member may be pruned without a scope",
        "Set policy.scope to the names that may be pruned, such as ['{pattern}']",
    ),
    "prune_live": _about_step(
        Reason.PRUNE_LIVE,
        "the member is still running{is_written:?, and a written list may be out of date}",
        "{is_written:?If a colleague has added the member, update your list. }"
        "If it should leave, stop it, or allow its removal with policy.prune_live",
    ),
    "prune_live.written": _about_step(
        Reason.PRUNE_LIVE,
        "the member is still running, and a written list may be out of date",
        "If a colleague has added the member, update your list. If it should leave, stop it",
        REMOVE,
    ),
    "unplaced": _about_step(
        Reason.UNPLACED,
        f"{_AFTER_DELAY}policy.protect has {{patterns}}, which matches no known node or inventory host, and may mean "
        "this running member",
        "Write the node's full name or address there, or delete the entry",
        REMOVE,
    ),
    "empty": _about_step(
        Reason.EMPTY,
        "the source lists no nodes at all",
        "Check the source, or set policy.allow_empty: true if that is expected",
    ),
    "empty.one_source": _about_step(
        Reason.EMPTY,
        f"{_AFTER_DELAY}the member runs, although {{source}} lists no nodes",
        "Check that source's name or selector. If it is right, stop the member",
        REMOVE,
    ),
    "max_prune": _about_step(
        Reason.MAX_PRUNE,
        _IN_SOURCE + "{count} {count:member|members} would be pruned"
        "{recent:?, and {recent} {recent:was|were} pruned in the last {window}}, but policy.max_prune {max_prune} "
        "allows {limit}{recent:? in that time}",
        "Check the source{can_wait:?. This clears {window} after the earlier {recent:prune|prunes}}",
        REMOVE,
    ),
    "min_nodes": _about_step(
        Reason.MIN_NODES,
        _IN_SOURCE + "{left} {left:member|members} would remain, but policy.min_nodes is {min_nodes}",
        "Add nodes, or lower policy.min_nodes",
    ),
    "too_few_desired": _about_step(
        Reason.TOO_FEW_DESIRED,
        "the source lists only {listed} of the {voters} voting members, so it may describe another cluster",
        "Check the source",
        REMOVE,
    ),
    "never_listed": _about_step(
        Reason.NEVER_LISTED,
        "the member has run, and no stored node list has had it, so the schedule's copy of the project may be outdated",
        "To keep the member, list it and update the schedule",
        REMOVE,
    ),
    "obstacles": _about_step(Reason.BLOCKED, "there are {count} obstacles. {obstacles}", step=REMOVE),
    # Removals that would disturb the application, or hit the wrong node.
    "reconnects": _about_step(
        Reason.RECONNECTS,
        "the node was disconnected and is back, probably through its application, or a schedule or checkout that "
        "still lists it. It now stays, because each forced leave disturbs the application",
        f"Edit any such copy of the project, and {_STOP_OR_PROTECT}"
        "{can_fence:?. If it may run alone, with its own singletons, you can also set policy.fence: true}"
        "{is_custom:?. If your disconnect call had no effect, correct it}"
        "{forgets:?. Without a state that lasts (option memory), each new run or loop disconnects it again}",
        REMOVE._replace(purpose="{is_custom:?To disconnect {nodes} again}"),
    ),
    "reconnects.library": _about_step(
        Reason.RECONNECTS,
        _AFTER_DELAY + "the node or its peers have loaded {library}. If {library} runs, it reconnects the node, and "
        "any forced leave can lose the state of processes on all members, even one that you approve by name",
        _STOP_OR_PROTECT.capitalize(),
    ),
    "other_name": _about_step(
        Reason.OTHER_NAME,
        "a node that the source lists under another name reports this member's name as its own, so they are probably "
        "the same node",
        "Check the node's name and address in the source, and any config.node_basename or config.mode",
    ),
    "other_name.misspelt": _about_step(
        Reason.OTHER_NAME, "the source lists '{entry}', which may be a misspelling of this member", "Correct that entry"
    ),
    "unidentified": _about_step(
        Reason.UNIDENTIFIED,
        "the listed node {entry} does not respond, and may be this member, because its {origin} matches the member. "
        "The member stays until that node responds",
        "Correct that node's address or {field} in the source, or remove the node from the source",
    ),
    # Faults of the whole cluster.
    "silent_members": Template(
        Code.CLUSTER_FAULT,
        "the synchronisation of global names and locks waits for {silent:nodes}, to which the members are still linked "
        "but get no reply",
        "This clears when they get a reply, or drop the link after their tick time",
    ),
    # The gates, which refuse connects too.
    "paused": _about_step(Reason.PAUSED, "{pause}"),
    "held": _about_step(
        Reason.HELD,
        "this step did harm at {since:time}: {loss}",
        "The step is held until {until:due}{until:!you have fixed the cause}",
        _CLEAR_HOLDS,
    ),
    "held.in_turn": _about_step(Reason.HELD, "held nodes are connected one at a time, and {first:nodes} is first"),
    "new_cluster": _about_step(
        Reason.NEW_CLUSTER, "this is not the cluster that earlier runs saw, and policy.allow_new_cluster is not set"
    ),
    "unsteady": _about_step(
        Reason.UNSTEADY,
        "the node was connected recently and has lost links again, so some members probably reject it",
        "Check that cookies or keys match on all members. A run will retry within {window}",
    ),
}
