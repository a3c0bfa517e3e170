# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options and capabilities of the driver ``etcd``."""

import re
from collections.abc import Sequence

from ..._model.display import Column, format_bytes
from ..._model.errors import OptionError
from ..._model.options import DriverOptions, Option, duration_option, port_option, positive_int_option
from ..common.tls_config import TLS
from .operations import EtcdOperation
from .ports import check_nodes, check_peer_addresses

_MEMBER_ID = re.compile(r"[0-9A-Fa-f]{1,16}")


def _check_member_ids(option: str, value: Sequence[str]) -> None:
    """Check that the option ``lost`` contains only member ids.

    Names are rejected, because a new, healthy member may have the same name as the lost member that it replaced.
    """
    for one in value:
        if not _MEMBER_ID.fullmatch(one.strip()):
            raise OptionError(option, f"{one!r} is not a member id: use the first column of etcdctl member list")


OPTIONS = DriverOptions(
    {
        "backup": Option("path"),
        "backup_keep": positive_int_option(3),
        "backup_timeout": duration_option(600.0),
        "client_port": port_option(),
        "lost": Option("list", elements="str", may_be_empty=True, check=_check_member_ids),
        "password": Option(no_log=True),
        "peer_addresses": Option("dict", check=check_peer_addresses),
        "peer_port": port_option(),
        "timeout": duration_option(5.0),
        "tls": TLS,
        "update_peer_urls": Option("bool", default=False),
        "username": Option(),
    },
    policy=("accept_loss", "allow_new_cluster", "drain", "min_tolerance"),
    keeps_table=True,
    check_nodes=check_nodes,
    operations=tuple(EtcdOperation),
    columns=(
        Column("DB size", lambda member: format_bytes(member["db_size"])),
        Column("Term", lambda member: member["raft_term"], is_optional=True),
    ),
)
