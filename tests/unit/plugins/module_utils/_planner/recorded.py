# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records the planner's output for 500 situations, so that tests show the effect of any change to the planner.

After an intended change, run ``python -m tests.unit.plugins.module_utils._planner.recorded write``.

The situations are stored in the file, so changing the generator does not change them. Nodes are stored as numbers.
"""

import gzip
import json
import random
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import NODE_STATES, READY, Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import AbsenceEvidence, Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._results.islands import find_islands
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.base import Rules
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.exclusive import LeaveAndRejoinMeshRules
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.joins_alone import SingleNodeJoinRules
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.pairwise import ConnectEveryPairRules
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.transitive import AutoConnectMeshRules

from tests.harness.planner import plan

FILE = Path(__file__).with_name("recorded_plans.json.gz")
COUNT = 500
_MAX_NODES = 8
_RULES: dict[str, Rules] = {
    "pairwise": ConnectEveryPairRules(reversible=True),
    "pairwise, irreversible": ConnectEveryPairRules(reversible=False),
    "transitive": AutoConnectMeshRules(reversible=True),
    "exclusive": LeaveAndRejoinMeshRules(reversible=True, leaves_itself=True),
    "joins alone": SingleNodeJoinRules(reversible=False, leaves_itself=True, spreads=True),
}

type Situation = dict[str, Any]


def situations() -> Iterator[Situation]:
    """Generate situations from fixed seeds. Most are a mesh with some cut links and a slightly different node list."""
    for seed in range(COUNT):
        yield _situation(random.Random(seed), list(_RULES)[seed % len(_RULES)])


def plan_of(situation: Situation) -> dict[str, Any]:
    """Return the plan as plain data, without the message text in ``detail``."""
    found = plan(
        _discovery(situation["discovery"]),
        _observation(situation),
        Policy(**{**situation["policy"], "scope": tuple(situation["policy"]["scope"])}),
        _RULES[situation["facts"]],
        [_discovery(one) for one in situation["earlier"]],
        _names(situation["lately"]),
        AbsenceEvidence(
            {_name(number): seconds for number, seconds in situation["absence"]["missing"].items()},
            situation["absence"]["samples"],
        ),
    )
    actions = [
        [action.kind, action.node, action.reason, action.observer, action.refused, action.rejoin]
        for action in found.actions
    ]
    return {
        "actions": actions,
        "islands": [list(island) for island in find_islands(_observation(situation), found)],
        "doubts": len(found.blockers),
    }


def read() -> list[dict[str, Any]]:
    """Read the recorded entries, each with the keys ``situation`` and ``plan``."""
    records: list[dict[str, Any]] = json.loads(gzip.decompress(FILE.read_bytes()))
    return records


def write() -> None:
    records = [{"situation": one, "plan": plan_of(one)} for one in situations()]
    FILE.write_bytes(gzip.compress(json.dumps(records, separators=(",", ":")).encode(), mtime=0))


def _situation(rng: random.Random, rules: str) -> Situation:
    all_nodes = list(range(1, rng.randint(3, _MAX_NODES) + 1))
    share = rng.choice([0.8] * 8 + [0.4, 0.0])
    desired = [number for number in all_nodes if rng.random() < share]
    answering = [number for number in all_nodes if rng.random() < 0.9]
    is_list = rules == "joins alone"
    if rng.random() < 0.3:
        cut = rng.randint(1, len(all_nodes))
        views = {str(one): _view_of_half(one, all_nodes, cut) for one in answering}
    else:
        views = {str(one): _view(rng, one, all_nodes, is_list) for one in answering}
    discovery = _listing(rng, desired)
    seconds = rng.choice([0.0, 200.0, 9000.0])
    return {
        "facts": rules,
        "discovery": discovery,
        "earlier": [
            rng.choice([discovery, discovery, _listing(rng, desired)]) for _one in range(rng.choice([0, 1, 1, 2]))
        ],
        "views": views,
        "unreachable": {str(one): rng.random() < 0.3 for one in all_nodes if one not in answering},
        "lately": [one for one in all_nodes if rng.random() < 0.05],
        "absence": {
            "missing": {str(one): seconds for one in all_nodes if one not in desired},
            "samples": "a proof" if rng.random() < 0.05 else "",
        },
        "policy": _policy(rng),
    }


def _listing(rng: random.Random, desired: list[int]) -> dict[str, Any]:
    ready = 0.9
    return {
        "nodes": [[one, READY if rng.random() < ready else rng.choice(NODE_STATES)] for one in desired],
        "complete": rng.random() < 0.9,
        "authoritative": rng.random() < 0.95,
        "still_running": [rng.randint(1, _MAX_NODES)] if rng.random() < 0.1 else [],
        "samples": False,
    }


def _view(rng: random.Random, one: int, all_nodes: list[int], is_list: bool) -> dict[str, Any]:
    side = rng.random() < 0.15
    peers = [other for other in all_nodes if other != one and (other % 2 == one % 2 if side else rng.random() < 0.92)]
    if rng.random() < 0.1:
        peers = []
    return {
        "peers": peers,
        "synced": [peer for peer in peers if rng.random() < 0.97] if rng.random() < 0.5 else None,
        "down": [peer for peer in peers if rng.random() < (0.15 if is_list else 0.03)],
        "stopping": rng.random() < 0.03,
        "hidden": rng.random() < 0.03,
        "rejoined": rng.random() < 0.03,
        "holds": ["passwd"] if is_list and not peers and rng.random() < 0.5 else [],
    }


def _view_of_half(one: int, all_nodes: list[int], cut: int) -> dict[str, Any]:
    """Build a node's view of one of two fully linked islands. The nodes up to ``cut`` form the first island."""
    peers = [other for other in all_nodes if other != one and (other <= cut) == (one <= cut)]
    flags = {"down": [], "stopping": False, "hidden": False, "rejoined": False, "holds": []}
    return {"peers": peers, "synced": peers, **flags}


