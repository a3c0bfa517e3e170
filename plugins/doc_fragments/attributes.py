# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the Ansible attributes, such as check mode support, that the modules share."""


class ModuleDocFragment:
    DOCUMENTATION = r"""
attributes:
  check_mode:
    description: Predicts its changes, and makes none.
  diff_mode:
    description: Shows what has changed, or would change.
  idempotent:
    description: A second run with the same arguments changes nothing.
  platform:
    description: Platforms that the module runs on.
    support: full
    platforms: posix
"""

    ACTION_GROUP = r"""
attributes:
  action_group:
    description: Takes the C(module_defaults) of C(group/selfheal.cluster.cluster) for the options that it has.
    support: full
    membership:
      - selfheal.cluster.cluster
"""

    IN_PROCESS = r"""
attributes:
  action:
    description: Runs inside Ansible's process on a local connection, and writes nothing to the system log. It runs as
      an ordinary module with C(become), C(async), C(timeout), C(environment) or another Python, and on macOS.
    support: full
  async:
    description: Supports being used with the C(async) keyword.
    support: full
"""

    INTERNAL = r"""
attributes:
  check_mode:
    description: Predicts its changes, and makes none.
    support: full
  diff_mode:
    description: Shows what has changed, or would change.
    support: none
  platform:
    description: Platforms that the module runs on.
    support: full
    platforms: posix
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
