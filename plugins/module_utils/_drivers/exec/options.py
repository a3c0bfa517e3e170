# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options and capabilities of the driver ``exec``."""

from ..._model.options import CALLS, DriverOptions, Option, duration_option, positive_int_option

OPTIONS = DriverOptions(
    {
        "down_path": Option(),
        "format": Option(default="lines", choices=("lines", "json")),
        "parallel": positive_int_option(16),
        "path": Option(),
        "reversible": Option("bool", False),
        "timeout": duration_option(10.0),
        "transitive": Option("bool", False),
        "unsettled_path": Option(),
    },
    takes_extra_sources=True,
    supported=CALLS,
)
