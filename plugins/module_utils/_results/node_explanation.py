# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The story of one node: who lists it, how far it can be reached, what would be done, and what to do (pure).

Strategies tell where they found a node in its attributes, and drivers what they ask of it in their phases, so that
nothing in here knows a strategy or a driver by its name.
"""

from __future__ import annotations

from typing import Any, Callable, Iterable, Iterator, List, Mapping, NamedTuple, Optional, Sequence, Tuple

from .._drivers.base import Phase
from .._model.addresses import same_text
from .._model.endpoints import Endpoint
from .._model.member_table import DEAD, RUNS, SILENT, UNSTARTED
from .._model.names import has_port
from .._model.nodes import ADDRESSES, COMPLETE, Discovery, Node
from .._model.observation import Observation, Unreachable
from .._model.plan import CONNECT, KEEP, PRUNE, REFUSE, Action, Plan
from .._model.reasons import Reason
from .._model.results import Story, StoryLine
from .._model.suggestions import nearest
from .causes import few, natural

DOCUMENTATION = "https://github.com/selfheal/cluster/blob/main/docs/docsite/rst"
CONVERGE, STRATEGIES, REFUSED = "policy.rst#what-a-round-does", "strategies.rst", "troubleshooting.rst#refused"
"""The pages that are linked here; drivers name their own."""
_MOST_ATTRIBUTES = 4
_LONGEST_ATTRIBUTE = 63

_STATES = {
    RUNS: "runs without a vote",
    SILENT: "gives no answer",
    DEAD: "is dead",
    UNSTARTED: "has never started",
}

Advice = Tuple[str, Optional[str]]
"""What to do, and the page that tells more."""


class Sight(NamedTuple):
    """What one run saw of a topology. ``phases`` are its driver's."""

    strategy: str
    phases: Sequence[Phase]
    discovery: Discovery
    observation: Observation
    plan: Plan


def nodes_meant(asked: str, discovery: Discovery, observation: Observation) -> tuple[str, ...]:
    """The names of the nodes that somebody may mean: by the name, or else by its host or an address, or else by what
    the source says of it, such as the name of a pod, or by the name under which the node itself answers."""
    key = same_text(asked)
    names = natural({*discovery.names, *observation.members, *observation.unreachable})
    by_name = {node.name: node for node in discovery.nodes}
    ways: tuple[Callable[[str], Iterable[Any]], ...] = (
        lambda name: (name,),
        lambda name: (name.partition("@")[2], *observation.names_of(name), *_addresses(by_name.get(name))),
        lambda name: (name.partition("@")[0], *_texts(by_name.get(name))),
        lambda name: (_answers_as(observation.unreachable.get(name)),),
    )
    if asked in names:
        return (asked,)
    for way in ways:
        found = tuple(name for name in names if key in map(same_text, filter(None, way(name))))
        if found:
            return found
    return ()


def unknown(asked: str, names: Iterable[str]) -> str:
    """What is said of a node that nobody knows."""
    near = nearest(asked, names)
    return f"no source lists {asked!r}, and no member does" + (f"; did you mean {near}?" if near else "")


def story(asked: str, sight: Sight, resolved: Mapping[str, str]) -> Story:
    """
    :param asked: see :func:`nodes_meant`.
    :param resolved: from the names of nodes to the addresses that their hosts have, where the source names a host.
    """
    names = nodes_meant(asked, sight.discovery, sight.observation)
    if len(names) == 1:
        lines = list(_lines(names[0], sight, resolved.get(names[0])))
    elif names:
        lines = [_line("node", f"{asked!r} may be {few(names)}: name one of them", False)]
    else:
        known = {*sight.discovery.names, *sight.observation.members}
        lines = [
            _line("node", unknown(asked, known), False),
            *_now(("list it in the source, if it belongs", STRATEGIES)),
        ]
    return {"nodes": list(names), "lines": lines}


def _lines(name: str, sight: Sight, resolved: Optional[str]) -> Iterator[StoryLine]:
    seen, plan = sight.observation, sight.plan
    node = next((one for one in sight.discovery.nodes if one.name == name), None)
    why = seen.unreachable.get(name)
    is_in = bool(plan.islands) and name in plan.islands[0]
    entry = seen.member_table.by_name.get(name) if seen.member_table else None
    if entry and not is_in:
        yield _line("node", f"{name} is on the list of the members, and {_STATES[entry.state]}", False)
    else:
        yield _line("node", f"{name} is {'' if is_in else 'not '}in the cluster", is_in)
    yield _listed(name, node, sight)
    yield _line("address", " is ".join(filter(None, (_address(name, node), resolved))), None)
    yield from _reached(name, sight.phases, seen)
    yield from _peers(name, seen)
    planned = [action for action in plan.actions if name in (action.node, action.observer)]
    own = [action for action in planned if action.node == name] or planned
    yield _line("plan", _planned(name, own) if own or not why else "nothing before it answers", not own and not why)
    yield from _now(_advice(node is not None, why, own, sight.phases))


