---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - A removal that gives up data under ``policy.accept_loss`` names that data, in a finding with the code ``loss_accepted``.
  - etcd - the ``etcdctl`` commands in messages name the endpoint of a responding member.
bugfixes:
  - etcd - a member that was added with its client port in its peer URL is reported as unable to start, with the remedy.
  - etcd - if the source has the old address of a member that has moved, the message says to correct the source.
  - Redis Cluster - the advice to add an empty node is left out if the source already lists one.
