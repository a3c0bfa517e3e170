# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lookup plugin that evaluates a topology's template with the variables of the topology, or of ``vars_from``."""

DOCUMENTATION = r"""
name: topology_value
short_description: Internal - evaluate an option or a variable of a topology
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - The inventory plugin P(selfheal.cluster.nodes#inventory) replaces each template of such a topology with a call to
    this lookup, so that the inventory holds no variable of the group. The lookup may change in any release.
  - It reads the template from the cluster file of the current host.
  - In a play for other hosts, the hooks of P(selfheal.cluster.converge#role) read their topology's variables with it.
options:
  _terms:
    description: The name of the topology's option, and optionally a key within that option.
    type: list
    elements: str
  variable:
    description: Return this variable of the role's topology instead.
    type: str
"""

EXAMPLES = r"""
- name: Show the port of the current topology
  ansible.builtin.debug:
    msg: "{{ lookup('selfheal.cluster.topology_value', 'driver_config', 'port') }}"
"""

RETURN = r"""
_list:
  description: The value, or no element if the value is C(omit).
  type: list
  elements: raw
  sample: [4371]
"""

from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

from ..plugin_utils._inventory.problems import InventoryProblems
from ..plugin_utils._inventory.source_options import PluginError, TopologyError
from ..plugin_utils._inventory.vars_from import TopologyTemplates, read_topology
from ..plugin_utils._topology.caller import Caller
from ..plugin_utils._topology.find import resolve


class LookupModule(LookupBase):
    def run(self, terms: list[Any], variables: Any = None, **kwargs: Any) -> list[Any]:
        loader: Any = self._loader
        templar: Any = self._templar
        if name := kwargs.get("variable"):
            return [resolve(Caller(None, variables, templar, loader)).resolve(name)]
        topology, path = variables.get("inventory_hostname"), variables.get("topology_file")
        if not path:
            raise AnsibleLookupError("the current host is not a topology of a cluster file")
        try:
            return TopologyTemplates(read_topology(loader, path, topology), path, loader, templar).resolve(terms)
        except PluginError as error:
            problem = InventoryProblems(path).format_with_location(error, topology)
        raise TopologyError(f"topology {str(topology)!r}: {problem}")
