# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a report on one node, for troubleshooting (no I/O).

The report shows whether the source and the members list the node, whether the node is reachable, what is planned for
it, and what the user should do next.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from .._drivers.base import ConnectionPhase
from .._io.awx_job import AwxJob
from .._model.addresses import normalize_host
from .._model.endpoints import Endpoint
from .._model.given_names import KnownNames
from .._model.names import abbreviate_names, has_port, natural_sorted
from .._model.nodes import ADDRESSES, COMPLETE, Discovery, Node
from .._model.observation import Observation, Unreachable
from .._model.plan import CONNECT, KEEP, PRUNE, REFUSE, Action, Plan
from .._model.reasons import NodeState, Reason
from .._model.results import ExplanationLine, NodeExplanation
from .._model.suggestions import closest_name
from .islands import links_to_report
from .nodes import NodeRecord

DOCUMENTATION = "docs/docsite/rst"
"""The directory of the guides, relative to the installed collection."""
CONVERGE, STRATEGIES, REFUSED = "policy.rst#what-a-round-does", "strategies.rst", "troubleshooting.rst#refused"
"""The guides to which this module refers. Drivers name their own."""
_MAX_ATTRIBUTES = 4
_MAX_ATTRIBUTE_LENGTH = 63

_MEMBERSHIP = {True: "is in the cluster", False: "is not in the cluster", None: "may or may not be in the cluster"}

type Advice = tuple[str, str | None]
"""The next step for the user, and the guide with more detail."""


class RunSnapshot(NamedTuple):
    """The inputs for explaining a node: a run's readings, plan and records, and the driver's connection steps."""

    strategy: str
    phases: Sequence[ConnectionPhase]
    discovery: Discovery
    observation: Observation
    plan: Plan
    nodes: Mapping[str, NodeRecord]
    known: KnownNames | None = None
    awx: AwxJob | None = None


def matching_nodes(
    query: str, discovery: Discovery, observation: Observation, known: KnownNames | None = None
) -> tuple[str, ...]:
    """Return the names of the nodes that match a user's query.

    These are tried in order until one matches: the node's name; its host or an address; its basename or an attribute
    such as the pod name; the name under which the node answers; the rules of ``known``.
    """
    key = normalize_host(query)
    names = natural_sorted({*discovery.names, *observation.members, *observation.unreachable})
    by_name = {node.name: node for node in discovery.nodes}
    matchers: tuple[Callable[[str], Iterable[Any]], ...] = (
        lambda name: (name,),
        lambda name: (name.partition("@")[2], *observation.member_aliases(name), *_node_addresses(by_name.get(name))),
        lambda name: (name.partition("@")[0], *_text_attributes(by_name.get(name))),
        lambda name: (_name_reported_by_node(observation.unreachable.get(name)),),
    )
    if query in names:
        return (query,)
    for matcher in matchers:
        matches = tuple(name for name in names if key in map(normalize_host, filter(None, matcher(name))))
        if matches:
            return matches
    return known.find(query) if known else ()


def unknown_node_message(query: str, names: Iterable[str]) -> str:
    """Return the message for a query that matches no node."""
    near = closest_name(query, names)
    return f"neither the source nor any member lists {query!r}" + (f"; did you mean {near}?" if near else "")


def explain_node(query: str, snapshot: RunSnapshot, resolved: Mapping[str, str]) -> NodeExplanation:
    """Build the troubleshooting report on one node, which is returned in the result key ``story``.

    :param query: the node's name, host, address, basename or an attribute such as the pod name.
    :param resolved: the addresses of each node for which the source gives a host name.
    """
    names = matching_nodes(query, snapshot.discovery, snapshot.observation, snapshot.known)
    if len(names) == 1:
        lines = list(_explanation_lines(names[0], snapshot, resolved.get(names[0])))
    elif names:
        lines = [
            _explanation_line(
                "node", f"{query!r} matches several nodes: {abbreviate_names(names)}. Specify one of them", False
            )
        ]
    else:
        known = {*snapshot.discovery.names, *snapshot.observation.members}
        lines = [_explanation_line("node", unknown_node_message(query, known), False)]
        if snapshot.observation.peer_lists or not known:  # otherwise, the source may have the node under a wrong name
            lines += _advice_lines(("if the node belongs in the cluster, add it to the source", STRATEGIES))
    return {"nodes": list(names), "lines": lines}


