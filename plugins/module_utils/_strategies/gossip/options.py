# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the strategy ``gossip``."""

from ..._model.errors import OptionError
from ..._model.options import Option, StrategyOptions, duration_option, port_option


def _check_ttl(option: str, value: int) -> None:
    if not 0 <= value <= 255:
        raise OptionError(option, f"{value!r} is not between 0 and 255")


GOSSIP = StrategyOptions(
    {
        "broadcast_only": Option("bool", False),
        "if_addr": Option(default="0.0.0.0"),  # noqa: S104 - libcluster's own default
        "listen": duration_option(6.0),
        "multicast_addr": Option(default="233.252.1.32"),
        "multicast_if": Option(),
        # Only senders use this libcluster option, so only its default is accepted.
        "multicast_ttl": Option("int", 1, check=_check_ttl),
        "port": port_option(45892),
        "secret": Option(no_log=True),
    },
    source=("multicast_addr", "port"),
    authoritative=False,
)
