# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a soak: their text form, and the sequence that a seed generates.

A step is a fault and a run of the controller. Faults accumulate until the next ``recover``::

    freeze s2; replace s1 s4 killed=prune:0.02; source servfail twice; recover
    list s5 unreachable=s1,s2; recover unbalance=oversized; recover
    wipe s2 operator=finish killed=connect:0.3; recover

The sequence depends on the seed alone, not on what the servers do, so the printed steps replay a failure.
"""

import itertools
import random
from collections.abc import Iterator
from typing import NamedTuple

SOURCE_FAULTS = ("servfail", "nxdomain", "timeout", "empty", "incomplete")
RECOVER, ROLL = "recover", "roll"
SERVER_COUNTS = {
    "kill": 1,  # SIGKILL; the disk stays
    "freeze": 1,  # SIGSTOP
    "wipe": 1,  # the server comes back with an empty disk
    "isolate": 1,  # from all other servers; the controller still reaches it
    "isolate-all": 0,  # each server from all others
    "cut": 2,  # two servers from each other
    "cut-one-way": 2,  # the first cannot connect to the second
    "cut-controller": 1,  # the controller from one server
    "replace": 2,  # the process of the first is gone for good, and the source lists the second in its place
    "replace-host": 2,  # as replace, but the host of the first is gone too
    "list": 1,  # the source lists a new server
    "unlist": 1,  # the source drops a running member
    "source": 0,  # takes one of SOURCE_FAULTS
    "wait": 0,  # until the servers have noticed the faults
    ROLL: 0,  # each server is killed and booted in turn, between two calls of the module maintenance
    RECOVER: 0,  # all faults end, and the cluster has to become whole
}
"""Each fault, and how many servers it names."""
STATE_FAULTS = (
    "api-down",  # the Kubernetes API, which holds the state, does not respond
    "wrong-clock",  # the clock of each run is an hour ahead or behind, in turn
)
UNBALANCINGS = (
    "plain",  # the slots have only their usual keys
    "tight",  # the primary that is to receive slots has too little memory for them
    "oversized",  # a crowded slot has one key that is too large to move
    "skewed",  # a list looks small in a sample, and does not fit into the receiver's memory
)
"""The ways in which an operator can leave the slots of a sharded system unbalanced."""
INTERVENTIONS = (
    "finish",  # do all that the run has left
    "undo",  # take the joining servers out of the cluster again
    "change",  # do a part of the job, in another way than a run would
)
"""What an operator does with the vendor's commands after the first run of a step."""
_ADDS_SERVER = ("list", "replace", "replace-host")
_DESTRUCTIVE = ("wipe", "replace", "replace-host")
_ENDS_PROCESS = ("kill", "unlist", *_DESTRUCTIVE)
_GIVES_WORK = (RECOVER, "list", "unlist", *_DESTRUCTIVE)
_MOST_FAULTS = 4
_ROLL_CHANCE = 0.08
_STATE_FAULT_CHANCE = 0.25
_FIREWALL_CHANCE = 0.4
_OPERATOR_CHANCE = 0.6


class Step(NamedTuple):
    """``killed``: the phase in which the controller is killed, and after how many seconds of it. ``twice``: two
    controllers run at the same time. ``frozen``: it is not killed, but frozen until a second one has run.
    ``unreachable``: the servers that a firewall separates from the step's new server.
    ``unbalance``: one of ``UNBALANCINGS``, which follows a recovery. ``operator``: one of ``INTERVENTIONS``."""

    fault: str
    arguments: tuple[str, ...] = ()
    killed: tuple[str, float] | None = None
    twice: bool = False
    frozen: bool = False
    unreachable: tuple[str, ...] = ()
    unbalance: str = ""
    operator: str = ""

    def __str__(self) -> str:
        killed = [f"{'frozen' if self.frozen else 'killed'}={self.killed[0]}:{self.killed[1]:g}"] if self.killed else []
        options = {"unreachable": ",".join(self.unreachable), "unbalance": self.unbalance, "operator": self.operator}
        given = [f"{name}={value}" for name, value in options.items() if value]
        return " ".join([self.fault, *self.arguments, *given, *killed, *(["twice"] if self.twice else [])])


def format_steps(steps: list[Step]) -> str:
    return "; ".join(map(str, steps))


def parse_steps(text: str) -> list[Step]:
    """Parse the output of :func:`format_steps`.

    :raises ValueError: a step is malformed.
    """
    return [_parse_step(part) for part in text.split(";") if part.strip()]


def _parse_step(text: str) -> Step:
    fault, *words = text.split()
    options = dict(word.split("=", 1) for word in words if "=" in word)
    arguments = tuple(word for word in words if word != "twice" and "=" not in word)
    frozen = "frozen" in options
    phase, _colon, seconds = options.pop("frozen" if frozen else "killed", "").partition(":")
    unreachable = tuple(options.pop("unreachable", "").replace(",", " ").split()) if fault in _ADDS_SERVER else ()
    unbalance = options.pop("unbalance", "") if fault == RECOVER else ""
    operator = options.pop("operator", "") if fault != ROLL else ""
    if fault == "source":
        is_valid = len(arguments) == 1 and arguments[0] in SOURCE_FAULTS
    else:
        are_servers = all(name[0] == "s" and name[1:].isdigit() for name in (*arguments, *unreachable))
        is_valid = are_servers and len(arguments) == (0 if fault in STATE_FAULTS else SERVER_COUNTS.get(fault))
    if not is_valid or options or unbalance not in ("", *UNBALANCINGS) or operator not in ("", *INTERVENTIONS):
        raise ValueError(f"{text.strip()!r} is not a step; see tests/soak/steps.py")
    killed = (phase, float(seconds)) if phase else None
    return Step(fault, arguments, killed, "twice" in words, frozen, unreachable, unbalance, operator)


