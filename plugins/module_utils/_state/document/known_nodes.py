# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What runs have learnt about each node, and its stored form, in which each fact has a key of its own."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple

from . import formats
from .codecs import TEXT, TEXT_SET, Codec, Document, map_of
from .records import Eviction, MemberProcess


class KnownNode(NamedTuple):
    """The facts about one node. ``transitions/forgetting.py`` decides when they end.

    ``listed_as``: the current or last name of a table's member in the source.
    ``ran_on``: the pod in which a member ran. For a table's member without a pod, its listed node.
    ``address``: where the source last listed a member, if its table has only names. The incarnation is empty.
    ``was_listed``: whether the source has listed the node and now omits it.
    ``dropped_by``: the IDs of the lists that have had the node (see ``NodeList``).
    ``source_kind``: with written and generated sources, which kind has listed a mesh's member. Written comes first.
    ``is_unknown_to_schedule``: whether a schedule has seen the member running, although its list has never had it.
    ``process``: the process of a member of a mesh, and where the source last listed it.
    ``eviction``: when a run disconnected the running node from a mesh.
    """

    listed_as: str = ""
    ran_on: str = ""
    address: MemberProcess | None = None
    was_listed: bool = False
    dropped_by: frozenset[str] = frozenset()
    source_kind: str = ""
    is_unknown_to_schedule: bool = False
    process: MemberProcess | None = None
    eviction: Eviction | None = None


_UNKNOWN = KnownNode()


@dataclass(frozen=True)
class KnownNodes:
    """The record of each node, by its name. A table's member also has a record under its ID, which outlasts a name."""

    records: Mapping[str, KnownNode] = frozendict()

    def get(self, key: str) -> KnownNode:
        return self.records.get(key, _UNKNOWN)

    def with_records(self, changed: Mapping[str, KnownNode]) -> KnownNodes:
        """Return the records with these in place of the present ones. A record without facts is dropped."""
        if all(one == self.get(key) for key, one in changed.items()):
            return self
        return KnownNodes({key: one for key, one in {**self.records, **changed}.items() if one != _UNKNOWN})

    def merge(self, newer: KnownNodes) -> KnownNodes:
        """Return the facts of both. If both have a fact, the newer one counts."""
        merged = {
            key: KnownNode._make(new or old for new, old in zip(one, self.get(key), strict=True))
            for key, one in newer.records.items()
        }
        return self.with_records(merged)

    @cached_property
    def source_names(self) -> Mapping[str, str]:
        """Maps member IDs to their current or last names in the source."""
        return {key: one.listed_as for key, one in self.records.items() if one.listed_as}

    @cached_property
    def processes(self) -> Mapping[str, MemberProcess]:
        return {name: one.process for name, one in self.records.items() if one.process}

    @cached_property
    def evictions(self) -> Mapping[str, Eviction]:
        return {name: one.eviction for name, one in self.records.items() if one.eviction}


_FLAGS = Codec(TEXT_SET.encode, lambda stored, document: dict.fromkeys(TEXT_SET.decode(stored, document), True))
_KEYS = {
    "listed_as": ("known", map_of(TEXT)),
    "ran_on": ("ran_on", map_of(TEXT)),
    "address": ("addresses", map_of(formats.PROCESS)),
    "was_listed": ("once_listed", _FLAGS),
    "dropped_by": ("dropped_by", map_of(TEXT_SET)),
    "source_kind": ("source_kinds", map_of(TEXT)),
    "is_unknown_to_schedule": ("never_listed", _FLAGS),
    "process": ("processes", map_of(formats.PROCESS)),
    "eviction": ("evictions", map_of(formats.EVICTION)),
}


def _encode(nodes: KnownNodes, document: Document) -> dict[str, Any]:
    return {
        key: codec.encode(
            {name: fact for name, one in nodes.records.items() if (fact := getattr(one, field))}, document
        )
        for field, (key, codec) in _KEYS.items()
    }


def _decode(stored: Mapping[str, Any], document: Document) -> KnownNodes:
    facts: dict[str, dict[str, Any]] = {}
    for field, (key, codec) in _KEYS.items():
        for name, fact in codec.decode(stored.get(key, {}), document).items():
            facts.setdefault(name, {})[field] = fact
    return KnownNodes({name: KnownNode(**one) for name, one in facts.items()})


KNOWN_NODES = Codec(_encode, _decode)
