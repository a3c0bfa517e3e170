# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the node list of this copy of the user's project, and reports copies that disagree."""

import hashlib
import os
from collections.abc import Set
from contextlib import suppress
from functools import cached_property

from ..._io.awx_job import current_awx_job
from ..._model.errors import ClusterError
from ..._model.findings import Code, Finding
from ..._model.names import abbreviate_names
from ..._model.nodes import COMPLETE, Discovery
from ..._model.observation import Observation
from ..._model.options import Source, Topology
from ..._model.results import SupersededResult
from ..._model.revision import REFUSED, Revision
from ..._planner.gates import Superseded
from ..._planner.list_order import GivenList, find_missed_changes, has_reached_cluster
from ..._planner.node_lists import (
    NodeList,
    are_related,
    list_entry,
    name_in_entry,
    select_related,
)
from ..._planner.prune import prune_candidates
from ..._strategies.registry import get_capabilities, get_declared_options
from ..rules.lists import NOT_OBSERVED, find_missed, list_member_names
from ..rules.nodes import select_never_listed
from ..rules.readings import OwnList, ProjectCopy
from ..storage.clock import format_utc
from ..storage.identity import hash_topology_on_any_controller
from ..storage.jobs import describe_run_with_variable
from ..storage.schema import State
from ..storage.store import StateStore
from .revisions import find_revision_of_checkout
lazy from ..._kubernetes.auth import api_server_key  # most runs need no Kubernetes client

_FILES_VARIABLE = "SELFHEAL_CLUSTER_FILES"
"""A pod's script sets this to a checksum of the mounted project."""
_SCHEDULE_LIFETIME = 86400.0
"""Seconds after its last run for which a schedule counts as installed."""
_GIT_REFUSES = (
    "Git cannot tell which list is newer, because another user owns the checkout. To prevent that in future, add the "
    "checkout to git's setting safe.directory. "
)
_INSTALL_AGAIN = (
    "repeat the command that installed it, such as ansible-playbook --become selfheal.cluster.schedule -e @schedule.yml"
)


