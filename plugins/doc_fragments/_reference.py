# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the documentation of a topology's options from their descriptions and their declarations.

The descriptions are YAML, with the paragraphs of each option under its path, such as ``policy.prune``. A paragraph of
the form ``PAGES: text`` appears only on those pages. A page is ``nodes_info``, which has all strategies, ``policy``,
which has the policy of member tables, or a driver's name. The module ``membership`` shows the page of Erlang.
"""

import json
from collections.abc import Iterable, Mapping, Sequence
from statistics import mode
from typing import Any

from ansible.module_utils.common.yaml import yaml_load

from ..module_utils._config.argument_spec import DEFAULT_DRIVER, TOPOLOGY_SPEC, top_level_spec
from ..module_utils._drivers import registry as drivers
from ..module_utils._model.options import DURATION, Option
from ..module_utils._model.policy import POLICY_OPTIONS
from ..module_utils._strategies import registry as strategies

USUAL_PAGE = DEFAULT_DRIVER
_DNS_STRATEGIES = ["dns", "dns_srv", "kubernetes_dns", "kubernetes_dns_srv"]
_TABLE_DRIVERS = ["etcd", "external", "rabbitmq", "redis_cluster"]
_TOP_LEVEL = top_level_spec(TOPOLOGY_SPEC)
_SUMMARIES = {
    "config": "The options of the strategy, such as the DNS name or the Kubernetes Service.",
    "connect": "A call or a command that connects a node, in place of the driver's own method.",
    "disconnect": "A call or a command that disconnects a node, in place of the driver's own method.",
    "driver": "The kind of cluster.",
    "driver_config": "The options of the driver, such as the Erlang cookie.",
    "extra_sources": "Further sources of nodes, each with the keys C(strategy) and C(config).",
    "list_nodes": "A call or a command that lists a member's peers, in place of the driver's own method.",
    "memory": "The directory or ConfigMap that holds the topology's state, with its lock, pauses and timers.",
    "paused_until": "The time until which runs refuse all changes.",
    "policy": "The limits on what a run may change, such as how long a node must be missing before it is pruned.",
    "strategy": "The source of the nodes. It is required unless a cluster file defines the topology.",
    "topology": "The name of the topology. If a cluster file defines it, no other option of the topology is needed.",
}


def refer_to_options(names: Iterable[str], for_lookup: bool = False) -> str:
    """Return a fragment with a summary of each option, and a link to its details in the module ``membership``."""
    texts = {name: f"{_SUMMARIES[name]} See O(selfheal.cluster.membership#module:{name})." for name in names}
    options = {name: _entry(name, _TOP_LEVEL[name], texts, USUAL_PAGE) for name in texts}
    if for_lookup:  # Ansible would enforce the choices, with an error that has no topology and no suggestion
        options["strategy"]["description"].append(f"The choices are {join(options['strategy'].pop('choices'))}.")
    return json.dumps({"options": options})


def describe_options(descriptions: str, page: str) -> str:
    """Return a fragment with the options and paragraphs of one page."""
    texts = yaml_load(descriptions)
    specs = {name: {**TOPOLOGY_SPEC[name], **_TOP_LEVEL[name]} for name in texts if "." not in name}
    return json.dumps({"options": {name: _entry(name, spec, texts, page) for name, spec in specs.items()}})


def _users(path: str, page: str) -> dict[str, Mapping[str, Option]]:
    """Return the options that each strategy or driver of the page declares under ``path``."""
    if path == "config":
        names = strategies.NAMES if page == "nodes_info" else ["kubernetes", *_DNS_STRATEGIES]
        return {name: strategies.get_declared_options(name).options for name in names}
    if path == "driver_config" and page in drivers.NAMES:
        return {page: drivers.get_declared_options(page).options}
    return {}


def _is_on_page(parent: str, name: str, page: str) -> bool:
    if parent == "policy":
        is_usual = not POLICY_OPTIONS[name].is_driver_specific or USUAL_PAGE in _drivers_with_policy(name)
        return page == (USUAL_PAGE if is_usual else "policy")
    if parent in ("config", "driver_config"):
        return any(name in options for options in _users(parent, page).values())
    return True


def _drivers_with_policy(name: str) -> list[str]:
    return [driver for driver in drivers.NAMES if name in drivers.get_declared_options(driver).policy]


def _paragraphs(written: str | list[str | dict[str, str]], page: str) -> list[str]:
    paragraphs = [written] if isinstance(written, str) else written
    by_pages = [one if isinstance(one, dict) else {page: one} for one in paragraphs]
    return [text for one in by_pages for pages, text in one.items() if page in pages.split()]


def _entry(path: str, spec: Mapping[str, Any], texts: Mapping[str, Any], page: str) -> dict[str, Any]:
    entry = {key: spec[key] for key in ("type", "elements", "default", "choices", "required") if key in spec}
    paragraphs = entry["description"] = _paragraphs(texts[path], page)
    if "options" in spec and path != "extra_sources":
        shown = {key: one for key, one in spec["options"].items() if _is_on_page(path, key, page)}
        entry["suboptions"] = {key: _entry(f"{path}.{key}", one, texts, page) for key, one in shown.items()}
    if page == "nodes_info":
        paragraphs += (f"V({user}) takes {join(sorted(keys), 'C')}." for user, keys in _users(path, page).items())
    parent, _dot, name = path.rpartition(".")
    if users := _users(parent, page):
        declared = {user: options[name] for user, options in users.items() if name in options}
        _add_declarations(entry, declared)
        if len(declared) < len(users):
            paragraphs[0] = f"For {'DNS' if list(declared) == _DNS_STRATEGIES else join([*declared])}. {paragraphs[0]}"
    if parent == page == "policy" and (takers := _drivers_with_policy(name)) != _TABLE_DRIVERS:
        paragraphs[0] = f"For {join(takers)}. {paragraphs[0]}"
    if parent == "policy" and (limits := POLICY_OPTIONS[name].limits):
        least, most = (_as_written(POLICY_OPTIONS[name].type, limit) for limit in limits)
        paragraphs[-1] += f" The range is V({least}) to V({most})."
    return entry


def _add_declarations(entry: dict[str, Any], declared: Mapping[str, Option]) -> None:
    """Add an option's choices and defaults, and which strategies or drivers require it."""
    paragraphs, requiring = entry["description"], [user for user, option in declared.items() if option.required]
    if len(requiring) == len(declared):
        paragraphs[0] = f"Required. {paragraphs[0]}"
    elif requiring:
        paragraphs.append(f"It is required with {join(requiring)}.")
    if choices := [choice for option in declared.values() for choice in option.choices]:
        entry["choices"] = list(dict.fromkeys(choices))
    defaults = {user: _as_written(option.type, option.default) for user, option in declared.items()}
    usual = None if None in defaults.values() else mode(defaults.values())
    if usual is not None:
        entry["default"] = usual
    for value in dict.fromkeys(one for one in defaults.values() if one not in (usual, None)):
        users = join([user for user, default in defaults.items() if default == value])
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


def join(names: Sequence[str], markup: str = "V") -> str:
    return " and ".join(", ".join(f"{markup}({name})" for name in names).rsplit(", ", 1))
