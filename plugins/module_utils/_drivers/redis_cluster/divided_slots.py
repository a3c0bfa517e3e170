# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the slots whose keys are divided between their owner and another primary. No I/O."""

from collections.abc import Iterator

from .replies import StrayKeys
from .server import Server
from .shard_servers import Layout
from .shards import describe_slots

_FIND_HIDDEN_SLOTS = (
    'local c, found = redis.call, {} assert(not c("cluster", "nodes"):find("%-<%-"), "a slot is being imported") '
    'for s = 0, 16383 do if redis.pcall("cluster", "setslot", s, "importing", ARGV[1]).ok then '
    'if c("cluster", "countkeysinslot", s) > 0 then found[#found + 1] = s end '
    'c("cluster", "setslot", s, "stable") end end return found'
)
"""Redis 8.4 and newer show the keys of a foreign slot only while they import it. No client sees these slots open.

This script crashes a Valkey primary that has a replica.
"""


def describe_divided_slots(layout: Layout) -> Iterator[str]:
    """Yield a fault for each primary that has stray keys. Slots without any owner are a fault of their own."""
    for name in sorted(layout.members.keys() & layout.servers.keys()) if not layout.unassigned else ():
        stray = layout.servers[name].report.stray_keys
        if stray:
            yield describe_stray_keys(layout, layout.servers[name], stray)


def describe_stray_keys(layout: Layout, holder: Server, stray: StrayKeys) -> str:
    keys = f"{stray.keys:,} key{'s' * (stray.keys != 1)}"
    text = f"primary {holder.name} has {keys} in slots that it does not own, where clients find no key"
    if any(stray.databases):
        text += f" (databases: {', '.join(map(str, stray.databases))})"
    others = sorted(layout.slot_counts_by_primary.keys() & layout.servers.keys() - {holder.name})
    shares = {name: stray.slots & layout.members[name].slots for name in sorted(layout.slot_counts_by_primary)}
    if stray.slots:
        owners = (f"{name} owns {describe_slots(slots)}" for name, slots in shares.items() if slots)
        text += f". Of those slots, {' and '.join(owners)}"
    elif others and holder.hides_stray_keys:
        command = holder.report.cli.admin_command("EVAL", _FIND_HIDDEN_SLOTS, 0, layout.servers[others[0]].report.id)
        text += f". To list the slots, run {command}"
    if holder.deletes_stray_keys:
        text += ". Do not restart this primary or fail it over, because that can delete those keys"
    return f"{text}. To return the keys, follow 'A divided slot' in docs/docsite/rst/redis_runbook.rst"
