---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
breaking_changes:
  - >-
    membership - with a source such as DNS, ``wait_timeout`` waits for a node on every host of a play that has any node.
    It could succeed for a host whose node had not started, so that a bad release reached the next host. Move the hosts
    without a node, such as proxies, into another play.
