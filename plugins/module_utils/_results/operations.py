# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The verbs with which messages describe each action and operation."""

from typing import NamedTuple

from .._drivers.registry import OPERATIONS
from .._model.plan import CONNECT, PRUNE
from .._model.reasons import Operation


class VerbForms(NamedTuple):
    """The infinitive and the past tense of a verb that describes an action. Messages append a node's name."""

    infinitive: str
    past: str


_VERBS: dict[str, VerbForms] = {
    CONNECT: VerbForms("connect", "connected"),
    PRUNE: VerbForms("prune", "pruned"),
    **{one: VerbForms(one.infinitive, one.past) for one in (*Operation, *OPERATIONS)},
}


def event_display_name(event: str, operation: str | None) -> str:
    """Return the label of an event: the completed operation, such as "promoted", or else the event's name."""
    return verb_for_action(event, operation).past if operation and event in ("added", "joined", "left") else event


def verb_for_action(action: str, operation: str | None = None) -> VerbForms:
    """Return the verb for a step in messages: its operation ("promote") if given, otherwise its action ("prune")."""
    word = operation or action
    return _VERBS.get(word) or VerbForms(word.replace("_", " "), f"ran {word} on")
