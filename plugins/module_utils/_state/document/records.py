# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The records that the stored state consists of."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from ..._model.nodes import Node


class Pause(NamedTuple):
    """A pause that lasts until the Unix time ``until``, with its reason and its author."""

    until: float
    why: str = ""
    by: str = ""


class StateUser(NamedTuple):
    """A cluster file or a schedule whose runs use a ConfigMap.

    ``label``, ``definition``, ``sources``, ``inventories``, ``is_live``: see ``ClusterDescription``.
    ``is_by_hand``: whether the runs come from a person's machine, and not from a schedule, a pod or AWX.
    ``is_schedule``: whether the role ``schedule`` has installed the runs.
    """

    label: str
    definition: str
    sources: str
    inventories: tuple[str, ...]
    is_live: bool
    is_by_hand: bool
    is_schedule: bool


class PausedCluster(NamedTuple):
    """The cluster for which a pause was set.

    ``label``, ``file``: the cluster file's label (see ``namesakes.py``) and path, if there is one.
    ``definition``: a digest of the source as that file has it. ``sources``: one of the sources that the run got.
    ``nodes``: the addresses of the listed nodes, by name.
    """

    label: str
    file: str
    definition: str
    sources: str
    driver: str
    nodes: Mapping[str, str | None]


class MaintenanceRecord(NamedTuple):
    """The record of a member in maintenance, which expires at the Unix time ``until``.

    ``id``: the member's ID in the member table.
    ``called``: the name by which the user specified the member.
    ``holder``: the process of the play that started the maintenance.
    ``name``, ``pod``, ``listed``: the member's name, its Kubernetes pod, and all nodes in the source when the
    maintenance began. They identify a member that returns under another name or ID.
    ``voter``: whether the member had a vote when the maintenance began.
    ``rolling``: ``running`` if the playbook ``rolling`` has begun the maintenance, or ``stopped`` if it has given up.
    ``run_id``: the member's process before the user's tasks. It is empty if the member showed none, and None if there
    is no restart to wait for.
    ``is_restart_due``: whether earlier tasks may have scheduled a restart of that process.
    ``ready_before``: the number of nodes that the source called ready when the maintenance began.
    ``not_members``: the nodes in ``listed`` that were not members then. It is None in the records of release 3.
    """

    until: float
    id: str = ""
    called: str = ""
    holder: str = ""
    name: str = ""
    pod: str = ""
    listed: tuple[str, ...] | None = None
    voter: bool = False
    rolling: str = ""
    run_id: str | None = None
    is_restart_due: bool = False
    ready_before: int = 0
    not_members: tuple[str, ...] | None = None


class OutsideSince(NamedTuple):
    """The Unix time at which a run first found a node outside its cluster, and whether that began shortly before."""

    since: float
    is_exact: bool


class LastMembers(NamedTuple):
    """The nodes that a source last listed, a digest of that source and the driver, and the Unix time."""

    source: str
    nodes: tuple[Node, ...]
    at: float


class PendingChange(NamedTuple):
    """A request to add or remove a member that was sent to the cluster and may still take effect.

    ``node``: the node to add or remove. ``address``: unused, but the stored form has this field.
    ``asked`` and ``asked_id``: the name and ID of the member that received the request.
    ``at``: when the request was sent.
    """

    verb: str
    node: str
    asked: str
    at: float
    asked_id: str = ""
    address: str = ""


class AbsenceCount(NamedTuple):
    """How long a node has been missing from the discovery source, in consecutive polls and in seconds."""

    polls: int = 0
    seconds: float = 0.0


class LastVerdict(NamedTuple):
    """The cluster's health verdict from the last run that was not read-only, and the time of that run."""

    word: str
    at: float


class KnownCluster(NamedTuple):
    """The stored identity of a cluster: its ``id`` (empty if unknown), and ``members``, which maps IDs to names."""

    id: str
    members: Mapping[str, str]


class Definition(NamedTuple):
    """The cluster file that defines a topology: its ``machine`` and ``path``, and a ``digest`` of the definition."""

    machine: str
    path: str
    digest: str


class MemberProcess(NamedTuple):
    """The incarnation of a member (see ``Observation``), and where the source last listed it.

    ``unlisted_at``: the Unix time at which a run first found that the source omits the member.
    """

    incarnation: str
    address: str | None
    port: int | None
    unlisted_at: float | None = None


class Eviction(NamedTuple):
    """The forced leave of a running node at the Unix time ``at``. ``incarnation`` is empty if it is not known."""

    incarnation: str
    at: float
    was_fenced: bool


ANY_SCHEDULE = "schedule"
"""The ID of a scheduled list that release 3 has stored. That release had another ID for each installation."""
QUERY_PREFIX = "query "
"""Begins the last ID of a list. Release 3 keeps that ID when it writes the state, and creates none like it."""


class NodeList(NamedTuple):
    """The last whole node list of a copy of the project.

    ``names``: the entries (see ``list_entry``). ``by``: the copy in words. ``at``: when it was stored (Unix time).
    ``copies``: the copy's ID, and then the other IDs that have this list. ``is_scheduled``: whether a schedule uses it.
    """

    names: frozenset[str]
    by: str = ""
    at: float = 0.0
    copies: tuple[str, ...] = ()
    is_scheduled: bool = False


class Removal(NamedTuple):
    """A run's removal of a member at the Unix time ``at``.

    ``by``: the run's copy of the project in words. ``successor``: the entry that its list had under the same name.
    """

    at: float
    by: str
    successor: str


class ListOwner(NamedTuple):
    """A copy of the project that has listed members of a mesh.

    ``label``, ``installation``: see ``ProjectCopy``. ``source_id``: see ``OwnList``.
    ``entries``: the copy's last list. ``names``: the nodes that it lists, or has listed and that may still run.
    """

    label: str
    source_id: str
    installation: str
    entries: frozenset[str]
    names: frozenset[str]


class ScheduleFailure(NamedTuple):
    """The time since which every scheduled run has failed or was blocked, and the cause in the last of those runs."""

    since: float
    cause: str


class Backlog(NamedTuple):
    """The events that the hook ``on_event`` has yet to get, oldest first.

    ``owner``: the copy of the project that has the hook. The backlog ends when that copy runs without the hook.
    ``attempts``: unused, but the stored form has this field. See ``HookAttempts``.
    ``holder``: the run that is delivering an event, if any. ``until``: the Unix time at which its lease ends.
    ``missed``: the number of events that were dropped since the last delivery.
    """

    owner: str
    events: tuple[Mapping[str, Any], ...] = ()
    attempts: int = 0
    holder: str = ""
    until: float = 0.0
    missed: int = 0


class HookAttempts(NamedTuple):
    """How often the hook was started for a waiting event.

    ``due``: the Unix time of the next attempt. It is 0 while the last attempt has not reported its failure.
    """

    times: int = 0
    due: float = 0.0


class Replica(NamedTuple):
    """A pod in which a schedule's loop runs, until the Unix time ``until`` unless the pod extends it.

    ``owner``: the schedule's ``ProjectCopy.key``. ``entries``: the pod's last node list.
    ``revision``: equal for the pods whose lists differ only because they read their sources at different times.
    """

    owner: str
    revision: str
    entries: frozenset[str]
    until: float


class Report(NamedTuple):
    """The ``pods`` that have seen an event, which the first of them has published. It expires at ``until``."""

    pods: tuple[str, ...]
    until: float
