# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives separate states to clusters whose topologies have the same name and options, but other written node lists.

That is the case with ``staging/`` and ``production/``. A state belongs to the cluster files that have used it, whatever
they list later. Another file shares it if it lists one of its nodes, as a second checkout does.
"""

import hashlib
import os
import re
from collections.abc import Iterable, Sequence
from contextlib import suppress
from functools import cached_property
from pathlib import Path

from ..._io.run_context import RunContext, read_run_context
from ..._model.errors import ClusterError
from ..._model.nodes import Discovery
from ..._model.options import Topology
from ..._strategies import registry as strategies
from ..directories.directory import read_state
from ..document.clock import now
from ..document.schema import State, decode_state
from ..storage.digests import hash_sources
from .sameness import ClusterDescription, Likeness, Nodes, compare_clusters
from .schedules import read_public_record
lazy from .definitions import hash_written_source

SCHEDULE_LABEL = "the schedule "
_REMOTE = re.compile(rb"(?m)^\s*url\s*=\s*(?:\w+://[^/\s]*|[^/\s]*:)?/*([^?\s]+?)/?(?:\.git)?/?(?:\?\S*)?\s*$")
"""The path in the URL of a repository's first remote, without the host, which may have credentials."""


def label_file(path: str | None) -> str:
    """Return a name for a cluster file that is the same in all clones of its git repository, or else its path."""
    if not path:
        return ""
    for top in Path(path).parents:
        if os.path.exists(top / ".git"):
            remote = None
            with suppress(OSError):
                remote = _REMOTE.search((top / ".git/config").read_bytes())
            return f"{Path(path).relative_to(top)} of {os.fsdecode(remote[1]) if remote else str(top).lstrip('/')}"
    return path


def label_inventories(paths: Iterable[str]) -> list[str]:
    """Return the labels of the inventories that may give a cluster file's templates their values."""
    return sorted({label_file(os.path.abspath(one)) for one in paths if not re.search(r"\.cluster\.ya?ml$", one)})


class ListedCluster:
    """The cluster that a run's topology lists.

    ``label``: names the run's cluster file, or its schedule. It is empty if the run has neither.
    ``reads_project``: whether the project's files may hold the nodes, so that equal options can list other clusters.
    ``is_confirmed``: whether :meth:`find_state` has shown the state to be this cluster's, so it may store the label.
    ``last_nodes``: the nodes in the last poll that has listed any.
    """

    def __init__(self, topology: Topology, file: str | None, context: RunContext | None = None) -> None:
        self.topology, self.file, self.is_confirmed = topology, file or "", False
        self.reads_project = any(one.reads_project for one in strategies.get_capabilities(topology.source))
        self.context = context or read_run_context()
        self.label = f"{SCHEDULE_LABEL}{self.context.schedule!r}" if self.context.schedule else label_file(file)
        self.last_nodes: Nodes = {}

    @cached_property
    def nodes(self) -> Nodes:
        """The listed nodes, or none if the discovery fails."""
        try:
            return {node.name: node.address for node in strategies.discover(self.topology.source).nodes}
        except ClusterError:
            return {}

    def note_discovery(self, discovery: Discovery) -> None:
        self.last_nodes = {node.name: node.address for node in discovery.nodes} or self.last_nodes

    def describe(self, nodes: Nodes) -> ClusterDescription:
        """Describe the run's cluster, given the nodes that its source lists."""
        return ClusterDescription(
            self.topology.name,
            nodes,
            driver=self.topology.driver,
            definition=hash_written_source(self.file, self.topology.name),
            sources=hash_sources(self.topology),
            label=self.label,
            file=self.file,
            is_live=not self.reads_project,
            inventories=label_inventories(filter(None, self.context.inventories)),
        )

    def find_state(self, folder: str, owners: Sequence[str] = ()) -> str | None:
        """Return the folder that has this cluster's state: the given one or a namesake's. None if all have others.

        :param owners: more labels to which the given folder belongs.
        """
        if not self.reads_project:
            self.is_confirmed = self.label.startswith(SCHEDULE_LABEL)  # claims ask which schedule uses a state
            return folder
        if self.label and self.label in read_state_if_possible(folder).files:
            self.is_confirmed = True  # without a list of all states, which would slow down a fleet
            return folder
        parent, name = os.path.split(folder)
        namesakes: list[str] = []
        with suppress(OSError):
            namesakes = sorted(os.path.join(parent, one) for one in os.listdir(parent) if one.startswith(f"{name}."))
        if not (self.label or namesakes):
            return folder
        states = {one: read_state_if_possible(one) for one in (folder, *namesakes)}
        known = {one: _describe_state(state) for one, state in states.items()}
        found = next((one for one, state in states.items() if self.label in state.files), None)
        if not found and (
            self.label in owners or not (known[folder].last_nodes or states[folder].files or namesakes or owners)
        ):
            found = folder
        found = found or next((one for one in states if self._has_nodes_of(known[one])), None)
        found = found or next((one for one, state in states.items() if _awaits_schedule(state, self.context)), None)
        if found:
            self.is_confirmed = True
            return found
        return folder if not (self.nodes and self.label) or self.may_own(states[folder], owners) else None

    def name_new_state(self, folder: str) -> str:
        """Return a folder beside the given one, which has the state of another cluster."""
        self.is_confirmed = True
        return f"{folder}.{hashlib.sha256(os.fsencode(self.label)).hexdigest()[:8]}"

    def _has_nodes_of(self, other: ClusterDescription) -> bool:
        """Compare the nodes with a state that has the topology's name. An empty state needs no discovery."""
        if not other.last_nodes:
            return False
        name = self.topology.name
        return compare_clusters(ClusterDescription(name, self.nodes), other._replace(topology=name)) is Likeness.SAME

    def may_own(self, state: State, owners: Sequence[str] = ()) -> bool:
        """Judge a state that has no node of this cluster. Release 1 stored no labels, but who gave the last list."""
        if state.files or owners:
            return False
        if not state.node_lists:
            return True
        last = state.node_lists[-1]
        return f"{self.file} on " in last.by or (last.is_scheduled and self.context.is_scheduled)


def _describe_state(state: State) -> ClusterDescription:
    """Describe the cluster of a state's last run, or the paused cluster if ``pause`` has created the state."""
    ran = ClusterDescription.of_state(state)
    return ran if ran.last_nodes else ran._replace(nodes=ClusterDescription.of_pause(state).nodes)


def _awaits_schedule(state: State, context: RunContext) -> bool:
    """Return True for a state without nodes, which a file has created from which the run's schedule was installed."""
    record = read_public_record(context.schedule) if context.schedule else None
    return bool(record and not state.nodes and set(record.files) & set(state.files))


def read_state_if_possible(folder: str) -> State:
    """Return the state in a folder, or an empty state."""
    try:
        return decode_state(read_state(folder), now())
    except OSError, ValueError:
        return State()
