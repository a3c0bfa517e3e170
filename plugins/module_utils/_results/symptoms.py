# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds what is wrong at the end of a run, and how long each symptom may last before a person should hear of it."""

from collections.abc import Iterable, Iterator, Set
from dataclasses import replace

from .._model.findings import NO_ANSWER_CODES, Code, Finding
from .._model.member_table import RUNS, UNSTARTED
from .._model.nodes import NOT_READY, TERMINATING
from .._model.observation import Unreachable
from .._model.plan import KEEP, PRUNE, REFUSE, Action
from .._model.reasons import Reason, Verdict
from .._model.trouble import (
    CHANGE_LIMIT,
    CLUSTER,
    QUORUM,
    QUORUM_LIMIT,
    SOURCE,
    START_LIMIT,
    USUAL_LIMIT,
    Checkup,
    Outsider,
    Symptom,
    is_node,
)
from .findings import describe_finding
from .record import RunRecord
from .roster import Sighting

_EXCUSES = (Reason.NOT_YET, Reason.SAMPLES, Reason.UNCONFIRMED, Reason.PARTIAL, Reason.EMPTY)
"""The refusals that are no trouble of their node. The last two are the source's."""
_SEE_STATUS = "Run selfheal.cluster.status for details"
_START_NODE = "Make sure that the node runs and can be reached"
_OUTAGES = {Verdict.NO_QUORUM: "the cluster has no quorum", Verdict.PARTITIONED: "the cluster is partitioned"}


def find_terminating(seen: Sighting) -> set[str]:
    stopping = {name for name, view in seen.observation.views.items() if view.stopping}
    return stopping.union(node.name for node in seen.discovery.nodes if node.state == TERMINATING)


