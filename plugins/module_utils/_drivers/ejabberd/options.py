# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options and capabilities of the driver ``ejabberd``."""

from ..._model.options import DriverOptions
from ..beam.options import BEAM_OPTIONS, check_node_ports, check_transport_fits_strategy

JOIN_TIMEOUT = 120.0
"""Seconds for a joining node to copy the whole database. An empty database takes about one second."""
OPTIONS = DriverOptions(
    BEAM_OPTIONS,
    erlang_names=True,
    step_timeout=2 * JOIN_TIMEOUT,
    policy=("accept_loss",),
    check_source=check_transport_fits_strategy,
    check_nodes=check_node_ports,
)
