# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options and capabilities of the driver ``external``."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ..._io.programs import ARGV
from ..._model.display import Column
from ..._model.errors import OptionError
from ..._model.options import DriverOptions, Option, duration_option, port_option, positive_int_option
from .shipped import LIBRARIES


def _check_secrets(option: str, secrets: Mapping[str, Any]) -> None:
    for name, value in secrets.items():
        if not isinstance(value, str):
            raise OptionError(f"{option}.{name}", "is not a string: quote it")


def _check_one_program(config: Mapping[str, Any]) -> None:
    if config["argv"] and config["program"]:
        raise OptionError("driver_config.argv", "cannot be combined with driver_config.program. Remove one of them")
    if not config["argv"] and not config["program"]:
        shipped = ", ".join(LIBRARIES)
        raise OptionError("driver_config.argv", f"is required by 'external', unless program is set ({shipped})")


OPTIONS = DriverOptions(
    {
        "argv": replace(ARGV, required=False),
        "change_timeout": duration_option(60.0),
        "directory": Option("path"),
        "lost": Option("list", elements="str", may_be_empty=True),
        "max_lag": duration_option(3.0),
        "options": Option("dict"),
        "parallel": positive_int_option(16),
        "port": port_option(),
        "program": Option(choices=tuple(LIBRARIES)),
        "secrets": Option("dict", no_log=True, check=_check_secrets),
        "timeout": duration_option(10.0),
    },
    policy=("accept_loss", "allow_new_cluster", "drain", "min_tolerance"),
    keeps_table=True,
    check_combination=_check_one_program,
    columns=(
        Column("Votes", lambda member: member["weight"]),
        Column("Caught up", lambda member: {True: "yes", False: "no", None: None}[member["caught_up"]]),
        Column("Restart", lambda member: member["pending_restart"] and "pending"),
    ),
)
