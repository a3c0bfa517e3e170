# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An ansible-rulebook event source that reports the nodes that appear in or disappear from a topology's source."""

DOCUMENTATION = r"""
---
short_description: Report nodes that join and leave the desired membership of clusters
version_added: 1.0.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - Discovers the nodes of each topology periodically, and emits an event for each change. With the strategy
    C(kubernetes) it also discovers as soon as the API server reports a change.
  - Each event is the difference between two discoveries, not a forwarded notification. No change is therefore lost
    while the source is unreachable or the events are not consumed.
  - A node is never reported as left after a discovery that fails, is partial or lists no nodes, or with the strategy
    C(gossip), which may miss running nodes.
  - It runs until it is stopped. A failed or partial discovery, or a watch that has ended, is retried after 1, 2, 4
    seconds and so on, up to O(interval).
  - The rulebook C(selfheal.cluster.heal) uses it to run the playbook C(selfheal.cluster.converge).
options:
  inventory:
    description:
      - The inventory files that define the topologies, as passed to the playbook C(selfheal.cluster.converge) with
        C(-i). From a directory, the YAML files for the plugin C(selfheal.cluster.nodes) are read.
      - Only C(strategy), C(config) and C(extra_sources) of each topology are used. Their templates can use lookups.
      - The files are read once, when the rulebook starts.
      - Set either this option or O(topologies).
    type: list
    elements: str
  topologies:
    description:
      - The options of each topology, keyed by name, as in an inventory file. Only its sources are used.
      - The rulebook resolves their templates, so they can use its variables but no lookups.
    type: dict
  interval:
    description:
      - The time between discoveries, from V(100ms) to V(1d). A watch can trigger a discovery sooner.
      - V(ttl) follows the time to live of the records, with the DNS strategies.
      - A failed or partial discovery is retried sooner.
    type: str
    default: "30"
  watch:
    description:
      - Whether to watch the sources, so that a change is reported at once. V(auto) watches if the strategy supports it,
        which only C(kubernetes) does. V(true) with any other strategy warns and polls instead.
    type: str
    default: auto
  pause:
    description:
      - The minimum time between two events for one topology. Changes in that time are reported
        together at its end.
    type: str
    default: "5"
  repeat:
    description:
      - If a topology has had no event for this long, an event V(unchanged) repeats its current nodes. This lets a
        rulebook repair links that break without any change in the source.
      - V(0) turns these events off.
    type: str
    default: "0"
notes:
  - An event has the following keys.
  - C(topology), the name of the topology.
  - C(event), the type. V(started) follows the first discovery, V(changed) a change, and V(unchanged) each O(repeat)
    period. V(discovery_failed) is sent once when the source becomes unreadable, and V(discovery_recovered) when it is
    readable again.
  - C(desired), the names of all nodes, ready or not. It is absent from V(discovery_failed).
  - C(empty), present and V(true) only if a complete discovery lists no nodes. C(left) is then absent, and C(desired)
    keeps the last known names. The next complete discovery that lists a node reports which nodes left.
  - C(joined), C(left) and C(updated), in V(changed) and V(discovery_recovered), each present only if it is not empty.
    Each node has C(name), C(address) and C(state). Nodes in C(updated) have changed their state, address or port, and
    also have C(previous_state).
  - C(series), an ID that all events of a topology share until ansible-rulebook restarts.
  - C(status) and C(reasons) of the discovery, as in M(selfheal.cluster.nodes_info).
  - C(meta.hosts), the name of the topology, to which ansible-rulebook limits the playbook that it runs.
  - ansible-rulebook must run on Python 3.15, with ansible-core 2.22 and the libraries that the strategy needs.
seealso:
  - module: selfheal.cluster.nodes_info
  - module: selfheal.cluster.membership
"""

EXAMPLES = r"""
- name: Report nodes that leave
  hosts: all
  sources:
    - selfheal.cluster.membership:
        topologies:
          chat:
            strategy: kubernetes
            config:
              namespace: prod
              service_name: chat
              node_basename: chat
  rules:
    - name: A node left
      condition: event.left is defined
      action:
        debug:
          msg: "{{ event.left | map(attribute='name') | join(', ') }} left {{ event.topology }}"
"""

import asyncio
import os
from typing import Any

_HERE = os.path.abspath(__file__)


def _enable_collection_imports() -> None:
    """Set up imports from collections: ansible-rulebook runs this file by its path, without a collection loader."""
    from ansible.plugins.loader import init_plugin_loader
    from ansible.utils.collection_loader import AnsibleCollectionConfig

    # Another event source may already have installed the loader, which serves all collections.
    if AnsibleCollectionConfig.collection_finder is None:
        init_plugin_loader([_HERE.rpartition(f"{os.sep}ansible_collections{os.sep}")[0]])


async def main(queue: asyncio.Queue[Any], args: dict[str, Any]) -> None:
    """Put an event into the queue whenever a topology's nodes change, until this task is cancelled."""
    _enable_collection_imports()
    from ansible_collections.selfheal.cluster.plugins.plugin_utils._events.source import emit_events

    await emit_events(queue, args)
