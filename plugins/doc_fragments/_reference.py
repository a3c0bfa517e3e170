# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the documentation fragments of a topology's options from their descriptions and their declarations."""

import json
from collections.abc import Iterable, Mapping, Sequence
from statistics import mode
from typing import Any

from ansible.module_utils.common.yaml import yaml_load

from ..module_utils._config.argument_spec import TOPOLOGY_SPEC, top_level_spec
from ..module_utils._drivers import registry as drivers
from ..module_utils._model.options import DURATION, Option
from ..module_utils._model.policy import POLICY_OPTIONS
from ..module_utils._strategies import registry as strategies

_USERS = {
    "config": {name: strategies.get_declared_options(name).options for name in strategies.NAMES},
    "driver_config": {name: drivers.get_declared_options(name).options for name in drivers.NAMES},
}
_TOP_LEVEL = top_level_spec(TOPOLOGY_SPEC)


def refer_to_options(names: Iterable[str], for_lookup: bool = False) -> str:
    """Return a fragment whose options refer to the module that describes them."""
    modules = {name: "nodes_info" if name == "config" else "membership" for name in names}
    texts = {name: f"See O(selfheal.cluster.{module}#module:{name})." for name, module in modules.items()}
    options = {name: _entry(name, _TOP_LEVEL[name], texts) for name in texts}
    if for_lookup:  # Ansible would enforce the choices, with an error that has no topology and no suggestion
        options["strategy"]["description"].append(f"The choices are {_join(options['strategy'].pop('choices'))}.")
    return json.dumps({"options": options})


def describe_options(descriptions: str) -> str:
    """Return a fragment, given YAML with the paragraphs of each option under its path, such as ``policy.prune``."""
    texts = yaml_load(descriptions)
    specs = {name: {**TOPOLOGY_SPEC[name], **_TOP_LEVEL[name]} for name in texts if "." not in name}
    return json.dumps({"options": {name: _entry(name, spec, texts) for name, spec in specs.items()}})


def _entry(path: str, spec: Mapping[str, Any], texts: Mapping[str, Any]) -> dict[str, Any]:
    entry = {key: spec[key] for key in ("type", "elements", "default", "choices", "required") if key in spec}
    paragraphs = entry["description"] = [texts[path]] if isinstance(texts[path], str) else texts[path]
    if "options" in spec and path != "extra_sources.config":
        entry["suboptions"] = {key: _entry(f"{path}.{key}", one, texts) for key, one in spec["options"].items()}
        for user, options in _USERS.get(path, {}).items():
            paragraphs.append(f"V({user}) takes {_join(sorted(options), 'C')}.")
    parent, _dot, name = path.rpartition(".")
    if parent in _USERS:
        _add_users(entry, {user: options[name] for user, options in _USERS[parent].items() if name in options})
    if parent == "policy" and (limits := POLICY_OPTIONS[name].limits):
        least, most = (_as_written(POLICY_OPTIONS[name].type, limit) for limit in limits)
        paragraphs.append(f"The range is V({least}) to V({most}).")
    return entry


def _add_users(entry: dict[str, Any], declared: Mapping[str, Option]) -> None:
    """Add the strategies or drivers that have an option, and their choices and defaults."""
    paragraphs, requiring = entry["description"], [user for user, option in declared.items() if option.required]
    required = "Required. " if len(requiring) == len(declared) else ""
    paragraphs[0] = f"For {_join(list(declared))}. {required}{paragraphs[0]}"
    if requiring and not required:
        paragraphs.append(f"It is required with {_join(requiring)}.")
    if choices := [choice for option in declared.values() for choice in option.choices]:
        entry["choices"] = list(dict.fromkeys(choices))
    defaults = {user: _as_written(option.type, option.default) for user, option in declared.items()}
    usual = None if None in defaults.values() else mode(defaults.values())
    if usual is not None:
        entry["default"] = usual
    for value in dict.fromkeys(one for one in defaults.values() if one not in (usual, None)):
        users = _join([user for user, default in defaults.items() if default == value])
        shown = json.dumps(value).strip('"')
        paragraphs.append(f"With {users}, it is V({shown}) if it is not set.")


def _as_written(kind: str, value: Any) -> Any:
    """Return a value as a user would write it. A duration gets the largest unit that divides it."""
    if kind != DURATION or value is None:
        return value
    units = {"d": 86400, "h": 3600, "m": 60}
    return next(
        (f"{value / size:g}{unit}" for unit, size in units.items() if value and not value % size), f"{value:g}s"
    )


def _join(names: Sequence[str], markup: str = "V") -> str:
    return " and ".join(", ".join(f"{markup}({name})" for name in names).rsplit(", ", 1))
