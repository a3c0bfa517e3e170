# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options and capabilities of the driver ``rabbitmq``."""

from ..._model.options import DriverOptions, Option
from ..beam.options import BEAM_OPTIONS, check_node_ports, check_transport_fits_strategy

CHANGE_TIMEOUT = 300.0
"""Seconds to wait for a script that changes the cluster. A node without data joins in 3 to 9 seconds."""
OPTIONS = DriverOptions(
    {**BEAM_OPTIONS, "grow": Option("bool", default=False)},
    erlang_names=True,
    step_timeout=CHANGE_TIMEOUT,
    policy=("accept_loss", "allow_new_cluster", "drain", "min_tolerance", "silent_is_dead"),
    keeps_table=True,
    check_source=check_transport_fits_strategy,
    check_nodes=check_node_ports,
)
