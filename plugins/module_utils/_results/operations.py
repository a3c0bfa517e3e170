# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The verbs with which messages describe each action and operation."""

from __future__ import annotations

from typing import NamedTuple, Optional

from .._model.plan import CONNECT, PRUNE
from .._model.reasons import Operation


class Verb(NamedTuple):
    """The infinitive and the past tense of a verb that describes an action. Messages append a node's name."""

    infinitive: str
    past: str


_VERBS: dict[str, Verb] = {
    CONNECT: Verb("connect", "connected"),
    PRUNE: Verb("prune", "pruned"),
    Operation.ADD_LEARNER: Verb("add learner", "added learner"),
    Operation.PROMOTE: Verb("promote", "promoted"),
    Operation.UPDATE_PEER_URL: Verb("update the peer URL of", "updated the peer URL of"),
    Operation.JOIN: Verb("join", "joined"),
    Operation.ADD_REPLICA: Verb("add replicas on", "added replicas on"),
    Operation.REMOVE: Verb("remove", "removed"),
    Operation.FORGET: Verb("forget", "forgot"),
    Operation.MEET: Verb("meet", "met"),
    Operation.ADD_SLOTS: Verb("assign slots via", "assigned slots via"),
    Operation.REPLICATE: Verb("attach replica", "attached replica"),
    Operation.MIGRATE_SLOTS: Verb("migrate slots to", "migrated slots to"),
    Operation.FINISH_MIGRATION: Verb("finish the migration from", "finished the migration from"),
    Operation.FAILOVER: Verb("fail over to", "failed over to"),
    Operation.DRAIN: Verb("drain and forget", "drained and forgot"),
}


def event_display_name(event: str, operation: Optional[str]) -> str:
    """Return an event's label for display: the operation that it reports as done, or else the event's name."""
    return verb_for_action(event, operation).past if operation and event in ("added", "joined", "left") else event


def verb_for_action(action: str, operation: Optional[str] = None) -> Verb:
    """Return the verb of the operation, or of the action if there is no operation."""
    word = operation or action
    return _VERBS.get(word) or Verb(word.replace("_", " "), f"ran {word} on")
