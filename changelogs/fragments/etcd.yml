---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - etcd driver - ``driver_config.peer_addresses`` and a node's ``peer_address`` give the peer URLs of a new member on a separate peer network.
    Without them, such a node is refused as ``peer_url``, also in check mode.
  - etcd driver - a member that its peers cannot reach, for example because its peer URL is stale, makes the cluster ``not_whole``.
    ``driver_config.update_peer_urls`` updates a stale peer URL.
  - etcd driver - a new member is registered by name if the other members are. Its certificate may be valid for its name or for its address.
  - etcd driver - ``driver_config.lost`` also removes a member that another tool added and never started.
  - etcd driver - the start options of a new member include ``--listen-client-http-urls`` if the other members use it.
  - etcd driver - etcd 3.6 and 3.7 cause no version warning.
bugfixes:
  - etcd driver - a login during an election was reported as a lost quorum.
  - etcd driver - learners are promoted with authentication on, a ``username`` works with authentication off, and a lost quorum is ``no_quorum`` with both.
  - etcd driver - a dead member is replaced even if its DNS record is gone or a running member is unlisted too.
    An unlisted learner makes way for a new node.
  - etcd driver - messages give the member ID and the remedy for a wiped or half-added member, and etcd's own reason if its JSON gateway cannot be used.
  - Member tables - the verdict is ``not_whole`` while any voter is down, and is not ``changing`` while a change waits for an operator.
  - A URL password that contains a comma is masked in the arguments of a failed module.
