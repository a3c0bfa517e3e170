# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Trouble: a problem that has lasted so long that a person should hear of it."""

from collections.abc import Mapping
from typing import NamedTuple

BEGAN, ENDED = TROUBLE_EVENTS = "trouble_began", "trouble_ended"

QUORUM_LIMIT, USUAL_LIMIT, START_LIMIT, CHANGE_LIMIT = 60.0, 180.0, 600.0, 3600.0
"""Seconds for which a symptom may last: a lost quorum, most problems, a node's first start, an unfinished change."""

SOURCE, QUORUM, CLUSTER, RUNS, HOOK = "the source", "the quorum", "the cluster", "the runs", "the hook on_event"
STATE, RESTARTS = "the stored state", "the restarts"
"""The subjects besides the nodes. The last is followed by the name of an application, if it has one."""


def is_node(subject: str) -> bool:
    return subject not in (SOURCE, QUORUM, CLUSTER, RUNS, HOOK, STATE) and not subject.startswith(RESTARTS)


class Outsider(NamedTuple):
    """A listed node that is neither ready nor a working member.

    ``since``: the Unix time at which a run first found it so. Unless ``is_exact``, it may have been so for much longer.
    ``is_lost``: whether the same pod was a member. ``is_overdue``: whether the time for a start is over.
    """

    since: float
    is_exact: bool
    is_lost: bool
    is_overdue: bool

    @property
    def is_fault(self) -> bool:
        return self.is_lost or self.is_overdue


class Symptom(NamedTuple):
    """What is wrong with a subject now.

    ``text``: the subject, the cause and the remedy. ``kind``: equal for the nodes that have the same cause.
    ``fact``: a short statement, which the time of the first symptom follows. The text then has no subject.
    ``since``: the Unix time before which the symptom cannot have begun, as for a new pod that has an old pod's name.
    """

    text: str
    limit: float = USUAL_LIMIT
    kind: str = ""
    fact: str = ""
    since: float = 0.0

    def describe(self, since: str = "") -> str:
        if self.fact:
            return f"{self.fact}{since and ' since '}{since}: {self.text}"
        return f"since {since}: {self.text}" if since else self.text


class Checkup(NamedTuple):
    """What a run has found out about each subject. Nothing is known of the subjects that it omits.

    ``excused``: the nodes that may be away, as in maintenance. That neither begins nor ends their trouble.
    """

    symptoms: Mapping[str, Symptom] = frozendict()
    healthy: frozenset[str] = frozenset()
    excused: frozenset[str] = frozenset()


class Timer(NamedTuple):
    """The Unix times at which a symptom began and becomes trouble, and the ID of its event once it has one."""

    since: float
    due: float
    event_id: str = ""


class Series(NamedTuple):
    """How often something has happened in short succession, and the Unix times of the first and the last time."""

    times: int
    first: float
    last: float


class OpenTrouble(NamedTuple):
    """The trouble that one event has announced. It is over when none of its subjects has that event's timer."""

    since: float
    subjects: tuple[str, ...]


class Troubles(NamedTuple):
    """The ``timers`` by subject, the ``crashes`` by node, and the ``announced`` troubles by the ID of their event.

    ``relapses``: how often each subject has recently been in trouble, and when it was last found sick.
    """

    timers: Mapping[str, Timer] = frozendict()
    crashes: Mapping[str, Series] = frozendict()
    announced: Mapping[str, OpenTrouble] = frozendict()
    relapses: Mapping[str, Series] = frozendict()
