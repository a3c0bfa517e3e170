---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    status, converge - the report on one topology is a line such as ``chat: not whole: 3 of 4 connected; web3 has the
    wrong cookie``, followed by the problems and the next step. ``status`` also lists the nodes, with the states of the
    result key ``nodes``. The role ``converge``, the playbook ``check`` and the status page show the same summary.
  - >-
    status - older history and the place of the state appear only with ``-v``. Of several topologies, the nodes are
    listed only with ``--limit``.
breaking_changes:
  - >-
    status, converge - only several topologies get a table, and its column NOTE replaces ISLANDS, UNREACHABLE, REFUSED
    and DONE. A script that parses the table should read the JSON file of ``check`` (``check_output``) instead.
