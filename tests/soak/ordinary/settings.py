# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of an ordinary soak, which the seed chooses and the command line can override."""

import random
from collections.abc import Mapping
from typing import NamedTuple

CONTROLLERS = ("loop", "scheduled")
SOURCES = ("dns", "kubernetes", "project")
SETUPS = ("us", "poller", "both")
"""What connects the Erlang nodes: the controller, a poller on each node that acts like dns_cluster, or both."""
NUMBERS = ("interval", "ticktime", "handover", "allow_empty", "resend_for", "hook", "loops")
"""The settings of the option ``--set``."""


class Settings(NamedTuple):
    """``interval``: the loop's option, in seconds. ``ticktime``: the ``net_ticktime`` of the Erlang nodes.
    ``handover``: 1 sets ``policy.handover_for``. ``allow_empty``: 1 sets ``policy.allow_empty`` at the start.
    ``resend_for``: the seconds for which the application keeps sending to a peer that it has lost.
    ``hook``: 1 runs the real playbook, with the hook ``on_event``.
    ``loops``: 2 runs two loops with their source and state in Kubernetes, and kills and freezes them."""

    controller: str
    source: str
    interval: int
    ticktime: int
    handover: int
    allow_empty: int
    resend_for: int = 20
    setup: str = "us"
    hook: int = 0
    loops: int = 1

    @property
    def has_controller(self) -> bool:
        return self.setup != "poller"

    @property
    def has_loop(self) -> bool:
        return self.has_controller and self.controller == "loop"

    @property
    def arguments(self) -> list[str]:
        """The arguments of ``scripts/soak`` that select these settings with any seed."""
        numbers = [f"{name}={getattr(self, name)}" for name in NUMBERS]
        choices = ["--setups", self.setup, "--controller", self.controller, "--source", self.source]
        return ["--ordinary", *choices, "--set", *numbers]


def choose_settings(system: str, seed: int, given: Mapping[str, str | int | None]) -> Settings:
    """Choose the settings that are not given. Few seeds get Kubernetes, because an API server needs much CPU time."""
    rng, is_mesh = random.Random(f"ordinary settings {seed}"), system == "erlang"
    chosen = Settings(
        controller=rng.choice(("loop", "loop", "scheduled")),
        source="kubernetes" if is_mesh and seed % 4 == 0 else "dns",
        interval=60,
        ticktime=rng.choice((12, 12, 20, 20, 60)),
        handover=int(rng.random() < 0.4 and is_mesh),
        allow_empty=int(rng.random() < 0.5 and is_mesh),
    )
    chosen = chosen._replace(**{name: value for name, value in given.items() if value is not None})
    if chosen.loops > 1:
        return chosen._replace(controller="loop", source="kubernetes")
    if not chosen.has_controller:
        return chosen._replace(controller="loop", source="dns")  # the pollers get as much time as a loop
    # A loop cannot watch a file, so its joins would wait for the interval.
    return chosen._replace(controller="scheduled") if chosen.source == "project" else chosen


def parse_setting(text: str) -> tuple[str, int]:
    """Parse ``name=number``.

    :raises ValueError: the name is unknown, or the value is not a number.
    """
    name, _sign, value = text.partition("=")
    if name not in NUMBERS:
        raise ValueError(name)
    return name, int(value)
