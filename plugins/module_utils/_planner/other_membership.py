# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The refusals for a link driver whose members keep their own member table, so that links do not decide membership.

One member with a table is enough for the whole mesh. The driver supplies the system's name and the advice.
"""

from __future__ import annotations

from typing import Iterable, Iterator, Optional, Sequence

from .._model.member_table import TableSystem
from .._model.observation import Observation
from .._model.plan import CONNECT, REFUSE, Action
from .._model.reasons import Reason
from .._rules.base import Rules

_MOST_NAMES = 3


def may_not_leave(observation: Observation, rules: Rules) -> Optional[str]:
    """Why no member may be made to leave by link, or None if that is allowed."""
    if not observation.tables or "disconnect" not in rules.by_link:
        return None
    return f"{_keepers(observation)}: {_strictest(observation).to_leave}"


def without_links(actions: Iterable[Action], observation: Observation, rules: Rules) -> Iterator[Action]:
    """The same actions, with a refusal for each node that must not be connected by link: all nodes if the system
    allows no connects, and otherwise those that would have to leave first."""
    if not observation.tables or "connect" not in rules.by_link:
        yield from actions
        return
    system = _strictest(observation)
    detail = f"{_keepers(observation)}: {system.to_connect}"
    refused = set()
    for action in actions:
        if action.kind != CONNECT or (system.allows_connects and not action.rejoin):
            yield action
        elif action.node not in refused:
            refused.add(action.node)
            yield action._replace(
                kind=REFUSE, reason=Reason.OTHER_MEMBERSHIP, observer=None, refused=CONNECT, detail=detail
            )


def not_whole(observation: Observation, rules: Rules) -> Iterator[str]:
    """Why links don't prove that this cluster is whole, and the partitions that its members report."""
    if observation.tables and "list_nodes" in rules.by_link:
        yield f"links alone make no whole cluster: {_keepers(observation)}; {_strictest(observation).to_configure}"
    for name, table in observation.tables.items():
        if table.partitions is None:
            yield f"{table.system.name} on {name} did not report in time whether it is partitioned"
        elif table.partitions:
            parted = _few(sorted(table.partitions))
            yield f"{table.system.name} on {name} reports that it is partitioned from {parted}: {table.system.to_heal}"


def _strictest(observation: Observation) -> TableSystem:
    return min((table.system for table in observation.tables.values()), key=lambda system: system.allows_connects)


def _keepers(observation: Observation) -> str:
    """Name the strictest system, and the members that keep its table."""
    system = _strictest(observation)
    names = [name for name, table in observation.tables.items() if table.system == system]
    return f"{system.name} keeps a member table of its own on {_few(names)}"


def _few(names: Sequence[str]) -> str:
    shown = ", ".join(names[:_MOST_NAMES])
    return shown if len(names) <= _MOST_NAMES else f"{shown} and {len(names) - _MOST_NAMES} more"
