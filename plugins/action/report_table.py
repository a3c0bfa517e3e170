# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shows all topologies of a play as one table, or the story of one node.

It fails the hosts of the topologies whose run failed."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.reading import TopologyReading
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.shown import Showing, terminal_width
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.stats import custom_stats
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.story import stories
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import table
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.words import RUN_FAILED, status_of
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.writing import FILES_SPEC, write_files


class ActionModule(Showing):
    spec = {**FILES_SPEC, "node": {"type": "str"}}

    def show(
        self, readings: Sequence[TopologyReading], options: Mapping[str, Any], variables: Mapping[str, Any]
    ) -> Mapping[str, Any]:
        node, width = options["node"], terminal_width()
        self.print(stories(node, readings, width) if node else table(readings, self._task.check_mode, width))
        written = write_files(readings, options, variables, self._task.check_mode)
        own = next((reading for reading in readings if reading.topology == options["shown_by"]), None)
        if own and own.failure:
            # Ansible takes no statistics from a task that fails, and would print all of its result.
            return {key: value for key, value in written.items() if value}
        return {**written, "ansible_stats": custom_stats(readings)}

    def ending(self, reading: TopologyReading, options: Mapping[str, Any]) -> Mapping[str, Any]:
        if reading.failure:
            status = status_of(reading)
            found = "" if status == RUN_FAILED else f"{status.label}, and "
            return {"failed": True, "shown": True, "msg": f"topology {reading.topology!r}: {found}the run failed"}
        return {}