def _explanation_lines(name: str, snapshot: RunSnapshot, resolved: str | None) -> Iterator[ExplanationLine]:
    observed, plan = snapshot.observation, snapshot.plan
    record, why = snapshot.nodes.get(name), observed.unreachable.get(name)
    node = record.source if record else None
    is_member = record is not None and record.state == NodeState.MEMBER
    state = f" (state: {record.state})" if record and not is_member else ""
    yield _explanation_line("node", f"{name} {_MEMBERSHIP[record.member if record else False]}{state}", is_member)
    yield _discovery_line(name, node, snapshot)
    yield _explanation_line("address", " is ".join(filter(None, (_display_address(name, node), resolved))), None)
    planned = [action for action in plan.actions if name in (action.node, action.observer)]
    own = [action for action in planned if action.node == name] or planned
    advice = _choose_advice(node is not None, why, own, snapshot)
    yield from _connection_phase_lines(name, why, snapshot.phases, observed, advice[0])
    yield from _peer_link_lines(name, observed) if observed.peer_lists else ()
    yield _explanation_line(
        "plan", _describe_plan(name, own) if own or not why else "nothing until the node responds", not own and not why
    )
    yield from _advice_lines(advice)


def _discovery_line(name: str, node: Node | None, snapshot: RunSnapshot) -> ExplanationLine:
    discovery = snapshot.discovery
    if node:
        record = [
            f"{key} {value}" for key, value in node.attributes.items() if _attribute_helps_identify_node(key, value)
        ]
        queries = sorted({f"{answer.question} of {answer.server}" for answer in discovery.answers})
        where = ", ".join([*record[:_MAX_ATTRIBUTES], *(queries[:2])])
        return _explanation_line(
            "discovery", f"{snapshot.strategy} lists it, {node.state}" + (f": {where}" if where else ""), True
        )
    text = f"{snapshot.strategy} does not list it"
    others = [other for other, why in snapshot.observation.unreachable.items() if why.answers_as == name]
    if others:
        text += f", but lists {abbreviate_names(others)}, which reports this name as its own"
    if discovery.status != COMPLETE:
        text += f"; the discovery is {discovery.status}: {'; '.join(discovery.reasons[:2])}"
    return _explanation_line("discovery", text, False)


def _connection_phase_lines(
    name: str, why: Unreachable | None, phases: Sequence[ConnectionPhase], observed: Observation, advice: str
) -> Iterator[ExplanationLine]:
    """Yield a line for each step of connecting to the node, up to and including the step that failed."""
    if name not in observed.peer_lists and not why:
        is_member = observed.member_table and name in observed.member_table.by_name
        text = "the member is not responding" if is_member else "not queried, because the node is outside policy.scope"
        yield _explanation_line(phases[-1].name, text, False if is_member else None)
        return
    failed = _failed_connection_phase(why, phases)
    for phase in phases:
        if why and (phase == failed or not failed):
            text = why.reason_without_advice if why.advice == advice else why.reason
            yield _explanation_line(phase.name if failed else "answer", text, False)
            return
        yield _explanation_line(phase.name, "ok", True)


def _failed_connection_phase(why: Unreachable | None, phases: Sequence[ConnectionPhase]) -> ConnectionPhase | None:
    """Return the step at which connecting to the node failed, or None if it succeeded or was not tried."""
    if not why:
        return None
    return next((phase for phase in phases if phase.name == why.phase), None) if why.phase else phases[-1]


