# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Advice for nodes that run RabbitMQ, Mnesia or CouchDB, which store a member list apart from Erlang's connections.

Connecting or disconnecting a node does not change that list. The other members treat a disconnect as a network
partition, and on RabbitMQ 3.10 ``global:disconnect()`` forces the application to restart. A connect neither adds a node
nor heals a partition, although it is harmless for Mnesia.
"""

from ..._model.member_table import EmbeddedDatabase

_RESTART = (
    "either side may have the only copy of some messages and definitions. Choose the side to keep. The others lose "
    "their changes since the partition, so first export their definitions and move their messages away. Then run "
    "rabbitmqctl stop_app on all their nodes, and after that start_app on each. If a node of the kept side then still "
    "reports the partition, restart it too, one node at a time"
)
# mnesia:backup/1 would leave out the records of ram_copies tables.
_COPY = "save a copy with mnesia:dump_to_textfile(File)"

RABBITMQ = EmbeddedDatabase(
    "RabbitMQ",
    allows_connects=False,
    to_leave="use driver rabbitmq to remove the node safely",
    to_connect=f"if the node is new, use driver rabbitmq to join it; if it is a partitioned member, {_RESTART}",
    to_configure="set driver: rabbitmq; until then, this cluster is only monitored and never changed",
    to_heal=_RESTART,
    to_stop="To have them checked, set driver: rabbitmq",
)
MNESIA = EmbeddedDatabase(
    "Mnesia",
    allows_connects=True,
    to_leave=(
        f"removing the node deletes the tables that only it holds, so first {_COPY} on it. Then stop Mnesia on it, and "
        "run mnesia:del_table_copy(schema, Node) on another member. If links alone define this cluster's membership, "
        "set driver_config.mesh_only: true"
    ),
    to_connect=(
        "the node's missing connections can only be restored by leaving and rejoining. A restart can lose the records "
        f"that only this node has, so first {_COPY} on it. Then restart the node"
    ),
    to_configure="",
    to_heal=(
        "each side misses the other's writes, and links do not repair that. Choose the side to keep. The others lose "
        f"what they wrote since the partition, so first {_COPY} on each of their nodes. Then run mnesia:stop() on all "
        "those nodes, and after that mnesia:start() on each"
    ),
    to_add=(
        f"A node must give up its own tables to join, so first {_COPY} on it. Then run mnesia:stop(), "
        "mnesia:delete_schema([node()]), mnesia:start() and mnesia:change_config(extra_db_nodes, [Member]) on it. "
        "To keep it joined after a restart, run mnesia:change_table_copy_type(schema, node(), disc_copies) too. "
        "It holds no data until you run mnesia:add_table_copy(Table, node(), Type) on it for each table"
    ),
    to_copy="To keep the records, run mnesia:add_table_copy(Table, node(), ram_copies) on another member",
    to_forget="[mnesia:del_table_copy(schema, Node) || Node <- [{nodes}]]",
)
COUCHDB = EmbeddedDatabase(
    "CouchDB",
    allows_connects=True,
    to_leave=(
        "to remove a node, first move its shards to other members, because it may have their only copy. Then send "
        "DELETE /_node/_local/_nodes/NODE?rev=REVISION to a member"
    ),
    to_connect="",
    to_configure="",
    to_add=(
        "A join makes one of two databases with the same name unreadable, so first check with GET /_all_dbs that one "
        "side has none. Then send PUT /_node/_local/_nodes/NODE with the body {} to the other side, for each empty node"
    ),
    to_stop=(
        "A node without a lasting volume returns empty, and the next stop can then delete the last copy of a shard. "
        "Check that each node keeps its data directory"
    ),
)
