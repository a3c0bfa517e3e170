# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The entries of stored node lists, which identify a node by its name and its machine."""

from .aliases import host_of

_AT = " at "


def list_entry(name: str, address: str | None) -> str:
    """Return a node as a list has it. Another machine that takes over a node's name is another entry."""
    return f"{name}{_AT}{address}" if address and address not in name else name


def name_in_entry(entry: str) -> str:
    return entry.rpartition(_AT)[0] or entry


def address_in_entry(entry: str) -> str | None:
    return entry.rpartition(_AT)[2] if _AT in entry else None


def are_related(one: frozenset[str], other: frozenset[str]) -> bool:
    """Return True if two lists share a node, even a renamed one. If not, they describe two clusters."""
    if not set(map(name_in_entry, one)).isdisjoint(map(name_in_entry, other)):
        return True
    return any(
        {entry.rpartition(_AT)[2] for entry in first if _AT in entry}
        & {host_of(entry.rpartition(_AT)[2]) for entry in second}
        for first, second in ((one, other), (other, one))
    )
