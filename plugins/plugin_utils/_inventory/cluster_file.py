# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and checks the topologies of an inventory file, before anything is discovered."""

import os
import re
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

from ansible.module_utils.datatag import native_type_name
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.inventory import to_safe_group_name
from ansible.template import trust_as_template

from ...module_utils._config.argument_spec import DEFAULT_DRIVER, TOPOLOGY_SPEC
from ...module_utils._config.sources import EXTRA_SOURCES, written_sources
from ...module_utils._config.topology import check_driver_supports_options, parse_fail_on, parse_watch_option
from ...module_utils._drivers import registry as drivers
from ...module_utils._model.errors import OptionError
from ...module_utils._model.options import CALLS, check_known_choice, foreign_options
from ...module_utils._model.suggestions import unknown_options
from ...module_utils._strategies import registry as strategies
from .hidden_secrets import hide_secrets
from .source_options import LocatedError, PluginError, UnknownOptionsError
lazy from ...module_utils._drivers import tasks  # this loads the base class of the drivers, and the rules

FACTS_SPEC: dict[str, dict[str, Any]] = {
    key: {"type": "bool", "default": False} for key in ("reversible", "transitive")
}
"""How a cluster that is managed by task files behaves. The keys mean the same as for the driver ``exec``."""

VARS_FROM = "vars_from"
"""The only key of a topology that does not become a variable of its host."""
_ROLE_OPTIONS: dict[str, dict[str, Any]] = {
    "connect_tasks": {"type": "str"},
    "disconnect_tasks": {"type": "str"},
    "duration": {"type": "str"},
    "event_timeout": {"type": "str"},
    "events_file": {"type": "str"},
    "facts": {"type": "dict", "options": FACTS_SPEC},
    "fail_on": {"type": "list", "elements": "str"},
    "full": {"type": "bool"},
    "interval": {"type": "str"},
    "lock_timeout": {"type": "str"},
    "list_nodes_tasks": {"type": "str"},
    "max_rounds": {"type": "int"},
    "on_awaiting_start": {"type": "str"},
    "on_event": {"type": "str"},
    "on_join": {"type": "str"},
    "on_leave": {"type": "str"},
    "on_verdict": {"type": "str"},
    "own_variables": {"type": "list", "elements": "str"},
    "start_timeout": {"type": "str"},
    "watch": {"type": "str"},
}
TASK_FILE_OPTIONS = ("list_nodes_tasks", "connect_tasks", "disconnect_tasks")
TOPOLOGY_KEYS: dict[str, dict[str, Any]] = {
    **{key: option for key, option in TOPOLOGY_SPEC.items() if key != "topology"},
    **_ROLE_OPTIONS,
    VARS_FROM: {"type": "str"},
}
"""The options of a topology in an inventory file: those of the module ``membership`` and those of the role.

The valid keys of ``config`` and ``driver_config`` depend on the strategy and the driver.
"""
_DRIVER_OPTIONS = ("driver", "driver_config", "policy", *CALLS)

_CONFLICTING_BOOLEANS = ("fence", "mesh_only")
"""Boolean options that conflict with other options, and so must be parsed before the conflict check."""
_TEMPLATE = re.compile(r"\{[{%#]")
_TOPOLOGY_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]*")
OWN_INTERPRETER = "{{ ansible_playbook_python }}"
_LOCAL_CONNECTION: dict[str, Any] = {
    "ansible_connection": trust_as_template("local"),
    "ansible_python_interpreter": trust_as_template(OWN_INTERPRETER),
}
_FAILING_TEMPLATE = "{{ undef(hint=topology_problem) }}"
TOPOLOGIES = "topologies"
"""The group of the topologies' hosts."""
ADD_HOST = (
    "A topology is a host only while the command line has no other playbook than this collection's. Otherwise run on "
    "localhost, and name the topology in the option topology of a module or of the role. To get its host all the same, "
    "set topology_hosts: true in the cluster file, and keep it out of your other plays with hosts: all:!topologies"
)
NODE_GROUP_PREFIX = "cluster_"
DEFINITION_GROUP_PREFIX, DEFINITION = "selfheal_topology_", "__topology"
"""A topology that has no host is stored in this variable of an empty group, with its ``name`` and ``variables``.

A topology's host has it too if a later inventory could change that host.
"""
MERGED_VARIABLES = ("topology_policy", "topology_driver_config")
"""The dictionaries whose keys may be set in several places."""
HIDDEN_LAYERS = "__topology_layers"
"""Keeps the values of those variables that an inventory or an export has replaced, ``of_groups`` and ``of_host``."""
RESERVED_NAMES = ("all", "ungrouped", TOPOLOGIES, "localhost", "127.0.0.1", "::1")
"""Names that are reserved in an inventory and cannot be used for a topology."""