def _listed(name: str, node: Optional[Node], sight: Sight) -> StoryLine:
    discovery = sight.discovery
    if node:
        record = [f"{key} {value}" for key, value in node.attributes.items() if _is_told(key, value)]
        asked = sorted({f"{answer.question} of {answer.server}" for answer in discovery.answers})
        where = ", ".join([*record[:_MOST_ATTRIBUTES], *(asked[:2])])
        return _line("discovery", f"{sight.strategy} lists it, {node.state}" + (f": {where}" if where else ""), True)
    text = f"{sight.strategy} does not list it"
    others = [other for other, why in sight.observation.unreachable.items() if why.answers_as == name]
    if others:
        text += f", but {few(others)}, which answers by this name"
    if discovery.status != COMPLETE:
        text += f"; it is {discovery.status}: {'; '.join(discovery.reasons[:2])}"
    return _line("discovery", text, False)


def _reached(name: str, phases: Sequence[Phase], seen: Observation) -> Iterator[StoryLine]:
    """Each phase up to the one that failed."""
    why = seen.unreachable.get(name)
    if name not in seen.views and not why:
        is_member = seen.member_table and name in seen.member_table.by_name
        text = "it gives no answer" if is_member else "it was not asked, since policy.scope does not have it"
        yield _line(phases[-1].name, text, False if is_member else None)
        return
    failed = _failed(why, phases)
    for phase in phases:
        if why and (phase == failed or not failed):
            yield _line(phase.name if failed else "answer", why.reason, False)
            return
        yield _line(phase.name, "ok", True)


def _failed(why: Optional[Unreachable], phases: Sequence[Phase]) -> Optional[Phase]:
    """None where it is no phase that failed, such as that of a node that was not asked."""
    if not why:
        return None
    return next((phase for phase in phases if phase.name == why.phase), None) if why.phase else phases[-1]


def _peers(name: str, seen: Observation) -> Iterator[StoryLine]:
    others = {other: view for other, view in seen.views.items() if other != name}
    linked = [other for other, view in others.items() if name in view.linked]
    down = [other for other, view in others.items() if name in view.down]
    lacking = set(others).difference(linked, down)
    if linked or not down:
        yield _line("listed by", few(linked) or "nobody", bool(linked) or not others)
    if down:
        yield _line("down for", few(down), False)
    if lacking:
        yield _line("not by", few(lacking), False)


def _planned(name: str, actions: Sequence[Action]) -> str:
    """The first action of the plan that is about the node; the others have the same reason."""
    if not actions:
        return "nothing to do"
    first = actions[0]
    if first.node != name:
        return f"connect {few(action.node for action in actions)} from here: {first.detail or first.reason}"
    word = {
        CONNECT: f"connect it from {few(str(action.observer) for action in actions if action.kind == CONNECT)}",
        PRUNE: "prune it",
        REFUSE: f"no {first.refused}, which is refused ({first.reason})",
        KEEP: f"none, since it is kept ({first.reason})",
    }[first.kind]
    return f"{word}: {first.detail or first.reason}"


def _advice(listed: bool, why: Optional[Unreachable], actions: Sequence[Action], phases: Sequence[Phase]) -> Advice:
    failed = _failed(why, phases)
    # That it gives no answer is a reason, or else it follows from one, as with a member that has to be started.
    if listed and failed and any(action.refused == CONNECT and action.reason != Reason.NO_ANSWER for action in actions):
        return "see what the plan says", REFUSED
    if listed and failed:
        return failed.advice, failed.guide
    if not actions:
        return ("nothing", None) if listed else ("list it in the source, if it belongs", STRATEGIES)
    belongs = "" if listed else "list it in the source, if it belongs; if not, "
    if actions[0].kind in (REFUSE, KEEP):
        return f"{belongs}see what this reason means", REFUSED
    return f"{belongs}run the playbook selfheal.cluster.converge", CONVERGE


def _now(advice: Advice) -> List[StoryLine]:
    text, guide = advice
    return [_line("now", text, None), *([_line("see", f"{DOCUMENTATION}/{guide}", None)] if guide else [])]


def _address(name: str, node: Optional[Node]) -> str:
    if node and node.address and node.known_port and not has_port(node.address) and "/" not in node.address:
        return Endpoint(node.address, node.known_port).authority
    return (node.address if node else None) or name.partition("@")[2] or "none"


def _addresses(node: Optional[Node]) -> Iterator[str]:
    if node:
        yield node.address or ""
        yield from (str(address) for address in node.attributes.get(ADDRESSES) or ())


def _texts(node: Optional[Node]) -> Iterator[str]:
    return (value for value in node.attributes.values() if isinstance(value, str)) if node else iter(())


def _answers_as(why: Optional[Unreachable]) -> Optional[str]:
    return why.answers_as if why else None


def _is_told(key: str, value: Any) -> bool:
    """Whether it helps people to find the record: neither a state nor an identifier for programs."""
    if isinstance(value, bool) or not isinstance(value, (str, int)) or key.endswith("_uid"):
        return False
    return 0 < len(str(value)) <= _LONGEST_ATTRIBUTE


def _line(part: str, text: str, good: Optional[bool]) -> StoryLine:
    return {"part": part, "text": text, "good": good}
