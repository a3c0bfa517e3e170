# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a ConfigMap for one cluster. The topology's name alone selects it, and two clusters can have one name.

The state stores the cluster files and schedules that use it. Another one joins them if ``compare_clusters`` finds that
it has the same cluster. Directories need no such check, because each cluster gets its own (see ``namesakes.py``).
"""

import os
import socket
from contextlib import suppress

from ..._kubernetes.auth import find_default_namespace
from ..._model.errors import ClusterError
from ..._model.names import abbreviate_names
from ..._model.options import Source
from ..._model.policy import SECONDS_PER_DAY
from ..._strategies.registry import get_declared_options
from ..document.clock import ClockReading, format_utc
from ..document.records import StateUser
from ..document.schema import State
from ..identity.namesakes import ListedCluster
from ..identity.sameness import ClusterDescription, Likeness, Nodes, compare_users
from ..storage.digests import hash_sources, hash_topology_on_any_controller

_KEPT_USERS = 32
_TASK = "a task without a cluster file"


class Ownership:
    """Decides whether this run may use a state.

    :param is_in_source: whether the state is in the Kubernetes cluster that the source queries. All runs that see the
        state then query that cluster, by whatever host or context.
    """

    def __init__(self, cluster: ListedCluster, is_in_source: bool) -> None:
        self._cluster, self._own = cluster, _describe_run(cluster, is_in_source)

    def poll_if_in_doubt(self, state: State) -> None:
        """Poll the source if only its nodes can show whose state this is. Call this outside an event loop."""
        if self._compare(state, {}) is not Likeness.SAME:
            self._cluster.last_nodes = self._cluster.nodes

    def admit(self, state: State, now: ClockReading) -> list[StateUser] | None:
        """Return the state's users after this run's write, or None if the state belongs to another cluster."""
        own, nodes = self._own, self._cluster.last_nodes
        likeness = self._compare(state, nodes)
        if likeness is Likeness.SAME:
            kept = [one for one in state.users if one.label != own.label or one.definition == own.definition]
            return kept if own in kept else [*kept, own][-_KEPT_USERS:]
        if not state.saved or now.wall - state.saved.wall >= SECONDS_PER_DAY:
            return [own]
        if likeness is not Likeness.UNKNOWN:
            return None
        if nodes or not _list_nodes(state):  # the earlier users return once they list one of these nodes
            return [own]
        # This run lists no node. A person may be working beside the schedule, but a second schedule is another stage.
        return None if any(one.is_by_hand == own.is_by_hand for one in state.users) else state.users

    def _compare(self, state: State, nodes: Nodes) -> Likeness:
        theirs = _list_nodes(state)
        users = state.users or [self._infer_user(state)]
        return max(compare_users(self._own, nodes, one, theirs) for one in users)

    def _infer_user(self, state: State) -> StateUser:
        """Describe the user of a state that stores none, as before release 4.0, by its digest of the source."""
        own, cluster = self._own, self._cluster
        has_same_source = state.source == hash_topology_on_any_controller(cluster.topology)
        if has_same_source and (own.is_live or cluster.may_own(state)):
            return own
        sources = own.sources if has_same_source else state.source
        return StateUser("", "", sources, (), own.is_live, not own.is_by_hand, False)


def describe_other_cluster(location: str, state: State, delete_command: str) -> str:
    """Return the error for a run that :meth:`Ownership.admit` has refused."""
    facts = [f"nodes: {abbreviate_names(nodes)}"] if (nodes := _list_nodes(state)) else []
    facts += [f"used by {abbreviate_names({one.label for one in state.users})}"] if state.users else []
    facts += [f"last at {format_utc(state.saved.wall)}"] if state.saved else []
    return (
        f"the state in {location} (option memory) belongs to another cluster ({'; '.join(facts)}). Rename this "
        "topology, or keep its state in another namespace. If this cluster has replaced that one, wait a day, or "
        f"delete that state, with its pause and all maintenance: `{delete_command}`"
    )


def _list_nodes(state: State) -> Nodes:
    """Return the nodes of the last run, or else those that a pause or a maintenance has stored."""
    in_maintenance = (name for one in state.maintenance.values() for name in one.listed or ())
    return (
        ClusterDescription.of_state(state).last_nodes
        or ClusterDescription.of_pause(state).last_nodes
        or dict.fromkeys(in_maintenance)
    )


def _describe_default_namespace(source: Source) -> str:
    """Return the namespace that a Kubernetes source takes from its pod or context. Each stage may have its own."""
    config = source.config
    if get_declared_options(source.strategy).uses_kubernetes_api and not (config["namespace"] or config["namespaces"]):
        with suppress(ClusterError):  # the discovery reports it
            return f" in {find_default_namespace(config)}"
    return ""


def _describe_run(cluster: ListedCluster, is_in_source: bool) -> StateUser:
    own, variables, job = cluster.describe({}), os.environ, cluster.context.awx
    definition = own.definition if cluster.file else ""
    if definition and not own.is_live:
        sources = definition  # the resolved options have the path of the checkout
    else:
        sources = hash_sources(cluster.topology, with_kubeconfig=not is_in_source, with_access=not is_in_source)
        sources += "".join(map(_describe_default_namespace, cluster.topology.source.parts))
    label, is_schedule = own.label or _TASK, bool(job.templates if job else cluster.context.schedule)
    if job and job.templates:
        label = f"the schedule {job.templates.get('converge')!r} in AWX"
    elif job:  # the projects of all jobs have the same path
        label = f"the AWX inventory {variables.get('INVENTORY_ID')}"
    elif is_schedule:
        namespace = variables.get("SELFHEAL_CLUSTER_POD_NAMESPACE")
        label += f" in the namespace {namespace}" if namespace else f" on {socket.gethostname()}"
    is_by_hand = not (job or is_schedule or variables.get("KUBERNETES_SERVICE_HOST"))
    inventories = () if definition or not is_by_hand else tuple(own.inventories)
    return StateUser(label, definition, sources, inventories, own.is_live, is_by_hand, is_schedule)
