# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects whether a member of a mesh keeps a member table, RabbitMQ's or Mnesia's.

The view query reports whether a member may have a table, and a second call then reads it. Neither loads a module on the
member, and only the call to RabbitMQ's monitor waits, up to a timeout. A stopped Mnesia does not respond, but the
members that run Mnesia have its node in their schema.
"""

from __future__ import annotations

from typing import Any, Optional

from ..._erldist.calls import RemoteCall
from ..._erldist.terms import parse_node_names
from ..._model.member_table import TableReport
from ..common.beam.forms import (
    EMPTY,
    atom_form,
    call_form,
    eval_call,
    if_form,
    integer_form,
    list_comprehension,
    list_form,
    operator_form,
    try_catch,
    tuple_form,
    variable_form,
)
from ..common.beam.table_systems import MNESIA, RABBITMQ

_UNDEFINED = atom_form("undefined")
_SHARED_MNESIA = "mnesia"
_UNKNOWN = "unknown"
_NO_TABLE = "false"

# A loaded application is enough: it stays loaded when it is stopped.
_RABBITMQ = call_form("application", "get_key", atom_form("rabbit"), atom_form("vsn"))
# The table that mnesia:system_info(db_nodes) reads. It exists as long as Mnesia runs.
_MNESIA_SETTINGS = atom_form("mnesia_gvar")
MAY_HAVE_TABLE = operator_form(
    "or",
    *(
        call_form("erlang", "function_exported", atom_form(module), atom_form("module_info"), integer_form(0))
        for module in ("rabbit", "mnesia")
    ),
)
"""A cheap test for RabbitMQ or Mnesia on a member. Once an application has started, its module stays loaded."""

_RABBIT_NODE_MONITOR = atom_form("rabbit_node_monitor")
_QUERY_MONITOR = call_form(
    "gen_server", "call", _RABBIT_NODE_MONITOR, atom_form("partitions"), variable_form("Milliseconds")
)
# RabbitMQ 4.3 and later use only Khepri, and have no function that reports partitions.
_HAS_PARTITIONS = call_form(
    "erlang", "function_exported", _RABBIT_NODE_MONITOR, atom_form("partitions"), integer_form(0)
)
_QUERY_MONITOR_IF_RUNNING = if_form(
    operator_form("=:=", call_form("erlang", "whereis", _RABBIT_NODE_MONITOR), _UNDEFINED),
    EMPTY,
    try_catch(_QUERY_MONITOR, atom_form(_UNKNOWN)),
)
_PARTITIONS = if_form(_HAS_PARTITIONS, _QUERY_MONITOR_IF_RUNNING, EMPTY)
_SCHEMA_COPIES = (
    call_form("ets", "lookup", _MNESIA_SETTINGS, tuple_form(atom_form("schema"), atom_form(of)))
    for of in ("disc_copies", "ram_copies")
)
_NODES = list_comprehension(
    tuple_form(variable_form("_"), variable_form("Nodes")), operator_form("++", *_SCHEMA_COPIES), variable_form("Nodes")
)
_OTHER_NODES = operator_form("--", call_form("lists", "append", _NODES), list_form(call_form("erlang", "node")))
_MNESIA = if_form(operator_form("=:=", _OTHER_NODES, EMPTY), atom_form(_NO_TABLE), atom_form(_SHARED_MNESIA))
_TABLE = if_form(operator_form("=/=", _RABBITMQ, _UNDEFINED), _PARTITIONS, try_catch(_MNESIA, atom_form(_NO_TABLE)))


def build_table_probe_call(timeout: float) -> RemoteCall:
    """Build the call that reads the table of a member.

    :param timeout: seconds for RabbitMQ to report whether it is partitioned.
    """
    return eval_call(_TABLE, {"Milliseconds": int(timeout * 1000)})


def parse_table_report(answer: Any) -> Optional[TableReport]:
    """Parse the answer to :func:`build_table_probe_call`.

    :raises UnreachableError: the answer is malformed.
    """
    if answer == _NO_TABLE:
        return None
    if answer == _SHARED_MNESIA:
        return TableReport(MNESIA)
    return TableReport(
        RABBITMQ, None if answer == _UNKNOWN else parse_node_names(answer, "rabbit_node_monitor:partitions()")
    )
