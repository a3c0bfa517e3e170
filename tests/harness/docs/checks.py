# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validation of the topologies, role variables and tasks that the documentation shows."""

import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._config.argument_spec import TOPOLOGY_SPEC
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source, parse_topology
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.cluster_file import TOPOLOGY_KEYS, check_keys
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import validate_options

from tests.harness.ansible.command import Ansible
from tests.harness.paths import ROOT

MODULES = ("membership", "membership_info", "nodes_info")
_TASK_FILES = ("connect_tasks", "disconnect_tasks", "list_nodes_tasks")
_GIVE_FULL_NAMES = ("erlang_hosts", "gossip", "local_epmd")
_PREFIX = "selfheal.cluster."


def check_topology(name: str, options: Mapping[str, Any]) -> None:
    """Validate a topology's keys, types and values, except for templates.

    :raises PluginError: a key or type is invalid.
    :raises OptionError: the strategy or the driver has no such option, or takes no such value.
    """
    check_keys(name, options)
    known = {key: value for key, value in options.items() if key in TOPOLOGY_SPEC}
    params = validate_options(name, TOPOLOGY_SPEC, {**known, "topology": name})
    if isinstance(known.get("config", {}).get("nodes"), str):
        params["config"]["nodes"] = []  # a template, which Ansible has split at its commas
    # Task files replace the driver, so the driver's rules for node names do not apply.
    parse_source(params) if set(options) & set(_TASK_FILES) else parse_topology(params)


def check_role_variables(role: str, variables: Mapping[str, Any]) -> None:
    """Validate variables against the role's argument spec.

    :raises PluginError: the role has no such variable, or takes no such value.
    """
    specs = yaml.safe_load((ROOT / "roles" / role / "meta" / "argument_specs.yml").read_text())["argument_specs"]
    options = specs["main"]["options"]
    given = {name: {**options.get(name, {}), "required": False} for name in variables if name in options}
    validate_options(role, given, variables)
    if role == "converge":
        check_topology(
            "of-the-role", completed_topology({key[len("topology_") :]: value for key, value in variables.items()})
        )


def check_tasks(tasks: Sequence[Mapping[str, Any]]) -> None:
    """Validate the tasks that use this collection's modules and roles."""
    for task in tasks:
        assert "name" in task, f"a task without a name: {task}"
        for module in MODULES:
            arguments = task.get(_PREFIX + module)
            if arguments is not None:
                options = {key: value for key, value in arguments.items() if key in TOPOLOGY_KEYS}
                check_topology(arguments.get("topology", "default"), completed_topology(options))
        role = task.get("ansible.builtin.include_role", {}).get("name", "")
        if role.startswith(_PREFIX):
            check_role_variables(role[len(_PREFIX) :], task.get("vars", {}))


def check_plays(plays: Sequence[Mapping[str, Any]]) -> None:
    """Validate the tasks and roles of plays."""
    for play in plays:
        check_tasks(play.get("tasks", []))
        for role in play.get("roles", []):
            named: Mapping[str, Any] = {"role": role} if isinstance(role, str) else role
            if named["role"].startswith(_PREFIX):
                check_role_variables(named["role"][len(_PREFIX) :], named.get("vars", {}))


def completed_topology(options: Mapping[str, Any]) -> dict[str, Any]:
    """Complete a partial topology with default values, so that it can be validated."""
    found = {key: value for key, value in options.items() if key in TOPOLOGY_KEYS}
    if found.keys() == {"policy"} and "accept_loss" in found["policy"]:
        found["driver"] = "rabbitmq"  # the default driver keeps no data
    found.setdefault("strategy", "static")
    if found["strategy"] == "static":
        found.setdefault("config", {"nodes": ["app@10.0.0.1"]})
    elif found.get("driver", "erlang") == "erlang" and found["strategy"] not in _GIVE_FULL_NAMES:
        found["config"] = {"node_basename": "app", **found.get("config", {})}
    return found


def check_inventories(ansible: Ansible, directory: Path, shown: Mapping[str, Mapping[str, Any]]) -> None:
    """Check that the inventory plugin reads each cluster file, and that its topologies are valid.

    :param shown: the parsed cluster files, under arbitrary keys.
    :raises AssertionError: Ansible cannot read a file, or a topology gets no host.
    """
    arguments = []
    expected = {}
    for number, content in enumerate(shown.values()):
        topologies = {f"in_{number}_{name}": options for name, options in content["topologies"].items()}
        expected.update(topologies)
        file = directory / f"file_{number}.cluster.yml"
        file.write_text(yaml.safe_dump({**content, "topologies": topologies, "topology_hosts": True}))
        arguments += ["-i", str(file)]
    environment = {"SELFHEAL_CLUSTER_DISCOVER": "false", "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED": "true"}
    listed = ansible.run("ansible-inventory", "--list", "--yaml", *arguments, **environment).ok()
    found = yaml.safe_load(re.sub(r"!\w+", "", listed.stdout))["all"]["children"]["topologies"]["hosts"]
    assert set(found) == set(expected), listed.stderr
    for name, options in expected.items():
        check_topology(name, options)
