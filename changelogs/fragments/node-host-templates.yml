---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    With the strategies ``kubernetes`` and ``kubernetes_dns_srv``, the option ``config.node_host`` takes a template for
    node names, such as ``<hostname>.<service>.<namespace>`` for the RabbitMQ Cluster Operator.
  - If an Erlang node responds under another name than the listed one, the error gives the setting that would match it.
bugfixes:
  - >-
    A member is no longer removed while its pod is unreachable and listed with another basename, or by an IP address
    that the member's name has with dashes (``app@10-1-0-7.prod.pod.cluster.local``).
