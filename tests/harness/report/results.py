# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds module results for the report tests, from a description of what is wrong with the cluster."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

TIME = "2026-11-22T14:03:07Z"


def result(
    islands: Sequence[Sequence[str]],
    *,
    missing: Iterable[tuple[str, str]] = (),
    one_end: Iterable[tuple[str, str]] = (),
    unreachable: Mapping[str, str] | None = None,
    verdict: str = "",
    **more: Any,
) -> dict[str, Any]:
    """Return a result of ``membership_info`` for these islands.

    :param missing: links inside islands that neither end lists.
    :param one_end: links that the first node of the pair does not list.
    :param verdict: overrides the verdict that follows from the links.
    """
    names = [name for island in islands for name in island]
    views = {name: {peer for peer in island if peer != name} for island in islands for name in island}
    missing, one_end = list(missing), list(one_end)
    for one, other in missing:
        views[one].discard(other)
        views[other].discard(one)
    for one, other in one_end:
        views[one].discard(other)
    for name in unreachable or ():
        views.pop(name, None)
    linked = "not_whole" if missing or one_end or unreachable else "whole"
    given = {
        "time": TIME,
        "verdict": verdict or ("split" if len(islands) > 1 else linked),
        "status": "complete",
        "reasons": [],
        "converged": len(islands) == 1 and not missing and not one_end,
        "desired": sorted(names),
        "members": sorted(names),
        "views": {name: sorted(peers) for name, peers in views.items()},
        "islands": [list(island) for island in islands],
        "unreachable_nodes": dict(unreachable or {}),
        "refused": [],
        "plan": [],
        **more,
    }
    code = {"failed": "discovery_failed", "partial": "discovery_partial"}.get(given["status"], "cluster_fault")
    given.setdefault("findings", [{"code": code, "cause": one} for one in given["reasons"]])
    return {"nodes": [_record(name, given) for name in sorted({*given["desired"], *names})], **given}


def _record(name: str, given: Mapping[str, Any]) -> dict[str, Any]:
    """Return a plausible entry of ``nodes``. Pass ``nodes`` to :func:`result` if the details matter."""
    listed = None if given["status"] == "failed" else name in given["desired"]
    is_member = name in max(given["islands"], key=len, default=())
    state = "down" if name in given["unreachable_nodes"] else "member" if is_member else "apart"
    steps = [(one["action"], one) for one in given["plan"] if one["action"] in ("connect", "prune")]
    steps += [("connect", one) for one in given.get("connected", ())] + [
        ("prune", one) for one in given.get("pruned", ())
    ]
    action = next((kind for kind, one in steps if one["node"] == name), None)
    return node(name, "leaving" if listed is False else state, listed=listed, member=is_member, action=action)


def node(name: str, state: str = "member", **more: Any) -> dict[str, Any]:
    """Return an entry of ``nodes``."""
    unknown = dict.fromkeys(("address", "host", "pod", "since", "action", "problem"))
    return {"name": name, "listed": True, "member": state == "member", "state": state, **unknown, **more}


def finding(code: str, evidence: Mapping[str, str], **more: Any) -> dict[str, Any]:
    """Return an entry of ``findings`` for the nodes that are the keys of ``evidence``."""
    return {"code": code, "nodes": list(evidence), "evidence": list(evidence.values()), **more}


def member(number: int, state: str = "runs", **more: Any) -> dict[str, Any]:
    """Return an entry of ``table.members``. Member 1 is the leader."""
    name, role = f"kv{number}", more.get("role", "leader" if number == 1 else "voter")
    known = {"version": "3.5.1", "db_size": 2_500_000, "raft_term": 2, "raft_index": 70, "lag": 0}
    return {
        "name": name,
        "display_name": name,
        "id": f"a{number}",
        "state": state,
        "role": role,
        "voter": role != "learner",
        **(known if state == "runs" else {}),
        **more,
    }


def table_result(members: Sequence[Mapping[str, Any]], **more: Any) -> dict[str, Any]:
    """The result for a cluster that keeps a member table."""
    voters = [one for one in members if one["voter"]]
    quorum = len(voters) // 2 + 1
    table = {
        "system": "etcd",
        "leader": next((one["name"] for one in members if one["role"] == "leader"), None),
        "quorum": quorum,
        "tolerance": sum(one["state"] == "runs" for one in voters) - quorum,
        "members": list(members),
    }
    unreachable = {one["name"]: "connection refused" for one in members if one["state"] != "runs"}
    return result([[one["name"] for one in members]], unreachable=unreachable, table=table, **more)


def names(count: int, basename: str = "app") -> list[str]:
    return [f"{basename}@10.0.0.{number}" for number in range(1, count + 1)]
