# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Python sources as one text, and imports from it: the way of our code to the host where a module runs.

Ansible parses each file that it packs, to find its imports, and Python compiles each file of a zip archive twice. For
the files of this collection, that takes as long as a whole play of ``ping`` (ansible-core 2.21, Python 3.13).
"""

from __future__ import annotations

import base64
import zlib
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any, Mapping, Optional

ARGUMENT = "_selfheal_bundle"
"""The argument that carries a bundle, beside those of the task."""
_PACKAGE = "/__init__.py"
_BETWEEN = b"\0"
"""No path and no source of Python has it."""


def bundle_of(sources: Mapping[str, bytes]) -> str:
    """
    :param sources: the content of each file, by its path from ``ansible_collections`` on.
    :returns: ASCII text for a :class:`BundleImporter`.
    """
    parts = (part for path, source in sources.items() for part in (path.encode(), source))
    return base64.b64encode(zlib.compress(_BETWEEN.join(parts), zlib.Z_BEST_SPEED)).decode()


class BundleImporter:
    """Finds and loads what a bundle has, once it is in ``sys.meta_path`` (PEP 451). It writes no file.

    :param bundle: from the control node, which is trusted as with any module.
    """

    def __init__(self, bundle: str) -> None:
        parts = zlib.decompress(base64.b64decode(bundle)).split(_BETWEEN)
        self._sources = {path.decode(): source for path, source in zip(parts[::2], parts[1::2])}

    def find_spec(self, name: str, _path: object = None, _target: object = None) -> Optional[ModuleSpec]:
        file = self._file_of(name)
        loader: Any = self  # to derive from importlib.abc.Loader would load importlib.resources
        return ModuleSpec(name, loader, is_package=file.endswith(_PACKAGE)) if file in self._sources else None

    def create_module(self, _spec: ModuleSpec) -> None:
        """Leave it to Python."""

    def exec_module(self, module: ModuleType) -> None:
        file = self._file_of(module.__name__)
        exec(compile(self._sources[file], file, "exec", dont_inherit=True), vars(module))  # noqa: S102 (an import)

    def get_source(self, name: str) -> str:
        """For the lines in a traceback."""
        return self._sources[self._file_of(name)].decode()

    def _file_of(self, name: str) -> str:
        path = name.replace(".", "/")
        return path + _PACKAGE if path + _PACKAGE in self._sources else f"{path}.py"
