---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    Playbooks ``converge``, ``status`` and ``check`` - run all topologies concurrently in one process. Each host gets
    its own ``converge_result`` and its own line in the recap. Finished results are kept if the process is killed. Set
    ``converge_together=false`` to give each topology a task of its own.
  - >-
    Module ``membership`` and role ``converge`` - ``duration`` turns a run into a loop, which keeps its connections
    open, watches Kubernetes sources, and prints events as they happen.
  - >-
    Playbook ``converge`` - after Ctrl-C or SIGTERM, it finishes the change in progress and prints the table. The filter
    ``interruptible`` does the same for your own playbooks.
