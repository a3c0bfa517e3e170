# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores which process each member of a mesh is, so that later runs recognise former members that still run."""

from __future__ import annotations

from typing import Collection, Mapping

from .._model.nodes import Discovery, Node
from .._model.observation import Observation
from .schema import MemberProcess, State
from .store import StateStore


class MemberProcesses:
    def __init__(self, store: StateStore) -> None:
        self._store = store

    def record_members(self, discovery: Discovery, observation: Observation) -> None:
        """Store the process of each listed member, and forget the members that runs have removed."""
        views, stored = observation.views, self._store.state
        running = {
            node.name: MemberProcess(observation.incarnations[node.name], node.address, node.known_port)
            for node in discovery.nodes
            if node.name in observation.incarnations and (views[node.name].peers or len(views) == 1)
        }

        def merge(state: State) -> dict[str, MemberProcess]:
            return {name: one for name, one in {**state.processes, **running}.items() if name not in state.left}

        if merge(stored) != stored.processes:
            self._store.update(lambda state: setattr(state, "processes", merge(state)))

    def find_vanished(self, discovery: Discovery, observation: Observation) -> list[Node]:
        """Return the stored members that are neither listed nor linked, and that no run has removed."""
        state = self._store.state
        vanished = state.processes.keys() - discovery.names - observation.members - {*state.left, *state.pruned}
        return [Node(name, one.address, port=one.port) for name, one in state.processes.items() if name in vanished]

    def forget_stopped(self, nodes: Collection[Node], incarnations: Mapping[str, str], may_write: bool) -> list[Node]:
        """Return the nodes that still run, and forget the others. A node that has a member's name may be a new one."""
        stored = self._store.state.processes
        stopped = {
            node.name
            for node in nodes
            if node.name not in stored or incarnations.get(node.name) != stored[node.name].incarnation
        }

        def forget(state: State) -> None:
            state.processes = {name: one for name, one in state.processes.items() if name not in stopped}

        if stopped and may_write:
            self._store.update(forget)
        return [node for node in nodes if node.name not in stopped]