def describe_late_hooks(options: Collection[str]) -> str:
    """Return the warning for a loop that has these options, or nothing if none of them is a hook that runs late."""
    late = [name for name in ("on_join", "on_leave", "on_verdict") if name in options]
    advice = "To act on each event at once, use the hook on_event"
    return f"a loop runs {' and '.join(late)} only when its duration is over. {advice}" if late else ""


def check_topology_name(name: Any) -> None:
    """Check that a topology's name is usable as a host name and in ``--limit``.

    :raises PluginError: the name is invalid or reserved.
    """
    if not isinstance(name, str) or not _TOPOLOGY_NAME.fullmatch(name) or name in RESERVED_NAMES:
        raise PluginError(
            f"topology {name!r}: the name must be a string of letters, digits, '_', '-' and '.', and must not be any of"
            f" {', '.join(RESERVED_NAMES)}"
        )


def check_keys(topology: str, options: Any) -> None:
    """Check a topology's option names and its literal values. Templates are checked later, when they are resolved.

    :raises PluginError: the topology is not a dictionary, or has an option that is unknown or that its strategy or
    driver does not support.
    """
    if not isinstance(options, Mapping):
        raise PluginError(f"topology {topology!r}: is of type {native_type_name(options)}, not a dictionary of options")
    if unknown := _find_unknown_keys(options):
        raise UnknownOptionsError(f"topology {topology!r}: ", unknown)
    extra = options.get(EXTRA_SOURCES)
    is_list = isinstance(extra, list) and all(one is not None and _may_be_dictionary(one) for one in extra)
    if not is_list and (isinstance(extra, Mapping) or not _may_be_dictionary(extra)):
        problem = "must be a list of dictionaries, each with strategy and config"
        raise PluginError(f"topology {topology!r}: {EXTRA_SOURCES}: {problem}", EXTRA_SOURCES)
    for prefix, section in written_sources(options).items():
        for key, option in TOPOLOGY_KEYS.items():
            if option["type"] == "dict" and not _may_be_dictionary(section.get(key)):
                # Omit the value, which may be a secret.
                problem = f"is of type {native_type_name(section[key])}, not a dictionary of options"
                raise PluginError(f"topology {topology!r}: {prefix}{key}: {problem}", prefix + key)
        if "strategy" not in section:
            raise PluginError(f"topology {topology!r}: {prefix}strategy: is required", prefix)
    group = options.get(VARS_FROM)
    if group is not None and not (isinstance(group, str) and group and not _TEMPLATE.search(group)):
        raise PluginError(f"topology {topology!r}: {VARS_FROM}: must be the name of one group", VARS_FROM)
    try:
        _check_strategy_and_driver(options, _blank_unresolved_values(options))
    except OptionError as error:
        raise PluginError(f"topology {topology!r}: {error}", error.option) from None


def _find_unknown_keys(options: Mapping[str, Any]) -> dict[str, str]:
    """Return the problem of each key, at any depth, that is not an option or not one of the strategy or the driver."""
    unknown = dict(unknown_options(TOPOLOGY_KEYS, options))
    sections: list[tuple[str, Any, Any, Any]] = [
        (f"{prefix}config", one.get("config"), one.get("strategy"), strategies)
        for prefix, one in written_sources(options).items()
    ]
    if not any(options.get(key) for key in TASK_FILE_OPTIONS):
        sections.append(
            ("driver_config", options.get("driver_config"), options.get("driver") or DEFAULT_DRIVER, drivers)
        )
    for path, section, chosen, registry in sections:
        if isinstance(chosen, str) and chosen in registry.NAMES:
            given = _keys_that_are_set(section)
            unknown.update(foreign_options(path, chosen, registry.get_declared_options(chosen), given))
    return unknown


def _may_be_dictionary(value: Any) -> bool:
    return value is None or isinstance(value, Mapping) or (isinstance(value, str) and bool(_TEMPLATE.search(value)))


def _check_strategy_and_driver(options: Mapping[str, Any], known: Mapping[str, Any]) -> None:
    """Check the options that depend on the chosen strategy and driver.

    :param known: the topology's options, with None in place of templates and Vault values.

    :raises OptionError: the strategy or the driver does not support an option.
    """
    for prefix, source in written_sources(known).items():
        if source["strategy"] is not None:
            check_known_choice(f"{prefix}strategy", source["strategy"], strategies.NAMES)
    if known.get("watch") is not None:
        parse_watch_option(known["watch"])
    fail_on = known.get("fail_on") or ()
    parse_fail_on([fail_on] if isinstance(fail_on, str) else [word for word in fail_on if word])
    if any(options.get(key) for key in TASK_FILE_OPTIONS):
        check_driver_supports_options("task files", tasks.OPTIONS, known)
    elif any(options.get(key) for key in _DRIVER_OPTIONS):
        _check_driver(options, known)


