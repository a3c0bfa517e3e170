# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of the rules for clusters whose members may return from maintenance as empty nodes."""

from collections.abc import Sequence

from ..._model.member_table import MemberTable
from ..._model.plan import Action
from .voting import VotingRules


class ReplaceableMemberRules(VotingRules):
    """The rules of a cluster in which an empty node with a new ID may take the place of a member in maintenance."""

    def plan_return_of_empty_node(
        self, name: str, planned: Sequence[Action], table: MemberTable, why: str
    ) -> tuple[list[Action], str]:
        """Return the actions that put such a node into service, and why the node is not in service yet.

        :param planned: the planner's additions and repairs for the whole cluster, including refused ones.
        :param why: the reason that the common checks have found, or an empty string.
        """
        raise NotImplementedError
