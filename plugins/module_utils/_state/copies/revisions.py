# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the git revision of a run's node list."""

import os
import threading

from ..._io.git import read_revision
from ..._io.sharing import get_shared_instance
from ..._model.options import Topology
from ..._model.revision import Revision
from ..._strategies.common.programs import resolve_config_path

REVISION_VARIABLE = "SELFHEAL_CLUSTER_REVISION"
"""The role ``schedule`` sets this to the revision that it has installed, because its copy has no repository."""


def find_installed_revision() -> Revision | None:
    return Revision.from_text(os.environ.get(REVISION_VARIABLE, ""))


def find_revision_of_checkout(cluster_file: str, topology: Topology) -> Revision | None:
    inventories = (
        resolve_config_path(one.config, path)
        for one in topology.source.parts
        if one.strategy == "inventory"
        for path in one.config["sources"]
    )
    return (get_shared_instance(_Revisions) or _Revisions()).read((cluster_file, *inventories))


class _Revisions:
    """Queries git once for all topologies that have the same files."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._by_paths: dict[tuple[str, ...], Revision | None] = {}

    def read(self, paths: tuple[str, ...]) -> Revision | None:
        with self._lock:
            if paths not in self._by_paths:
                self._by_paths[paths] = read_revision(paths)
            return self._by_paths[paths]

    def close(self) -> None:
        self._by_paths.clear()
