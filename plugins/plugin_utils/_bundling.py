# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Has Ansible pack the small module ``bundled`` in the place of a large one, whose sources go with the arguments."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase
from ansible_collections.selfheal.cluster.plugins.module_utils._bundle import ARGUMENT, bundle_of
from ansible_collections.selfheal.cluster.plugins.plugin_utils._garbage import collector_paused

_PLUGINS = Path(__file__).parents[1]
_IMPORTED_AS = "ansible_collections/selfheal/cluster/plugins"


class Bundling(ActionBase):
    """``module``: the full name of the module that is bundled. All else is Ansible's: transfer, become and async."""

    module: str

    def _configure_module(self, module_name: str, module_args: Mapping[str, Any], task_vars: Any) -> tuple[Any, str]:
        if module_name != self.module:  # such as the wrapper of ``async``
            return super()._configure_module(module_name, module_args, task_vars)
        file = _PLUGINS / "modules" / f"{module_name.rpartition('.')[2]}.py"
        with collector_paused():
            arguments = {**module_args, ARGUMENT: bundle_for(file)}
            built, _its_file = super()._configure_module("selfheal.cluster.bundled", arguments, task_vars)
        # The process is named after this file.
        return built, str(file)


def bundle_for(module: Path) -> dict[str, str]:
    """
    :param module: its file.
    :returns: the name by which it is imported (``module``), and all of ours that it may import (``sources``).
    """
    # An editor or an archive of macOS leaves files whose names begin with a dot.
    files = [module, *(_PLUGINS / "module_utils").rglob("[!.]*.py")]
    sources = {_path_of(file): file.read_bytes() for file in files}
    return {"module": _path_of(module).removesuffix(".py").replace("/", "."), "sources": bundle_of(sources)}


def _path_of(file: Path) -> str:
    return _IMPORTED_AS + str(file).removeprefix(str(_PLUGINS))
