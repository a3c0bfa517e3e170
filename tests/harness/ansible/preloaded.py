# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible and the collection, loaded once in the server of ``forked``, and configured again in each fork.

Ansible reads some settings while it is imported. The server records those, and a fork may use the loaded code only if
its own configuration has the same values for them.
"""

import functools
import importlib
import os
import pickle
import tempfile
from types import ModuleType
from typing import Any
from unittest.mock import patch

from ansible import constants
from ansible.config import manager

_MODULES = (
    "ansible.cli.adhoc",
    "ansible.cli.inventory",
    "ansible.cli.playbook",
    "ansible.plugins.filter.core",
    "ansible.plugins.test.core",
    "ansible.utils._junit_xml",
    "multiprocessing.managers",
    "multiprocessing.popen_fork",
    "multiprocessing.sharedctypes",
    "multiprocessing.synchronize",
    *(
        f"ansible_collections.selfheal.cluster.plugins.{name}"
        for name in ("action.membership", "action.playbook_step", "filter.membership_plan", "filter.role_value")
    ),
)
_PLUGINS = {
    "callback": ("default", "minimal"),
    "inventory": ("host_list", "script", "auto", "yaml", "ini", "toml", "selfheal.cluster.nodes"),
    "strategy": ("linear",),
}


class PreloadedAnsible:
    def __init__(self) -> None:
        self._read: set[str] = set()
        read, config = self._read, constants.config

        class Recording(ModuleType):
            def __getattribute__(self, name: str) -> Any:
                read.add(name)
                return super().__getattribute__(name)

        def record(name: str, *arguments: Any, **options: Any) -> Any:
            read.add(name)
            return type(config).get_config_value_and_origin(config, name, *arguments, **options)

        constants.__class__ = Recording
        with patch.object(config, "get_config_value_and_origin", record):
            _load()
        constants.__class__ = ModuleType
        read.intersection_update(config.get_configuration_definitions())
        self._settings = self._read_settings()
        # These two take a third of the time that the configuration needs.
        definitions = pickle.dumps(config._read_config_yaml_file(f"{os.path.dirname(manager.__file__)}/base.yml"))
        manager.ConfigManager._read_config_yaml_file = lambda _self, _file: pickle.loads(definitions)
        environment = manager.NativeEnvironment()
        environment.from_string = functools.cache(environment.from_string)
        manager.NativeEnvironment = lambda: environment
        self.configure()  # compiles the templates of the defaults

    def configure(self) -> bool:
        """Read the configuration of this process, and return True if the loaded code fits it."""
        config, tempfile.tempdir = constants.config, None
        plugins = config._plugins
        vars(config).clear()
        try:
            config.__init__()
            config._plugins = plugins
            for name in config.get_configuration_definitions():
                setattr(constants, name, config.get_config_value(name, variables=vars(constants)))
        except Exception:  # a new process reports the mistake
            return False
        return self._read_settings() == self._settings

    def _read_settings(self) -> dict[str, Any]:
        """Return the recorded settings. Directories of plugins are in each test's home, but rarely exist."""
        definitions = constants.config.get_configuration_definitions()
        values = {name: getattr(constants, name) for name in self._read}
        paths = (name for name in values if definitions[name].get("type") == "pathspec" and values[name])
        return values | {name: list(filter(os.path.exists, values[name])) for name in paths}


def _load() -> None:
    cli, loader = map(importlib.import_module, ("ansible.cli", "ansible.plugins.loader"))
    loader.init_plugin_loader()
    cli.init_plugin_loader = lambda _paths: None  # only ansible-galaxy adds paths
    for name in _MODULES:
        importlib.import_module(name)
    for kind in ("become", "connection", "shell"):
        list(getattr(loader, f"{kind}_loader").all(class_only=True))
    for kind, names in _PLUGINS.items():
        for name in names:
            assert getattr(loader, f"{kind}_loader").get(name, class_only=True), name
