# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What came of a topology, as the variables of its host have it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple

RESULT, FAILURE = "converge_result", "converge_failure"
"""In which the role ``converge`` and the playbooks leave it."""
TOGETHER = "together"
"""The key under which the result of one task has those of all its topologies, by host."""


class Outcome(NamedTuple):
    """``result``: None if there is none. ``failure``: why a task of the role failed, None if none did."""

    host: str
    result: Any
    failure: Any


def outcomes(hosts: Iterable[str], hostvars: Mapping[str, Mapping[str, Any]]) -> Iterator[Outcome]:
    """What came of each topology.

    Ansible resolves all of a result each time that it is read, so that of a task for all topologies is read once.
    """
    together: Mapping[str, Any] = {}
    unresolved = None
    registered = _registered_in(hostvars)
    for host in hosts:
        own = (registered.get(host) or {}).get(RESULT)
        if own is not None and own is unresolved and host in together:
            yield Outcome(host, together[host], None)
            continue
        variables = hostvars.get(host) or {}
        result, failure = variables.get(RESULT), variables.get(FAILURE)
        if isinstance(result, Mapping) and TOGETHER in result:
            together, unresolved = result[TOGETHER], own
            result = together.get(host)
            failure = None if host in together else failure
        elif isinstance(result, Mapping) and result.get("skipped"):
            result = None  # by a condition of import_playbook
        yield Outcome(host, result, failure)


def _registered_in(hostvars: Mapping[str, Mapping[str, Any]]) -> Mapping[str, Mapping[str, Any]]:
    """What tasks have registered for each host. To put all variables of a host together takes milliseconds."""
    manager = getattr(hostvars, "_variable_manager", None)
    return getattr(manager, "_nonpersistent_fact_cache", hostvars)
