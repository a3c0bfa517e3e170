# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options and capabilities of the driver ``erlang``."""

from collections.abc import Sequence

from ..._model.errors import OptionError
from ..._model.options import CALLS, FENCE, DriverOptions, Option
from ..beam.options import BEAM_OPTIONS, check_node_ports, check_transport_fits_strategy


def _check_basenames(option: str, basenames: Sequence[str]) -> None:
    if any("@" in one or not one for one in basenames):
        raise OptionError(option, "must list basenames, such as admin for the node admin@10.0.0.1")


OPTIONS = DriverOptions(
    {
        **BEAM_OPTIONS,
        "mesh_only": Option("bool", False),
        "other_applications": Option("list", elements="str", may_be_empty=True, check=_check_basenames),
    },
    erlang_names=True,
    takes_extra_sources=True,
    joins_published=True,
    supported=(*CALLS, FENCE),
    policy=("accept_loss", "handover_for"),
    # libcluster 3.5's own values, so that a configuration can be carried over as it is.
    builtin_calls={
        "connect": ["net_kernel", "connect_node", []],
        "disconnect": ["erlang", "disconnect_node", []],
        "list_nodes": ["erlang", "nodes", ["connected"]],
    },
    check_source=check_transport_fits_strategy,
    check_nodes=check_node_ports,
)
