# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the membership change in progress, and the members that it has added, for clusters such as etcd."""

from collections.abc import Callable, Mapping, Set

from ..._model.findings import Refusal
from ..._model.member_table import UNSTARTED, MemberEntry, MemberTable
from ..._model.plan import CONNECT
from ..document.records import PendingChange
from ..document.schema import State
from ..storage.store import StateStore

type IsRequestOver = Callable[[str], bool]
"""Return True if a member, given by id or name, can no longer make a change that was requested from it."""


class MembershipChangeState:
    """``identities``: the ID and the name in the source (``listed_as``) of each member that this process removed."""

    def __init__(self, store: StateStore) -> None:
        self._store = store
        self._ids: dict[str, str] = {}
        self.identities: dict[str, dict[str, str]] = {}

    @property
    def added_members(self) -> Set[str]:
        """The IDs of the members that this collection added to the cluster and that have not started yet."""
        return self._store.state.added_members

    @property
    def source_names_by_member_id(self) -> Mapping[str, str]:
        """A mapping from each member's ID to its current or last known name in the discovery source."""
        return self._store.state.known_nodes.source_names

    @property
    def has_pending_change(self) -> bool:
        return self._store.state.intent is not None

    @property
    def called_member(self) -> str | None:
        """The ID or name of the member that received the request for the pending change, if there is one."""
        intent = self._store.state.intent
        return intent.asked_id or intent.asked if intent else None

    def note_member_ids(self, table: MemberTable) -> None:
        """Keep the ID of each member, for the next pending change."""
        self._ids = {entry.name: entry.id for entry in table.entries}

    def record_added_members(
        self, table: MemberTable, is_added: Callable[[MemberEntry], bool], clear_pending_change: bool
    ) -> None:
        """Store the IDs of the members that this collection added to the cluster and that have not started yet.

        :param is_added: returns True for a member that was just added.
        :param clear_pending_change: whether to delete the record of the pending change in the same write.
        """
        ours = frozenset(
            entry.id
            for entry in table.entries
            if entry.state == UNSTARTED and (entry.id in self.added_members or is_added(entry))
        )

        def store_added_members(state: State) -> None:
            state.added_members = ours
            state.intent = None if clear_pending_change else state.intent

        if ours != self.added_members or (clear_pending_change and self.has_pending_change):
            self._store.update(store_added_members)

    def store_pending_change(self, verb: str, node: str, asked: str) -> None:
        """Store a membership change before requesting it, because it may take effect after this process has ended."""
        if verb != CONNECT and node in self._ids:
            member_id = self._ids[node]
            self.identities[node] = {"id": member_id, "listed_as": self.source_names_by_member_id.get(member_id, node)}
        intent = PendingChange(verb, node, asked, self._store.clock().seconds, self._ids.get(asked, ""))
        self._store.update(lambda state: setattr(state, "intent", intent), synced=True)

    def clear_pending_change(self) -> None:
        self._store.update(lambda state: setattr(state, "intent", None))

    def pending_change(self, is_request_over: IsRequestOver) -> Refusal | None:
        """Return a refusal while a membership change that was requested earlier may still take effect."""
        intent = self._store.state.intent
        if not intent or is_request_over(intent.asked_id or intent.asked):
            return None
        since = self._store.clock().to_unix_time(intent.at)
        return Refusal.from_template(
            "state.pending_change", verb=intent.verb, member=intent.node, asked=intent.asked, since=since
        )

    def clear_finished_change(self, is_request_over: IsRequestOver) -> None:
        """Delete the record of a pending membership change that has finished.

        A member that has appeared meanwhile does not count as added by a run, because a person may have added it.

        The caller must hold the cluster lock. Otherwise the record may belong to a change that another run is about to
        make.
        """
        intent = self._store.state.intent
        if intent and is_request_over(intent.asked_id or intent.asked):
            self.clear_pending_change()
