# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Loads all code that a topology's loop can need."""

from .._drivers.registry import import_driver
from .._io.lazy_imports import load_code_for_loops
from .._model.options import Topology
from .._strategies.registry import import_strategy


def preload_code(topology: Topology) -> None:
    """Import the topology's driver and strategies, and all that they and the other loaded files import lazily.

    After that, this process reads no more code for the topology, so the collection can be upgraded under it.
    """
    import_driver(topology.driver)
    for source in topology.source.parts:
        import_strategy(source.strategy)
    load_code_for_loops()
