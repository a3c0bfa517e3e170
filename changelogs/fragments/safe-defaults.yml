# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
security_fixes:
  - >-
    kubernetes strategy - leave out the annotations that hold a pod's manifest. With ``lookup: pods``, its secret variables
    were in the inventory, its cache and the result of ``nodes_info``. Delete old caches.
  - example hook for a chat - escape ``<``, so that a node's name or an error cannot notify a channel. Copy it again.
breaking_changes:
  - rolling playbook - refuse several topologies without a limit. Add ``--limit NAME``, or ``--limit all``.
  - >-
    rolling playbook - refuse service, package and reboot tasks that are not delegated, because they ran on the controller.
    Add ``delegate_to``.
bugfixes:
  - >-
    DNS strategies - repeat a nearly full UDP answer over TCP, because Consul cuts answers without saying so. If TCP fails,
    the discovery is partial.
