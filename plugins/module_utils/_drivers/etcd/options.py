# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of driver ``etcd``."""

from __future__ import annotations

import re
from typing import Sequence

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.tls_options import TLS
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import (
    DriverOptions,
    Option,
    count,
    port,
    seconds,
)

_ID = re.compile(r"[0-9A-Fa-f]{1,16}")


def _check_ids(option: str, value: Sequence[str]) -> None:
    """A name would hold for the next member of that name too."""
    for one in value:
        if not _ID.fullmatch(one.strip()):
            raise OptionError(option, f"{one!r} is not the id of a member, as etcdctl member list has it")


OPTIONS = DriverOptions(
    {
        "backup": Option("path"),
        "backup_keep": count(3),
        "backup_timeout": seconds(600.0),
        "client_port": port(2379),
        "lost": Option("list", elements="str", may_be_empty=True, check=_check_ids),
        "password": Option(no_log=True),
        "peer_port": port(2380),
        "timeout": seconds(5.0),
        "tls": TLS,
        "username": Option(),
    },
    policy=("drain", "min_tolerance"),
    keeps_table=True,
)
