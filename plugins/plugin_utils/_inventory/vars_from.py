# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resolves the templates of a topology that has ``vars_from``.

The topology's host holds no variable of the group. Each of its templates is replaced by a call of the lookup
``topology_value``, which reads the template from the cluster file and evaluates it here when a task needs it.
"""

import os
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from ansible.errors import AnsibleError, AnsibleUndefinedVariable, AnsibleValueOmittedError
from ansible.module_utils.common.validation import check_type_dict, check_type_list
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template
from ansible.vars.hostvars import HostVarsVars

from ...module_utils._config.sources import SOURCE_KEYS
from ...module_utils._config.values import split_list_items
from ...module_utils._model.aliases import nested_strings
from ...module_utils._model.suggestions import did_you_mean
from ...module_utils._strategies.common.programs import resolve_config_path
from .cluster_file import TOPOLOGY_KEYS, VARS_FROM
from .controller_paths import with_controller_paths
from .group_variables import GroupVariables, read_group_variables
from .raw_text import parse_cluster_file
from .source_options import LocatedError, PluginError
from .template_errors import UNDEFINED, describe_undefined_variable
from .vault import describe_missing_password, is_vault_error

# The keys are option names, which have been checked.
_LOOKUP = "{{ query('selfheal.cluster.topology_value', %s) | first | default(omit) }}"
_GROUP = "__vars_from"
_OF_TOPOLOGY_HOST = re.compile(r"ansible_|inventory_|hostvars$|vars$")
"""The variables that describe the topology's host. In a group's template they would stand for one of the servers."""
_FAILED_PLUGIN = re.compile(r"[Tt]he (?:lookup|filter|test) plugin '[\w.]+' (?:failed|was not found)")
_TOPOLOGIES_BY_FILE: dict[str, Mapping[str, Any]] = {}


def keep_topologies(path: str, topologies: Mapping[str, Any]) -> None:
    """Keep a cluster file's topologies, so that Ansible's forked workers need not parse the file again."""
    _TOPOLOGIES_BY_FILE[os.path.abspath(path)] = topologies


def list_kept_topologies() -> list[Mapping[str, Any]]:
    """Return the options of all topologies in the cluster files that were read. They may be invalid or templates."""
    return [one for file in _TOPOLOGIES_BY_FILE.values() for one in file.values() if isinstance(one, Mapping)]


def read_topology(loader: DataLoader, path: str, topology: str) -> Any:
    """Return a topology's options as they are written in its cluster file, or None. AWX jobs have to read the file."""
    if path not in _TOPOLOGIES_BY_FILE:
        parse_cluster_file(loader, path)
        document = loader.load_from_file(path, cache="none", unsafe=True, trusted_as_template=True)
        _TOPOLOGIES_BY_FILE[path] = document.get("topologies") or {}
    return _TOPOLOGIES_BY_FILE[path].get(topology)


def deferred_host_vars(
    variables: Mapping[str, Any], options: Mapping[str, Any], is_template: Callable[[Any], bool]
) -> dict[str, Any]:
    """Return the variables of a topology's host, with a call of the lookup in place of each template."""
    deferred = dict(variables)
    for keys in _find_templates(options, is_template):
        name, call = f"topology_{keys[0]}", trust_as_template(_LOOKUP % ", ".join(f"'{key}'" for key in keys))
        deferred[name] = {**deferred[name], keys[1]: call} if keys[1:] else call
    return deferred


def is_deferred(value: Any) -> bool:
    """Whether a value is a call of the lookup, which stands for a template of the cluster file."""
    return isinstance(value, str) and value.startswith(_LOOKUP.partition("%")[0])


def _find_templates(options: Mapping[str, Any], is_template: Callable[[Any], bool]) -> Iterator[tuple[str, ...]]:
    for option, value in options.items():
        if isinstance(value, Mapping) and "options" in TOPOLOGY_KEYS[option]:
            yield from ((option, key) for key, inner in value.items() if is_template(inner))
        elif is_template(value):
            yield (option,)