def _check_driver(options: Mapping[str, Any], known: Mapping[str, Any]) -> None:
    driver = DEFAULT_DRIVER if options.get("driver") is None else known["driver"]
    if driver is not None:
        check_known_choice("driver", driver, drivers.NAMES)
        chosen = drivers.get_declared_options(driver)
        check_driver_supports_options(f"driver {driver!r}", chosen, known)


def _keys_that_are_set(section: Any) -> list[str]:
    return [str(key) for key, value in section.items() if value is not None] if isinstance(section, Mapping) else []


def _blank_unresolved_values(value: Any, key: str = "") -> Any:
    """Return a copy with None in place of templates and Vault values, which Ansible resolves later."""
    if isinstance(value, Mapping):
        return {name: _blank_unresolved_values(inner, name) for name, inner in value.items()}
    if isinstance(value, (list, tuple)):
        return [_blank_unresolved_values(inner) for inner in value]
    if isinstance(value, (bool, int, float)) or (isinstance(value, str) and not _TEMPLATE.search(value)):
        return boolean(value, strict=False) if key in _CONFLICTING_BOOLEANS else value
    return None


def check_defined_in_one_file(topology: str, files: Sequence[str]) -> None:
    """Check that only one file defines the topology.

    :raises PluginError: ``files`` has more than one entry.
    """
    if len(files) > 1:
        raise LocatedError(
            f"topology {topology!r}: is defined in two files, {' and '.join(files)}. Rename or remove one definition."
        )


def check_top_level_keys(document: Mapping[str, Any], known: Collection[str]) -> None:
    """Check the top-level keys of an inventory file.

    :raises PluginError: the file has an unknown option or defines no topologies.
    """
    # As in a Compose file, a key that begins with x- holds YAML anchors.
    keys = dict.fromkeys(key for key in document if not str(key).startswith("x-"))
    if unknown := dict(unknown_options({key: {} for key in known}, keys)):
        for key, problem in unknown.items():
            stop = "" if problem.endswith("?") else "."
            unknown[key] = f"{problem}{stop} If it only holds YAML anchors, rename it to x-{key.lstrip('._')}"
        raise UnknownOptionsError("", unknown)
    topologies = document.get("topologies")
    if not isinstance(topologies, Mapping):
        raise PluginError("topologies: is required and must map each topology name to its options", "topologies")
    if not topologies:
        raise PluginError("topologies: is empty. Define at least one topology.", "topologies")


def check_filters(filters: list[dict[str, Any]]) -> None:
    """Check the inventory option ``filters``.

    :raises PluginError: an entry does not have exactly one key, ``include`` or ``exclude``.
    """
    for entry in filters:
        if len(entry) != 1 or not set(entry) <= {"include", "exclude"}:
            raise PluginError(f"filters: {entry!r} is not a dictionary with one key, 'include' or 'exclude'", "filters")


def host_vars(
    path: str, topology: str, options: Mapping[str, Any], is_template: Callable[[Any], bool]
) -> dict[str, Any]:
    """Return the Ansible variables of the inventory host that represents a topology.

    Templates stay unresolved, so that a secret is resolved only when a task needs it.
    """
    hidden = hide_secrets(options, is_template)
    set_options = {key: value for key, value in hidden.items() if value is not None and key != VARS_FROM}
    path = os.path.abspath(path)
    variables = {**_LOCAL_CONNECTION, "topology_directory": os.path.dirname(path), "topology_file": path}
    return {**variables, **{f"topology_{key}": value for key, value in set_options.items()}}


def is_topology_host(host: Any) -> bool:
    return bool(host) and any(group.name == TOPOLOGIES for group in host.get_groups())


def host_name(topology: str, node: str) -> str:
    """Return the inventory host name for a node.

    Colons become dashes and brackets are dropped, because an Ansible host pattern cannot match a name that has them.
    """
    return f"{topology}.{node.replace(':', '-').replace('[', '').replace(']', '')}"


def group_name(topology: str) -> str:
    """Return the name of the inventory group that has a topology's nodes."""
    return str(to_safe_group_name(NODE_GROUP_PREFIX + topology))


def definition_group_name(topology: str) -> str:
    return str(to_safe_group_name(DEFINITION_GROUP_PREFIX + topology))


def invalid_topology_vars(problem: str) -> dict[str, Any]:
    """Return host variables for an invalid topology. Any task that uses them fails with the topology's error."""
    return {**_LOCAL_CONNECTION, "topology_problem": problem, "topology_strategy": trust_as_template(_FAILING_TEMPLATE)}
