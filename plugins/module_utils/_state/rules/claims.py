# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules for the nodes that a topology claims, which other topologies must not prune."""

from ..._model.nodes import Discovery
from ..._model.policy import SECONDS_PER_DAY, Policy
from ..._planner.absence import seconds_counted_as_absent
from ..storage.records import AbsenceCount
from ..storage.schema import State

_MAX_UNLISTED = 4096


def record_listed_nodes(
    state: State, discovery: Discovery, policy: Policy, gap: float | None, cross_checked: bool
) -> None:
    """Update this topology's stored node list. Other topologies must not prune the nodes on that list.

    The list has every node that the discovery source lists. A node that disappears from the source stays on the list
    until it has been absent long enough to be pruned.

    :param gap: the seconds since the previous poll, or None if this discovery is too unreliable to show that a node is
        absent.
    :param cross_checked: whether the discovery included the source's second check for running nodes, if it has one.
    """
    lists_all = discovery.authoritative or policy.prune_unauthoritative
    period = policy.absent_for_live if lists_all and cross_checked else SECONDS_PER_DAY
    listed = {name: state.nodes.get(name) for name in discovery.still_running}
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
    state.nodes = {**{name: state.nodes[name] for name in claimed}, **listed}
    state.unlisted = {name: unlisted[name] for name in claimed}
