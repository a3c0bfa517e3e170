# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds where a topology is defined and where its nodes run, in the words of the user's project."""

import os
from collections.abc import Mapping
from typing import Any, NamedTuple

from ...module_utils._io.run_context import read_run_context
from ...module_utils._model.names import abbreviate_names
from .._inventory.printed_command import shorten_inventory
from .._inventory.raw_text import is_cluster_file
from .topology_result import TopologyResult


class Place(NamedTuple):
    """A topology's inventories, and the inventory host of each node that has one."""

    inventories: str = ""
    hosts: Mapping[str, str] = frozendict()


class Project:
    """The inventories of a run."""

    def __init__(self, variables: Mapping[str, Any]) -> None:
        self._variables, self._is_scheduled = variables, read_run_context(variables).is_scheduled

    def locate(self, result: TopologyResult) -> Place:
        own = os.path.realpath(self._variables["hostvars"].raw_get(result.topology).get("topology_file", ""))
        sources = map(str, self._variables.get("ansible_inventory_sources", ()))
        used = (one for one in sources if os.path.realpath(one) == own or not is_cluster_file(one))
        return Place(
            abbreviate_names(shorten_inventory(one, self._is_scheduled) for one in used),
            {one["name"]: one["host"] for one in result.data["nodes"] if one["host"]},
        )
