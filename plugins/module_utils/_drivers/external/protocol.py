# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validates the replies of the user's program. No I/O.

docs/external-protocol.schema.json describes the same fields for authors, and a test compares the two.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any, NamedTuple

from ..._model.endpoints import try_parse_endpoint
from ..._model.limits import is_too_long
from ..._model.suggestions import did_you_mean

VERSION = 1
READ, ADD, PROMOTE, REMOVE, HAND_OVER, SETTLE = "read", "add", "promote", "remove", "hand_over", "settle"
OPERATIONS = (READ, ADD, PROMOTE, REMOVE, HAND_OVER, SETTLE)
LIST_CHANGES = frozenset({ADD, PROMOTE, REMOVE})
DONE, FAILED, RETRY, UNKNOWN = OUTCOMES = ("done", "failed", "retry", "unknown")

type Json = Mapping[str, Any]


class BadReplyError(ValueError):
    """A reply does not follow the protocol. The message names the field, and never quotes a value."""


class _Kind(NamedTuple):
    description: str
    accepts: Callable[[Any], object]
    items: _Kind | None = None


def _one_of(choices: Sequence[str]) -> _Kind:
    return _Kind(f"one of {', '.join(choices)}", lambda value: value in choices)


def _list_of(items: _Kind) -> _Kind:
    return _Kind("a list", lambda value: isinstance(value, list), items)


def _is_integer(value: Any) -> bool:
    return isinstance(value, int) and not isinstance(value, bool)


def _is_address(value: Any) -> bool:
    is_plain = isinstance(value, str) and not is_too_long(value) and "://" not in value
    return is_plain and try_parse_endpoint(value) is not None


_FLAG = _Kind("true or false", lambda value: isinstance(value, bool))
_TEXT = _Kind("a string", lambda value: isinstance(value, str))
_WORD = _Kind(
    "a string of 1 to 255 ASCII characters without spaces",
    lambda value: isinstance(value, str) and re.fullmatch("[!-~]{1,255}", value),
)
_COUNT = _Kind("an integer of 1 or more", lambda value: _is_integer(value) and value >= 1)
_VOTES = _Kind("an integer of 0 or more", lambda value: _is_integer(value) and value >= 0)
_OBJECTS = _list_of(_Kind("an object", lambda value: isinstance(value, dict)))
_PROTOCOL = _Kind(str(VERSION), lambda value: _is_integer(value) and value == VERSION)

MEMBER_FIELDS = {
    "id": _WORD,
    "address": _Kind("a host or host:port", _is_address),
    "voter": _FLAG,
    "learner": _FLAG,
    "name": _WORD,
    "holds_data": _FLAG,
    "excluded": _Kind(
        "an object of strings",
        lambda value: isinstance(value, dict) and all(isinstance(one, str) for one in value.values()),
    ),
    "needed": _TEXT,
    "started": _FLAG,
    "warning": _TEXT,
    "weight": _VOTES,
}
GROUP_FIELDS = {"name": _TEXT, "members": _list_of(_WORD), "min": _COUNT, "behind": _list_of(_WORD), "advice": _TEXT}
REPORT_FIELDS = {
    "protocol": _PROTOCOL,
    "cluster": _WORD,
    "cluster_name": _TEXT,
    "id": _WORD,
    "members": _OBJECTS,
    "confirmed": _FLAG,
    "leader": _WORD,
    "position": _Kind("an integer", _is_integer),
    "unreachable": _list_of(_WORD),
    "list_version": _WORD,
    "operations": _list_of(_one_of(OPERATIONS)),
    "empty": _FLAG,
    "may_join": _FLAG,
    "add_before_start": _FLAG,
    "problems": _list_of(_TEXT),
    "system": _TEXT,
    "version": _TEXT,
    "run_id": _TEXT,
    "min_copies": _COUNT,
    "max_failures": _VOTES,
    "groups": _OBJECTS,
    "blocked": _TEXT,
    "members_leave": _FLAG,
    "total_weight": _VOTES,
    "warning": _TEXT,
    "cannot_return": _TEXT,
    "pending_restart": _TEXT,
    "restart_first": _FLAG,
}
ERROR_FIELDS = {"protocol": _PROTOCOL, "error": _TEXT, "refused": _FLAG}
OUTCOME_FIELDS = {"protocol": _PROTOCOL, "outcome": _one_of(OUTCOMES), "message": _TEXT, "permanent": _FLAG}


