# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the gates from the stored state, for every plan that is applied."""

from collections.abc import Mapping, Sequence

from .._model.harm import BrokenPath
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._planner.gates import ChangeBlockers
from .._rules.base import Rules
from .._state.rules.cluster import describe_mismatch
from .._state.topology_state import TopologyState


def read_gates(
    state: TopologyState,
    rules: Rules,
    discovery: Discovery,
    observation: Observation,
    recent_connects: Mapping[str, int],
    broken_paths: Sequence[BrokenPath],
) -> ChangeBlockers:
    """Return all conditions that block a change now. A caller that is exempt from one must replace it by name."""
    maintenance = state.maintenance.describe_members(observation.member_table)
    (dispute, disputed), withheld = state.replicas.find_disagreement(), state.copies.find_removed(discovery)
    if not rules.is_mesh:
        withheld.update(dict.fromkeys(disputed, dispute))
    elif withheld:  # a node that is back must not stay with only some of its links
        linked = frozenset().union(*(peers for name, peers in observation.peer_lists.items() if name not in withheld))
        withheld = {name: why for name, why in withheld.items() if name not in linked}
    return ChangeBlockers(
        paused=state.pause.pause_message(),
        pending_change=state.table.pending_change(rules.request_check(observation)),
        recent_connects=recent_connects,
        new_cluster=describe_mismatch(state.store.state, state.recorder.run.policy, observation.member_table),
        maintenance=maintenance,
        table_maintenance=min(maintenance.values(), default=None) if rules.keeps_table else None,
        out_of_reach=state.store.problem if state.store.is_out_of_reach else None,
        is_mesh=rules.is_mesh,
        holds=state.holds.statuses(),
        broken_paths=broken_paths,
        dispute=dispute,
        withheld=withheld,
    )
