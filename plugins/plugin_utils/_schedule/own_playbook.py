# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that the user's own ``schedule_playbook`` would find its hosts. The trial runs another playbook."""

import os
from collections.abc import Mapping
from functools import cache
from typing import Any

from ansible.inventory.manager import InventoryManager

from .._inventory.other_inventories import read_without_cluster_files
from .._inventory.playbooks import describe_play_without_hosts, read_plays
from .._inventory.raw_text import parse_inventory_text
from .._inventory.source_options import PluginError
from .project import Project


def check_own_playbook(playbook: str, project: Project, inventories: list[str], loader: Any) -> None:
    """Raise PluginError if a play needs hosts that the cluster files would not add in a scheduled run."""
    copied = (path for name, path in project.files.items() if f"/{os.path.normpath(playbook)}".endswith(f"/{name}"))
    plays = [one._replace(is_for_topology=True) for one in read_plays(next(copied, playbook))]

    @cache
    def read_inventories() -> InventoryManager:
        return read_without_cluster_files(loader, inventories)

    def is_users(name: str) -> bool:
        group = read_inventories().groups.get(name)
        return name in read_inventories().hosts or bool(group and group.get_hosts())

    for file in project.cluster_files if plays else ():
        options = parse_inventory_text(str(loader.get_text_file_contents(project.files[file])).rstrip())
        if isinstance(options, Mapping):
            lacks = (not options.get(option) for option in ("topology_hosts", "discover"))
            if problem := describe_play_without_hosts(plays, project.topologies, is_users, *lacks):
                raise PluginError(f"schedule_playbook: {problem}")
