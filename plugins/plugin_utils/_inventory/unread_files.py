# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the cluster files that Ansible skips with a warning, without ever calling the inventory plugin."""

import os
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError

from .cluster_file import TOPOLOGIES
from .raw_text import PLUGIN, parse_inventory_text

_KEYS_OF_GROUP = frozenset(("hosts", "vars", "children"))


def find_unread_files(loader: Any, paths: Iterable[str]) -> Iterator[tuple[str, str]]:
    """Yield each such file with its problem. An ordinary inventory may have the name of a cluster file."""
    for path in paths:
        document = None
        with suppress(OSError, ValueError):
            document = parse_inventory_text(Path(path).read_text("utf-8").rstrip())
        try:
            # Ansible's loader is slower, but it decrypts the file, and has the error's message.
            document = document if isinstance(document, Mapping) else loader.load_from_file(path, cache="none")
        except AnsibleError as error:
            yield path, f"the cluster file {path} cannot be read: {str(error).partition('\n')[0]}"
            continue
        topologies = document.get(TOPOLOGIES) if isinstance(document, Mapping) else None
        if isinstance(topologies, Mapping) and topologies.keys() - _KEYS_OF_GROUP and document.get("plugin") != PLUGIN:
            yield path, f"the cluster file {path} is not read, because it lacks the line 'plugin: {PLUGIN}'"


def name_stand_in(path: str) -> str:
    """Return the name of the host by which the playbooks fail for a file whose topologies are unknown."""
    return f"{TOPOLOGIES}.{re.sub(r'[^\w.-]', '_', os.path.basename(path), flags=re.ASCII)}"
