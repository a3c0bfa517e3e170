#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Discover the nodes that should be in a cluster."""

DOCUMENTATION = r"""
module: nodes_info
short_description: Discover the nodes that should be in a cluster
version_added: 1.0.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - Lists the nodes that should be in a cluster, and reports whether the list is complete.
  - Give the name in O(topology), or set O(strategy) and O(config). This page describes O(config) for all strategies.
    Those for DNS and Kubernetes are introduced in O(selfheal.cluster.membership#module:strategy).
  - V(static) uses the list in O(config.nodes), which is fixed for the whole run.
  - V(inventory) reads the Ansible inventories in O(config.sources) with C(ansible-inventory), again for every poll and
    without their cache. A source that cannot be parsed makes the discovery fail. A warning from an inventory plugin, or
    a host without an address, makes it partial.
  - V(command) runs O(config.argv) for every poll, and reads a list of nodes from its output.
  - V(local_epmd) queries the Erlang port mapper (epmd) on the local host for its registered nodes. V(erlang_hosts)
    queries epmd on each host in a C(.hosts.erlang) file.
  - V(gossip) listens for libcluster heartbeats. It may miss a node that is running, so it never prunes unless the
    policy sets C(prune_unauthoritative).
  - V(rancher) queries Rancher 1.x's metadata service for the containers of the service in which the module runs.
  - If the source cannot be read, the task fails. It never returns an empty list instead.
requirements:
  - The Python library dnspython >= 2.7 for the DNS strategies, or kubernetes >= 37 for the Kubernetes API, on the host
    that runs the module. That is the controller if the task names a topology, or has C(delegate_to=localhost).
extends_documentation_fragment:
  - selfheal.cluster.discovery.config
  - selfheal.cluster.discovery
  - selfheal.cluster.attributes
  - selfheal.cluster.attributes.action_group
  - selfheal.cluster.attributes.in_process
  - selfheal.cluster.attributes.read_only
options:
  attempt:
    description:
      - The number of this discovery in a series of confirmations, starting at V(0). A source with several servers, such
        as O(config.nameservers), starts with a different server for each attempt.
    type: int
    default: 0
seealso:
  - module: selfheal.cluster.membership_info
  - plugin: selfheal.cluster.nodes
    plugin_type: lookup
  - plugin: selfheal.cluster.membership_plan
    plugin_type: filter
"""

EXAMPLES = r"""
- name: Discover the nodes of the topology chat, which a cluster file defines
  selfheal.cluster.nodes_info:
    topology: chat
  register: found

- name: Show the nodes and the status
  ansible.builtin.debug:
    msg: "{{ found.nodes | map(attribute='name') }} ({{ found.status }})"

- name: Discover nodes in DNS
  selfheal.cluster.nodes_info:
    strategy: dns
    config:
      query: chat.example.net
      node_basename: chat

- name: Discover the pods of an application, ready or not
  selfheal.cluster.nodes_info:
    strategy: kubernetes
    config:
      lookup: pods
      namespace: prod
      selector: app=chat
      node_basename: chat
"""

RETURN = r"""
debug_log:
  description: The last lines of the debug log. See RV(selfheal.cluster.membership_info#module:debug_log).
  returned: with C(-vvv) or more, also on failure
  type: list
  elements: str
nodes:
  description: The nodes that should be in the cluster, in every state.
  returned: always
  type: list
  elements: dict
  contains:
    name:
      description: The name of the node in the cluster.
      type: str
      sample: chat@10.0.0.1
    address:
      description: The address of the node, or V(none) if the source gives none.
      type: str
      sample: 10.0.0.1
    port:
      description: The port of the node, or V(none) if the source gives none.
      type: int
      sample: 4371
    port_is_hint:
      description: Set if the source does not say which protocol RV(nodes[].port) serves. A driver then tries its usual
        port first.
      returned: if true
      type: bool
      sample: true
    scheme:
      description: V(http) or V(https).
      returned: if the node was given as a URL
      type: str
      sample: https
    peer_address:
      description: The addresses at which the other members of an etcd cluster reach the node, separated by commas.
      returned: if the source has it
      type: str
      sample: 10.0.1.1
    peer_port:
      description: The port on which the other members of an etcd cluster reach the node.
      returned: if the source has it
      type: int
      sample: 2380
    state:
      description: V(ready), V(not_ready) or V(terminating).
      type: str
      sample: ready
    attributes:
      description: Any other data that the source has about the node.
      type: dict
      sample: {}
status:
  description:
    - V(complete) if the whole list was read, or V(partial) if part of it is known to be missing.
    - With V(failed) the task fails.
  returned: always
  type: str
  sample: complete
reasons:
  description: Why RV(status) is not V(complete).
  returned: always
  type: list
  elements: str
  sample: []
answers:
  description:
    - The DNS answers from which RV(nodes) was read, with the details needed to recognize cached answers.
    - Pass it on with RV(nodes) and RV(status), for example to P(selfheal.cluster.membership_plan#filter).
  returned: when the answers may have come from a cache
  type: list
  elements: dict
  contains:
    question:
      description: The query, with the name and the type of the records.
      type: str
      sample: app.example.net A
    server:
      description: The address and port of the nameserver that answered.
      type: str
      sample: 10.0.0.53:53
    asked:
      description: When the answer arrived, in seconds on the monotonic clock of the querying host.
      type: float
      sample: 52163.71
    ttl:
      description: How many seconds after its arrival the answer may still be cached.
      type: float
      sample: 30.0
    from_source:
      description: Whether the nameserver declares itself authoritative for the zone and not recursive.
      type: bool
      sample: false
generated:
  description: Whether the list is generated, and not written by a person.
  returned: if it is
  type: bool
  sample: true
still_running:
  description: Nodes that the source does not list but that a cross-check found running, such as running pods. They are
    not pruned.
  returned: if O(attempt) is 1 or more and there are such nodes
  type: list
  elements: str
  sample: [chat@10.0.0.2]
notes:
  description: Remarks about the source that do not make the discovery partial. Each is also shown as a warning.
  returned: when there are any
  type: list
  elements: str
  sample: []
"""

from ..module_utils import _python_check  # noqa: F401  # pylint: disable=unused-import
from ..module_utils._config.argument_spec import DISCOVERY_SPEC
from ..module_utils._config.topology import parse_source
from ..module_utils._io.debug_log import log_discovery, log_duration
from ..module_utils._model.errors import ErrorWithModuleResult
from ..module_utils._model.nodes import FAILED, PARTIAL
from ..module_utils._model.results import ModuleResult
from ..module_utils._module import Command, CommandRequest, run_as_module
from ..module_utils._results.discovery_data import discovery_to_result
from ..module_utils._strategies.registry import discover


def run_module(request: CommandRequest) -> ModuleResult:
    source = parse_source(request.params)
    with log_duration("discover"):
        discovery = discover(source, request.params["attempt"])
    log_discovery(discovery)
    result = discovery_to_result(discovery)
    reasons = "; ".join(result["reasons"])
    if result["status"] == FAILED:
        raise ErrorWithModuleResult(f"the discovery failed: {reasons}", result)
    warnings = list(result.get("notes", ()))
    if result["status"] == PARTIAL:
        warnings.insert(0, f"the discovery is partial: {reasons}")
    texts = [f"topology {source.topology!r}: {warning}" for warning in warnings]
    return ModuleResult({"changed": False, **result}, texts)


COMMAND = Command({**DISCOVERY_SPEC, "attempt": {"type": "int", "default": 0}}, run_module)


def main() -> None:
    run_as_module(COMMAND)


if __name__ == "__main__":
    main()
