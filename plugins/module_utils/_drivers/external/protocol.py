# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validates the replies of the user's program. No I/O.

docs/external-protocol.schema.json describes the same fields for authors, and a test compares the two.
"""

from __future__ import annotations

import re
from typing import Any, Callable, Mapping, NamedTuple, Optional, Sequence

from ..._model.endpoints import try_parse_endpoint
from ..._model.suggestions import did_you_mean

VERSION = 1
READ, ADD, PROMOTE, REMOVE, HAND_OVER, SETTLE = "read", "add", "promote", "remove", "hand_over", "settle"
OPERATIONS = (READ, ADD, PROMOTE, REMOVE, HAND_OVER, SETTLE)
DONE, FAILED, RETRY, UNKNOWN = OUTCOMES = ("done", "failed", "retry", "unknown")

Json = Mapping[str, Any]


class BadReplyError(ValueError):
    """A reply does not follow the protocol. The message names the field, and never quotes a value."""


class _Kind(NamedTuple):
    description: str
    accepts: Callable[[Any], object]
    items: Optional[_Kind] = None


def _one_of(choices: Sequence[str]) -> _Kind:
    return _Kind(f"one of {', '.join(choices)}", lambda value: value in choices)


def _list_of(items: _Kind) -> _Kind:
    return _Kind("a list", lambda value: isinstance(value, list), items)


def _is_integer(value: Any) -> bool:
    return isinstance(value, int) and not isinstance(value, bool)


def _is_address(value: Any) -> bool:
    return isinstance(value, str) and "://" not in value and try_parse_endpoint(value) is not None


_FLAG = _Kind("true or false", lambda value: isinstance(value, bool))
_TEXT = _Kind("a string", lambda value: isinstance(value, str))
_WORD = _Kind(
    "a string of 1 to 255 ASCII characters without spaces",
    lambda value: isinstance(value, str) and re.fullmatch("[!-~]{1,255}", value),
)
_PROTOCOL = _Kind(str(VERSION), lambda value: _is_integer(value) and value == VERSION)

MEMBER_FIELDS = {
    "id": _WORD,
    "address": _Kind("a host or host:port", _is_address),
    "voter": _FLAG,
    "learner": _FLAG,
    "name": _WORD,
    "holds_data": _FLAG,
    "needed": _TEXT,
    "started": _FLAG,
}
REPORT_FIELDS = {
    "protocol": _PROTOCOL,
    "cluster": _WORD,
    "id": _WORD,
    "members": _list_of(_Kind("an object", lambda value: isinstance(value, dict))),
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
}
ERROR_FIELDS = {"protocol": _PROTOCOL, "error": _TEXT, "refused": _FLAG}
OUTCOME_FIELDS = {"protocol": _PROTOCOL, "outcome": _one_of(OUTCOMES), "message": _TEXT}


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
    _check_consistency(report)
    return report


def _check_member(member: Json, path: str) -> Json:
    required = ("id", "address", "voter", *(["learner"] if member.get("voter") is False else []))
    checked = _check_object(member, MEMBER_FIELDS, required, path)
    if checked["voter"] and checked.get("learner"):
        raise BadReplyError(f"{path}learner is true for a voter")
    return checked


def _check_consistency(report: Json) -> None:
    votes = {member["id"]: member["voter"] for member in report["members"]}
    operations = set(report.get("operations", ()))
    if len(votes) < len(report["members"]):
        raise BadReplyError("members has the same id twice")
    if votes and "cluster" not in report:
        raise BadReplyError("cluster is null, but members is not empty")
    if report.get("confirmed") and not any(votes.values()):
        raise BadReplyError("confirmed is true, but members has no voter")
    if report.get("confirmed") and "leader" in report and report["leader"] not in votes:
        raise BadReplyError("leader is not an id in members")
    if votes and not votes.keys() >= set(report.get("unreachable", ())):
        raise BadReplyError("unreachable has an entry that is not an id in members")
    if report.get("empty") and "cluster" in report:
        raise BadReplyError("empty is true, but cluster is not null")
    if operations & {ADD, PROMOTE, REMOVE} and SETTLE not in operations:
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
