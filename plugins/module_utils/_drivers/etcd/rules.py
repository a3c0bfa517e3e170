# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules of etcd, which add the repair of a member's peer URL to the rules of a voting cluster. No I/O."""

from collections.abc import Set

from ..._model.findings import Refusal
from ..._model.member_table import MemberEntry, MemberTable
from ..._model.observation import Observation
from ..._model.plan import CONNECT, Action
from ..._model.reasons import BaseOperation, Reason
from ..._rules.base import refuse_connect, refuse_connect_for
from ..._rules.tables.voting import VotingRules, choose_request_target
from .operations import EtcdOperation


def new_peer_urls(table: MemberTable | None, name: str) -> tuple[str, ...]:
    """Return the peer URLs that a run may register for a member that its peers cannot reach."""
    return tuple(table.driver_data.get(name, ())) if table else ()


def choose_next_leader(table: MemberTable, stopping: Set[str] = frozenset()) -> MemberEntry | None:
    """Return the voter that should become leader: the first running voter by name that does not lead.

    A rolling restart also goes by name. The chosen voter has therefore usually been restarted already, and does not
    have to transfer leadership again. A voter that stops too, or that its peers cannot reach, comes last.
    """
    others = (entry for entry in table.running_voters if entry.name != table.leader)
    return min(others, key=lambda one: (one.name in stopping, bool(one.peer_problem), one.name), default=None)


class EtcdRules(VotingRules):
    joining_role = "learner"

    def plan_for_cut_off_member(self, entry: MemberEntry, observation: Observation, wanted: frozenset[str]) -> Action:
        table, name = observation.member_table, entry.name
        urls, obstacle = new_peer_urls(table, name), self.why_all_removals_are_blocked(observation)
        if not urls or name not in wanted:
            return refuse_connect(name, Reason.PEER_URL, entry.peer_problem)
        if obstacle:
            return refuse_connect_for(name, obstacle)
        detail = f"its peer URL becomes {','.join(urls)}"
        return Action(CONNECT, name, Reason.PEER_URL, choose_request_target(table, name), detail=detail)

    def next_operation_for_node(self, verb: str, node: str, table: MemberTable | None) -> BaseOperation:
        entry = table.by_name.get(node) if table else None
        if verb == CONNECT and entry and entry.voter and entry.peer_problem:
            return EtcdOperation.UPDATE_PEER_URL
        return super().next_operation_for_node(verb, node, table)

    def _why_action_must_be_cancelled(self, action: Action, observation: Observation) -> Refusal | None:
        if action.operation == EtcdOperation.UPDATE_PEER_URL:
            return self.why_all_removals_are_blocked(observation)
        return super()._why_action_must_be_cancelled(action, observation)
