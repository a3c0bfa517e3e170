---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - nodes inventory - with ``pod_hosts``, tasks run inside the listed pods, in the cluster that listed them. With
    ``topology_hosts=false``, a file has no hosts on the controller, and can list the pods of all namespaces.
bugfixes:
  - kubernetes strategy - ``port_name`` works with ``lookup=pods``. It made every such discovery partial.
