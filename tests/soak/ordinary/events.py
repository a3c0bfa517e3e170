# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The events of an ordinary soak: their text form, and the sequence that a seed generates.

A step is one event, or several that overlap. The cluster must be complete again before the next step::

    rolling count=2; lost-host node=1 lag=4; fast-rolling & freeze node=3 seconds=5 after=2

All arguments are whole numbers. ``node`` counts from the oldest node that no other event is using. ``lag`` is the
seconds by which the source is late, ``drain`` the seconds for which an unlisted node still runs, and ``after`` the
seconds before the event begins. The method of the same name in ``mesh_life.py`` or ``table_life.py`` performs an event.
``by-hand`` is in ``life.py``, and needs the source ``project``.
"""

import random
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from tests.soak.ordinary.settings import Settings


class Kind(NamedTuple):
    """``weight``: how often a seed chooses the event. ``overlaps``: whether it may run beside another event.
    ``choices``: the values of each argument. The first is the default."""

    weight: float
    overlaps: bool
    choices: Mapping[str, Sequence[int]]


_NODE, _LAG, _DRAIN = range(8), (1, 0, 3), (2, 0, 5)
_RESTART_CONTROLLER = Kind(2, True, {"seconds": (1, 0, 4), "kill": (0, 1)})
_BY_HAND = Kind(5, False, {"install": (1, 0)})
MESH_EVENTS = {
    "rolling": Kind(3, False, {"count": (2, 3), "lag": _LAG}),
    "fast-rolling": Kind(3, True, {"surge": (2, 1, 3), "drain": (1, 0, 2, 16), "lag": (1, 0, 2)}),
    "cached-rolling": Kind(1, False, {"surge": (2, 1, 3), "drain": (3, 1)}),
    "recreate": Kind(1, False, {"seconds": (1, 0, 4), "lag": _LAG}),
    "restart-all": Kind(0, False, {}),  # only for --replay
    "blue-green": Kind(1.5, False, {"drain": (*_DRAIN, 16)}),
    "scale-up": Kind(2, True, {"count": (1, 2, 3), "lag": _LAG}),
    "start-together": Kind(3, True, {"count": (2, 3), "tenths": (3, 0, 6, 10)}),
    "scale-down": Kind(2, True, {"count": (1, 2, 3), "drain": _DRAIN, "lag": _LAG}),
    "zero": Kind(1, False, {"drain": _DRAIN}),
    "crash-loop": Kind(3, True, {"node": _NODE, "times": (3, 1, 2, 4), "seconds": (1, 0, 3)}),
    "freeze": Kind(2, True, {"node": _NODE, "seconds": (3, 1, 6)}),
    "long-freeze": Kind(0.5, False, {"node": _NODE}),
    "blip": Kind(2, True, {"node": _NODE, "seconds": (2, 1, 3)}),
    "lost-host": Kind(1.5, True, {"node": _NODE, "lag": (1, 0, 8), "reuse": (0, 0, 1)}),
    "reuse": Kind(1.5, True, {"node": _NODE, "seconds": (1, 0, 3)}),
    "dead-address": Kind(1.5, True, {"node": _NODE, "seconds": (10, 5)}),
    "unlucky-join": Kind(1, False, {}),
    "unlisted": Kind(1.5, False, {"node": _NODE, "seconds": (5, 15)}),
    "guests": Kind(1.5, False, {"node": _NODE, "count": (1, 2)}),
    "runners": Kind(3, False, {"node": _NODE, "count": (1, 2)}),
    "flap": Kind(3, False, {"node": _NODE, "times": (2, 1), "seconds": (5, 15)}),
    "restart-controller": _RESTART_CONTROLLER,
    "by-hand": _BY_HAND,
    # These three need the setting hook, and must reach the chat.
    "chat-down": Kind(3, False, {"node": _NODE, "hours": (0, 2)}),
    "balancer-down": Kind(2, False, {"node": _NODE}),
    "rolling-gives-up": Kind(2, False, {}),
    # These two are not ordinary, and must make an alert fire.
    "stays-down": Kind(0.2, False, {"node": _NODE}),
    "stays-empty": Kind(0.2, False, {}),
}
TABLE_EVENTS = {
    "rolling": Kind(1, False, {}),
    "crash": Kind(3, True, {"node": _NODE, "seconds": (2, 0, 6)}),
    "freeze": Kind(2, True, {"node": _NODE, "seconds": (2, 1, 3)}),
    "blip": Kind(2, True, {"node": _NODE, "seconds": (2, 1)}),
    "scale": Kind(1.5, False, {}),
    "restart-controller": _RESTART_CONTROLLER,
    "by-hand": _BY_HAND,
    "stays-down": Kind(0.2, False, {"node": _NODE}),
    "stays-empty": Kind(0.2, False, {}),
}
OUTAGES = ("chat-down", "balancer-down", "rolling-gives-up")
_OVERLAP_CHANCE = 0.4


class Event(NamedTuple):
    name: str
    arguments: Mapping[str, int]
    after: int = 0

    def __str__(self) -> str:
        arguments = {**self.arguments, **({"after": self.after} if self.after else {})}
        return " ".join([self.name, *(f"{name}={value}" for name, value in arguments.items())])


class Overlap(tuple[Event, ...]):
    """The events of one step."""

    def __str__(self) -> str:
        return " & ".join(map(str, self))


def parse_events(text: str, system: str) -> list[Overlap]:
    """Parse steps that are separated by semicolons.

    :raises ValueError: an event is malformed, does not apply to the system, or cannot overlap.
    """
    kinds = _kinds_of(system)
    parts = [part for part in text.split(";") if part.strip()]
    steps = [Overlap(_parse_event(one, kinds) for one in part.split("&")) for part in parts]
    for step in steps:
        if len(step) > 1 and not all(kinds[event.name].overlaps for event in step):
            raise ValueError(f"the events of {str(step)!r} cannot overlap")
    return steps


def generate_events(system: str, seed: int, count: int, settings: Settings) -> list[Overlap]:
    """Return the steps of a seed. In a system with a quorum, only a restart of the controller overlaps a fault."""
    rng, kinds = random.Random(f"ordinary events {seed}"), dict(_kinds_of(system))
    if settings.ticktime > 20:
        kinds.pop("long-freeze", None)  # it would take minutes
    if settings.source != "project":
        del kinds["by-hand"]
    if not settings.hook:
        kinds = {name: kind for name, kind in kinds.items() if name not in OUTAGES}
    beside = [name for name, kind in kinds.items() if kind.overlaps] if system == "erlang" else ["restart-controller"]

    def choose(names: Sequence[str], after: int) -> Event:
        (name,) = rng.choices(names, [kinds[name].weight for name in names])
        return Event(name, {key: rng.choice(values) for key, values in kinds[name].choices.items()}, after)

    steps = []
    for _number in range(count):
        first = choose(list(kinds), 0)
        others = [name for name in beside if name != first.name]
        overlaps = kinds[first.name].overlaps and others and rng.random() < _OVERLAP_CHANCE
        steps.append(Overlap([first, choose(others, rng.randrange(4))] if overlaps else [first]))
    return steps


def _kinds_of(system: str) -> Mapping[str, Kind]:
    return MESH_EVENTS if system == "erlang" else TABLE_EVENTS


def _parse_event(text: str, kinds: Mapping[str, Kind]) -> Event:
    name, *words = text.split() or [""]
    given = {key: value for key, _sign, value in (word.partition("=") for word in words)}
    if name not in kinds or given.keys() - {"after", *kinds[name].choices} or not all(map(str.isdigit, given.values())):
        raise ValueError(f"{text.strip()!r} is not an event of this system; see tests/soak/ordinary/events.py")
    arguments = {key: int(given.get(key, values[0])) for key, values in kinds[name].choices.items()}
    return Event(name, arguments, int(given.get("after", 0)))
