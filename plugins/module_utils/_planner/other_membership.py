# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses to connect or disconnect nodes if that would harm a system that runs on them, such as a database.

This concerns systems that keep their own member table. If even one node runs such a system, the restriction applies to
all nodes. The driver supplies the system's name and the advice for users.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence

from .._model.member_table import EmbeddedDatabase, EmbeddedDatabaseReport
from .._model.names import abbreviate_names
from .._model.nodes import COMPLETE, READY, Discovery
from .._model.observation import Observation
from .._model.plan import CONNECT, REFUSE, Action
from .._model.reasons import Reason
from .._rules.base import Rules


def is_in_database(name: str, observation: Observation) -> bool:
    """Return True if the node of a mesh is also a member of a database that has its own member list."""
    tables = (view.table for observer, view in observation.views.items() if observer != name and view.table)
    return name in observation.embedded_database_reports or any(name in (one.members or ()) for one in tables)


def why_disconnect_is_unsafe(name: str, observation: Observation, rules: Rules) -> str | None:
    """Return why the member may not be disconnected, or None if it may."""
    if "disconnect" not in rules.by_link:
        return None
    for observer, view in observation.views.items():
        if observer != name and view.table and name in (view.table.members or ()):
            return f"{view.table.system.name}'s member list still has the node: {view.table.system.to_leave}"
    if not observation.embedded_database_reports:
        return None
    return f"{_describe_database_nodes(observation)}: {_most_restrictive_database(observation).to_leave}"


def refuse_harmful_connects(actions: Iterable[Action], observation: Observation, rules: Rules) -> Iterator[Action]:
    """Yield the actions, replacing each connect with a refusal if it would harm a database on the nodes.

    This applies to any software that tracks its own cluster membership. If that software tolerates new links, only
    rejoins (a disconnect followed by a connect) are refused.
    """
    if not observation.embedded_database_reports or "connect" not in rules.by_link:
        yield from actions
        return
    system = _most_restrictive_database(observation)
    detail = f"{_describe_database_nodes(observation)}: {system.to_connect}"
    refused = set()
    for action in actions:
        if action.kind != CONNECT or (system.allows_connects and not action.rejoin):
            yield action
        elif action.node not in refused:
            refused.add(action.node)
            yield action._replace(
                kind=REFUSE, reason=Reason.OTHER_MEMBERSHIP, observer=None, refused=CONNECT, detail=detail
            )


def describe_embedded_database_faults(observation: Observation, rules: Rules) -> Iterator[str]:
    """Yield a message for each problem, such as a partition, of a clustered database that runs on the mesh's nodes."""
    partitioned = list(observation.partitioned_database_nodes.values())
    if partitioned:
        system = partitioned[0].system
        sides = sorted({abbreviate_names(report.side) for report in partitioned})
        yield f"{system.name} is partitioned into {' and '.join(f'({side})' for side in sides)}: {system.to_heal}"
    elif "list_nodes" in rules.by_link and any(
        report.system.to_configure for report in observation.embedded_database_reports.values()
    ):
        yield (
            "the links between nodes do not show whether this cluster is healthy: "
            f"{_describe_database_nodes(observation)}; "
            f"{_most_restrictive_database(observation).to_configure}"
        )
    for name, table in observation.embedded_database_reports.items():
        if table.partitions is None:
            yield f"{table.system.name} on {name} did not report in time whether it is partitioned"
        elif table.partitions:
            peers = abbreviate_names(table.partitions)
            yield f"{table.system.name} on {name} reports that it is partitioned from {peers}: {table.system.to_heal}"


