# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The verbs with which messages describe each action and operation."""

from __future__ import annotations

from typing import NamedTuple, Optional

from .._model.plan import CONNECT, PRUNE
from .._model.reasons import Operation


class VerbForms(NamedTuple):
    """The infinitive and the past tense of a verb that describes an action. Messages append a node's name."""

    infinitive: str
    past: str


_VERBS: dict[str, VerbForms] = {
    CONNECT: VerbForms("connect", "connected"),
    PRUNE: VerbForms("prune", "pruned"),
    Operation.ADD_LEARNER: VerbForms("add learner", "added learner"),
    Operation.PROMOTE: VerbForms("promote", "promoted"),
    Operation.UPDATE_PEER_URL: VerbForms("update the peer URL of", "updated the peer URL of"),
    Operation.JOIN: VerbForms("join", "joined"),
    Operation.ADD_REPLICA: VerbForms("add replicas on", "added replicas on"),
    Operation.REMOVE: VerbForms("remove", "removed"),
    Operation.FORGET: VerbForms("forget", "forgot"),
    Operation.MEET: VerbForms("meet", "met"),
    Operation.ADD_SLOTS: VerbForms("assign slots via", "assigned slots via"),
    Operation.REPLICATE: VerbForms("attach replica", "attached replica"),
    Operation.MIGRATE_SLOTS: VerbForms("migrate slots to", "migrated slots to"),
    Operation.FINISH_MIGRATION: VerbForms("finish the migration from", "finished the migration from"),
    Operation.FAILOVER: VerbForms("fail over to", "failed over to"),
    Operation.DRAIN: VerbForms("drain and forget", "drained and forgot"),
}


def event_display_name(event: str, operation: Optional[str]) -> str:
    """Return the label of an event: the completed operation, such as "promoted", or else the event's name."""
    return verb_for_action(event, operation).past if operation and event in ("added", "joined", "left") else event


def verb_for_action(action: str, operation: Optional[str] = None) -> VerbForms:
    """Return the verb for a step in messages: its operation ("promote") if given, otherwise its action ("prune")."""
    word = operation or action
    return _VERBS.get(word) or VerbForms(word.replace("_", " "), f"ran {word} on")
