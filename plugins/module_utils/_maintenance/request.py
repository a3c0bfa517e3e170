# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The input of one call of the module ``maintenance``."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple


class ClusterBefore(NamedTuple):
    """The failures that a cluster tolerated before a rolling restart, and its voters then."""

    tolerance: int
    voters: Sequence[str] = ()


class MaintenanceRequest(NamedTuple):
    """The options of the module ``maintenance``, with durations in seconds.

    ``tasks_changed``: whether a task has reported a change since this Ansible run began the maintenance.
    ``run_ids``: each member's process at that time, for a maintenance whose record has expired or cannot be stored.
    ``reboot_task``: a task of ``rolling`` that may reboot a machine, in words. ``later``: the later steps' members.
    ``members_before``: the members before ``rolling`` began, for a maintenance that has no record.
    """

    node: str
    is_present: bool
    wait_timeout: float = 600.0
    expires_after: float = 3600.0
    force: bool = False
    holder: str = ""
    check_mode: bool = False
    is_machine: bool = False
    machines: Mapping[str, Sequence[str]] = frozendict()
    batch: Sequence[str] | None = None
    take_over: bool = False
    leader_first: bool = False
    will_return: Sequence[str] = ()
    before: ClusterBefore | None = None
    rolling: str = ""
    expect_restart: bool = True
    tasks_changed: bool = False
    run_ids: Mapping[str, str | None] = frozendict()
    reboot_task: str = ""
    later: Sequence[str] = ()
    members_before: Sequence[str] = ()
