# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lookup plugin that returns the discovered nodes of topologies."""

DOCUMENTATION = r"""
name: nodes
short_description: Discover the nodes that should be in a cluster
version_added: 1.0.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - Lists the nodes that should be in a cluster. Give the name of a topology that a cluster file defines, or set
    O(strategy) and O(config).
  - A source that cannot be read is an error, never an empty list. A partial discovery causes a warning.
  - Discovered data is never evaluated as a template.
extends_documentation_fragment:
  - selfheal.cluster.discovery.lookup
options:
  _terms:
    description:
      - The topologies. Each is a name, as in O(topology), or a dictionary with the keys O(topology), O(strategy),
        O(config) and O(extra_sources).
      - The lookup's keyword arguments fill in missing keys. If no term is given, they alone define one topology.
    type: list
    elements: raw
notes:
  - Relative paths in O(config) start in the directory of the cluster file that defines O(topology), or else of the one
    that defines the current host, or else in the directory of the playbook.
  - Use it with C(query) or C(wantlist=True), since it returns a list.
seealso:
  - module: selfheal.cluster.nodes_info
"""

EXAMPLES = r"""
- name: Show the nodes of the topology chat, which a cluster file defines
  ansible.builtin.debug:
    msg: "{{ query('selfheal.cluster.nodes', 'chat') | map(attribute='name') }}"

- name: Show the addresses of the ready nodes of some topologies
  ansible.builtin.debug:
    msg: >-
      {{ query('selfheal.cluster.nodes', topology=item)
         | selectattr('state', 'eq', 'ready') | map(attribute='address') }}
  loop: [chat]

- name: Show the node names that DNS lists
  ansible.builtin.debug:
    msg: "{{ query('selfheal.cluster.nodes', strategy='dns', config=config) | map(attribute='name') }}"
  vars:
    config:
      query: chat.example.net
      node_basename: chat
"""

RETURN = r"""
_list:
  description: The nodes of all topologies, each a dictionary as in RV(selfheal.cluster.nodes_info#module:nodes).
  type: list
  elements: dict
  sample:
    - name: chat@10.0.0.1
      address: 10.0.0.1
      port: 4371
      state: ready
      attributes: {}
"""

from collections.abc import Mapping
from typing import Any

from ansible import constants as C
from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase
from ansible.utils.display import Display

from ..module_utils._config.argument_spec import DISCOVERY_SPEC
from ..module_utils._model.suggestions import unknown_options
from ..module_utils._private_api import remove_kubernetes_key_files
from ..plugin_utils._inventory.controller_paths import with_controller_paths
from ..plugin_utils._inventory.source_options import (
    PluginError,
    check_discovery,
    export_nodes_and_warn,
    poll_source,
    resolve_secrets,
    validate_source,
)
from ..plugin_utils._topology.agreement import describe_disagreement
from ..plugin_utils._topology.arguments import build_arguments
from ..plugin_utils._topology.caller import Caller
from ..plugin_utils._topology.definition import TopologyDefinition, connection_of
from ..plugin_utils._topology.environment import environment_for_controller, refuse_other_cluster, using_environment
from ..plugin_utils._topology.find import resolve


class LookupModule(LookupBase):
    def run(self, terms: list[Any], variables: Any = None, **kwargs: Any) -> list[dict[str, Any]]:
        for option, problem in unknown_options({key: {} for key in DISCOVERY_SPEC}, kwargs):
            Display().warning(f"selfheal.cluster.nodes ignores {option}: {problem}")
        shared = {key: kwargs.get(key) for key in DISCOVERY_SPEC}
        nodes = []
        with remove_kubernetes_key_files(C.DEFAULT_LOCAL_TMP):  # Ansible deletes this directory at its end
            for term in terms or [{}]:
                if not isinstance(term, (str, Mapping)):
                    raise AnsibleLookupError(
                        f"{term!r} is not a topology. Pass a name, or a dictionary with {', '.join(DISCOVERY_SPEC)}."
                    )
                params = {**shared, **({"topology": term} if isinstance(term, str) else term)}
                nodes += self._discover_nodes(params, variables or {})
        return nodes

    def _discover_nodes(self, params: dict[str, Any], variables: Mapping[str, Any]) -> list[dict[str, Any]]:
        templar: Any = self._templar
        loader: Any = self._loader
        params = {key: value for key, value in params.items() if value is not None}
        environment: dict[str, str] = {}
        if params.keys() <= DISCOVERY_SPEC.keys() - {"strategy"}:
            found = resolve(Caller(None, variables, templar, loader), params.get("topology"))
            params = _options_of(found, params)
            environment = _environment_of(found, params)
            variables, templar = found.variables, found.templar
        elif "hostvars" in variables and params.get("topology") in variables.get("groups", {}).get("topologies", ()):
            variables = variables["hostvars"][params["topology"]]
        topology = str(params.pop("topology", "default"))
        # Relative paths start at the topology's inventory file, or at the current host's, or else at the playbook.
        directory = str(templar.template(variables.get("topology_directory")) or loader.get_basedir())
        try:
            source = validate_source(topology, with_controller_paths(params, directory))
            with using_environment(environment):
                polled = poll_source(source)
            checked = check_discovery(source, polled, lambda: resolve_secrets(variables, templar.template))
            return export_nodes_and_warn(topology, checked)
        except PluginError as error:
            problem = str(error)
        raise AnsibleLookupError(problem)


def _options_of(topology: TopologyDefinition, given: Mapping[str, Any]) -> dict[str, Any]:
    if problem := topology.find_problem():
        raise AnsibleLookupError(problem)
    if not topology.is_local:
        raise AnsibleLookupError(
            f"topology {topology.name!r}: its source is read over a remote connection, but a lookup runs on the "
            f"controller. Use the module selfheal.cluster.nodes_info"
        )
    options = build_arguments(topology, DISCOVERY_SPEC, given)
    settings = [f"topology_{option}" for option in DISCOVERY_SPEC if option not in given]
    if topology.is_in_other_play and (problem := describe_disagreement(topology, settings)):
        raise AnsibleLookupError(problem)
    return options


def _environment_of(topology: TopologyDefinition, options: Mapping[str, Any]) -> dict[str, str]:
    """Return the environment that a module's task would use in the same place."""
    caller = topology.caller
    name, target = next(iter(caller.variables.get("ansible_delegated_vars", {}).items()), ("", caller.variables))
    is_on_controller = name == topology.name or connection_of(target, caller.templar) == "local"
    used, unused = environment_for_controller(caller, is_on_controller)
    refuse_other_cluster(topology.name, unused, options, topology.directory)
    return used
