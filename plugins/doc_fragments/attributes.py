# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the Ansible attributes, such as check mode support, that the modules share."""


class ModuleDocFragment:
    DOCUMENTATION = r"""
attributes:
  check_mode:
    description: Can run in check mode and return changed status prediction without modifying target.
  diff_mode:
    description: Will return details on what has changed (or possibly needs changing in check mode), when in diff mode.
  idempotent:
    description: When run twice in a row outside check mode, with the same arguments, the second invocation indicates
      no change.
  platform:
    description: Platforms that the module runs on.
    support: full
    platforms: posix
"""

    ACTION_GROUP = r"""
attributes:
  action_group:
    description: Use C(group/selfheal.cluster.cluster) in C(module_defaults) to set defaults for this module. Each
      module ignores a default for an option that it does not have.
    support: full
    membership:
      - selfheal.cluster.cluster
"""

    IN_PROCESS = r"""
attributes:
  action:
    description: Indicates this has a corresponding action plugin so some parts of the options can be executed on the
      controller.
    support: full
    details:
      - On a local connection that uses Ansible's own Python, the task runs inside the Ansible process. This saves about
        a second of module startup and writes nothing to the system log.
      - It runs as an ordinary module with C(become), C(async), C(timeout), C(environment) or a different
        C(ansible_python_interpreter), on any other connection, and on macOS.
  async:
    description: Supports being used with the C(async) keyword.
    support: full
"""

    READ_ONLY = r"""
attributes:
  check_mode:
    support: full
  diff_mode:
    support: N/A
    details: This module only reads.
  idempotent:
    support: full
"""
