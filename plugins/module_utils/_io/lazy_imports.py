# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Loads lazily imported code ahead of its use, so that an upgrade in place cannot mix two releases in one process."""

import sys
from types import LazyImportType

_PLUGINS = __name__.partition(".module_utils.")[0]
_LISTS_OF_ALTERNATIVES = (".registry", ".shipped")
"""These files import every driver, strategy or program. A topology's own are loaded through the registry."""


def resolve_lazy_imports(package: str = "") -> None:
    """Import all code of this collection that the loaded files can reach, except the alternatives of a registry.

    Libraries are left out, because they may be missing.

    :param package: start only from the files in this package of ``plugins``.
    """
    visited: set[str] = set()
    while names := {name for name in sys.modules.copy() if name.startswith(f"{_PLUGINS}.{package}")} - visited:
        visited |= names
        for module in (sys.modules[name] for name in sorted(names)):
            for name, value in vars(module).copy().items():
                if type(value) is LazyImportType and _may_be_needed(module.__name__, repr(value)):
                    getattr(module, name)


def _may_be_needed(importer: str, target: str) -> bool:
    return _PLUGINS in target and (".common." in target or not importer.endswith(_LISTS_OF_ALTERNATIVES))
