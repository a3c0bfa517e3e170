---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
major_changes:
  - >-
    State directory - the runs of a topology share state in the directory that ``memory`` names. ``max_prune`` counts
    the removals of all runs within 5 minutes, and only one run changes a cluster at a time. ``absent_for`` counts
    across runs, so scheduled runs also remove live members with the ``dns`` and ``dns_srv`` strategies.
minor_changes:
  - >-
    State directory - the module ``membership_pause``, the playbook ``pause`` and the topology key ``paused_until``
    suspend all changes for a time.
  - >-
    State directory - a removed node that returns causes the event ``came_back``, and ``on_leave`` is not called for it
    again.
  - >-
    State directory - ``absent_for`` starts when a run first sees the unlisted node in the cluster. Empty discoveries do
    not count towards it.
  - Driver ``etcd`` - if a server is reinstalled under its old name at a new address, its old member counts as unlisted.
  - >-
    State directory - a node that another topology of the same cluster lists is not removed (``claimed``), even while
    that topology's source or state file is unreadable. After you edit a topology, its old claims last for an hour.
  - >-
    State directory - a full disk restarts the ``absent_for`` timers but keeps a pause in force. A loop reports the
    event ``memory`` and retries.
  - Policy - ``protect`` names members that are never removed.
  - >-
    Role ``schedule`` - systemd and cron schedules have a state directory. Set ``schedule_memory_claim`` to give one to
    Kubernetes schedules, and ``schedule_memory_path`` for AWX.
