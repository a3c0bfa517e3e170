#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module that checks the program of the driver ``external`` for its author."""

DOCUMENTATION = r"""
module: external_check
short_description: Check the program of the driver external against a running cluster
version_added: 1.0.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - For authors of a program for O(driver=external). Runs the program's operation C(read) for each discovered node and
    each member, and fails if a reply is invalid, lacks a needed field, or contradicts another reply.
  - Give the name in O(topology), or the same options as to M(selfheal.cluster.membership), with O(driver=external).
  - Run it while the cluster is healthy. It requests no other operation, and uses no state, policy or pause.
extends_documentation_fragment:
  - selfheal.cluster.discovery
  - selfheal.cluster.membership
  - selfheal.cluster.attributes
  - selfheal.cluster.attributes.action_group
  - selfheal.cluster.attributes.in_process
  - selfheal.cluster.attributes.read_only
seealso:
  - module: selfheal.cluster.membership_info
"""

EXAMPLES = r"""
- name: Check the program of the topology shop, which a cluster file defines
  selfheal.cluster.external_check:
    topology: shop

- name: Check a program without a cluster file
  selfheal.cluster.external_check:
    strategy: static
    config:
      nodes: [10.0.0.1, 10.0.0.2, 10.0.0.3]
    driver: external
    driver_config:
      argv: [python3, my_system.py]
"""

RETURN = r"""
debug_log:
  description: The last lines of the debug log. See RV(selfheal.cluster.membership_info#module:debug_log).
  returned: with C(-vvv) or more, also on failure
  type: list
  elements: str
notes:
  description: What the program does not offer, and the consequence.
  returned: if the program was run
  type: list
  elements: str
  sample: ["operations lacks add, so missing nodes are only reported"]
problems:
  description: What must be fixed. The module fails unless the list is empty.
  returned: if the program was run
  type: list
  elements: str
  sample: ["db1: my_system.py (read) printed a bad reply: members[0].voter is missing"]
replies:
  description: The valid reply for each node, by the node's name.
  returned: with C(-v) or more
  type: dict
  sample: {db4: {protocol: 1, empty: true, members: []}}
"""

import asyncio

from ..module_utils import _python_check  # noqa: F401  # pylint: disable=unused-import
from ..module_utils._config.argument_spec import TOPOLOGY_SPEC
from ..module_utils._config.topology import parse_topology
from ..module_utils._drivers.external.check import check_program
from ..module_utils._model.errors import DiscoveryError, ErrorWithModuleResult, OptionError
from ..module_utils._model.results import ModuleResult
from ..module_utils._module import Command, CommandRequest, run_as_module
from ..module_utils._strategies.registry import discover


def run_module(request: CommandRequest) -> ModuleResult:
    if request.params["driver"] != "external":
        raise OptionError("driver", "must be external, because this module checks the program of that driver")
    topology = parse_topology(request.params)
    discovery = discover(topology.source)
    if not discovery.nodes:
        raise DiscoveryError(f"there is no node to read: {'; '.join(discovery.reasons) or 'the source lists none'}")
    replies, problems, notes = asyncio.run(check_program(topology, discovery.nodes))
    values = {"changed": False, "problems": problems, "notes": notes}
    if request.verbosity:
        values["replies"] = replies
    if problems:
        more = f" (and {len(problems) - 1} more in the list problems)" if problems[1:] else ""
        raise ErrorWithModuleResult(f"{problems[0]}{more}", values)
    return ModuleResult(values)


COMMAND = Command(TOPOLOGY_SPEC, run_module)


def main() -> None:
    run_as_module(COMMAND)


if __name__ == "__main__":
    main()
