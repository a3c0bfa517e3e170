# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the member table of RabbitMQ from the views of its nodes. No I/O.

Each node has its own member list. The longest list counts, and nothing is changed while the lists differ.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Collection, Iterable, Mapping, NamedTuple, Optional

from ..._model.member_table import DEAD, RUNS, SILENT, Details, Entry, MemberTable, quorum_of
from ..common.beam.table_systems import RABBITMQ
from .replies import NO_QUEUES, RabbitView, ReplicaStatus

Views = Mapping[str, RabbitView]


class Departing(NamedTuple):
    """A member that is undesired or has lost its data.

    ``alive``: why it may still be alive, empty if it is known to be down.
    ``sole_replicas``: what would be lost with it.
    """

    alive: str
    sole_replicas: tuple[str, ...] = ()


def main_of(views: Views) -> Optional[RabbitView]:
    """Return a node of the largest cluster. Among lone nodes, prefer one whose data keeps it from joining another."""
    return min(
        views.values(),
        key=lambda view: (-len(view.peers), not view.data, not view.declared, view.observer),
        default=None,
    )


def emptied(views: Views, main: RabbitView) -> frozenset[str]:
    """Return the members that lost their data: the cluster lists them, and they list no peers."""
    return frozenset(name for name in main.peers if name in views and not views[name].peers)


def without_links(views: Views, names: frozenset[str]) -> Views:
    """Return the views with these members marked as down, since they no longer take part in the cluster."""
    return {name: replace(view, down=view.down | (view.peers & names)) for name, view in views.items()}


def with_losses(views: Views, main: RabbitView, declared: Mapping[str, int]) -> Views:
    """Return the views with ``holds`` set to what each lone node would lose by joining.

    :param declared: the definitions in the cluster of ``main``.
    """
    return {
        name: replace(view, holds=view.data | _not_in({} if view is main else declared, view.declared))
        for name, view in views.items()
    }


def _not_in(declared: Mapping[str, int], own: Mapping[str, int]) -> frozenset[str]:
    """Return the node's own definitions that the cluster lacks or defines differently."""
    return frozenset(
        f"{what} (another one than the cluster has)" if what in declared else what
        for what, value in own.items()
        if declared.get(what) != value
    )


def table_of(
    views: Views,
    main: RabbitView,
    desired: frozenset[str],
    missing: Mapping[str, Departing],
    replicas: ReplicaStatus = NO_QUEUES,
) -> MemberTable:
    """Build the member table.

    :param main: see :func:`main_of`.
    :param missing: the members that are undesired or have lost their data.
    """
    names = sorted({main.observer, *main.peers})
    inside = {name: views[name] for name in names if name in views and _is_inside(views[name], main)}
    entries = tuple(_entry(name, inside, missing.get(name)) for name in names)
    strangers = {
        name: f"it has RabbitMQ {view.version}, and the cluster {main.version}: a node joins its own series alone"
        for name, view in views.items()
        if name not in names and view.series != main.series
    }
    parted = _partition(inside.values())
    return MemberTable(
        RABBITMQ.name,
        entries,
        blocker=parted or _doubt(main, inside, len(names)),
        missing=desired.difference(names),
        foreign_nodes=strangers,
        needs_leader=False,
        is_partitioned=bool(parted),
        needs_replicas=replicas.lacking.intersection(inside),  # a node that rejoins gets its replicas then
        note=_note(inside.values(), replicas),
        details={name: Details(version=view.version, holds=replicas.held.get(name)) for name, view in inside.items()},
    )


def _is_inside(view: RabbitView, main: RabbitView) -> bool:
    """Return False for a node that lost its data: the other members still list it, but it lists none."""
    return view is main or main.observer in view.peers


def _entry(name: str, inside: Views, missing: Optional[Departing]) -> Entry:
    names = (name, name.partition("@")[2])
    if name in inside:
        return Entry(name, name, RUNS, names, sole_replicas=missing.sole_replicas if missing else ())
    if not missing:
        return Entry(name, name, SILENT, names, why="the source lists it")
    state = SILENT if missing.alive else DEAD
    return Entry(name, name, state, names, why=missing.alive, sole_replicas=missing.sole_replicas)


def _note(views: Collection[RabbitView], replicas: ReplicaStatus) -> str:
    """Describe what impairs the cluster even when all members are present."""
    alarms = sorted(frozenset().union(*(view.alarms for view in views)))
    more = f" and {replicas.stuck - len(replicas.named)} more" if replicas.stuck > len(replicas.named) else ""
    versions = sorted({view.version for view in views})
    notes = [f"RabbitMQ takes no messages, since a member has too little {' and '.join(alarms)}"] if alarms else []
    notes += [f"{', '.join(replicas.named)}{more} cannot work: most copies are not running"] if replicas.stuck else []
    notes += [f"the members have different releases: {', '.join(versions)}"] if len(versions) > 1 else []
    drained = sorted(view.observer for view in views if view.drained)
    notes += (
        [f"{', '.join(drained)}: in maintenance, so no clients are served (rabbitmq-upgrade revive)"] if drained else []
    )
    return "; ".join(notes)


def _partition(views: Iterable[RabbitView]) -> str:
    for view in views:
        if view.table and view.table.partitions:
            return f"{view.observer} reports that it is parted from {', '.join(sorted(view.table.partitions))}"
    return ""


def _doubt(main: RabbitView, inside: Views, members: int) -> str:
    """Return the ``blocker`` of :class:`MemberTable`."""
    if len(inside) < quorum_of(members):
        return f"{len(inside)} of {members} members run, and most have to"
    everyone = main.peers | {main.observer}
    for view in inside.values():
        if view.peers | {view.observer} != everyone:
            return f"{view.observer} and {main.observer} list different members"
        if view.store != main.store:
            return f"{view.observer} keeps its members in {view.store}, and {main.observer} in {main.store}"
        if view.table and view.table.partitions is None:
            return f"{view.observer} did not say in time whether it is parted from others"
    return ""
