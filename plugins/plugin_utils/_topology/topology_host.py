# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the topology of a task or a lookup: in its options, in its host's variables, or by name in the inventory."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from ansible.errors import AnsibleError
from ansible.module_utils.common.validation import check_type_dict, check_type_list
from ansible.template import Templar

from ...module_utils._config.topology import discovery_options_with_defaults
from ...module_utils._model.errors import add_topology_prefix
from ...module_utils._model.names import abbreviate_names
from ...module_utils._private_api import current_task, inventory_host
from .._inventory.controller_paths import with_controller_paths
from .._inventory.hidden_secrets import with_secrets_read
from .._inventory.source_options import TopologyError
from .._inventory.variables import OWN_VARIABLES_OPTION, check_variables
from .arguments import arguments_from_host_variables
from .in_process import connection_of

ROLE = "selfheal.cluster.converge"
_NEVER_OF_PLAY = ("topology_name", "ansible_become", "ansible_connection")


@dataclass(frozen=True)
class TopologyHost:
    """The inventory host that represents a topology, with the variables that a task on this host would see."""

    name: str
    variables: Mapping[str, Any]
    templar: Templar
    loader: Any

    def resolve(self, variable: str) -> Any:
        return self.templar.template(with_secrets_read(variable, self.variables, self.loader))

    @property
    def is_local(self) -> bool:
        return connection_of(self.variables, self.templar) == "local"

    @property
    def directory(self) -> str:
        """The directory in which the topology's relative paths start."""
        return str(self.resolve("topology_directory") or self.loader.get_basedir())

    def find_problem(self) -> str | None:
        """Return the error message if the topology is invalid or has a misspelt variable."""
        return self.variables.get("topology_problem") or check_variables(
            f"topology {self.name!r}", self.variables, lambda: self.resolve(OWN_VARIABLES_OPTION)
        )

    def complete_arguments(
        self, given: Mapping[str, Any], spec: Collection[str], merges_driver: bool = True
    ) -> dict[str, Any]:
        """Return the topology's options with those of a task that names it.

        The task's ``policy`` and ``driver_config`` change single keys, and ``protect`` is added to. Its other options
        replace the topology's.

        :raises TopologyError: a template failed.
        """
        given = {option: value for option, value in given.items() if option != "topology" and value is not None}
        options = [option for option in spec if option == "policy" or option not in given]
        try:
            own = arguments_from_host_variables(self.name, self.variables, options, self.resolve)
        except TopologyError:
            raise
        except AnsibleError as error:
            raise TopologyError(add_topology_prefix(self.name, str(error))) from None
        with suppress(TypeError):  # validation reports a value that is not a dictionary
            policy = check_type_dict(own.get("policy") or {})
            if "policy" in given:
                policy = given["policy"] = {**policy, **_adding_to_protect(policy, given["policy"])}
            if "policy_override" in given:
                given["policy_override"] = _adding_to_protect(policy, given["policy_override"])
        if merges_driver and "driver_config" in given:
            with suppress(AnsibleError, TypeError):  # the task may supply a secret that the topology cannot resolve
                known = check_type_dict(self.resolve("topology_driver_config") or {})
                given["driver_config"] = {**known, **check_type_dict(given["driver_config"])}
        arguments = {**own, **given}
        if "driver" not in spec:  # the nodes get the names that the topology's driver uses
            arguments |= discovery_options_with_defaults({**arguments, **self._options_of_driver()})
        return with_controller_paths(arguments, self.directory) if self.is_local else arguments

    def _options_of_driver(self) -> dict[str, Any]:
        options = {}
        for option in ("driver", "driver_config", "list_nodes_tasks"):
            with suppress(AnsibleError):  # a discovery needs no cookie
                options[option] = self.resolve(f"topology_{option}")
        return options


def _adding_to_protect(policy: Mapping[str, Any], given: Any) -> dict[str, Any]:
    """Return the keys that are given. If ``protect`` is one of them, it has the policy's patterns too."""
    changes = {key: value for key, value in check_type_dict(given).items() if value is not None}
    if "protect" in changes:
        changes["protect"] = [*check_type_list(policy.get("protect") or []), *check_type_list(changes["protect"])]
    return changes


def describe_missing_strategy(variables: Mapping[str, Any], templar: Templar) -> str | None:
    """Return the error message if the role ``converge`` runs on a host that has no topology."""
    if "topology_strategy" in variables:
        return None
    name, known = templar.template(variables.get("topology_name")), variables["groups"].get("topologies", ())
    problem = f"{variables['inventory_hostname']} is not a topology, and has no variable topology_strategy"
    if not known:
        return f"{problem}. Set that variable, or add a .cluster.yml file with -i and write a play for its topology"
    if name and name not in known:
        problem += f". The inventory has no topology {name!r}, only {abbreviate_names(known)}"
    return (
        f"{problem}. The role runs on the topology's own host, because its hooks run there. Add a second play:\n"
        f"- hosts: {name if name in known else 'topologies'}\n  gather_facts: false\n  roles: [{ROLE}]"
    )


def find_topology(
    given: Mapping[str, Any], variables: Mapping[str, Any], templar: Templar, loader: Any, as_maintenance: bool = False
) -> TopologyHost | None:
    """Return the host whose variables define the topology, or None if the given options define it.

    :param as_maintenance: whether the option ``topology`` always selects from the inventory, and the host's variables
        may hold the topology's secrets. Otherwise, on a host that has ``topology_strategy`` and is not one of the
        inventory's topologies, the option only names the stored state.
    :raises TopologyError: there is no such topology.
    """
    if "strategy" in given:
        return None
    host, name = variables.get("inventory_hostname"), given.get("topology")
    known = variables.get("groups", {}).get("topologies", ())
    if host in known or "topology_strategy" in variables:
        is_own = name in (None, host, templar.template(variables.get("topology_name")))
        if is_own or not (as_maintenance or (host in known and str(name) in known)):
            return TopologyHost(str(host), variables, templar, loader)
    if str(name) not in known:
        problem = (
            f"topology {name!r}: the inventory has no such topology" if name else "topology or strategy is required"
        )
        advice = (
            f"The inventory has {abbreviate_names(known)}"
            if known
            else "Add a .cluster.yml file with -i, or see the errors above"
        )
        raise TopologyError(f"{problem}. {advice}. Alternatively, define the topology here, starting with strategy")
    own = _variables_of(str(name), variables, as_maintenance)
    return TopologyHost(str(name), own, templar.copy_with_new_env(available_variables=own), loader)


def _variables_of(name: str, variables: Mapping[str, Any], is_shared: bool) -> dict[str, Any]:
    """Return a topology's variables for the current task, with those of the play but none of the play's host.

    :param is_shared: whether to use the host's variables after all, where the topology's inventory has none.
    """
    task = current_task()
    manager = task.get_variable_manager() if task else None
    # A template that is evaluated through hostvars has no hostvars itself.
    hostvars = (variables if "hostvars" in variables or not manager else manager.get_vars())["hostvars"]
    own, host = hostvars.raw_get(name), inventory_host(hostvars, name)
    if is_shared:
        own = {key: variables[key] for key in variables if not key.startswith(("topology_", "ansible_become"))} | own
    elif manager and host:
        in_play = manager.get_vars(play=task.get_play(), host=host, task=task)
        own = {"ansible_connection": task.get_play().connection, **own}
        own |= {key: value for key, value in in_play.items() if not key.startswith(_NEVER_OF_PLAY)}
    return {**own, "hostvars": hostvars, "ansible_play_hosts_all": variables["groups"]["topologies"]}
