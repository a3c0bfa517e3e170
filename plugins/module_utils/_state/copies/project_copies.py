# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the node list of this copy of the user's project, and reports copies that disagree."""

import hashlib
import os
from collections.abc import Mapping, Set
from contextlib import suppress
from dataclasses import replace
from functools import cached_property, partial

from ..._io.run_context import RunMode
from ..._model.errors import ClusterError
from ..._model.findings import Finding, Refusal
from ..._model.list_entries import list_entry, name_in_entry
from ..._model.nodes import COMPLETE, Discovery
from ..._model.observation import Observation
from ..._model.options import Source, Topology
from ..._strategies.registry import get_capabilities, get_declared_options
from ..document.records import QUERY_PREFIX, Removal
from ..document.schema import State
from ..storage.digests import hash_topology_on_any_controller
from ..storage.store import StateStore
from ..transitions.lists import (
    find_in_other_lists,
    find_new_machines,
    find_other_schedules,
    find_removed,
    select_wanted_elsewhere,
    with_list,
)
from ..transitions.nodes import find_unknown_to_schedule
from ..transitions.readings import OwnList, ProjectCopy
lazy from ..._kubernetes.auth import api_server_key  # most runs need no Kubernetes client

_FILES_VARIABLE = "SELFHEAL_CLUSTER_FILES"
"""A pod's script sets this to a checksum of the mounted project."""
_KEPT_REMOVALS = 200


