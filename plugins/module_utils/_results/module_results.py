# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the results of the modules ``membership`` and ``membership_info`` from the record of a run."""

from collections.abc import Iterator, Mapping
from typing import cast

from .._model.member_table import MemberDetails, MemberEntry, MemberTable
from .._model.nodes import Discovery
from .._model.plan import Action, Plan
from .._model.reasons import NodeState, Reason, Verdict
from .._model.results import (
    CommonModuleResultKeys,
    Diff,
    InfoResult,
    MemberResult,
    MembershipResult,
    MemberTableResult,
    NodePairResult,
    OkToStop,
    PlannedAction,
    RunEvent,
    StateSummary,
    Step,
    VerdictEvent,
)
from .diagram import draw_mesh_diagram, draw_table_diagram
from .events import utc_now
from .findings import (
    findings_to_result,
    override_to_result,
    refusal_causes,
)
from .identities import identify_changed_nodes
from .node_results import format_states, nodes_to_result
from .record import MAX_ENTRIES, RunRecord, step_to_result
lazy from .._model.machines import Identity
lazy from .._rules.stopping import StopDecision

MAX_FULL_VIEWS = 50
"""With more views than this, a result omits the views that list all members, unless ``full`` is set."""

_NOT_QUERIED = Discovery.failed(["the run ended before it had read both the source and the members"])
_NO_STATE: StateSummary = {
    "folder": None,
    "location": None,
    "lasts": False,
    "scheduled": None,
    "schedule_version": None,
    "missing": {},
    "paused": None,
    "holds": [],
    "changed": None,
}


def info_result(record: RunRecord) -> InfoResult:
    """The result of ``membership_info``: the current state, and the plan that would heal it."""
    plan = record.plan or Plan()
    actions: list[PlannedAction] = [
        {
            "action": action.kind,
            "operation": action.operation_name,
            "node": action.node,
            "observer": action.observer,
            "reason": action.reason.value,
        }
        for action in (record.plan_without_impossible_connects or Plan()).actions
    ]
    return {
        "changed": False,
        **_build_common_result(record, plan, record.attribute_actions(record.plan_without_impossible_connects)),
        "plan": actions,
        "changes": record.extras.past_changes,
        "history": record.extras.history,
        "changing": record.lock_holder,
        "ok_to_stop": record.extras.ok_to_stop,
    }


def membership_result(record: RunRecord) -> MembershipResult:
    """Build the result of ``membership``, even if the run ended early. In check mode it is a prediction."""
    plan = record.plan or Plan()
    actions = record.predicted or Plan((*record.changes.connected, *record.changes.pruned))
    events = [] if record.check_mode else [*record.events.build_events(), *_verdict_change_events(record)]
    nodes, changes = (record.discovery or _NOT_QUERIED).nodes, record.attribute_actions(record.predicted)
    return {
        "changed": bool(actions.connects or actions.prunes or record.changes.is_partial),
        **_build_common_result(record, plan, changes),
        "connected": [_link_to_dict(action) for action in actions.connects],
        "pruned": [_link_to_dict(action) for action in actions.prunes],
        "steps": _planned_steps(record.predicted) if record.predicted else list(record.changes.steps),
        "events": [*events, *record.stored_events],
        "identities": identify_changed_nodes(events, nodes, record.observation, record.changes.pruned_in),
        "busy": record.lock_held_message,
        "rounds": record.rounds,
        "unknown_names": record.extras.unknown_names,
        "waiting_events": record.extras.waiting_events,
        "diff": _build_diff(record, changes),
    }


def _verdict_change_events(record: RunRecord) -> Iterator[RunEvent]:
    before, after = record.verdict_before, record.verdict_unless_transient
    if before and after and before != after:
        changed: VerdictEvent = {
            "event": "verdict_changed",
            "node": None,
            "reason": f"{after} (was {before})",
            "observer": None,
            "operation": None,
            "before": before,
            "after": after,
        }
        yield changed