class TopologyTemplates:
    """The templates of one topology, which can use the variables of the group that ``vars_from`` names.

    :param path: the cluster file.
    :param templar: has the topology's other variables. The group is looked up in ``ansible_inventory_sources``, unless
        the topology has the strategy ``inventory``.
    """

    def __init__(self, options: Mapping[str, Any], path: str, loader: DataLoader, templar: Templar) -> None:
        self._options = options
        self._directory = os.path.dirname(os.path.abspath(path))
        self._loader = loader
        self._templar = templar

    def resolve_source_options(self, topology: str) -> dict[str, Any]:
        """Return the options of the sources with their templates resolved.

        :raises PluginError: see :meth:`resolve`.
        """
        values = {key: self._options[key] for key in SOURCE_KEYS if self._options.get(key) is not None}
        try:
            return dict(self.evaluate(values))
        except AnsibleUndefinedVariable as error:
            if not (problem := describe_undefined_variable(error, values)):
                raise
        except LocatedError as error:
            raise LocatedError(f"topology {topology!r}: {error}") from None
        except PluginError as error:
            problem = error
            try:
                for keys in _find_templates(values, self._templar.is_template):
                    self.resolve(keys)
            except PluginError as with_option:
                problem = with_option
        raise PluginError(f"topology {topology!r}: {problem}", problem.option)

    def resolve(self, keys: Sequence[str]) -> list[Any]:
        """Return a list with the value of an option, which is empty if the value is ``omit``.

        :raises PluginError: the group or the template cannot be read. The message contains no value.
        """
        option = ".".join(keys)
        value: Any = self._options
        try:
            for key in keys:
                if not isinstance(value, Mapping) or key not in value:
                    raise PluginError("is no longer in the cluster file. Update the inventory, and run again")
                value = value[key]
            return [self.evaluate(value)]
        except AnsibleValueOmittedError:
            return []
        except LocatedError:
            raise
        except PluginError as error:
            raise PluginError(f"{error.option or option}: {error}", error.option or option) from None

    def evaluate(self, value: Any) -> Any:
        """Evaluate the templates in a value, and only those variables of the group that they use."""
        name = self._options.get(VARS_FROM)
        # Within a lookup, Ansible's own check for templates does not search containers.
        if name is None or not any(map(self._templar.is_possibly_template, nested_strings(value))):
            return self._templar.template(value)
        group = self._read_group()
        own = self._templar.available_variables
        shared = {key: one for key, one in own.items() if not _OF_TOPOLOGY_HOST.match(key)}
        # Like a host's in ``hostvars``, the group's variables are evaluated on use, and among themselves.
        variables = {
            **own,
            **{key: trust_as_template(f"{{{{ {_GROUP}['{key}'] }}}}") for key in group.names if _is_name(key)},
            _GROUP: HostVarsVars({**shared, **group.values}, group.loader, str(name)),
        }
        try:
            return self._templar.copy_with_new_env(available_variables=variables).template(value)
        except AnsibleValueOmittedError:
            raise
        except AnsibleError as error:
            problem = _describe_error(error, str(name), group, str(value))
        raise PluginError(problem)  # without its cause, for which Ansible would print lines of group_vars

    def list_group_variables(self) -> dict[str, Any]:
        """Return the variables of the group, unevaluated."""
        group = self._read_group()
        return {name: group.values[name] for name in group.names}

    def _read_group(self) -> GroupVariables:
        try:
            return read_group_variables(
                self._loader, self._find_sources(), self._directory, str(self._options[VARS_FROM])
            )
        except LocatedError:
            raise
        except PluginError as error:
            raise PluginError(str(error), error.option or VARS_FROM) from None

    def _find_sources(self) -> tuple[str, ...]:
        """Return the inventory sources that define the group."""
        try:
            if self._templar.template(self._options["strategy"]) != "inventory":
                return tuple(map(str, self._templar.available_variables.get("ansible_inventory_sources") or ()))
            config = self._options.get("config") or {}
            if isinstance(config, Mapping):
                config = {key: config.get(key) for key in ("sources", "directory")}
            params = {"strategy": "inventory", "config": check_type_dict(self._templar.template(config))}
            config = with_controller_paths(params, self._directory)["config"]
            sources = split_list_items(map(str, check_type_list(config.get("sources"))), at_blanks=False)
        except AnsibleError, TypeError:
            raise PluginError(
                f"must be a list of paths that needs no variable of {VARS_FROM}, because the group is read from there",
                "config.sources",
            ) from None
        return tuple(resolve_config_path(config, source) for source in sources)


def _is_name(key: Any) -> bool:
    return isinstance(key, str) and key.isidentifier()


def _describe_error(error: AnsibleError, name: str, group: GroupVariables, template: str) -> str:
    """Describe why a template failed. Ansible's own message may quote a value."""
    if is_vault_error(error):
        message = describe_missing_password()
        return message[0].lower() + message[1:]
    if isinstance(error, AnsibleUndefinedVariable) and (undefined := UNDEFINED.search(str(error))):
        variable = undefined[1]
        is_direct = variable in re.findall(r"\w+", template)
        subject = repr(variable) if is_direct else f"the template depends on {variable!r}, which"
        advice = did_you_mean(variable, filter(_is_name, group.names)) or (
            f". {VARS_FROM} does not read variables of single hosts, facts or roles. Set it in group_vars/{name}"
        )
        return f"{subject} is undefined for the group {name!r}{advice}"
    plugin = _FAILED_PLUGIN.search(str(error))
    cause = "a key or variable is undefined" if isinstance(error, AnsibleUndefinedVariable) else "the template failed"
    return (
        f"{plugin[0].replace('The', 'the', 1) if plugin else cause}. Ansible's message is not shown, because it may "
        f"quote a secret. To see it, evaluate the template with ansible.builtin.debug on a host of the group {name!r}"
    )