def first_servers(count: int) -> list[str]:
    return [f"s{number}" for number in range(1, count + 1)]


def generate_steps(
    seed: int, count: int, most_servers: int, fewest_servers: int = 3, api: bool = False, rebalances: bool = False
) -> list[Step]:
    """Return ``count`` random steps, of which the last is a ``recover``."""
    faults = _endless_steps(random.Random(seed), most_servers, fewest_servers)
    faults = _with_firewalls(random.Random(f"firewall {seed}"), faults, first_servers(fewest_servers))
    steps = _with_rolls(random.Random(f"{ROLL} {seed}"), faults)
    steps = _with_operator(random.Random(f"intervention {seed}"), steps)
    if rebalances:
        steps = _with_unbalancings(random.Random(f"unbalance {seed}"), steps)
    if api:
        steps = _with_state_faults(random.Random(f"state {seed}"), steps)
    return [*itertools.islice(steps, count - 1), Step(RECOVER)]


def _with_firewalls(rng: random.Random, steps: Iterator[Step], listed: list[str]) -> Iterator[Step]:
    """Separate some of the new servers from some of the listed ones, but never from all."""
    for step in steps:
        if step.fault in ("unlist", "replace", "replace-host"):
            listed.remove(step.arguments[0])
        unreachable = []
        if step.fault in _ADDS_SERVER:
            if rng.random() < _FIREWALL_CHANCE:
                unreachable = sorted(rng.sample(listed, rng.randint(1, len(listed) - 1)))
            listed.append(step.arguments[-1])
        yield step._replace(unreachable=tuple(unreachable))


def _with_operator(rng: random.Random, steps: Iterator[Step]) -> Iterator[Step]:
    """Let an operator intervene after some of the single runs that have work, whether they are killed or not."""
    for step in steps:
        intervenes = step.fault in _GIVES_WORK and not step.twice and rng.random() < _OPERATOR_CHANCE
        yield step._replace(operator=rng.choice(INTERVENTIONS)) if intervenes else step


def _with_unbalancings(rng: random.Random, steps: Iterator[Step]) -> Iterator[Step]:
    """Unbalance the slots after each recovery, so that the next runs migrate keys under faults."""
    for step in steps:
        yield step._replace(unbalance=rng.choice(UNBALANCINGS)) if step.fault == RECOVER else step


def _with_rolls(rng: random.Random, steps: Iterator[Step]) -> Iterator[Step]:
    """Insert rolling restarts, on whole clusters and under faults."""
    for step in steps:
        yield step
        if rng.random() < _ROLL_CHANCE:
            yield Step(ROLL)


def _with_state_faults(rng: random.Random, steps: Iterator[Step]) -> Iterator[Step]:
    """Insert faults of the shared state, and freeze half of the controllers that would be killed."""
    for step in steps:
        if rng.random() < _STATE_FAULT_CHANCE:
            yield Step(rng.choice(STATE_FAULTS))
        yield step._replace(frozen=bool(step.killed) and rng.random() < 0.5)


def _endless_steps(rng: random.Random, most_servers: int, fewest_servers: int) -> Iterator[Step]:
    """Yield faults and recoveries.

    The faults may take the quorum away for a time, but never for good: between two recoveries at most one server loses
    its data, and the process of at least one member keeps running.
    """
    listed = first_servers(fewest_servers)
    new_names = (f"s{number}" for number in itertools.count(len(listed) + 1))
    while True:
        untouched, faults = list(listed), []
        for _number in range(rng.randint(1, _MOST_FAULTS)):
            excluded = {RECOVER, ROLL}
            if not set(faults).isdisjoint(_DESTRUCTIVE):
                excluded.update(_DESTRUCTIVE)
            if len(untouched) == 1:
                excluded.update(_ENDS_PROCESS)
            if len(listed) >= most_servers:
                excluded.add("list")
            if len(listed) <= fewest_servers:
                excluded.add("unlist")
            if not faults:
                excluded.add("wait")
            fault = rng.choice([one for one in SERVER_COUNTS if one not in excluded])
            faults.append(fault)

            if fault == "source":
                arguments = [rng.choice(SOURCE_FAULTS)]
            elif fault in _ENDS_PROCESS:
                arguments = [untouched.pop(rng.randrange(len(untouched)))]
            else:
                arguments = [] if fault == "list" else rng.sample(listed, SERVER_COUNTS[fault])
            if fault in ("unlist", "replace", "replace-host"):
                listed.remove(arguments[0])
            if fault in _ADDS_SERVER:
                listed.append(next(new_names))
                arguments.append(listed[-1])
            yield _with_controller(rng, fault, arguments)
        yield _with_controller(rng, RECOVER, [])


def _with_controller(rng: random.Random, fault: str, arguments: list[str]) -> Step:
    """Choose how the controller runs. It is killed or doubled only in steps that are likely to give it work."""
    mode = rng.choice(("plain", "killed", "twice")) if fault in _GIVES_WORK else "plain"
    killed = rng.choice(("prune", "connect")), rng.choice((0, 0.01, 0.05, 0.3, 2))
    return Step(fault, tuple(arguments), killed if mode == "killed" else None, mode == "twice")
