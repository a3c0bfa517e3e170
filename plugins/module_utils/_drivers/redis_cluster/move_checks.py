# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks, before the first slot moves, that the receiving primaries can hold and serve the keys. No I/O."""

from collections import Counter
from collections.abc import Sequence

from ..._model.findings import Refusal
from ..._model.reasons import Reason
from ..._rules.doubts import refuse_doubts
from .divided_slots import describe_divided_slots
from .placement import SlotMove
from .proofs import doubt_memory, doubt_move
from .server import describe_missing_users, why_data_cannot_be_loaded
from .shard_servers import Layout
from .shards import slot_count


def why_slots_may_not_move(
    layout: Layout, moves: Sequence[SlotMove], accept_loss: Sequence[str], new_replicas: int = 0
) -> Refusal | None:
    """Return why a series of slot migrations would lose keys, lose service or fail.

    The keys are taken to be spread evenly over the slots. Each batch is measured again before it moves.

    :param new_replicas: the number of replicas that the plan attaches to the receiver first.
    """
    for fault in describe_divided_slots(layout) if moves else ():
        return Refusal(f"no slots are moved, because {fault}", Reason.DATA)
    needed: Counter[str] = Counter()
    for move in moves:
        obstacle = _why_receiver_is_unfit(layout, move, new_replicas)
        if obstacle:
            return obstacle
        source = layout.servers[move.source]
        share = slot_count(move.slots) / layout.slot_counts_by_primary[move.source]
        needed[move.target] += int(source.data_bytes * share) if source.report.keys else 0
    for target, size in needed.items():
        problem = layout.memory_limit(target).why_data_does_not_fit(size, layout.servers[target].report.info)
        if problem:
            return Refusal(f"the slots cannot move to {target}: {problem}", Reason.DATA)
    pairs = ((layout.servers[move.source], layout.servers[move.target]) for move in moves)
    doubts = [one for pair in pairs for one in doubt_move(*pair, layout.accept_eviction)]
    sources = [layout.servers[move.source] for move in moves]
    for name, size in needed.items():
        fullest = max(sources, key=lambda one: one.number("used_memory_peak"))
        doubts += doubt_memory(layout.servers[name], size, layout.responding_primaries, fullest)
    return refuse_doubts(doubts, accept_loss)


def _why_receiver_is_unfit(layout: Layout, move: SlotMove, new_replicas: int) -> Refusal | None:
    source, target = layout.servers[move.source], layout.servers[move.target]
    obstacle = why_data_cannot_be_loaded(target, source)
    if obstacle:
        return obstacle
    problem = target.write_problem or source.write_problem or describe_missing_users(target, source)
    if target.number("search_number_of_indexes") < source.number("search_number_of_indexes"):
        problem = problem or f"it lacks search indexes that {source.name} has. Create them there with FT.CREATE"
    if problem:
        return Refusal(f"the slots cannot move to {target.name}: {problem}", Reason.DATA)
    replicas = [name for name in layout.replicas_of_primary(target.name) if name in layout.servers]
    if len(replicas) + new_replicas < target.min_replicas:
        return Refusal(
            f"{target.name} would refuse the keys, because it has fewer replicas than its min-replicas-to-write of "
            f"{target.min_replicas}. Add replicas, or lower that setting",
            Reason.MIN_TOLERANCE,
        )
    for name in replicas:
        if name in layout.desired and not layout.members[name].is_synced:
            return Refusal(f"slots move to {target.name} once its replica {name} is in sync", Reason.UNSTEADY)
    return None
