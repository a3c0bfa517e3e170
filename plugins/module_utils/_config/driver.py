# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a topology says to its driver, checked."""

from __future__ import annotations

from typing import Any, Mapping, Optional

from ansible_collections.selfheal.cluster.plugins.module_utils._config.section import check_values, filled_in
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.names import (
    HAS_PORT,
    check_node_name,
    why_not_a_host,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import (
    CALLS,
    FENCE,
    DriverOptions,
    Source,
)

_TAKEN = {**{call: call for call in CALLS}, FENCE: f"policy.{FENCE}"}
"""Where the options are that not every driver takes."""


def driver_config_of(driver: str, options: DriverOptions, params: Mapping[str, Any]) -> dict[str, Any]:
    """``driver_config`` with its defaults.

    :raises OptionError: an option is missing, has a value that the driver does not take, or does not go with another.
    """
    values = filled_in("driver_config", driver, options, params.get("driver_config") or {})
    check_taken(f"driver {driver!r}", options, params)
    check_values("driver_config", options, values)
    return values


def require_names(driver: str, options: DriverOptions, source: Source) -> None:
    """
    :raises OptionError: the source gives its nodes no names of the form that the driver needs.
    """
    config = source.config
    has_basename = config.get("node_basename") or config.get("node_basename_label")
    if options.erlang_names and "node_basename" in config and not has_basename:
        raise OptionError("config.node_basename", f"is required by driver {driver!r}")
    for index, entry in enumerate(config.get("nodes") or ()):
        option = f"config.nodes[{index}]"
        node = entry if isinstance(entry, Mapping) else {"name": entry}
        if options.erlang_names:
            check_node_name(option, node.get("name"))
        # With an address of its own the node answers by its real name, and the planner keeps it.
        if (options.erlang_names or options.keeps_table) and not node.get("address"):
            _check_host(option, str(node.get("name")), options.erlang_names)


def _check_host(option: str, name: str, is_erlang: bool) -> None:
    problem = why_not_a_host(name.rpartition("@")[2])
    # The driver etcd itself reports a node with a port, and keeps its member.
    if problem and (is_erlang or problem != HAS_PORT):
        port = ", and the port in driver_config.port" if problem == HAS_PORT else ""
        example = "app@10.0.0.1" if is_erlang else "10.0.0.1"
        raise OptionError(option, f"the host in {name!r} {problem}: write the node as {example}{port}")


def calls_of(options: DriverOptions, params: Mapping[str, Any]) -> dict[str, Optional[list[Any]]]:
    """``connect``, ``disconnect`` and ``list_nodes``, None where they say what the driver does by itself."""
    return {call: _unless_own_way(options, call, params.get(call)) for call in CALLS}


def check_taken(whose: str, options: DriverOptions, params: Mapping[str, Any]) -> None:
    """Check that the topology sets no option of those in :attr:`DriverOptions.takes` that the driver would ignore.

    :param whose: the driver, for messages.
    :param params: ``connect``, ``disconnect``, ``list_nodes``, ``policy`` and ``driver_config``, if they are known.
    :raises OptionError: it sets such an option.
    """
    for word in _TAKEN:
        if word not in options.takes and _value_at(word, params) is not None:
            choices = ", ".join(map(_path, options.takes)) or "none of its kind"
            raise OptionError(_path(word), f"is not for {whose} (which supports {choices}): leave it out")
    for reason, without in options.instead.items():
        value = _unless_own_way(options, reason, _value_at(reason, params))
        for word in without if value is not None else ():
            if _value_at(word, params) is not None:
                given = f"{_path(reason)} {value!r}" if isinstance(value, str) else _path(reason)
                raise OptionError(_path(word), f"cannot be combined with {given}: leave one of them out")


def _value_at(word: str, params: Mapping[str, Any]) -> Any:
    """The value of the option, None if it is not set or has its default."""
    found: Any = params
    for key in _path(word).split("."):
        found = (found or {}).get(key)
    return None if found is False else found


def _path(word: str) -> str:
    return _TAKEN.get(word) or f"driver_config.{word}"


def _unless_own_way(options: DriverOptions, key: str, value: Any) -> Any:
    return None if key in options.own_way and value == options.own_way[key] else value