def _build_common_result(record: RunRecord, plan: Plan, actions: Mapping[str, str]) -> CommonModuleResultKeys:
    discovery, nodes, verdicts = record.discovery or _NOT_QUERIED, record.nodes.values(), record.applicable_verdicts
    has_plan = record.plan is not None and Verdict.DISCOVERY_FAILED not in verdicts
    is_unfinished = record.changes.is_under_way or any(one.is_faulty for one in nodes)
    draw = draw_table_diagram if record.has_member_table else draw_mesh_diagram
    return {
        "nodes": nodes_to_result(record, actions),
        "time": utc_now(),
        "verdict": next(iter(verdicts), None),
        "verdict_reasons": list(verdicts),
        "converged": has_plan and plan.converged and not is_unfinished,
        "status": discovery.status,
        "reasons": [
            *discovery.reasons,
            *(one.reason for one in plan.blockers),
            *filter(None, [record.lock_held_message]),
        ],
        "desired": [one.name for one in nodes if one.listed],
        "not_ready": [one.name for one in nodes if one.step and one.step.reason == Reason.NOT_READY],
        "members": list(record.members),
        "missing": [one.name for one in nodes if one.listed and one.state not in (NodeState.MEMBER, NodeState.LEAVING)],
        "extra": [one.name for one in nodes if one.listed is False and one.name in plan.managed],
        "views": _peer_lists_by_member(record),
        "islands": [list(island) for island in record.nodes.islands],
        "refused": [
            {
                "node": action.node,
                "action": action.refused,
                "operation": action.operation_name,
                "reason": action.reason.value,
            }
            for action in plan.refusals
        ],
        "refusal_causes": refusal_causes(plan, record.topology, record.context, record.removable_keys),
        "removable": record.extras.removable,
        "overrides": list(map(override_to_result, record.extras.overrides)),
        "findings": findings_to_result(record.topology, record.findings, record.context),
        "unreachable_nodes": {one.name: one.failure.reason for one in nodes if one.failure},
        "timings": record.phases.timings,
        "picture": draw(record.topology, record.nodes, record.observation),
        "keeps_table": record.has_member_table,
        "table": _member_table_to_dict(record.observation.member_table),
        "memory": record.extras.state_summary or _NO_STATE,
    }


def _peer_lists_by_member(record: RunRecord) -> dict[str, list[str]]:
    views = record.observation.peer_lists
    members, lists = sorted(record.observation.members), {}
    for place, name in enumerate(members):
        if name in views and not record.observation.lists_all_others(name):
            lists[name] = sorted(views[name])
        elif name in views and (record.full or len(views) <= MAX_FULL_VIEWS):
            lists[name] = members[:place] + members[place + 1 :]
    return lists


def _build_diff(record: RunRecord, actions: Mapping[str, str]) -> Diff:
    return {
        "before_header": record.topology,
        "after_header": record.topology,
        "before": format_states(record.nodes_before or record.nodes),
        "after": format_states(record.nodes, actions if record.predicted else None),
    }


def ok_to_stop_to_result(decision: StopDecision, maintenance_until: str | None, identity: Identity) -> OkToStop:
    return {
        "ok": not decision.obstacles,
        "reasons": [{"reason": one.code.value, "detail": one.cause} for one in decision.obstacles],
        "warnings": list(decision.warnings),
        "maintenance_until": maintenance_until,
        **identity.to_result(),
    }


def _planned_steps(plan: Plan) -> list[Step]:
    return [step_to_result(number, action) for number, stage in enumerate(plan.stages, start=1) for action in stage][
        :MAX_ENTRIES
    ]


def _member_table_to_dict(table: MemberTable | None) -> MemberTableResult | None:
    if not table:
        return None
    return {
        "system": table.system,
        "leader": table.leader,
        "quorum": table.quorum if table.has_votes else None,
        "tolerance": table.failure_tolerance,
        "shards": table.extra.get("shards"),
        "members": [_member_to_dict(entry, table) for entry in table.entries],
    }


def _member_to_dict(entry: MemberEntry, table: MemberTable) -> MemberResult:
    details = table.details.get(entry.name, MemberDetails())
    return {
        **cast(MemberResult, {key: details.extra.get(key) for key in MemberResult.__annotations__}),
        "name": entry.name,
        "id": entry.id,
        "state": entry.state,
        "voter": entry.voter if table.has_votes else None,
        "start": dict(entry.start),
        "role": table.member_role(entry),
        "display_name": details.display_name or entry.name,
        "endpoint": details.endpoint,
        "version": details.version,
        "lag": details.lag,
        "holds": None if details.holds is None else dict(details.holds),
        "raft_index": details.raft_index,
    }


def _link_to_dict(action: Action) -> NodePairResult:
    return {"observer": action.observer, "node": action.node}