class Examination:
    """The symptoms in a run's last observation.

    :param crashed: the nodes that have recently dropped out without notice.
    :param former: other nodes that are known to have been members.
    :param lag: the seconds for which the source may still list a node that a deploy has stopped.
    """

    def __init__(
        self,
        record: RunRecord,
        crashed: Set[str],
        former: Set[str],
        in_maintenance: Set[str],
        lag: float,
    ) -> None:
        self._record, self._crashed, self._verdicts = record, crashed, record.applicable_verdicts
        self._former = crashed | former
        self._discovery, self._observation, self._plan = seen = record.sightings[-1]
        self._steps = {one.node: one for one in reversed(self._plan.actions) if one.kind != KEEP}
        self._terminating = find_terminating(seen)
        self._outsiders = {name: one.outsider for name, one in record.nodes.items() if one.outsider}
        excuses = (*_EXCUSES, Reason.MAINTENANCE) if in_maintenance else _EXCUSES
        waiting = (name for name, one in self._steps.items() if one.is_draining or one.reason in excuses)
        self._excused = frozenset(in_maintenance).union(name for name in waiting if not self._is_listed_member(name))
        self._limit_with_lag = USUAL_LIMIT + min(lag, START_LIMIT)
        self._is_changing = bool(self._excused or self._terminating) or Verdict.CHANGING in self._verdicts

    def build_checkup(self, timed: Iterable[str]) -> Checkup:
        """Return the symptoms, and which of the subjects that have a timer are healthy."""
        ignored = self._excused | self._observation.yet_to_respond
        symptoms = {name: one for name, one in self._examine_nodes() if name not in ignored}
        for name in symptoms.keys() & self._outsiders.keys() - self._terminating:
            symptoms[name] = self._time_outsider(symptoms[name], self._outsiders[name])
        symptoms.update(self._examine_cluster(has_sick_node=bool(symptoms)))
        subjects = {*filter(is_node, timed), QUORUM, CLUSTER, SOURCE}
        if QUORUM in symptoms:  # the members may be unable to report their faults
            subjects.remove(CLUSTER)
        if SOURCE in symptoms:  # it may omit a node that is still in trouble
            subjects &= self._discovery.names.union([QUORUM, CLUSTER] if self._observation.peer_lists else ())
        healthy = frozenset(subjects - symptoms.keys() - ignored)
        return Checkup(symptoms, healthy, self._excused)

    def _time_outsider(self, symptom: Symptom, outsider: Outsider) -> Symptom:
        """Give a new pod its own time, at the end of which its trouble begins together with the verdict."""
        if outsider.is_lost:
            return symptom._replace(limit=min(symptom.limit, self._limit_with_lag))
        is_due = outsider.is_overdue and self._record.verdict == Verdict.NOT_WHOLE
        return symptom._replace(limit=0.0 if is_due else symptom.limit, since=outsider.since)

    def _is_listed_member(self, name: str) -> bool:
        return name in self._discovery.names and name in self._observation.members

    def _examine_nodes(self) -> Iterator[tuple[str, Symptom]]:
        """Yield the symptoms of the nodes. A later symptom of the same node is closer to the cause."""
        table, unreachable = self._observation.member_table, self._record.failures
        # A table changes one member at a time, so its other steps have to wait.
        step_limit = CHANGE_LIMIT if table and self._is_changing else USUAL_LIMIT
        for entry in table.voters if table else ():
            if entry.state != RUNS:
                limit = CHANGE_LIMIT if entry.name in self._terminating else USUAL_LIMIT
                word = "down" if self._record.nodes[entry.name].is_down else "not working"
                yield entry.name, Symptom(f"the voting member {entry.name} is {word}. {_SEE_STATUS}", limit, "voter")
        for name, record in self._record.nodes.items():
            if record.step and record.step.reason == Reason.NOT_READY and (record.outsider or not record.member):
                yield name, _build_symptom(name, Finding(record.step.detail, Reason.NOT_READY), START_LIMIT)
        attempts = (one for one in (self._record.findings if self._steps else ()) if isinstance(one.code, Code))
        failed = {node: one for one in attempts if one.action for node in one.nodes}
        for name, step in self._steps.items():
            limit = CHANGE_LIMIT if step.reason == Reason.STILL_RUNNING else step_limit
            finding = failed[name] if step.kind != REFUSE and name in failed else _explain_step(step)
            yield name, _build_symptom(name, finding, limit)
        for node in (one for one in self._discovery.nodes if one.name in unreachable):
            name, why = node.name, unreachable[node.name]
            is_silent = why.code in NO_ANSWER_CODES
            limit = self._limit_with_lag if is_silent else USUAL_LIMIT
            if name in self._terminating:
                limit = CHANGE_LIMIT
            elif is_silent and table and (name not in table.by_name or table.by_name[name].state == UNSTARTED):
                limit = max(limit, step_limit)  # a new node may have to be added before it can start
            is_pod = name in self._outsiders and node.attributes.get("pod_uid")  # only its UID shows a crash
            if is_silent and node.state == NOT_READY and (is_pod or name not in self._crashed):
                limit = max(limit, START_LIMIT)
            if name in self._steps and self._steps[name].reason == Reason.AWAITING_START:
                continue
            if is_silent and name in self._former:
                yield name, self._describe_lost_member(name, why, limit)
            else:
                remedy = _START_NODE if is_silent and not why.advice else why.remedy
                yield name, _build_symptom(name, Finding.from_finding(why, remedy=remedy), limit)

    def _describe_lost_member(self, name: str, why: Unreachable, limit: float) -> Symptom:
        """Describe a member that has worked before, without the advice on mistakes in the topology."""
        table, is_down = self._observation.member_table, self._record.nodes[name].is_down
        # Starting a server that has lost its data can destroy the other copies.
        remedy = _SEE_STATUS if table or not is_down else "Start it, or remove it from the node list"
        evidence = why.evidence[0] if why.evidence and not why.template else why.cause_or_summary
        fact = f"{name} is {'down' if is_down else 'unreachable'}"
        return Symptom(f"{evidence}. {remedy}", limit, f"{is_down} {why.code}", fact)

    def _examine_cluster(self, has_sick_node: bool) -> Iterator[tuple[str, Symptom]]:
        faults = "; ".join(one.reason for one in self._plan.blockers)
        if self._discovery.is_faulty:
            causes = "; ".join(self._discovery.reasons)
            text = f"the node list is incomplete, so no member is removed until the source is repaired: {causes}"
            yield SOURCE, Symptom(text, self._limit_with_lag)
        elif faults and not self._discovery.nodes:
            yield SOURCE, Symptom(faults, START_LIMIT)  # a deploy may stop all nodes before it starts new ones
        if outage := next((text for verdict, text in _OUTAGES.items() if verdict in self._verdicts), ""):
            yield QUORUM, Symptom(f"{outage}{faults and ': '}{faults}. {_SEE_STATUS}", QUORUM_LIMIT)
        elif faults and self._discovery.nodes:
            # In a long deploy, the cluster has some fault all the time.
            is_starting = any(node.state == NOT_READY for node in self._discovery.nodes)
            limit = START_LIMIT if is_starting or self._crashed else USUAL_LIMIT
            yield CLUSTER, Symptom(faults, CHANGE_LIMIT if self._is_changing or has_sick_node else limit)


def _explain_step(step: Action) -> Finding:
    if step.kind != REFUSE:
        what = "is still a member, although it is not listed" if step.kind == PRUNE else "has not fully joined"
        return Finding(f"the node {what}", Code.STEP_PENDING, _SEE_STATUS)
    return replace(step.finding or Finding(step.detail, step.reason), action=step.refused)


def _build_symptom(name: str, finding: Finding, limit: float) -> Symptom:
    text = describe_finding(replace(finding, nodes=(name,)))
    return Symptom(text, limit, f"{finding.action} {finding.code} {finding.template or finding.cause}")
