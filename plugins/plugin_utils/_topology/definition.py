# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A topology as one caller sees it: its settings, and the variables for their templates."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property, reduce
from typing import Any, Self

from ansible import constants as C
from ansible.inventory.host import Host
from ansible.template import Templar
from ansible.utils.vars import combine_vars

from ...module_utils._model.errors import add_topology_prefix
from .._inventory.cluster_file import MERGED_VARIABLES
from .._inventory.extra_vars import describe_faulty_extra_vars
from .._inventory.hidden_secrets import with_secrets_read
from .._inventory.variables import OWN_VARIABLES_OPTION, check_variables, exclude_user_variables
from .caller import Caller
from .layers import SETTINGS, Layer, merge_by_key


@dataclass(frozen=True)
class TopologyDefinition:
    """A topology's settings, as one task sees them.

    ``name``: the topology's name in the inventory, or the name of the machine whose variables define it.
    ``variables``: the variables for its templates, including the final value of each setting.
    ``layers``: the places that give settings. ``misplaced``: other places with settings, which are refused.
    ``host``: the topology's host, a stand-in if the inventory has the topology only as data, or else None.
    """

    caller: Caller
    name: str
    variables: Mapping[str, Any]
    templar: Templar
    layers: Sequence[Layer]
    host: Host | None = None
    misplaced: Sequence[Layer] = ()

    @classmethod
    def of(cls, caller: Caller, name: str, variables: Mapping[str, Any], layers: Sequence[Layer]) -> Self:
        """Build a topology that takes its settings only from ``layers``. Settings among ``variables`` are dropped."""
        values = {key: one for key, one in variables.items() if key not in SETTINGS}
        settings = ({key: layer.values[key] for key in SETTINGS.intersection(layer.values)} for layer in layers)
        values |= reduce(combine_vars, filter(None, settings), {})  # as ``hash_behaviour`` says
        templar = caller.templar.copy_with_new_env(available_variables=values)
        return cls(caller, name, values, templar, layers)

    def resolve(self, variable: str, lowest: Any = None, highest: Any = None) -> Any:
        """Return a variable's value. ``policy`` and ``driver_config`` are merged by key, with two further values."""
        layers = [one.values for one in self.layers] if variable in MERGED_VARIABLES else []
        found = (lowest, *(one.get(variable) for one in (*layers, self.variables)), highest)
        values = reversed({id(one): one for one in reversed(found) if one is not None}.values())
        written = [with_secrets_read(variable, one, self.variables, self.caller.loader) for one in values]
        if len(written) > 1:
            return merge_by_key(written, variable == "topology_policy", self.templar.template)
        return self.templar.template(written[0] if written else None)

    @property
    def has_host(self) -> bool:
        """Whether a task can run on the topology's host."""
        return bool(self.host) and self.name in self.caller.inventory.hosts

    @property
    def is_in_other_play(self) -> bool:
        """Whether the play is for other hosts than the topology's, so that its ``become`` is meant for those."""
        return self.caller.host != self.name

    @property
    def state_name(self) -> str:
        """The name that selects the stored state. ``topology_name`` does not rename a topology of a cluster file."""
        is_of_file = self.host and "topology_file" in self.host.vars
        return self.name if is_of_file else str(self.resolve("topology_name") or self.name)

    @cached_property
    def is_local(self) -> bool:
        return connection_of(self.variables, self.templar) == "local"

    @property
    def directory(self) -> str:
        """The directory in which the topology's relative paths start."""
        return str(self.resolve("topology_directory") or self.caller.loader.get_basedir())

    def find_problem(self) -> str | None:
        """Return the error message if the topology is invalid, or has a misspelt or misplaced variable."""
        variables = self.variables
        return (
            variables.get("topology_problem")
            or describe_faulty_extra_vars(variables)
            or check_variables(f"topology {self.name!r}", variables, self.list_own_variables)
            or self._describe_misplaced()
        )

    def list_own_variables(self) -> Any:
        return self.resolve(OWN_VARIABLES_OPTION)

    def _describe_misplaced(self) -> str | None:
        places = {name: layer.place for layer in self.misplaced for name in SETTINGS.intersection(layer.values)}
        found = exclude_user_variables(places, self.list_own_variables)
        problem = (
            f"{'; '.join(f'{name}: is set {place}' for name, place in found.items())}, where it does not apply to the "
            f"topology. Nothing was changed. Move it into the cluster file or into host_vars/{self.name}, or give it "
            "to the task or the role, or pass it with -e. If the variable is your own, add it to "
            f"{OWN_VARIABLES_OPTION}"
        )
        return add_topology_prefix(self.name, problem) if found else None


def connection_of(variables: Mapping[str, Any], templar: Templar) -> str:
    """Return the short name of a host's connection plugin."""
    value = variables.get("ansible_connection", C.config.get_config_value("DEFAULT_TRANSPORT"))
    return str(templar.template(value)).removeprefix("ansible.builtin.")
