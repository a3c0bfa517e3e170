---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    All four DNS strategies accept ``config.node_host`` with the placeholders ``<ip>`` and ``<dashed_ip>``, for names
    such as ``app@10-1-0-7.prod.pod.cluster.local``. ``dns_srv`` also accepts ``<hostname>``.
bugfixes:
  - >-
    If a node from DNS responds under another name, the error gives the ``config.node_host`` that builds that name. It
    no longer advises another DNS strategy, which could fail in the same way.
