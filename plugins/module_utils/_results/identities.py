# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the result key ``identities``, by which hooks find the inventory host of an event's node."""

from collections.abc import Iterable, Mapping, Sequence

from .._model.member_table import UNSTARTED
from .._model.names import has_port
from .._model.nodes import Node
from .._model.observation import Observation
from .._model.results import Identities, NodeIdentity, RunEvent
lazy from .._model.machines import identify_members


def identify_changed_nodes(
    events: Iterable[RunEvent], nodes: Sequence[Node], observation: Observation, pruned_in: Mapping[str, Observation]
) -> Identities:
    """Identify the nodes that have joined or await their start, and the members that were removed.

    :param pruned_in: for each removed member, the last observation in which it was a member.
    """
    entries = observation.member_table.entries if observation.member_table else ()
    added = {str(event["node"]) for event in events if event["event"] == "joined"}
    added.update(entry.name for entry in entries if entry.state == UNSTARTED)
    found = identify_members(added.union(observation.members), nodes, observation) if added else {}
    return {
        "added": {name: found[name].to_result() for name in sorted(added)},
        "removed": {name: identify_removed_member(name, before) for name, before in pruned_in.items()},
    }


def identify_removed_member(name: str, observation: Observation) -> NodeIdentity:
    """Identify a member only by where it ran, because its replacement may have taken over a name such as ``etcd3``."""
    identity = identify_members([name], (), observation)[name]
    located = (alias for alias in identity.names if has_port(alias) or "@" in alias)
    return {"names": list(dict.fromkeys((*identity.hosts, *located))), "hosts": list(identity.hosts)}
