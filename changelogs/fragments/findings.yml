---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - maintenance, membership, membership_info - the new result key ``findings`` lists each problem as data, with a stable
    code, the nodes, the evidence, the cause and the remedy. The troubleshooting guide explains each code.
bugfixes:
  - converge - the playbook writes the events of a loop to the file in ``events_file`` (``topology_events_file``), which
    it used to ignore.
  - status, converge - if no node can be queried, the report no longer says that adding the members was refused, and it
    no longer says "no answer" of a node that rejected the login.
  - status - MAY STOP says ``needed for quorum`` instead of ``no_quorum`` in a cluster that has its quorum.
  - status, converge, check - the fatal line of a topology names the cause in a few words, in the key ``cause``. The
    details are printed once, in the report.
  - membership, membership_info - a warning no longer repeats a refusal, and no longer says that a node of another cluster
    did not respond. A command in a refusal always has the node's real name.
