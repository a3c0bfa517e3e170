# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the variables of a group in the user's inventory, without evaluating any of them.

Ansible's variable manager applies the precedence. It is queried for a host that is only in that group, and that has no
variables, ``host_vars`` or facts. Ansible's warnings are hidden, because they quote lines that may hold secrets.
The sources are parsed only if the run has not parsed exactly these, because a source may list a whole cloud.
"""

import copy
import os
import shlex
import sys
from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import Any, NamedTuple

from ansible.errors import AnsibleError
from ansible.inventory.host import Host
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.utils.display import Display
from ansible.utils.vars import combine_vars
from ansible.vars.manager import VariableManager
from ansible.vars.plugins import get_vars_from_inventory_sources

from ...module_utils._model.aliases import nested_strings
from ...module_utils._model.nodes import FAILED
from ...module_utils._model.suggestions import did_you_mean
from ...module_utils._private_api import hide_messages
from ...module_utils._strategies.common.programs import NESTED_PROBLEM
from ...module_utils._strategies.inventory.settings import NO_SOURCE_FILE
from .cluster_file import is_topology_host
from .controller_paths import with_controller_paths
from .machines import discovered_node_name
from .other_inventories import IS_READING_GROUPS, list_directories, list_files
from .raw_text import is_cluster_file
from .source_options import LocatedError, PluginError, poll_source, validate_source
from .vault import describe_missing_password, is_vault_error

_NO_HOST = "/vars_from"
"""Ansible loads no ``host_vars`` for a name that starts with a slash."""
_HOST_ONLY = ("inventory_hostname", "inventory_hostname_short", "ansible_facts", "ansible_local", "vars")
_RUN_INVENTORY: dict[tuple[str, ...], Any] = {}
"""The inventory of this run, by the files of its sources. Ansible's forked workers inherit it."""


class GroupVariables(NamedTuple):
    """The unevaluated variables of a group.

    ``values`` includes Ansible's own variables and the extra variables. ``names`` lists only inventory variables.
    ``loader`` resolves relative paths from the project's directory.
    """

    values: Mapping[str, Any]
    names: frozenset[str]
    loader: DataLoader


class _Inventory(NamedTuple):
    manager: InventoryManager
    loader: DataLoader
    directories: Mapping[str, str]
    """The directory of the first source that has each group."""


@lru_cache(maxsize=256)
def read_group_variables(loader: DataLoader, sources: tuple[str, ...], directory: str, group: str) -> GroupVariables:
    """Return the variables of a group, its parents and ``all``.

    :param directory: the project's directory, which takes the place of a playbook's directory.
    :raises PluginError: a file cannot be read, or the group does not exist.
    """
    of_run = _copy_run_inventory(loader, sources, directory)
    inventory = of_run or _parse_sources(loader, sources, directory)
    groups = inventory.manager.groups
    if group not in groups:
        advice = did_you_mean(group, groups) or ". Name an existing group, or add the group's inventory"
        raise PluginError(f"the inventory ({', '.join(sources)}) has no group {group!r}{advice}")
    host = Host(_NO_HOST)
    host.add_group(groups[group])
    try:
        with hide_messages(Display()):
            for one in () if of_run else host.get_groups():  # for the vars plugins that run when an inventory is parsed
                early = get_vars_from_inventory_sources(inventory.loader, sources, [one], "inventory")
                one.vars = combine_vars(one.vars, early)
            # The first manager of a process sets ansible_version for all. The event source has no command line.
            cli = sys.modules.get("ansible.cli")
            manager = VariableManager(inventory.loader, inventory.manager, cli.CLI.version_info() if cli else None)
            values, common = manager.get_vars(host=host), manager.get_vars()
    except AnsibleError as error:
        problem = f"the variables of the group {group!r} cannot be read"
        if "parsing failed" in str(error) and (place := _find_place(error)):
            raise LocatedError(f"{problem}: invalid YAML or JSON in {place}") from None
        raise _explain(problem, [error], sources, directory) from None
    values = {name: value for name, value in values.items() if name not in _HOST_ONLY}
    names = frozenset(values.keys() - common.keys() - {"group_names"})
    places = [one for one in sources if not is_cluster_file(one)]
    if (
        of_run
        and len(set(list_directories(places))) > 1
        and any("inventory_dir" in one for one in nested_strings(values))
    ):
        inventory = _parse_sources(loader, sources, directory)  # Ansible does not record which source has a group
    paths = {"inventory_dir": inventory.directories.get(group, directory), "ansible_search_path": [directory]}
    hosts = inventory.manager.hosts.values()
    machines = {one.name for one in hosts if not (discovered_node_name(one.vars) or is_topology_host(one))}
    members = {name: [one for one in names if one in machines] for name, names in values["groups"].items()}
    return GroupVariables({**values, **paths, "groups": members}, names, inventory.loader)