def _policy(rng: random.Random) -> dict[str, Any]:
    return {
        "prune": rng.random() < 0.95,
        "prune_live": rng.choice([None, None, True, False]),
        "confirmations": rng.choice([1, 2]),
        "max_prune": rng.choice(["34%", "34%", "100%", "1", "0"]),
        "min_nodes": rng.choice([0, 1, 1, 3, 6]),
        "allow_empty": rng.random() < 0.2,
        "prune_unauthoritative": rng.random() < 0.1,
        "scope": rng.choice([["app@*"], ["app@*"], ["app@*[123]"], []]),
        "include_not_ready": rng.random() < 0.3,
        "absent_for_live": rng.choice([0.0, 0.0, 300.0]),
    }


def _name(number: int | str) -> str:
    return f"app@10.0.0.{number}"


def _names(numbers: list[int]) -> frozenset[str]:
    return frozenset(map(_name, numbers))


def _discovery(given: dict[str, Any]) -> Discovery:
    nodes = [Node(_name(number), state=state) for number, state in given["nodes"]]
    found = (
        Discovery.complete(nodes, given["authoritative"])
        if given["complete"]
        else Discovery.partial(nodes, ["a reason"], given["authoritative"])
    )
    return Discovery(
        found.nodes,
        found.status,
        found.problems,
        found.authoritative,
        still_running=_names(given["still_running"]),
        samples=given["samples"],
    )


def _observation(situation: Situation) -> Observation:
    views = {}
    for number, given in situation["views"].items():
        name = _name(number)
        views[name] = View(
            name,
            _names(given["peers"]),
            None if given["synced"] is None else _names(given["synced"]),
            _names(given["down"]),
            given["stopping"],
            given["hidden"],
            given["rejoined"],
            frozenset(given["holds"]),
        )
    unreachable = {
        _name(number): Unreachable("why", silent=silent) for number, silent in situation["unreachable"].items()
    }
    return Observation(views, unreachable)


if __name__ == "__main__" and sys.argv[1:] == ["write"]:
    write()
