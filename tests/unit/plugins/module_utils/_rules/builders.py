# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builders of member tables and meshes, and short forms of the rules' decisions. Nodes have one-letter names."""

from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Refusal
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason

NO_TABLE = Observation({})
PARTITION = Refusal("the members disagree", Reason.PARTITIONED)
OLD_VERSION = Refusal("the node is too old", Reason.OTHER_VERSION)
NEEDED = Refusal("a setting names the member", Reason.BLOCKED)


def voter(name, state=RUNS, **fields):
    return MemberEntry(name, f"id-{name}", state, **fields)


def dead(name, **fields):
    return voter(name, DEAD, **fields)


def cut_off(name, state=RUNS, **fields):
    return voter(name, state, peer_problem="no peer reaches it", **fields)


def learner(name, state=RUNS, **fields):
    return voter(name, state, voter=False, awaits_vote=True, **fields)


def cluster(running, *others, missing="", joinable="", **fields):
    """Build an observation of the running voters in ``running`` and of other entries. By default, a is the leader."""
    entries = tuple(sorted((*map(voter, running), *others)))
    names = frozenset(one.name for one in entries)
    fields = {
        "leader": "a",
        "member_lists": {one.name: names - {one.name} for one in entries if one.state == RUNS},
        **fields,
    }
    table = MemberTable("db", entries, missing=frozenset(missing), joinable=frozenset(joinable), **fields)
    return Observation({}, {}, table)


def links(down="", **peers):
    """Build an observation from the peers that each responding node lists. All report those in ``down`` as down."""
    return Observation(
        {name: View(name, frozenset(listed), down=frozenset(down) & set(listed)) for name, listed in peers.items()}
    )


def reason(refusal):
    return refusal.code.value if refusal else None


def outline(actions):
    """Return a text such as "connect d via a, changing e", in which a refusal appears as its reason."""
    return ", ".join(
        f"{one.reason} {one.node}" if one.refused else f"{one.kind} {one.node} via {one.observer}" for one in actions
    )


def additions(rules, observation, wanted, staying=None):
    """Return the outline of the additions. By default, the wanted nodes are the ones that stay."""
    discovery = Discovery.complete([Node(name) for name in wanted])
    return outline(rules.plan_additions(discovery, observation, frozenset(wanted), frozenset(staying or wanted)))


def removal(rules, observation, name, leaving=""):
    return outline(rules.plan_removals(name, frozenset(leaving or name), observation, "it is not listed"))


def cancellation(rules, observation, action):
    cancelled = rules.find_actions_to_cancel((action,), observation)
    return cancelled[action].code.value if cancelled else None
