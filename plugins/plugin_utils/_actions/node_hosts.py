# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fills in ``host`` in the records of the result key ``nodes``. Users act on that host, so a doubtful match is none."""

import asyncio
import re
import time
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Set
from typing import Any

from ansible import constants as C

from ...module_utils._config.sources import written_sources
from ...module_utils._io.net import resolve_hosts
from ...module_utils._model.addresses import canonical_ip, normalize_host
from ...module_utils._model.endpoints import Endpoint, try_parse_endpoint
from ...module_utils._model.results import NodeResult
from .._inventory.machines import MAX_LOOKUPS, describe_machines, find_discovered_hosts
from .._topology.batch import open_shared_file
from .._topology.caller import Caller
lazy from ...module_utils._model.machines import Identity, match_machines  # many inventories have only topologies

_LOOKUP_TIMEOUT = 2.0
_LOOKUPS_LAST = 300.0
"""Seconds for which a run keeps its look-ups. A long play may move an address to another machine."""
_HOST_NAME = re.compile(r"(?=.{1,253}$)([a-z0-9_][a-z0-9_-]{0,62}\.)*(?![0-9]+$)[a-z0-9_][a-z0-9_-]{0,62}")


def add_hosts(caller: Caller, runs: Iterable[tuple[Mapping[str, Any], Mapping[str, Any]]]) -> None:
    """Set ``host`` in each record that matches exactly one of the user's hosts. A pod runs on none of them.

    :param runs: the arguments and the result of each topology.
    """
    variables, records = caller.variables, list[NodeResult]()
    known = set(variables["groups"]["all"])
    for arguments, result in runs:
        strategies = (str(one.get("strategy")) for one in written_sources(arguments).values())
        if "verdict" in result and not all(one.startswith("kubernetes") for one in strategies):
            named = find_discovered_hosts(str(arguments.get("topology")), variables, is_strict=True)
            for record in (one for one in result.get("nodes", ()) if not one["pod"]):
                # The source may read another inventory. A report can show its name, but a task would reach any machine.
                is_usable = caller.is_in_our_playbook or record["host"] in known
                record["host"] = (is_usable and record["host"]) or named.get(record["name"])
                records += () if record["host"] else (record,)
    if records and (machines := describe_machines(variables["groups"]["all"], variables, caller.templar, True)):
        for record, hosts in zip(records, _match(records, machines), strict=True):
            record["host"] = next(iter(hosts)) if len(hosts) == 1 else None


def _match(records: list[NodeResult], described: Mapping[str, list[str]]) -> list[set[str]]:
    """Return the hosts that match each record. Names are looked up only for a record that matches none without."""
    machines = {host: Identity(normalize_host(names[0]), (host, *names)) for host, names in described.items()}
    clues = [list(_list_clues(one)) for one in records]
    found = _match_clues(records, clues, machines, None)
    unmatched = {clue.address for own, hosts in zip(clues, found, strict=True) if not hosts for clue in own}
    if unmatched and (resolved := _look_up(unmatched, {one.address for one in machines.values()})):
        # A name with the addresses of several nodes is that of a service, and not of a machine.
        addresses = {ip for own in clues for clue in own[:1] for ip in resolved.get(clue.address, [clue.address])}
        own_names = {name: ips for name, ips in resolved.items() if not _is_service(ips & addresses)}
        found = [old or new for old, new in zip(found, _match_clues(records, clues, machines, own_names), strict=True)]
    return [set.intersection(*hosts) if hosts else set() for hosts in found]


def _list_clues(record: NodeResult) -> Iterator[Identity]:
    """Yield a node's address, and then the host in its name. ``localhost`` could be any machine.

    A replacement may have taken the name of a member that the source does not list, so that name is no clue.
    """
    _basename, at, host = (record["name"] or "").rpartition("@")
    for text in filter(None, dict.fromkeys((record["address"], host if at or record["listed"] else None))):
        endpoint = try_parse_endpoint(text) or Endpoint(text)
        if (name := normalize_host(endpoint.host)) not in C.LOCALHOST:
            yield Identity(name, (name, endpoint.host_and_port))


def _match_clues(
    records: list[NodeResult],
    clues: list[list[Identity]],
    machines: Mapping[str, Identity],
    resolved: Mapping[str, Set[str]] | None,
) -> list[list[set[str]]]:
    """Return the hosts of each clue that has any. Each is matched alone, so that a contradiction shows."""
    # ``match_machines`` reads the basename from the key, and the nodes of two topologies may have the same name.
    keyed = [
        {f"{record['name']}@{number}.{place}": clue for place, clue in enumerate(own)}
        for number, (record, own) in enumerate(zip(records, clues, strict=True))
    ]
    members = {key: clue for own in keyed for key, clue in own.items()}
    hosts = match_machines(members, machines, resolved, by_first_label=False)
    return [[set(hosts[key]) for key in own if hosts[key]] for own in keyed]


def _is_service(addresses: Set[str]) -> bool:
    """Return True if there are several addresses of one family."""
    return any(count > 1 for count in Counter(":" in one for one in addresses).values())


def _look_up(of_nodes: Set[str], of_machines: Set[str]) -> dict[str, frozenset[str]]:
    """Return the addresses of these names. All tasks and hosts of the Ansible run share the answers and the limit.

    The names of one side are looked up together or not at all, because a part could hide a second match.
    """
    sides = [
        {name for name in names if _HOST_NAME.fullmatch(name) and not canonical_ip(name) and name not in C.LOCALHOST}
        for names in (of_nodes, of_machines)
    ]
    if not any(sides):
        return {}
    with open_shared_file("host-addresses") as shared:
        if time.monotonic() > shared.get("until", 0):
            shared.update(until=time.monotonic() + _LOOKUPS_LAST, addresses={})
        known, wanted = shared["addresses"], set[str]()
        for names in sides:
            wanted |= names if len({*known, *wanted, *names}) <= MAX_LOOKUPS else set()
        if new := wanted - known.keys():
            known |= {name: sorted(ips) for name, ips in asyncio.run(resolve_hosts(new, _LOOKUP_TIMEOUT)).items()}
    return {name: frozenset(known[name]) for name in wanted}
