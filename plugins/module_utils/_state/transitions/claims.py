# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules for the nodes that a topology claims, which other topologies must not prune."""

from collections.abc import Set
from dataclasses import replace

from ..._model.policy import SECONDS_PER_DAY
from ..._planner.absence import seconds_counted_as_absent
from ..document.records import AbsenceCount
from ..document.schema import State
from .readings import ClusterReading, SourceReading

_MAX_UNLISTED = 4096


def record_answer(state: State, reading: ClusterReading) -> State:
    """Let the topology's claims count, once it has read its cluster. A wrong cookie must keep no member."""
    return replace(state, never_read=False) if reading.observation.peer_lists else state


def with_claims(state: State, reading: SourceReading, gap: float | None, kept: Set[str] = frozenset()) -> State:
    """Claim each listed node, and each earlier one until it has been absent long enough to be pruned.

    :param gap: the seconds since the previous poll, or None if the discovery is too unreliable to show an absence.
    :param kept: unlisted nodes that stay claimed.
    """
    discovery, policy = reading.discovery, reading.run.policy
    lists_all = discovery.authoritative or policy.prune_unauthoritative
    period = policy.absent_for_live if lists_all and not reading.lacks_cross_check else SECONDS_PER_DAY
    kept = kept | discovery.still_running | state.names_in_maintenance(reading.now.wall)
    listed = {name: state.nodes.get(name) for name in kept}
    listed.update((node.name, node.address) for node in discovery.nodes)
    unlisted = {name: state.unlisted.get(name, AbsenceCount()) for name in state.nodes if name not in listed}
    if gap is not None:
        passed = seconds_counted_as_absent(gap, period)
        unlisted = {
            name: AbsenceCount(polls + 1, seconds + passed if polls else 0.0)
            for name, (polls, seconds) in unlisted.items()
        }
    claimed = [name for name, (polls, seconds) in unlisted.items() if polls < policy.confirmations or seconds < period]
    claimed = claimed[-_MAX_UNLISTED:]
    nodes = {**{name: state.nodes[name] for name in claimed}, **listed}
    return replace(state, nodes=nodes, unlisted={name: unlisted[name] for name in claimed})
