# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A round's second step: reads which nodes are members, and advances the state by what it has read."""

import os
from collections.abc import Callable, Sequence
from contextlib import suppress

from .._drivers.base import Driver
from .._io.debug_log import log_duration
from .._model.errors import ClusterError
from .._model.names import is_basename_pattern
from .._model.nodes import Discovery, Node
from .._model.observation import Observation
from .._model.options import Topology
from .._model.policy import Policy
from .._results.address_advice import with_address_advice, with_port_forward_advice
from .._state.safeguards.aliases import find_aliases_elsewhere
from .._state.topology_state import TopologyState
from .._state.transitions.readings import Extras, Stage
from .._strategies.registry import get_declared_options
from .debug_log import log_observation
from .job import Draft, Job
from .planning import make_plan

_ADDRESSES_LAST = 86400.0
"""Seconds for which the last known members are queried. A login at an old address may reach a foreign machine."""


async def read_cluster(
    driver: Driver, state: TopologyState, policy: Policy, discovery: Discovery, nodes: Sequence[Node]
) -> Observation:
    """Query these nodes for their members. The driver first gets what earlier runs have learnt about them."""
    driver.last_listed = state.processes.find_last_addresses(discovery)
    driver.known_members = frozenset(state.store.state.known_nodes.processes)
    driver.listed_as = state.table.source_names_by_member_id
    driver.known_revision = None if policy.allow_new_cluster else state.store.state.data_revision
    return await driver.observe(nodes, policy.with_resolved_scope(discovery).is_member_in_scope)


async def observe(job: Job, draft: Draft, reads_pauses: bool = True) -> Draft:
    """Read the cluster, and store what that shows. The returned draft has no new plan yet.

    :param reads_pauses: whether to look for a pause in other states that have the same members.
    """
    state, discovery = job.state, draft.discovery
    with job.record.phases.measure("observe"), log_duration("observe"):
        observation = await read_cluster(job.driver, state, draft.policy, discovery, _nodes_to_observe(job, draft))
    if not (discovery.nodes or observation.peer_lists):  # the application was scaled to zero
        job.last.nodes, observation = (), Observation({})
    draft = _with_observation(job, draft, observation)
    if observation.member_table:
        state.table.note_member_ids(observation.member_table)
    aliases = find_aliases_elsewhere(state.store, draft.policy.protect, discovery, draft.observation)
    store_observation(job, draft, Stage.DRAFT, Extras(aliases=aliases))
    if reads_pauses:
        state.pause.read_other_states(discovery, draft.observation, may_be_old=True)
    return draft


async def observe_last_members(topology: Topology, driver: Driver, state: TopologyState) -> Observation:
    """Query the nodes that this same source last listed, while it is down. Nothing is stored or planned from that."""
    stored, cluster = state.store.state.last_members, state.pause.cluster
    # Only the listed nodes can show that another cluster file has the cluster of this state.
    may_be_foreign = cluster.reads_project and cluster.label and cluster.label not in state.store.state.files
    needs_source = topology.driver_config.get("transport") == "port_forward"
    if may_be_foreign or needs_source or not (stored and stored.source == state.recorder.run.exact_source):
        return Observation({})
    if abs(state.store.clock().wall - stored.at) > _ADDRESSES_LAST:
        return Observation({})
    with log_duration("query the last known members"), suppress(ClusterError):  # the source's failure is reported
        return await read_cluster(driver, state, topology.policy, Discovery.complete(stored.nodes), stored.nodes)
    return Observation({})


def store_observation(job: Job, draft: Draft, stage: Stage, extras: Extras) -> None:
    rules, needs_addresses = job.driver.rules, job.driver.needs_last_addresses
    job.state.recorder.record_observation(draft.discovery, draft.observation, rules, stage, extras, needs_addresses)


async def settle(job: Job, draft: Draft, until: Callable[[Draft], bool] = lambda one: one.has_settled) -> Draft:
    """Poll the cluster until ``until`` is true, or until a timeout. The returned draft has no new plan yet."""

    def is_done(observation: Observation) -> bool:
        polled = make_plan(job, draft._replace(observation=observation))
        job.record.record_links_while_settling(polled.discovery, polled.observation, polled.plan)
        return until(polled)

    in_scope = draft.policy.with_resolved_scope(draft.discovery).is_member_in_scope
    with job.record.phases.measure("settle"), log_duration("settle"):
        observation = await job.driver.settle(_nodes_to_observe(job, draft), in_scope, is_done)
    return _with_observation(job, draft, observation)


def _nodes_to_observe(job: Job, draft: Draft) -> Sequence[Node]:
    others = (node for node in (*draft.old_side, *draft.last_members) if node.name not in draft.discovery.names)
    return (*(draft.discovery.nodes or job.last.nodes), *others)


def _with_observation(job: Job, draft: Draft, observation: Observation) -> Draft:
    job.last.record_observation(observation)
    observation = with_address_advice(observation, draft.discovery.nodes)
    if observation.unreachable and _could_forward_ports(job.topology):
        observation = with_port_forward_advice(observation, bool(os.environ.get("KUBERNETES_SERVICE_HOST")))
    log_observation(observation)
    return draft._replace(observation=observation)


def _could_forward_ports(topology: Topology) -> bool:
    """Return True if the topology connects to its nodes directly, and could use the transport ``port_forward``."""
    return topology.driver_config.get("transport") == "direct" and all(
        get_declared_options(one.strategy).uses_kubernetes_api
        and not is_basename_pattern(one.config.get("node_basename"))
        for one in topology.source.parts
    )