def check_reply(operation: str, reply: Any) -> Json:
    """Return a valid reply to an operation, without the fields that are null.

    :raises BadReplyError: a field is missing, unknown, of the wrong type, or contradicts another field.
    """
    if not isinstance(reply, dict):
        raise BadReplyError("it is not a JSON object")
    if not _PROTOCOL.accepts(reply.get("protocol")):  # another version would have other fields
        raise BadReplyError(f"protocol must be {VERSION}")
    if operation != READ:
        return _check_object(reply, OUTCOME_FIELDS, ("outcome",))
    if "error" in reply:
        return _check_object(reply, ERROR_FIELDS, ("error",))
    is_member = reply.get("cluster") is not None and reply.get("id") is not None
    report = _check_object(reply, REPORT_FIELDS, ("members", "confirmed") if is_member else ())
    for key in ("cluster", *(["id"] if "cluster" in report else []), *(["leader"] if is_member else [])):
        if key not in reply:
            raise BadReplyError(f"{key} is missing (it may be null)")
    report["members"] = [_check_member(one, f"members[{n}].") for n, one in enumerate(report.get("members", ()))]
    if "groups" in report:
        report["groups"] = [
            _check_object(one, GROUP_FIELDS, ("name", "members"), f"groups[{n}].")
            for n, one in enumerate(report["groups"])
        ]
    _check_consistency(report)
    return report


def _check_member(member: Json, path: str) -> Json:
    required = ("id", *(["learner"] if member.get("voter") is False else []))
    checked = _check_object(member, MEMBER_FIELDS, required, path)
    if checked.get("voter") and checked.get("learner"):
        raise BadReplyError(f"{path}learner is true for a voter")
    return checked


def _check_votes(report: Json) -> None:
    members = report["members"]
    has_votes = "min_copies" not in report or any("voter" in one for one in members)
    for index, member in enumerate(members):
        if has_votes and "voter" not in member:
            advice = "A system without votes reports min_copies, and voter for no member"
            raise BadReplyError(f"members[{index}].voter is missing. {advice}")
        if not has_votes and member.get("learner"):
            raise BadReplyError(f"members[{index}].learner is true, but the members have no votes")
        if "weight" in member and not member.get("voter"):
            raise BadReplyError(f"members[{index}].weight is set, but voter is not true")
    if report.get("confirmed") and not members:
        raise BadReplyError("confirmed is true, but members is empty")
    if report.get("confirmed") and has_votes and not any(one["voter"] for one in members):
        advice = "A system without votes reports min_copies, and leaves out voter"
        raise BadReplyError(f"confirmed is true, but members has no voter. {advice}")
    own: Json = next((one for one in members if one["id"] == report.get("id")), {})
    if "total_weight" in report and (not has_votes or (own.get("voter") and "weight" not in own)):
        raise BadReplyError("total_weight is set, but the node's own entry in members has no weight")
    is_weighted = "total_weight" in report or any("weight" in one for one in members)
    if is_weighted and LIST_CHANGES.intersection(report.get("operations", ())):
        raise BadReplyError("operations has add, promote or remove, which need equal votes, but weight is set")


def _check_consistency(report: Json) -> None:
    ids = {member["id"] for member in report["members"]}
    operations = set(report.get("operations", ()))
    if len(ids) < len(report["members"]):
        raise BadReplyError("members has the same id twice")
    if ids and "cluster" not in report:
        raise BadReplyError("cluster is null, but members is not empty")
    _check_votes(report)
    if report.get("confirmed") and "leader" in report and report["leader"] not in ids:
        raise BadReplyError("leader is not an id in members")
    if ids and not ids >= set(report.get("unreachable", ())):
        raise BadReplyError("unreachable has an entry that is not an id in members")
    if report.get("empty") and "cluster" in report:
        raise BadReplyError("empty is true, but cluster is not null")
    if operations & LIST_CHANGES and SETTLE not in operations:
        raise BadReplyError("operations lacks settle, which add, promote and remove need")
    if report.get("add_before_start") and ADD in operations and PROMOTE not in operations:
        raise BadReplyError("operations lacks promote, which add_before_start needs")


def _check_object(given: Json, fields: Mapping[str, _Kind], required: Sequence[str], path: str = "") -> dict[str, Any]:
    for key, value in given.items():
        if key not in fields:
            raise BadReplyError(f"{path}{key} is not a field of this reply{did_you_mean(key[:40], fields)}")
        if value is not None or key in required:
            _check_value(f"{path}{key}", value, fields[key])
    for key in required:
        if key not in given:
            raise BadReplyError(f"{path}{key} is missing")
    return {key: value for key, value in given.items() if value is not None}


def _check_value(path: str, value: Any, kind: _Kind) -> None:
    if not kind.accepts(value):
        raise BadReplyError(f"{path} must be {kind.description}")
    if kind.items:
        for index, item in enumerate(value):
            _check_value(f"{path}[{index}]", item, kind.items)
