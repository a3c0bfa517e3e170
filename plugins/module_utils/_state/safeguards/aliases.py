# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the other names of the nodes, so that ``policy.protect`` finds a member after its host has left the source."""

from collections.abc import Sequence
from contextlib import suppress

from ..._model.aliases import host_of
from ..._model.nodes import Discovery
from ..._model.observation import Observation
from ..._planner.protection import find_unplaced, matches_any, update_aliases
from ..storage.backend import StateBackend, StateError
from ..storage.schema import State, decode_state
from ..storage.store import StateStore


def record_aliases(store: StateStore, patterns: Sequence[str], discovery: Discovery, observation: Observation) -> None:
    """Store the aliases. If a pattern matches none and could keep a member, look for it in the other topologies."""

    def update(state: State) -> dict[str, frozenset[str]]:
        return {**found, **update_aliases(state.aliases, discovery, observation, patterns, state.known)}

    found: dict[str, frozenset[str]] = {}
    backend, aliases = store.backend, update(store.state)
    unplaced = find_unplaced(patterns, aliases, discovery)
    if backend and unplaced and observation.responding_or_linked_nodes - discovery.names:
        hosts = backend.run_once(lambda: _read_hosts_of_others(store, backend, unplaced, observation))
        found = {alias: frozenset(host for one, host in hosts if one == alias) for alias, _host in hosts}
    if found or aliases != store.state.aliases:
        store.update(lambda state: setattr(state, "aliases", update(state)))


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