class ProjectCopies:
    """Compares this run's node list with the lists of the other copies that share the state.

    ``may_lag``: whether the source follows the cluster by itself, and so may be late.
    """

    def __init__(self, store: StateStore, topology: Topology, copy: ProjectCopy) -> None:
        self.copy = copy
        self._store, self._topology = store, topology
        self._sources = get_capabilities(topology.source)
        self._reads_project = any(one.reads_project for one in self._sources)
        self.may_lag = not all(one.reads_project for one in self._sources)
        self._query = hash_topology_on_any_controller(topology)

    @cached_property
    def _source_id(self) -> str:
        """See ``OwnList``. All copies get the same answers from a source such as DNS, unless their queries differ."""
        servers = [_identify_servers(one) for one in self._topology.source.parts]
        return f"{_digest(self.copy.key if self._reads_project else self._query)} {_digest(str(servers))}"

    def describe_list(self, discovery: Discovery) -> OwnList:
        """Return the discovery as this copy's list."""
        entries, query, revision = discovery.names, self._query, ""
        if self._reads_project:
            entries = frozenset(list_entry(node.name, node.address) for node in discovery.nodes)
        sources = zip(self._sources, discovery.parts, strict=False)
        from_project = [
            (sorted(one for one in entries if name_in_entry(one) in listing.names), listing.is_generated)
            for source, listing in sources
            if source.reads_project
        ]
        if from_project:
            query = f"{query} {[listed for listed, _is_generated in from_project]}"
        if self.copy.pod:
            # The list of a program or an inventory plugin depends on the pod's ReplicaSet and its mounted files.
            program = [self.copy.pod.rpartition("-")[0], os.environ.get(_FILES_VARIABLE, "")]
            written = [program if is_generated else listed for listed, is_generated in from_project]
            revision = _digest(f"{self._query} {self._source_id} {written}")
        key = _digest(self.copy.key if self._reads_project or self.copy.is_unattended else query)
        is_whole = discovery.status == COMPLETE and bool(discovery.nodes or self._topology.policy.allow_empty)
        query, is_stored = QUERY_PREFIX + _digest(query), self._store.mode is RunMode.APPLY
        return OwnList(self.copy, entries, key, query, is_whole, self._source_id, revision, is_stored)

    def _compare(self, discovery: Discovery) -> tuple[State, OwnList]:
        """Return the run's list, and the state as it is once the list is stored, so that check mode predicts a run."""
        own = self.describe_list(discovery)
        return with_list(self._store.state, own, self._store.clock().wall), own

    def find_foreign_members(
        self, discovery: Discovery, observation: Observation
    ) -> tuple[Mapping[str, str], frozenset[str]]:
        """Return the members that only other lists have had, with each list's owner, and those that no list has had."""
        if not (unlisted := self._name_unlisted(discovery, observation)):
            return {}, frozenset()
        state, own = self._compare(discovery)
        others = find_in_other_lists(state, own, unlisted) | find_new_machines(state, own, discovery, observation)
        return others, find_unknown_to_schedule(state, discovery, observation, own)

    def find_restarted_timers(self, discovery: Discovery, observation: Observation) -> dict[str, Refusal]:
        """Return the unlisted members whose delay each run of a schedule restarts, with their refusals."""
        if not (unlisted := self._name_unlisted(discovery, observation)):
            return {}
        (state, own), found = self._compare(discovery), {}
        refuse = partial(Refusal.from_template, "state.not_yet.restarted")
        for name in select_wanted_elsewhere(state, own, unlisted) if self.copy.is_unattended else ():
            found[name] = refuse(by="the schedule")
        for one in find_other_schedules(state, own, self._store.clock().wall):
            theirs = own._replace(entries=one.names, key=one.copies[0], query=one.copies[-1])
            for name in select_wanted_elsewhere(state, theirs, unlisted):
                found[name] = refuse(by=one.by)
            for name in unlisted.intersection(map(name_in_entry, one.names if own.differs_from(one) else ())):
                found[name] = refuse(by=one.by, is_listed=True)
        return found

    def _name_unlisted(self, discovery: Discovery, observation: Observation) -> set[str]:
        known = self._store.state.known_nodes.source_names
        return {observation.name_in_source(name, known) for name in observation.members - discovery.names}

    def find_removed(self, discovery: Discovery) -> dict[str, Refusal]:
        """Return the listed nodes that a schedule must not add again, with their refusals."""
        if not (self._store.state.removed and self.copy.is_unattended):
            return {}
        return {
            name: Refusal.from_template("state.superseded.connect", by=one.by, since=one.at)
            for name, one in find_removed(*self._compare(discovery), discovery).items()
        }

    def record_removals(self, members: Set[str], discovery: Discovery, before: Observation) -> None:
        """Store that this run has removed members, under each name that another list may have for them."""
        state, now = self._store.state, self._store.clock().wall
        names = {before.name_in_source(one, state.known_nodes.source_names) for one in members}
        names = names.union(*map(before.member_aliases, members))
        if not self._reads_project:  # a live source that has no written copy needs no record
            names = {name_in_entry(entry) for one in state.node_lists for entry in one.names} & names
        listed = {name_in_entry(one): one for one in self.describe_list(discovery).entries}
        new = {name: Removal(now, self.copy.label, listed.get(name, "")) for name in sorted(names)}

        def with_removals(stored: State) -> State:
            removed = sorted({**stored.removed, **new}.items(), key=lambda item: item[1].at)
            return replace(stored, removed=dict(removed[-_KEPT_REMOVALS:]))

        if new:
            self._store.replace_state(with_removals)

    def describe_stale_schedule(self, discovery: Discovery) -> Finding | None:
        """Return a warning for a run by hand whose list differs from the one that a schedule last used."""
        if self.copy.is_unattended or not (own := self.describe_list(discovery)).is_whole:
            return None
        for used in filter(own.differs_from, find_other_schedules(self._store.state, own, self._store.clock().wall)):
            extra, lacking = tuple(sorted(used.names - own.entries)), tuple(sorted(own.entries - used.names))
            return Finding.from_template("state.schedule_behind", extra=extra, lacking=lacking)
        return None


def _identify_servers(source: Source) -> object:
    """Return what selects a source's servers. For Kubernetes, that includes the environment, such as KUBECONFIG."""
    if get_declared_options(source.strategy).uses_kubernetes_api:
        with suppress(ClusterError):  # the discovery reports it
            return api_server_key(source.config)
    return [source.config.get(option) for option in ("nameservers", "port", "host")]


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:12]
