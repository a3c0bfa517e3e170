# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects that a file with a cookie, a key or a certificate has changed since a loop's driver read it."""

import os
import stat
from collections.abc import Iterator, Mapping
from typing import Any

from .._drivers.base import Driver
from .._drivers.registry import create_driver, get_declared_options
from .._model.options import Topology


class SecretFiles:
    """The files that a topology's ``driver_config`` names. Create this object before the driver, which reads them."""

    def __init__(self, topology: Topology) -> None:
        self._topology = topology
        self._paths = list(_find_paths(get_declared_options(topology.driver).spec, topology.driver_config))
        self._versions = list(map(_file_version, self._paths))

    def create_driver_if_changed(self) -> Driver | None:
        """Return a new driver if a file has changed.

        :raises OptionError: a changed file cannot be used. The next call tries again.
        """
        versions = list(map(_file_version, self._paths))
        if versions == self._versions:
            return None
        driver = create_driver(self._topology)
        self._versions = versions
        return driver


def _find_paths(spec: Mapping[str, Any], values: Mapping[str, Any]) -> Iterator[str]:
    for name, option in spec.items():
        value = values.get(name)
        if value and option.get("type") == "path":
            yield os.path.expanduser(value)
        elif value and option.get("options"):
            yield from _find_paths(option["options"], value)


def _file_version(path: str) -> tuple[int, ...] | None:
    """Return a value that changes with a regular file's content. A kubelet replaces a file by changing a symlink."""
    try:
        found = os.stat(path)
    except OSError, ValueError:
        return None
    return (found.st_ino, found.st_size, found.st_mtime_ns) if stat.S_ISREG(found.st_mode) else None
