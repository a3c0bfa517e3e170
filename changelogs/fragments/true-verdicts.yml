---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - >-
    rolling, maintenance - a member is done only if the other members from before, which the source still lists, are
    still members. A run whose last etcd member restarted with ``ETCD_FORCE_NEW_CLUSTER`` used to succeed.
  - >-
    membership - with ``wait_timeout``, a pause that outlasts the wait is reported at once, and the task fails once its
    node has responded for 30 seconds without joining. A wait that succeeds leaves no ``run_failed`` in the history.
minor_changes:
  - membership_info, status - if the source is down, the nodes that it last listed are still queried.
breaking_changes:
  - >-
    membership, membership_info, check - unready pods outside a mesh no longer leave the verdict ``whole``. A pod that was
    a member makes it ``not_whole`` at once, and a new node after 10 minutes. Without a state, the verdict is ``changing``
    while most listed nodes are outside. Remove spare nodes that are listed as ``not_ready``, and give a ``check`` without
    a state ``-e check_allow=changing`` to accept a large scale-up.
