# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes RabbitMQ and Mnesia, two Erlang applications that keep their own member table.

Connecting or disconnecting a node does not change that table. The other members treat a disconnect as a network
partition, and on RabbitMQ 3.10 ``global:disconnect()`` forces the application to restart. A connect neither adds a node
nor heals a partition, although it is harmless for Mnesia.
"""

from __future__ import annotations

from ...._model.member_table import SystemWithOwnMemberTable

_RESTART = "run rabbitmqctl stop_app and start_app on the side whose changes since the partition you can afford to lose"

RABBITMQ = SystemWithOwnMemberTable(
    "RabbitMQ",
    allows_connects=False,
    to_leave="use driver rabbitmq to remove it safely",
    to_connect=f"if it is new, use driver rabbitmq to join it; if it is a partitioned member, {_RESTART}",
    to_configure="set driver: rabbitmq; until then, this topology is only observed",
    to_heal=_RESTART,
)
MNESIA = SystemWithOwnMemberTable(
    "Mnesia",
    allows_connects=True,
    to_leave="to remove it, stop Mnesia on it, then run mnesia:del_table_copy(schema, Node) on another member",
    to_connect="it can only get its missing links by leaving and rejoining, so restart it",
    to_configure="no node is pruned; if membership depends only on links, set driver_config.mesh_only: true",
)
