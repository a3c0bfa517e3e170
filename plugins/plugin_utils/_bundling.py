# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Has Ansible pack the small module ``bundled`` in the place of a large one, whose sources go with the arguments."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase
from ansible_collections.selfheal.cluster.plugins.module_utils._bundle import ARGUMENT, bundle_of
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import DEFAULT_DRIVER
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers import registry as drivers
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry as strategies
from ansible_collections.selfheal.cluster.plugins.plugin_utils._garbage import collector_paused

_PLUGINS = Path(__file__).parents[1]
_IMPORTED_AS = "ansible_collections/selfheal/cluster/plugins"
_OF_THE_SPEC = ("__init__.py", "options.py")
"""What a module loads of each driver and strategy, chosen or not."""


class Bundling(ActionBase):
    """``module``: the full name of the module that is bundled. All else is Ansible's: transfer, become and async."""

    module: str

    def _configure_module(self, module_name: str, module_args: Mapping[str, Any], task_vars: Any) -> tuple[Any, str]:
        if module_name != self.module:  # such as the wrapper of ``async``
            return super()._configure_module(module_name, module_args, task_vars)
        file = _PLUGINS / "modules" / f"{module_name.rpartition('.')[2]}.py"
        with collector_paused():
            arguments = {**module_args, ARGUMENT: bundle_for(file, module_args)}
            built, _its_file = super()._configure_module("selfheal.cluster.bundled", arguments, task_vars)
        # The process is named after this file.
        return built, str(file)


def bundle_for(module: Path, arguments: Mapping[str, Any]) -> dict[str, str]:
    """
    :param module: its file.
    :param arguments: those of the task, not checked yet.
    :returns: the name by which it is imported (``module``), and all of ours that it may import (``sources``).
    """
    unused = (*_other_drivers(arguments.get("driver")), *_other_sources(arguments.get("strategy")))
    left_out = tuple(f"{_IMPORTED_AS}/module_utils/{folder}/" for folder in unused)
    # An editor or an archive of macOS leaves files whose names begin with a dot.
    files = {_path_of(file): file for file in (module, *(_PLUGINS / "module_utils").rglob("[!.]*.py"))}
    sources = {
        path: file.read_bytes()
        for path, file in files.items()
        if file.name in _OF_THE_SPEC or not path.startswith(left_out)
    }
    return {"module": _path_of(module).removesuffix(".py").replace("/", "."), "sources": bundle_of(sources)}


def _other_drivers(given: Any) -> Iterator[str]:
    """The folders of the drivers that this one cannot mean; none for a name that is not known."""
    driver = given or DEFAULT_DRIVER
    if driver in drivers.NAMES:
        own = drivers.options_of(driver)
        meant = (driver, *(own.options[own.other_driver].choices if own.other_driver else ()))
        yield from (f"_drivers/{name}" for name in drivers.NAMES if name not in meant)


def _other_sources(strategy: Any) -> Iterator[str]:
    """The folders for Kubernetes, where it is not asked. The other strategies are small, and build on one another."""
    if strategy in strategies.NAMES and not strategies.options_of(strategy).asks_kubernetes:
        yield from ("_kubernetes", "_strategies/kubernetes")


def _path_of(file: Path) -> str:
    return _IMPORTED_AS + str(file).removeprefix(str(_PLUGINS))
