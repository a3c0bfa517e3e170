---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    Playbook ``selfheal.cluster.converge`` - converges all topologies side by side in one process. Each host gets its own
    ``converge_result`` and its own line in the recap. With ``converge_together=false`` each has a task of its own.
    If that process is killed, the results of those that were done are kept.
  - Playbooks ``selfheal.cluster.status`` and ``selfheal.cluster.check`` - read all topologies in one process too.
  - >-
    Module ``membership``, role ``converge`` - with ``duration`` one run continues for a time. It keeps its connections, follows each change of a Kubernetes
    source at once, and shows events such as ``joined``, ``lost`` and ``verdict_changed`` as they happen.
  - >-
    Playbook ``selfheal.cluster.converge`` - after Ctrl-C and SIGTERM it finishes what has begun, and shows the table as at any other end. The filter
    ``interruptible`` does the same for other playbooks.