def keep_run_inventory(inventory: Any, files: Sequence[str]) -> None:
    """Keep the inventory that Ansible is parsing, and forget all earlier ones.

    :param files: the files of its sources, without the cluster files.
    """
    _RUN_INVENTORY.clear()
    _RUN_INVENTORY[tuple(files)] = inventory
    read_group_variables.cache_clear()
    _parse_sources.cache_clear()
    _find_cause.cache_clear()


def _copy_run_inventory(loader: DataLoader, sources: tuple[str, ...], directory: str) -> _Inventory | None:
    """Return the run's hosts and groups, if Ansible has built them from these sources, and has parsed every file."""
    files = tuple(one for one in dict.fromkeys(list_files(sources)) if not is_cluster_file(one))
    parsed = _RUN_INVENTORY.get(files)
    if not (files and parsed and parsed.current_source is None and set(files) <= set(parsed.processed_sources)):
        return None
    manager, loader = _create_manager(loader, sources, directory)
    manager.groups.update(parsed.groups)
    manager.hosts.update(parsed.hosts)
    places = list_directories(one for one in sources if not is_cluster_file(one))
    return _Inventory(manager, loader, dict.fromkeys(parsed.groups, places[0]) if places else {})


def _create_manager(loader: DataLoader, sources: Sequence[str], directory: str) -> tuple[InventoryManager, DataLoader]:
    loader = copy.copy(loader)  # keeps the Vault passwords and the files that are already decrypted
    loader.set_basedir(directory)
    return InventoryManager(loader, list(sources), parse=False), loader


@lru_cache(maxsize=64)
def _parse_sources(loader: DataLoader, sources: tuple[str, ...], directory: str) -> _Inventory:
    manager, loader = _create_manager(loader, sources, directory)
    directories: dict[str, str] = {}
    for source in sources:
        if "," not in source and not os.path.exists(source):
            raise PluginError(f"the inventory {source} does not exist")
        with IS_READING_GROUPS.set(True), hide_messages(Display()) as errors:
            try:
                if not manager.parse_source(source, cache=True) and not errors and os.path.isdir(source):
                    raise PluginError(f"the directory {source} {NO_SOURCE_FILE}")
            except AnsibleError as error:
                errors.append(error)
        if errors:  # one file of a directory is enough, since it may set a variable or a parent group
            raise _explain(f"the inventory {source} cannot be parsed", errors, sources, directory)
        for group in () if is_cluster_file(source) else manager.groups:
            directories.setdefault(group, source if os.path.isdir(source) else os.path.dirname(source))
    manager.reconcile_inventory()
    return _Inventory(manager, loader, directories)


def _find_place(error: BaseException | None) -> str:
    """Return the file and line of an error. Ansible's vars plugin leaves them in the error that it has replaced."""
    while error:
        path, line = (getattr(getattr(error, "obj", None), name, None) for name in ("path", "line_num"))
        if path and line:
            return f"{path}, line {line}"
        error = error.__cause__ or error.__context__
    return ""


def _explain(problem: str, errors: Sequence[BaseException], sources: tuple[str, ...], directory: str) -> PluginError:
    """Return the error for a file that Ansible cannot read, with the file and the cause if they can be found."""
    if any(map(is_vault_error, errors)):
        return PluginError(f"{problem}. {describe_missing_password()}")
    if cause := _find_cause(sources, directory):
        return LocatedError(cause)
    # Without --export, the variables of a group that has no hosts are not read.
    command = shlex.join(
        ["ansible-inventory", "--list", "--export", *(word for path in sources for word in ("-i", path))]
    )
    return PluginError(f"{problem}. To see the error, run: {command}")


@lru_cache(maxsize=64)
def _find_cause(sources: tuple[str, ...], directory: str) -> str:
    """Return the reason why the strategy ``inventory`` fails on these sources. Unlike Ansible's, it quotes no line."""
    paths = [os.path.abspath(one) for one in sources if os.path.exists(one) and not is_cluster_file(one)]
    if not paths:
        return ""
    params = with_controller_paths({"strategy": "inventory", "config": {"sources": paths}}, directory)
    discovery = poll_source(validate_source("vars_from", params))
    return "; ".join(one for one in discovery.reasons if discovery.status == FAILED and one != NESTED_PROBLEM)
