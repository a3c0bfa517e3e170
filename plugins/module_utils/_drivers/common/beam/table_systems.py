# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The systems on Erlang that keep a member table, so that links do not decide who is a member.

A node that leaves by link is a partition for the others in the table (measured on RabbitMQ 3.10:
``global:disconnect()`` on a member, and its app has to be restarted). A link to a node that is in no table, or that was
partitioned, makes no cluster. A new link does no harm to Mnesia.
"""

from __future__ import annotations

from ...._model.member_table import TableSystem

_RESTART = "rabbitmqctl stop_app and start_app on the side that may lose what it took in meanwhile"

RABBITMQ = TableSystem(
    "RabbitMQ",
    allows_connects=False,
    to_leave="driver rabbitmq removes it by RabbitMQ's own rules",
    to_connect=f"if it is new, driver rabbitmq has it join; if it was a member and was parted: {_RESTART}",
    to_configure="set driver: rabbitmq; this topology is only read",
    to_heal=_RESTART,
)
MNESIA = TableSystem(
    "Mnesia",
    allows_connects=True,
    to_leave="it leaves by stopping Mnesia on it and then mnesia:del_table_copy(schema, Node) on another member",
    to_connect="it lacks links and would have to leave and rejoin for them, so restart it",
    to_configure="no node is pruned; if links alone count here, set driver_config.mesh_only: true",
)
