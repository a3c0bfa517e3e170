# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run did, for Ansible's custom statistics. AWX keeps them, and hands them to notifications and workflows."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.inert import inert
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.reading import TopologyReading, by_name


def custom_stats(readings: Sequence[TopologyReading]) -> dict[str, Any]:
    """The ``ansible_stats`` of a task's result.

    AWX makes variables of them for the next job of a workflow, in which Ansible resolves templates. So no name is one.
    """
    return {
        "data": {"selfheal_cluster": {inert(reading.topology): _told(reading) for reading in by_name(readings)}},
        "per_host": False,
        "aggregate": True,
    }


def _told(reading: TopologyReading) -> dict[str, Any]:
    return {
        "verdict": reading.verdict or "run_failed",
        "connected": sorted({inert(row.node) for row in reading.connected or ()}),
        "pruned": sorted({inert(row.node) for row in reading.pruned or ()}),
        "refused": {inert(row.node): row.reason for row in reading.refused},
    }