class ProjectCopies:
    """Compares this run's node list with the lists of the other copies that share the state.

    ``is_read_only``: whether the run stores no list, as ``status`` and check mode do.
    ``are_written``: see ``OwnList``.
    ``makes_current``: whether the run's next complete list becomes the newest, even if it was superseded.
    ``is_installation``: whether the run stores its list although it only reads the cluster.
    """

    def __init__(self, store: StateStore, topology: Topology, copy: ProjectCopy) -> None:
        self.is_read_only = True
        self.makes_current = False
        self.is_installation = False
        self._store = store
        self._copy = copy
        self._allows_empty = topology.policy.allow_empty
        self.are_written = tuple(one.reads_project for one in get_capabilities(topology.source))
        self._reads_project, self._has_live_source = any(self.are_written), not all(self.are_written)
        # All copies get the same answers from a source such as DNS, unless they query different names.
        key = copy.key if self._reads_project else hash_topology_on_any_controller(topology)
        self._id = _digest(key)
        self._topology = topology
        self._has_new_list = False

    @property
    def copy(self) -> ProjectCopy:
        return self._copy

    @cached_property
    def source_id(self) -> str:
        """See ``OwnList``."""
        return f"{self._id} {_digest(str([_identify_servers(one) for one in self._topology.source.parts]))}"

    @property
    def may_lag(self) -> bool:
        """Whether the source follows the cluster by itself, and so may be late."""
        return self._has_live_source

    def describe_list(self, discovery: Discovery) -> OwnList:
        """Return the discovery as this copy's list."""
        copy, names, lists = self._copy, self.entries(discovery), self._store.state.node_lists
        # Of the schedules, only a loop's pod knows whether its earlier query still runs. A trial decides by itself.
        is_editor = copy.key and not self._reads_project and (not copy.is_schedule or (copy.pod and not copy.has_trial))
        needs_git = not self.is_read_only or (lists and lists[-1].names != names)
        given = GivenList(
            names,
            self._id,
            twins=self._identify_twins(discovery),
            editor=copy.label if is_editor else None,
            revision=self._find_revision(discovery) if needs_git else None,
            is_whole=self._is_whole_list(discovery),
            is_live=self._is_live(discovery),
            is_schedule=copy.is_schedule,
            is_checkout=bool(copy.checkout),
            has_trial=copy.has_trial,
        )
        revision = self.identify_revision(discovery) if copy.pod else ""
        is_stored = not self.is_read_only
        return OwnList(copy, given, self.are_written, self.source_id, revision, is_stored, self.makes_current)

    def note_stored_list(self, own: OwnList, before: State) -> None:
        """Note whether a discovery has stored a new list. An override then ends, so that a loop makes it only once."""

        def is_newest(state: State) -> bool:
            return any(one.names == own.given.names for one in select_related(state.node_lists, own.given.names)[-1:])

        if own.is_stored and own.given.is_whole:
            self.makes_current = False
            self._has_new_list |= is_newest(self._store.state) and not is_newest(before)

    def record_effect(self, discovery: Discovery, observation: Observation, has_effect: bool) -> None:
        """Store whether the new list of a run by hand has left the cluster as it was, as a mistaken list does.

        :param has_effect: whether the run has changed the cluster, or will remove a member after a delay.
        """
        names, state = self.entries(discovery), self._store.state
        *earlier, newest = select_related(state.node_lists, names) or [NodeList(frozenset())]
        applied = next((one for one in reversed(earlier) if not one.is_unapplied), None)
        if not (applied and newest.names == names and (self._has_new_list or newest.is_unapplied)):
            return
        members = list_member_names(state, observation)
        is_by_hand = not (self._copy.is_schedule or self._is_live(discovery))
        has_reached = members and has_reached_cluster(applied.names, names, members)  # no answer shows no change
        is_unapplied = is_by_hand and not (has_effect or has_reached)
        self._has_new_list = False

        def mark_list(stored: State) -> None:
            marked = newest._replace(is_unapplied=is_unapplied)
            stored.node_lists = [marked if one == newest else one for one in stored.node_lists]

        if is_unapplied != newest.is_unapplied:
            self._store.update(mark_list)

    def identify_revision(self, discovery: Discovery) -> str:
        """Return a digest of what decides a pod's list, apart from the answers of live sources.

        For a program or an inventory plugin, that is the pod's ReplicaSet and its mounted files.
        """
        listings = [(one.names, one.is_generated) for one in discovery.listings]
        sources = zip(
            get_capabilities(self._topology.source),
            listings or [(discovery.names, discovery.is_generated)],
            strict=False,
        )
        written = [
            [self._copy.pod.rpartition("-")[0], os.environ.get(_FILES_VARIABLE, "")]
            if is_generated
            else sorted(one for one in self.entries(discovery) if name_in_entry(one) in names)
            for source, (names, is_generated) in sources
            if source.reads_project
        ]
        return _digest(f"{hash_topology_on_any_controller(self._topology)} {self.source_id} {written}")

    def find_superseded(self, discovery: Discovery, observation: Observation = NOT_OBSERVED) -> Superseded | None:
        """Return what this run must not undo, or None if its copy is not behind.

        :param observation: the cluster as this run has seen it. Another run may just have added a member.
        """
        missed = find_missed(self._store.state, self.describe_list(discovery), observation)
        if not (missed and missed.is_behind):
            return None
        override = describe_run_with_variable(self._store.state.topology, "make_current")
        return Superseded(
            frozenset(map(name_in_entry, missed.dropped)),
            f"this copy of the project is behind: since {format_utc(missed.newest.at)}, "
            f"{self._name_copy_of(missed.newest)} has {_describe_difference(missed.added, missed.dropped)}. "
            "Until this copy is updated, it removes no member. "
            f"{_GIT_REFUSES if self._find_revision(discovery) == REFUSED else ''}"
            f"{self._advise_on_update()}. If this copy's list is the right one, {override}",
        )

    def summarize_superseded(self, discovery: Discovery, observation: Observation) -> SupersededResult | None:
        """Return the facts by which an installation decides whether an outdated list may become current."""
        missed = find_missed(self._store.state, self.describe_list(discovery), observation)
        if not (missed and missed.is_behind):
            return None
        omitted = prune_candidates(discovery, observation, self._topology.policy)
        running = [name for name in omitted if name in observation.responding_or_linked_nodes]
        is_known = self._is_whole_list(discovery) and observation.peer_lists
        by = self._name_copy_of(missed.newest)
        return {"by": by, "is_older": missed.is_older, "running": running if is_known else None}

    def _name_copy_of(self, other: NodeList) -> str:
        is_same_schedule = self._copy.is_schedule and other.by == self._copy.label
        return f"another installation of {other.by}" if is_same_schedule else other.by

    def describe_stale_schedule(self, discovery: Discovery, is_mesh: bool) -> Finding | None:
        """Return a warning for a run by hand whose list differs from the one that the schedule last used."""
        state = self._store.state
        used = next((one for one in state.node_lists if one.is_scheduled), None)
        if not used or not are_related(used.names, self.entries(discovery)):
            return None
        is_own = self._copy.is_schedule or (self._id in used.copies and not self._reads_project)
        is_gone = state.scheduled is None or self._store.clock().seconds - state.scheduled > _SCHEDULE_LIFETIME
        if is_own or is_gone or not self._is_whole_list(discovery) or self.find_superseded(discovery):
            return None
        if used.names == self.entries(discovery):
            return self._describe_undone_list(used)
        if current_awx_job() and self._id in used.copies:
            return None  # the schedule's next job has the same project
        difference = _describe_difference(used.names - self.entries(discovery), self.entries(discovery) - used.names)
        reconnects = (
            " It reconnects the nodes that only it lists." if is_mesh and used.names - self.entries(discovery) else ""
        )
        return Finding(
            f"the schedule last used another node list than this run: it {difference}",
            Code.SCHEDULE_BEHIND,
            f"Until you update it, {self._predict_removals(used, discovery)}.{reconnects} In AWX, push the change to "
            f"its project. Otherwise {_INSTALL_AGAIN}. If you have just done so, this warning ends with its next run",
        )

    def _describe_undone_list(self, used: NodeList) -> Finding | None:
        """Return a warning if the schedule is behind a list that this copy has taken back, which no run has stored."""
        newest = select_related(self._store.state.node_lists, used.names)[-1]
        if newest is used or newest.is_unapplied or not self._reads_project or self.makes_current:
            return None
        return Finding(
            f"the schedule is behind the list that {newest.by} used at {format_utc(newest.at)}",
            Code.SCHEDULE_BEHIND,
            "This copy has the schedule's list again. Run converge once, to make that list the newest",
        )

    def _predict_removals(self, used: NodeList, discovery: Discovery) -> str:
        """Return what a schedule with the list ``used`` does to the nodes that only this copy lists."""
        if find_missed_changes(self._store.state.node_lists, GivenList(used.names, ""), discovery.names):
            return "it removes no member that this copy lists, unless a live source drops that member"
        added = discovery.names.difference(map(name_in_entry, used.names))
        kept = select_never_listed(added, discovery, self._store.state, self.are_written)
        if self._topology.policy.prune_unauthoritative:
            kept = frozenset()
        parts = (("it may remove {}", added - kept), ("it keeps each new member that it has seen running ({})", kept))
        described = [text.format(abbreviate_names(names)) for text, names in parts if names]
        return ", and ".join(described) or "it keeps the members that it lists"

    def _is_live(self, discovery: Discovery) -> bool:
        return discovery.is_generated or self._has_live_source

    def _find_revision(self, discovery: Discovery) -> Revision | None:
        """Return the revision of a list that only an edit of the project changes."""
        return None if self._is_live(discovery) else self._revision

    @cached_property
    def _revision(self) -> Revision | None:
        checkout = self._copy.checkout
        return find_revision_of_checkout(checkout, self._topology) if checkout else self._copy.revision

    def _identify_twins(self, discovery: Discovery) -> str:
        """Return an ID for the copies whose lists differ only by a live source's answers, if the sources are mixed."""
        if not (self._reads_project and self._has_live_source):
            return ""
        sources = zip(get_capabilities(self._topology.source), discovery.listings, strict=False)
        written = [sorted(listing.names) for source, listing in sources if source.reads_project]
        return _digest(f"{hash_topology_on_any_controller(self._topology)} {written}")

    def entries(self, discovery: Discovery) -> frozenset[str]:
        if not self._reads_project:
            return discovery.names
        return frozenset(list_entry(node.name, node.address) for node in discovery.nodes)

    def _is_whole_list(self, discovery: Discovery) -> bool:
        return discovery.status == COMPLETE and bool(discovery.nodes or self._allows_empty)

    def _advise_on_update(self) -> str:
        if current_awx_job():
            return "Push that change to the AWX project"
        if self._copy.is_schedule:
            return f"Install the schedule again: in the newer copy, {_INSTALL_AGAIN}"
        return "Update this copy with git pull. If the change is on another branch, merge the branch"


def _identify_servers(source: Source) -> object:
    """Return what selects a source's servers. For Kubernetes, that includes the environment, such as KUBECONFIG."""
    if get_declared_options(source.strategy).uses_kubernetes_api:
        with suppress(ClusterError):  # the discovery reports it
            return api_server_key(source.config)
    return [source.config.get(option) for option in ("nameservers", "port", "host")]


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:12]


def _describe_difference(listed: Set[str], omitted: Set[str]) -> str:
    parts = (("listed", listed), ("left out", omitted))
    return " and ".join(f"{verb} {abbreviate_names(names)}" for verb, names in parts if names)