def compare_member_lists(
    discovery: Discovery, observation: Observation, is_protected: Callable[[str], bool]
) -> Iterator[str]:
    """Yield a message for each way in which a database's own member list differs from the source."""
    reports = {name: view.table for name, view in observation.views.items() if view.table and name in discovery.names}
    lists = {name: report.members for name, report in sorted(reports.items()) if report.members}
    shared = [name for name in lists if not reports[name].is_local]
    if not shared:
        return
    # A new node lists only itself, so the longest list is probably the cluster's.
    reference = max(shared, key=lambda name: len(lists[name]))
    system, members = reports[reference].system, lists[reference]
    subject = f"{system.name}'s member list on {reference}"
    ready = observation.views.keys() & {node.name for node in discovery.nodes if node.state == READY}
    if missing := ready.intersection(lists) - members:
        yield f"{subject} lacks {abbreviate_names(missing)}, so they are not one cluster. {system.to_add}"
    if reset := (ready & members & lists.keys()).difference(shared):
        yield f"{subject} has {abbreviate_names(reset)}, where {system.name} runs by itself. {system.to_add}"
    if not reports[reference].is_ignored and (stopped := (ready & reports[reference].apart).difference(lists)):
        yield f"{subject} has {abbreviate_names(stopped)}, where {system.name} is not running. Start it there"
    if behind := [name for name in ready.intersection(members, shared) if lists[name] != members]:
        yield f"{subject} differs from that on {abbreviate_names(behind)}. This clears when the list has replicated"
    unlisted = members - discovery.names if discovery.status == COMPLETE else ()
    surplus = frozenset(name for name in unlisted if not is_protected(name))
    for names, advice in _advise_on_removal(surplus, [reports[name] for name in shared], system, observation):
        if names:
            yield f"{subject} has {abbreviate_names(names)}, which the source does not list: {advice}"


def _advise_on_removal(
    surplus: frozenset[str],
    reports: Sequence[EmbeddedDatabaseReport],
    system: EmbeddedDatabase,
    observation: Observation,
) -> Iterator[tuple[frozenset[str], str]]:
    """Group a database's unlisted members by how the user can remove them, and yield each group with its advice."""
    if any(report.sole_copies is None for report in reports):
        yield surplus, system.to_leave
        return
    down = surplus.difference(observation.views, *(view.peers for view in observation.views.values()))
    yield surplus - down, system.to_leave
    needed, tables = _select_holders(down, (report.without_majority for report in reports))
    yield (
        needed,
        f"no member is linked to it, and it cannot be removed while {tables} lacks its majority. Start enough of these "
        "nodes with their data. If that is lost, save the running nodes' tables, and load them into a new schema",
    )
    down -= needed
    holders, tables = _select_holders(down, (report.sole_copies or () for report in reports))
    yield (
        down - holders,
        "no member is linked to it, and it holds no table's only copy. If it is gone for good, run on a member: "
        f"{_format_forget_command(system, down - holders)}",
    )
    yield (
        holders,
        f"no member is linked to it, and it may hold the only copy of {tables}. "
        "Start it with its data, and the next run prints how to save the tables. Only if its data is lost for good, "
        f"give up that copy on a member: {_format_forget_command(system, holders)}",
    )


def _select_holders(names: frozenset[str], copies: Iterable[Iterable[tuple[str, str]]]) -> tuple[frozenset[str], str]:
    """Return the members among these that have one of the copies, and the names of those tables."""
    own = {(name, table) for pairs in copies for name, table in pairs if name in names}
    return frozenset(name for name, _table in own), abbreviate_names({table for _name, table in own})


def _format_forget_command(system: EmbeddedDatabase, names: frozenset[str]) -> str:
    quoted = ("'" + name.replace("\\", "\\\\").replace("'", "\\'") + "'" for name in sorted(names))
    return system.to_forget.format(nodes=", ".join(quoted))


def _most_restrictive_database(observation: Observation) -> EmbeddedDatabase:
    return min(
        (table.system for table in observation.embedded_database_reports.values()),
        key=lambda system: system.allows_connects,
    )


def _describe_database_nodes(observation: Observation) -> str:
    """Return a phrase naming the nodes that run software with its own cluster membership, such as a database.

    If the nodes run several such systems, the phrase names the system that allows the fewest changes.
    """
    system = _most_restrictive_database(observation)
    names = [name for name, table in observation.embedded_database_reports.items() if table.system == system]
    return f"{system.name} keeps its own member table on {abbreviate_names(names)}"
