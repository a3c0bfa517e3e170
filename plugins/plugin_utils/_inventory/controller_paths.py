# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds controller-side defaults, such as paths and Vault IDs, to the strategies and drivers that run programs."""

import os
from collections.abc import Collection, Mapping
from contextlib import suppress
from typing import Any

from ansible.module_utils.common.validation import check_type_dict

from ...module_utils._config.argument_spec import DEFAULT_DRIVER
from ...module_utils._config.sources import map_sources
from ...module_utils._drivers import registry as drivers
from ...module_utils._strategies import registry as strategies
from .vault import vault_ids_of_run


def with_controller_paths(params: Mapping[str, Any], directory: str) -> dict[str, Any]:
    """Return the options of a topology with defaults for ``directory``, ``ansible_directory`` and ``vault_ids``.

    The defaults are needed because a module runs in the playbook's directory. From there, ``ansible-inventory`` would
    not find the current ``ansible.cfg`` or any files given by relative paths.

    A file that the driver reads is found in ``directory`` too.

    :param params: the options with their templates resolved. Invalid values are left for validation.
    :param directory: where the topology's relative paths start, such as the directory of its cluster file.
    """

    def complete(options: Mapping[str, Any], kind: str, key: str, registry: Any) -> dict[str, Any]:
        names = registry.get_declared_options(options[kind]).names if options.get(kind) in registry.NAMES else ()
        if "directory" in names:
            with suppress(TypeError):
                return {**options, key: _with_paths(dict(check_type_dict(options.get(key))), names, directory)}
        return dict(options)

    completed = map_sources(params, lambda source: complete(source, "strategy", "config", strategies))
    completed = complete(completed, "driver", "driver_config", drivers)
    if params.get("driver") in (None, *drivers.NAMES) and isinstance(completed.get("driver_config"), Mapping):
        spec = drivers.get_declared_options(params.get("driver") or DEFAULT_DRIVER).spec
        completed["driver_config"] = _with_files_in(os.path.abspath(directory), completed["driver_config"], spec)
    return completed


def _with_files_in(directory: str, config: Mapping[str, Any], spec: Mapping[str, Any]) -> dict[str, Any]:
    """Return the options with an absolute path for each file in the directory, such as a certificate."""
    found = dict(config)
    for name in spec.keys() & config.keys():
        option, value = spec[name], config[name]
        if "options" in option and isinstance(value, Mapping):
            found[name] = _with_files_in(directory, value, option["options"])
        elif option.get("type") == "path" and isinstance(value, str) and os.path.isfile(os.path.join(directory, value)):
            found[name] = os.path.join(directory, value)
    return found


def _with_paths(config: dict[str, Any], names: Collection[str], directory: str) -> dict[str, Any]:
    base = os.path.abspath(directory)
    for option, default in (("directory", base), ("ansible_directory", os.getcwd())):
        given = config.get(option)
        if option in names and given is None:
            config[option] = default
        elif option in names and given and isinstance(given, str):
            config[option] = os.path.join(base, os.path.expanduser(os.path.expandvars(given)))
    if "vault_ids" in names and config.get("vault_ids") is None:
        config["vault_ids"] = vault_ids_of_run()
    return config
