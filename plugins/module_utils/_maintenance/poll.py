# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the source, the cluster and the maintenance records."""

import asyncio
import math
from collections.abc import Awaitable, Callable, Iterable, Mapping
from typing import NamedTuple

from .._drivers.base import Driver
from .._io.debug_log import log_discovery
from .._model.errors import RoundAborted
from .._model.graph import find_connected_groups
from .._model.nodes import FAILED, NOT_READY, READY, TERMINATING, Discovery, pod_of_node
from .._model.observation import Observation, without_other_applications
from .._model.policy import Policy
from .._model.readiness import ReplicationState
from .._reconcile.debug_log import log_observation
from .._reconcile.facts import with_stored_facts
from .._reconcile.observe import read_cluster
from .._rules.stopping import StopRules
from .._state.document.records import MaintenanceRecord
from .._state.topology_state import TopologyState
from .._state.transitions.readings import Stage

_DISCOVERY_INTERVAL = 2.0
"""Seconds for which a discovery is reused. A member may come back at another address."""


class ClusterPoll(NamedTuple):
    """One observation of the cluster. ``records`` has the maintenance records by each member's current name."""

    discovery: Discovery
    observation: Observation
    readiness: ReplicationState
    rules: StopRules
    records: Mapping[str, MaintenanceRecord]

    def has_new_id(self, name: str) -> bool:
        """Return True if a member of a table has another ID than when its maintenance began."""
        record = self.records.get(name)
        return bool(self.observation.member_table and record and record.id != self.describe_member(name).id)

    def should_vote(self, name: str) -> bool:
        """Return True if the member has a vote, or had one when its maintenance began.

        A vote that passes to a replica in a failover does not count.
        """
        table, record = self.observation.member_table, self.records.get(name)
        if not table or table.fails_over:
            return False
        return bool(record and record.voter) or any(entry.name == name for entry in table.voters)

    def count_ready_before(self, name: str) -> int:
        """Return how many nodes the source called ready before this member's maintenance."""
        return self.records[name].ready_before if name in self.records else self._count_ready()

    def lacks_readiness(self, name: str) -> bool:
        """Return True if the member is not ready, unless the cluster is as ready as before, as with a standby."""
        is_unready = any(node.name == name and node.state == NOT_READY for node in self.discovery.nodes)
        return is_unready and self._count_ready() < self.count_ready_before(name)

    def _count_ready(self) -> int:
        return sum(node.state == READY for node in self.discovery.nodes)

    def describe_member(self, name: str) -> MaintenanceRecord:
        """Return a record with only the fields that identify a member."""
        table = self.observation.member_table
        entry = table.by_name.get(name) if table else None
        node = next((node for node in self.discovery.nodes if node.name == name), None)
        listed = tuple(sorted(self.discovery.names))
        # A renewed record still waits for the members that were lost under the first record.
        not_members = tuple(sorted(self._find_not_members() - self.find_members_before(name)))
        return MaintenanceRecord(
            0.0, entry.id if entry else "", name=name, pod=pod_of_node(node), listed=listed, not_members=not_members
        )

    def find_members_before(self, name: str) -> set[str]:
        """Return the listed nodes that were members when this member's maintenance began, if that is stored."""
        record = self.records.get(name)
        return {*(record.listed or ())} - {*record.not_members} if record and record.not_members is not None else set()

    def find_lost(self, members: Iterable[str]) -> frozenset[str]:
        """Return the listed nodes among these that are no longer members, and were not stopped on purpose."""
        terminating = (node.name for node in self.discovery.nodes if node.state == TERMINATING)
        stopping = (name for name, view in self.observation.views.items() if view.stopping)
        return self._find_not_members().intersection(members).difference(terminating, stopping, self.records)

    def _find_not_members(self) -> frozenset[str]:
        """Return the listed nodes outside the member table, or outside the largest island of a mesh."""
        listed, observation = self.discovery.names, self.observation
        if observation.member_table:
            return listed.difference(observation.member_table.by_name)
        islands = find_connected_groups(observation.views, observation.members)
        return listed.difference(max(islands, key=lambda one: len(listed.intersection(one)), default=()))


class ClusterReader:
    """Polls a cluster, and queries its source at most once in each interval."""

    def __init__(
        self, policy: Policy, driver: Driver, state: TopologyState, poll_source: Callable[[], Awaitable[Discovery]]
    ) -> None:
        self._policy = policy
        self._driver = driver
        self._state = state
        self._poll_source = poll_source
        self._discovery: Discovery | None = None
        self._discovered_at = -math.inf

    async def read(self, observe_twice: bool = False) -> ClusterPoll:
        """Observe the cluster.

        :raises RoundAborted: the source has not listed a node yet.
        """
        self._state.lock.note_last_acquired_time()
        # The records are read first: one that is deleted during the observation must still count.
        self._state.maintenance.reload_records()
        discovery = await self._get_recent_discovery()
        policy = self._policy.with_resolved_scope(discovery)
        self._driver.start_run()  # so that a member that has timed out is queried again
        for _attempt in range(2 if observe_twice else 1):
            observation = await read_cluster(self._driver, self._state, policy, discovery, discovery.nodes)
        self._state.recorder.record_observation(discovery, observation, self._driver.rules, Stage.MAINTENANCE)
        observation = with_stored_facts(observation, discovery, self._state)
        discovery, observation = without_other_applications(discovery, observation)
        log_observation(observation)
        table, records = observation.member_table, self._state.maintenance
        readiness = await self._driver.read_readiness(observation)
        pending = self._state.table.pending_change(self._driver.rules.request_check(observation))
        described = records.find_refusals(table, discovery.nodes)
        rules = StopRules(discovery.names, observation, readiness, policy, described, pending)
        return ClusterPoll(discovery, observation, readiness, rules, records.unexpired_records(table, discovery.nodes))

    async def _get_recent_discovery(self) -> Discovery:
        """Return a recent discovery result. If the source fails, reuse the last successful result, if any."""
        cause = "the source lists no nodes"
        if asyncio.get_running_loop().time() - self._discovered_at >= _DISCOVERY_INTERVAL:
            found = await self._poll_source()
            log_discovery(found)
            self._discovered_at = asyncio.get_running_loop().time()
            if found.nodes and found.status != FAILED:
                self._discovery = found
            elif found.reasons:
                cause = f"discovery failed: {'; '.join(found.reasons)}"
        if not self._discovery:
            raise RoundAborted(f"{cause}. Nothing was changed")
        return self._discovery
