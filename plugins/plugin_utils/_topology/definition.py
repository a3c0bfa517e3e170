# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A topology's variables, and the module arguments that follow from them."""

from collections.abc import Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any

from ansible.errors import AnsibleError
from ansible.inventory.host import Host
from ansible.template import Templar

from ...module_utils._config.topology import discovery_options_with_defaults
from ...module_utils._model.errors import add_topology_prefix
from .._inventory.cluster_file import MERGED_VARIABLES
from .._inventory.extra_vars import describe_dropped_words
from .._inventory.hidden_secrets import with_secrets_read
from .._inventory.source_options import TopologyError
from .._inventory.variables import OWN_VARIABLES_OPTION, TOPOLOGY, check_variables, exclude_user_variables
from .arguments import arguments_from_host_variables
from .in_process import connection_of
from .layers import Layers, merge_by_key
from .shared_keys import without_unused_shared_keys


@dataclass(frozen=True)
class TopologyDefinition:
    """A topology, with the variables that a task on its own host would see.

    ``is_of_inventory``: False if the topology is only the ``topology_`` variables of one of the user's machines.
    ``stand_in``: if the inventory holds the topology only as data, the host that was created to collect its variables.
    """

    name: str
    variables: Mapping[str, Any]
    templar: Templar
    loader: Any
    layers: Layers
    is_of_inventory: bool = True
    stand_in: Host | None = None

    def resolve(self, variable: str) -> Any:
        """Return a variable's value. The layers of ``policy`` and ``driver_config`` are merged by key."""
        layers = (self.variables, *self.layers[::-1]) if variable in MERGED_VARIABLES else (self.variables,)
        values = {id(one[variable]): one[variable] for one in layers if variable in one}
        written = [with_secrets_read(variable, one, self.variables, self.loader) for one in reversed(values.values())]
        if len(written) > 1:
            return merge_by_key(written, variable == "topology_policy", self.templar.template)
        return self.templar.template(written[0] if written else None)

    @property
    def has_host(self) -> bool:
        return self.stand_in is None

    @property
    def is_local(self) -> bool:
        return connection_of(self.variables, self.templar) == "local"

    @property
    def directory(self) -> str:
        """The directory in which the topology's relative paths start."""
        return str(self.resolve("topology_directory") or self.loader.get_basedir())

    def find_problem(self) -> str | None:
        """Return the error message if the topology is invalid, or has a misspelt or misplaced variable."""
        subject, variables = f"topology {self.name!r}", self.variables
        servers = variables["groups"].get(self.name, ())[:1] if self.is_of_inventory else ()
        return (
            variables.get("topology_problem")
            or describe_dropped_words(variables)
            or check_variables(subject, variables, lambda: self.resolve(OWN_VARIABLES_OPTION))
            or next((self.describe_misplaced(variables["hostvars"].raw_get(host)) for host in servers), None)
        )

    def describe_misplaced(self, of_machine: Mapping[str, Any]) -> str | None:
        """Return the error message if a machine has ``topology_`` variables that this topology would ignore."""
        if "topology_strategy" in of_machine:
            return None  # they belong to a topology of its own
        layers = (*self.layers, self.variables)
        misplaced = [
            name
            for name in sorted(TOPOLOGY.intersection(of_machine) - {"topology_name", OWN_VARIABLES_OPTION})
            if not any(
                name in one and (one[name] is of_machine[name] or one[name] == of_machine[name]) for one in layers
            )
        ]
        names = exclude_user_variables(
            dict.fromkeys(misplaced, "misplaced"), lambda: self.resolve(OWN_VARIABLES_OPTION)
        )
        problem = (
            f"{' and '.join(names)}: is set for the host {of_machine['inventory_hostname']}, whose variables do not "
            "apply to the topology. Set it in the cluster file, in group_vars/topologies, or in the play's vars. "
            f"If the variable is your own, add it to {OWN_VARIABLES_OPTION}"
        )
        return add_topology_prefix(self.name, problem) if names else None

    def complete_arguments(
        self, given: Mapping[str, Any], spec: Collection[str], are_defaults: bool = False
    ) -> dict[str, Any]:
        """Return the topology's options with those of a task, which are one more layer.

        :param are_defaults: whether the topology's options take precedence over the task's.
        :raises TopologyError: a template failed.
        """
        given = {option: value for option, value in given.items() if value is not None}
        if self.is_of_inventory:
            given.pop("topology", None)  # it has only selected the topology
        layered = [option for option in spec if option in given and f"topology_{option}" in MERGED_VARIABLES]
        layer = {f"topology_{option}": given.pop(option) for option in layered}
        if are_defaults:
            merged = replace(self, variables={**layer, **self.variables}, layers=(layer, *self.layers))
        else:
            merged = replace(self, variables={**self.variables, **layer}, layers=(*self.layers, self.variables))
        options = [option for option in spec if are_defaults or option not in given]
        try:
            own = arguments_from_host_variables(self.name, merged.variables, options, merged.resolve)
        except TopologyError:
            raise
        except AnsibleError as error:
            raise TopologyError(add_topology_prefix(self.name, str(error))) from None
        arguments = {**given, **own} if are_defaults else {**own, **given}
        if "driver" not in spec:  # the nodes get the names that the topology's driver uses
            arguments |= discovery_options_with_defaults({**arguments, **self._options_of_driver()})
        return self.drop_unused_shared_keys(arguments, {} if are_defaults else layer)

    def drop_unused_shared_keys(self, arguments: Mapping[str, Any], of_task: Mapping[str, Any]) -> dict[str, Any]:
        """Return the arguments without the unused keys that neither the topology's definition nor the task sets."""
        if not (arguments.get("policy") or arguments.get("driver_config")):
            return dict(arguments)
        definitions = [layer for layer in self.layers if "topology_strategy" in layer]
        options = {} if "driver_config" in arguments else self._options_of_driver()
        return without_unused_shared_keys(arguments, options, (*definitions, of_task))

    def _options_of_driver(self) -> dict[str, Any]:
        options = {}
        for option in ("driver", "driver_config", "list_nodes_tasks"):
            with suppress(AnsibleError):  # a discovery needs no cookie
                options[option] = self.resolve(f"topology_{option}")
        return options
