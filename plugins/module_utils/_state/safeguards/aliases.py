# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Looks in the other topologies for a name in ``policy.protect`` that this topology does not know."""

from collections.abc import Sequence
from contextlib import suppress

from ..._model.aliases import host_of
from ..._model.nodes import Discovery
from ..._model.observation import Observation
from ..._planner.protection import find_unplaced, matches_any, update_aliases
from ..document.schema import decode_state
from ..storage.backend import StateBackend, StateError
from ..storage.store import StateStore


def find_aliases_elsewhere(
    store: StateStore, patterns: Sequence[str], discovery: Discovery, observation: Observation
) -> dict[str, frozenset[str]]:
    """Return the hosts that other topologies know for each pattern that matches no alias, and could keep a member."""
    backend, state = store.backend, store.state
    if not (backend and patterns and observation.responding_or_linked_nodes - discovery.names):
        return {}
    aliases = update_aliases(state.aliases, discovery, observation, patterns, state.known_nodes.source_names)
    unplaced = find_unplaced(patterns, aliases, discovery)
    hosts = backend.run_once(lambda: _read_hosts_of_others(store, backend, unplaced, observation)) if unplaced else []
    return {alias: frozenset(host for one, host in hosts if one == alias) for alias, _host in hosts}


def _read_hosts_of_others(
    store: StateStore, backend: StateBackend, patterns: Sequence[str], observation: Observation
) -> list[list[str]]:
    """Return each matching name in the other topologies, once with each host that it stands for."""
    members = {host_of(name) for member in observation.members for name in observation.member_aliases(member)}
    found = []
    with suppress(StateError):
        for stored in backend.list_states(True):
            with suppress(ValueError):
                other = decode_state(stored.content or b"", store.clock())
                own_names = {one: [name] for name, address in other.nodes.items() for one in (name, address or name)}
                for alias, names in {**own_names, **other.aliases}.items():
                    if matches_any(patterns, [alias]):
                        hosts = {host_of(one) for name in names for one in (name, other.nodes.get(name) or name)}
                        # Staging may have the same topology name as production, and the same host names.
                        is_namesake = other.topology == store.state.topology
                        found += [[alias, host] for host in sorted(hosts & members if is_namesake else hosts)]
    return found
