---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - Each entry of ``ok_to_stop`` in the result of ``membership_info`` has the member's ``hosts``.
bugfixes:
  - >-
    The driver ``etcd`` no longer takes a healthy member for cut off (``peer_url``) after a peer has applied a snapshot.
  - >-
    ``rolling`` and ``maintenance`` count every member of a machine, also an unlisted one, one that is listed by host
    name and registered by IP address, and one under a second DNS name. A reboot could cost the quorum. Pods on one
    Kubernetes node, and nodes with the same attribute ``host``, share a machine too. The warnings of the ``etcd`` and
    ``redis_cluster`` drivers use the same rule.
  - >-
    The drivers ``etcd`` and ``external`` no longer add nodes to a member that has split off with a forced member list,
    while a former peer that may have more data still runs. The run reports ``partitioned``, and says how to keep either
    side. If most members have vanished from the list since the last run, adding them again needs one run with
    ``policy.allow_new_cluster``.