def _peer_link_lines(name: str, observed: Observation) -> Iterator[ExplanationLine]:
    others = {other: view for other, view in links_to_report(observed).items() if other != name}
    linked = [other for other, view in others.items() if name in view.connected_peers]
    down = [other for other, view in others.items() if name in view.down]
    lacking = set(others).difference(linked, down)
    if linked or not down:
        yield _explanation_line("listed by", abbreviate_names(linked) or "no member", bool(linked) or not others)
    if down:
        yield _explanation_line("down for", abbreviate_names(down), False)
    if lacking:
        yield _explanation_line("not by", abbreviate_names(lacking), False)


def _describe_plan(name: str, actions: Sequence[Action]) -> str:
    """Describe what is planned for the node. Only the first action's reason is given, as the others share it."""
    if not actions:
        return "nothing to do"
    first = actions[0]
    if first.node != name:
        return f"connect it to {abbreviate_names(action.node for action in actions)}: {first.detail or first.reason}"
    observers = abbreviate_names(str(action.observer) for action in actions if action.kind == CONNECT)
    word = {
        CONNECT: f"connect it from {observers}",
        PRUNE: "prune it",
        REFUSE: f"{first.refused} refused ({first.reason})",
        KEEP: f"keep it ({first.reason})",
    }[first.kind]
    return f"{word}: {first.detail or first.reason}"


def _choose_advice(listed: bool, why: Unreachable | None, actions: Sequence[Action], snapshot: RunSnapshot) -> Advice:
    failed, job = _failed_connection_phase(why, snapshot.phases), snapshot.awx
    # If the connect is refused for another reason, that is the real cause, as with a member that must be started.
    if listed and failed and any(action.refused == CONNECT and action.reason != Reason.NO_ANSWER for action in actions):
        return "see the reason on the 'plan' line above", REFUSED
    if listed and failed:
        return (why and why.advice) or failed.advice, failed.guide
    if not actions:
        return ("nothing", None) if listed else ("if the node belongs in the cluster, add it to the source", STRATEGIES)
    belongs = "" if listed else "if the node belongs in the cluster, add it to the source; otherwise "
    if actions[0].kind in (REFUSE, KEEP):
        return f"{belongs}see the reason on the 'plan' line above", REFUSED
    return belongs + (job.describe_converge() if job else "run the playbook selfheal.cluster.converge"), CONVERGE


def _advice_lines(advice: Advice) -> list[ExplanationLine]:
    text, guide = advice
    return [
        _explanation_line("now", text, None),
        *([_explanation_line("see", f"{DOCUMENTATION}/{guide}", None)] if guide else []),
    ]


def _display_address(name: str, node: Node | None) -> str:
    if node and node.address and node.known_port and not has_port(node.address) and "/" not in node.address:
        return Endpoint(node.address, node.known_port).host_and_port
    return (node.address if node else None) or name.partition("@")[2] or "none"


def _node_addresses(node: Node | None) -> Iterator[str]:
    if node:
        yield from (node.address or "", _display_address(node.name, node))
        yield from (str(address) for address in node.attributes.get(ADDRESSES) or ())


def _text_attributes(node: Node | None) -> Iterator[str]:
    return (value for value in node.attributes.values() if isinstance(value, str)) if node else iter(())


def _name_reported_by_node(why: Unreachable | None) -> str | None:
    return why.answers_as if why else None


def _attribute_helps_identify_node(key: str, value: Any) -> bool:
    """Return True if an attribute helps a user find the node in the source. Flags, UIDs and long values do not."""
    if isinstance(value, bool) or not isinstance(value, (str, int)) or key.endswith("_uid"):
        return False
    return 0 < len(str(value)) <= _MAX_ATTRIBUTE_LENGTH


def _explanation_line(part: str, text: str, good: bool | None) -> ExplanationLine:
    return {"part": part, "text": text, "good": good}
