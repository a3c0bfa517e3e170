#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start another module of the collection from a bundle of sources."""

from __future__ import annotations

DOCUMENTATION = r"""
module: bundled
short_description: Internal - start another module of the collection from a bundle of sources
version_added: 0.1.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - For the collection's own action plugins only. It may change in any release. A task that calls it fails.
  - Where a module needs a process of its own, as with C(become) or on another host, Ansible packs this small one in its
    place. The sources of the collection come with the arguments. Options and results are those of the other module.
attributes:
  check_mode:
    description: Can run in check mode and return changed status prediction without modifying target.
    support: N/A
    details: As the module that it starts.
  diff_mode:
    description: Will return details on what has changed (or possibly needs changing in check mode), when in diff mode.
    support: N/A
    details: As the module that it starts.
  platform:
    description: Platforms that the module runs on.
    support: full
    platforms: posix
seealso:
  - module: selfheal.cluster.membership
"""

EXAMPLES = r"""
- name: List the nodes of this host as root, which takes a process of its own
  selfheal.cluster.nodes_info:
    strategy: local_epmd
  become: true
"""

RETURN = r"""
msg:
  description: That it is internal. All other results are those of the module that it starts.
  returned: where a task calls it
  type: str
  sample: "selfheal.cluster.bundled is internal: call a module such as selfheal.cluster.membership"
"""

import gc
import sys
from importlib import import_module

from ansible.module_utils.basic import AnsibleModule, _load_params
from ansible_collections.selfheal.cluster.plugins.module_utils._bundle import ARGUMENT, BundleImporter


def main() -> None:
    given = (_load_params() or {}).get(ARGUMENT)  # ansible-test gives none
    if not given:
        module = AnsibleModule(argument_spec={}, supports_check_mode=True)
        module.fail_json("selfheal.cluster.bundled is internal: call a module such as selfheal.cluster.membership")
    sys.meta_path.insert(0, BundleImporter(given["sources"]))
    # Loading makes no garbage, and what was loaded stays: the collector need not go through it, now or at the end.
    gc.disable()
    other = import_module(given["module"])
    gc.freeze()
    gc.enable()
    try:
        other.main()
    finally:
        gc.freeze()  # the run has loaded the core since


if __name__ == "__main__":
    main()
