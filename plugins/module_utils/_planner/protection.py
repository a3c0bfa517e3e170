# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``policy.protect``: finds the members that its entries mean, and the entries that match no known node."""

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase

from .._model.addresses import canonical_ip
from .._model.aliases import host_of
from .._model.names import spelling_insensitive_key
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._model.policy import Policy
lazy from .._model.machines import source_names

type Aliases = Mapping[str, frozenset[str]]
"""Maps another name of some nodes to their names in the source, or to their hosts."""

_WILDCARD = re.compile(r"[*?\[]")
_NO_HOST_NAME = re.compile(r".*[@:(].*|[-\d.*?!\[\]]+|[\da-f]{15,}")
"""A full node name, an address or a pattern of addresses, or a member's ID, each without a port."""


def is_protected(name: str, policy: Policy) -> bool:
    return name in policy.protected_members or matches_any(policy.protect, [name])


def matches_any(patterns: Sequence[str], names: Iterable[str]) -> bool:
    return any(_matches_in_any_spelling(pattern, name) for name in names for pattern in patterns)


def _matches_in_any_spelling(pattern: str, name: str) -> bool:
    """Return True if a pattern matches the name or its host, in any spelling, with or without the host's domain."""
    if fnmatchcase(name, pattern):
        return True
    loose = spelling_insensitive_key(pattern)
    # Patterns are split at spaces, so a name that contains spaces is matched word by word.
    for word in map(spelling_insensitive_key, name.split()):
        host = word.rpartition("@")[2]
        if any(fnmatchcase(part, loose) for part in (word, host, host if canonical_ip(host) else host.split(".")[0])):
            return True
    return False


def update_aliases(
    stored: Aliases, discovery: Discovery, observation: Observation, patterns: Sequence[str], known: Mapping[str, str]
) -> dict[str, frozenset[str]]:
    """Return the inventory names of the listed nodes and the members, and every name that a pattern has matched.

    An inventory name is kept even if no pattern matches it, because one edit may delete a host and protect it.

    :param known: maps member IDs to their names in the source.
    """
    found = defaultdict(set)
    for node in discovery.nodes:
        for alias in filter(None, set(source_names(node)) if patterns else ()):
            if matches_any(patterns, [alias]):
                found[alias].add(node.name)
        if host := node.attributes.get("inventory_hostname"):
            found[str(host)].add(node.name)
    unlisted = {name: observation.name_in_source(name, known) for name in observation.members - discovery.names}
    seen = {
        alias: frozenset([listed_as])
        for name, listed_as in unlisted.items()
        for alias in observation.member_aliases(name)
        if matches_any(patterns, [alias])
    }
    kept = {
        alias: names
        for alias, names in stored.items()
        if matches_any(patterns, [alias]) or not observation.members or not names.isdisjoint(unlisted.values())
    }
    return {**seen, **kept, **{alias: frozenset(names) for alias, names in found.items()}}


def find_unplaced(patterns: Sequence[str], aliases: Aliases, discovery: Discovery) -> tuple[str, ...]:
    """Return the bare host names that match none of the aliases. Among nodes with such names, each is a full name."""
    bare = [one for one in patterns if not _NO_HOST_NAME.fullmatch(spelling_insensitive_key(one))]
    if discovery.names and not any(map(_NO_HOST_NAME.fullmatch, discovery.names)):
        return ()
    return tuple(one for one in bare if not matches_any([one], aliases))


def with_placed_entries(
    policy: Policy, discovery: Discovery, observation: Observation, stored: Aliases, known: Mapping[str, str]
) -> Policy:
    """Return the policy with its fields ``protected_members`` and ``unplaced``."""
    unlisted = observation.members - discovery.names
    if not (policy.protect and (unlisted or any(view.table for view in observation.views.values()))):
        return policy
    aliases = update_aliases(stored, discovery, observation, policy.protect, known)
    meant = frozenset().union(*(names for alias, names in aliases.items() if matches_any(policy.protect, [alias])))

    def is_meant(member: str) -> bool:
        names = (observation.name_in_source(member, known), *observation.member_aliases(member))
        return not meant.isdisjoint((*names, *map(host_of, names)))

    protected = meant.union(filter(is_meant, unlisted))
    unplaced = find_unplaced(policy.protect, aliases, discovery)
    hosts = [host for node in discovery.nodes if (host := node.attributes.get("inventory_hostname"))]
    unknown = (unlisted & observation.responding_or_linked_nodes).difference(protected, *aliases.values())
    if not all(map(discovery.may_generate, unknown)):
        # A wildcard that matches one host may also mean a host that was deleted before any run saw it.
        unplaced += tuple(one for one in policy.protect if _WILDCARD.search(one) and matches_any([one], hosts))
    return replace(policy, protected_members=protected, unplaced=unplaced)
