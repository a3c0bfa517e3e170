# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the keys from which reports render a finding out of the results that users read."""

from collections.abc import Mapping
from typing import Any

_KEYS = ("facts", "next_step", "template")
_VARIABLE = "__converge_findings"
"""Holds those keys for the findings in ``converge_result``, by each finding's message."""


def without_private_keys(result: Mapping[str, Any]) -> dict[str, Any]:
    findings = [{key: value for key, value in one.items() if key not in _KEYS} for one in result.get("findings", ())]
    return {**result, "findings": findings} if findings else dict(result)


def store_private_keys(result: Mapping[str, Any], variables: Mapping[str, Any]) -> dict[str, Any]:
    """Return the host variable from which ``with_private_keys`` completes the public part of this result."""
    findings = (one for one in result.get("findings", ()) if one.get("template"))
    added = {one["message"]: {key: one[key] for key in _KEYS if key in one} for one in findings}
    return {_VARIABLE: {**variables.get(_VARIABLE, {}), **added}} if added else {}


def with_private_keys(result: Mapping[str, Any], variables: Mapping[str, Any]) -> Mapping[str, Any]:
    if not (_VARIABLE in variables and result.get("findings")):
        return result
    return {
        **result,
        "findings": [{**one, **variables[_VARIABLE].get(one["message"], {})} for one in result["findings"]],
    }
