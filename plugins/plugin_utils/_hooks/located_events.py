# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives the events of hooks their node's address and inventory host."""

import asyncio
from collections.abc import Mapping, Sequence
from typing import Any

from ansible.template import Templar

from ...module_utils._io.text import make_printable
from ...module_utils._model.names import abbreviate_names
from ...module_utils._model.results import Identities
from ...module_utils._model.roster import LEFT
from ...module_utils._model.trouble import TROUBLE_EVENTS
from .._inventory.machines import find_discovered_hosts
from .._runner.exit_report import set_exit_report
lazy from ...module_utils._model.machines import Identity
lazy from ...module_utils._reconcile.machines import find_machines
lazy from .._topology.user_hosts import choose_fallback_host, describe_missing_hosts, describe_user_hosts

HOOKS = {
    "joined": "on_join",
    "left": "on_leave",
    "verdict_changed": "on_verdict",
    "awaiting_start": "on_awaiting_start",
}
"""The option that names the hook for each event or refusal. The role's variables hold the same table."""
_DEPARTURES = ("left", "came_back", LEFT)

type Event = Mapping[str, Any]


def begin_event_hook(stored: Event, variables: Mapping[str, Any], templar: Templar) -> Event:
    """Return a stored event as the hook ``on_event`` gets it. See :func:`begin_hooks`."""
    name = None if "topology_file" in variables else variables.get("topology_name")
    topology = str(templar.template(name) or variables["inventory_hostname"])
    event = {key: value for key, value in stored.items() if key != "identity"}
    what = "" if event["event"] in TROUBLE_EVENTS else " ".join(filter(None, (event["event"], event["node"])))
    text = ": ".join(filter(None, (topology, what, event["reason"], event.pop("cause", ""))))
    event |= {"topology": topology, "text": make_printable(text)}
    known = {event["node"]: stored["identity"]} if "identity" in stored else {}
    return begin_hooks([event], {"added": known, "removed": known}, variables, templar, "on_event")[0]


def begin_hooks(
    events: Sequence[Event],
    identities: Identities | None,
    variables: Mapping[str, Any],
    templar: Templar,
    hook: str = "",
) -> Sequence[Event]:
    """Return the events with ``address`` and ``host``, and prepare a report for the case that a host is unreachable.

    :param events: events of the result, or the members of its table that await their start.
    :param hook: the hook's name, if it does not follow from the events.
    :raises OptionError: ``rolling_hosts`` names an unknown group or host.
    """
    events = [
        one if "event" in one else {"event": "awaiting_start", "node": one["name"], "start": one["start"]}
        for one in events
    ]
    topology = str(variables["inventory_hostname"])
    nodes = [_identify_node(event, identities) for event in events]
    machines = describe_user_hosts(variables, templar) if any(nodes) else {}
    named = find_discovered_hosts(topology, variables) if any(nodes) else {}
    located, unmatched, problems = [], set(), []
    for event, identity, hosts in zip(events, nodes, _match_hosts(events, nodes, machines), strict=False):
        if not identity:
            located.append({**event, "address": None, "host": None})
            continue
        # A discovered host with the name of a member that has left would be its replacement.
        discovered = () if event["event"] in _DEPARTURES else set(variables["groups"]["all"])
        fallback = choose_fallback_host(topology, event["node"], identity.address, discovered, named)
        # A topology may be named like a node's host, and its tasks run on the controller.
        is_topology = fallback in variables["groups"].get("topologies", ())
        host = hosts[0] if len(hosts) == 1 else None if is_topology else fallback
        located.append({**event, "address": identity.address, "host": host})
        if not hosts:
            unmatched.add(event["node"])
        elif len(hosts) > 1:
            problems.append(
                f"{event['node']} matches the hosts {abbreviate_names(hosts)}, so none of them was used. Set "
                "rolling_hosts to a group that has only one of them"
            )
    if unmatched:
        problems.append(describe_missing_hosts(unmatched, variables, templar))
    hooks = hook or " or ".join(dict.fromkeys(HOOKS[event["event"]] for event in events))
    lines = [f"{topology}: the hook {hooks} did not finish", *(f"  {problem}" for problem in problems)]
    if hook:
        lines[0] += ", because a host was unreachable or the play has ended. A later run repeats the event"
    set_exit_report(topology, [make_printable(line) for line in lines])
    return located


def end_hooks(variables: Mapping[str, Any]) -> None:
    set_exit_report(str(variables["inventory_hostname"]), [])


def _identify_node(event: Event, identities: Identities | None) -> Identity | None:
    """Return the identity of an event's node, or None if the event concerns the whole topology."""
    if not event.get("node"):
        return None
    known = (identities["removed"] if event["event"] == "left" else identities["added"]) if identities else {}
    host = event["node"].rpartition("@")[2]
    return Identity.from_result(known.get(event["node"]) or {"hosts": [host], "names": [event["node"]]})


def _match_hosts(
    events: Sequence[Event], nodes: Sequence[Identity | None], machines: Mapping[str, Sequence[str]]
) -> list[tuple[str, ...]]:
    """Return the inventory hosts that match each event's node."""
    # A member that has left and its replacement may have the same name.
    keys = [f"{event.get('node')}@{number}" for number, event in enumerate(events)]
    found: dict[str, tuple[str, ...]] = {}
    for has_left in (False, True):
        members = {
            key: node
            for key, node, event in zip(keys, nodes, events, strict=False)
            if node and (event["event"] in _DEPARTURES) == has_left
        }
        if members and machines:
            # The host of a member that has left is often gone too, so a similar name would be another machine's.
            found.update(asyncio.run(find_machines(members, machines, by_first_label=not has_left)).hosts)
    return [found.get(key, ()) for key in keys]
