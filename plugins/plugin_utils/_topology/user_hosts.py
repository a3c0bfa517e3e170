# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the user's own inventory hosts, to which hooks and ``rolling`` delegate the user's tasks."""

import os
from collections.abc import Collection, Mapping
from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleError
from ansible.template import Templar

from ...module_utils._config.sources import EXTRA_SOURCES, written_sources
from ...module_utils._config.values import split_list_items
from ...module_utils._model.errors import OptionError
from ...module_utils._model.names import abbreviate_names
from .._inventory.cluster_file import host_name
from .._inventory.machines import describe_machines
from .._inventory.raw_text import is_cluster_file
from .hook_variables import name_place_for_inventory


def resolve_list(name: str, variables: Mapping[str, Any], templar: Templar) -> list[str]:
    """Return the items of a variable that is a list or a comma-separated text."""
    given = templar.template(variables.get(name)) or []
    return list(split_list_items(map(str, given if isinstance(given, list) else [given])))


def describe_user_hosts(variables: Mapping[str, Any], templar: Templar) -> dict[str, list[str]]:
    """Return the names and addresses of the hosts in ``rolling_hosts``, as ``describe_machines`` does.

    :raises OptionError: the variable names an unknown group or host.
    """
    groups, chosen = variables["groups"], resolve_list("rolling_hosts", variables, templar)
    hosts = [host for name in chosen or ["all"] for host in groups.get(name, [name])]
    if unknown := set(hosts).difference(variables["groups"]["all"]):
        raise OptionError("rolling_hosts", f"the inventory has no group or host {abbreviate_names(unknown)}")
    return describe_machines(hosts, variables, templar)


def choose_fallback_host(
    topology: str, node: str, address: str, hosts: Collection[str], named: Mapping[str, str]
) -> str:
    """Return the host that the inventory plugin created for a node, or else the node's address.

    :param named: the result of ``find_discovered_hosts``.
    """
    discovered = named.get(node) or host_name(topology, node)
    return discovered if discovered in hosts else address


def may_be_new_host(host: str, address: str, variables: Mapping[str, Any], templar: Templar) -> bool:
    """Whether the run has an inventory of the user's, in which this host is missing or has another address."""
    if all(map(is_cluster_file, variables.get("ansible_inventory_sources", ()))):
        return False
    known = describe_machines({host}.intersection(variables["groups"]["all"]), variables, templar)
    return address not in known.get(host, ())


def describe_missing_hosts(nodes: Collection[str], variables: Mapping[str, Any], templar: Templar) -> str:
    """Explain that tasks cannot reach nodes which match none of the user's hosts, and name the remedy."""
    problem = f"No inventory host of this run matches {abbreviate_names(nodes)}, so Ansible lacks your SSH settings"
    sources = _find_unloaded_sources(variables, templar)
    if not sources and describe_machines(variables["groups"]["all"], variables, templar):
        return f"{problem}. Add the host to your inventory, with the node's address in the variable ip"
    options = " ".join(f"-i {one}" for one in sources or ["inventory"])
    return f"{problem}. Add your inventory to {name_place_for_inventory(options)}"


def _find_unloaded_sources(variables: Mapping[str, Any], templar: Templar) -> list[str]:
    """Return the sources of the strategy ``inventory`` that are not among the inventories of this run."""
    with suppress(AnsibleError, AttributeError, LookupError):
        directory = templar.template(variables.get("topology_directory")) or variables["playbook_dir"]
        extra = templar.template(variables.get("topology_extra_sources"))
        written = written_sources({"config": variables.get("topology_config"), EXTRA_SOURCES: extra}).values()
        sources = [path for one in written for path in resolve_list("sources", one.get("config") or {}, templar)]
        loaded = {os.path.realpath(one) for one in variables.get("ansible_inventory_sources", ())}
        paths = (os.path.realpath(os.path.join(directory, os.path.expanduser(one))) for one in sources)
        return [os.path.relpath(path) for path in paths if path not in loaded]
    return []
