# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Loads lazily imported code ahead of its use, so that an upgrade in place cannot mix two releases in one process.

Libraries are left out, because they may be missing.
"""

import sys
from types import LazyImportType

_PLUGINS = __name__.partition(".module_utils.")[0]
_ALTERNATIVES = (".registry", ".shipped")
"""These files import every driver, strategy or program. A topology's own are loaded through the registry."""
_SHARED_BY_STRATEGIES = "._strategies.common."
_CHOICES_AT_START = (".location", ".opener", ".project_copies")
"""These files import the Kubernetes client only while a run opens its state and creates its driver."""


def load_code_for_loops() -> None:
    """Import all code of this collection that the loaded files can reach, except other drivers and strategies."""
    _resolve_lazy_imports(_PLUGINS, _ALTERNATIVES)


def load_code_for_changes() -> None:
    """Import all code that a run can still need once it has its state, its driver and its strategies."""
    _resolve_lazy_imports(f"{_PLUGINS}.module_utils", _ALTERNATIVES + _CHOICES_AT_START)


def _resolve_lazy_imports(package: str, skipped_files: tuple[str, ...]) -> None:
    visited: set[str] = set()
    while files := {name for name in sys.modules.copy() if name.startswith(package)} - visited:
        visited |= files
        for file in sorted(files):
            wanted = _SHARED_BY_STRATEGIES if file.endswith(skipped_files) else _PLUGINS
            module = sys.modules[file]
            for name, value in vars(module).copy().items():
                if type(value) is LazyImportType and wanted in repr(value):
                    getattr(module, name)
