# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the arguments of a module from a topology and from the options of a task, and validates them."""

import json
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from datetime import date
from typing import Any

from ansible.errors import AnsibleError, AnsibleValueOmittedError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.datatag import native_type_name
from ansible.module_utils.errors import ArgumentTypeError, ElementError, SubParameterTypeError
from ansible.utils.display import Display

from ...module_utils._config.argument_errors import describe_argument_errors
from ...module_utils._config.secret_options import find_secret_options
from ...module_utils._config.topology import discovery_options_with_defaults
from ...module_utils._config.unused_options import find_unused_for_driver, find_unused_in_policy
from ...module_utils._io.run_context import RunContext, read_run_context
from ...module_utils._model.errors import add_topology_prefix
from ...module_utils._model.options import DriverOptions
from ...module_utils._module import CommandRequest
from .._inventory.cluster_file import MERGED_VARIABLES
from .._inventory.source_options import TopologyError
from .._inventory.template_errors import explain_template_error
from .caller import Kind
from .definition import TopologyDefinition
from .find import list_topologies
from .hook_variables import identify_hook
from .run_variables import (
    ALSO_FAIL_ON,
    DEFAULT_MEMORY,
    RUN_VARIABLES,
    names_to_remove,
    parse_survey_answer,
)

_VARIABLES = {
    **RUN_VARIABLES,
    "cluster_file": "topology_file",
    "queue_events": "topology_on_event",
    "hook_id": "topology_on_event",
}
_SHORTEST_SECRET = 6
"""A shorter secret often occurs inside other words, which are then masked too."""
_TYPE_ERRORS = (ArgumentTypeError, ElementError, SubParameterTypeError)


class UnsafeMessageError(TopologyError):
    """A failed template or a value of the wrong type. The message may quote a secret."""


def build_arguments(
    topology: TopologyDefinition, spec: Collection[str], given: Mapping[str, Any] = frozendict()
) -> dict[str, Any]:
    """Return a module's arguments: the topology's settings and the variables of this run, with a task's options.

    :raises TopologyError: a template failed.
    """
    given = {option: value for option, value in given.items() if value is not None and option != "topology"}
    are_defaults, variables = topology.caller.kind is Kind.ROLE, topology.variables
    arguments = {**given, "topology": topology.state_name}
    for option in (one for one in spec if one != "topology"):
        name = _VARIABLES.get(option, f"topology_{option}")
        if name in variables and (are_defaults or option not in given or name in MERGED_VARIABLES):
            own = {"lowest" if are_defaults else "highest": given.get(option)} if name in MERGED_VARIABLES else {}
            with suppress(AnsibleValueOmittedError):
                arguments[option] = _resolve(topology, option, name, own)
    if "memory" in spec and arguments.get("memory") is None and DEFAULT_MEMORY in variables:
        arguments["memory"] = topology.resolve(DEFAULT_MEMORY)
    if "queue_events" in spec:
        arguments["queue_events"] = bool(arguments.get("queue_events"))
    if "hook_id" not in given and (hook := arguments.pop("hook_id", None)):
        arguments["hook_id"] = identify_hook(str(hook), variables, topology.resolve)
    if "fail_on" in spec and ALSO_FAIL_ON in variables:
        parts = arguments.get("fail_on") or [], topology.resolve(ALSO_FAIL_ON) or []
        arguments["fail_on"] = [word for one in parts for word in (one if isinstance(one, list) else [one])]
    of_run = (RUN_VARIABLES.keys() & arguments) - given.keys()
    arguments |= {option: parse_survey_answer(arguments[option]) for option in of_run}
    if "remove" in of_run:
        arguments["remove"] = names_to_remove(topology.name, _list_neighbours(topology), arguments["remove"])
    if (
        "strategy" in spec and "policy" not in spec and "driver" not in spec
    ):  # the nodes get the names that the topology's driver uses
        arguments |= discovery_options_with_defaults({**arguments, **_find_options_of_driver(topology)})
    return _without_unused_shared_keys(topology, arguments, {} if are_defaults else given)


def _resolve(topology: TopologyDefinition, option: str, name: str, own: Mapping[str, Any]) -> Any:
    try:
        return topology.resolve(name, **own)
    except AnsibleValueOmittedError:
        raise
    except (AnsibleError, ValueError) as error:
        path, template = topology.variables.get("topology_file"), topology.variables[name]
        if explanation := explain_template_error(error, topology.name, option, path, template):
            raise TopologyError(explanation) from None
        raise UnsafeMessageError(add_topology_prefix(topology.name, f"{option}: {error}")) from None


def _list_neighbours(topology: TopologyDefinition) -> list[str]:
    """Return the topologies among which the names in ``converge_remove`` are looked up."""
    if not topology.is_in_other_play:
        return list(topology.variables.get("ansible_play_hosts_all") or [topology.name])
    return [topology.name] if topology.caller.kind is Kind.ROLE else list_topologies(topology.caller)


def _find_options_of_driver(topology: TopologyDefinition) -> dict[str, Any]:
    options = {}
    for option in ("driver", "driver_config", "list_nodes_tasks"):
        with suppress(AnsibleError):  # a discovery needs no cookie
            options[option] = topology.resolve(f"topology_{option}")
    return options


def _without_unused_shared_keys(
    topology: TopologyDefinition, arguments: dict[str, Any], of_task: Mapping[str, Any]
) -> dict[str, Any]:
    """Drop the keys without an effect that only a variable for many topologies sets.

    The module refuses such a key, but a group's ``drain: true`` is meant for the topologies that can drain.
    """
    if not (arguments.get("policy") or arguments.get("driver_config")):
        return arguments
    options = {**({} if "driver_config" in arguments else _find_options_of_driver(topology)), **arguments}
    own = [one.values for one in topology.layers if "topology_strategy" in one.values]
    own.append({f"topology_{option}": value for option, value in of_task.items()})
    with suppress(AttributeError, TypeError):  # an option has the wrong type, which validation reports
        if options.get("list_nodes_tasks"):
            unused = list(find_unused_in_policy(options.get("policy") or {}, "task files", DriverOptions()))
        else:
            unused = list(find_unused_for_driver(options))
        for section, key, _why in unused:
            written = [layer[name] for layer in own if (name := f"topology_{section}") in layer]
            if key in (arguments.get(section) or ()) and all(
                isinstance(one, Mapping) and key not in one for one in written
            ):
                arguments[section] = {name: value for name, value in arguments[section].items() if name != key}
    return arguments


def build_validated_request(
    arguments: Mapping[str, Any], spec: Mapping[str, Any], check_mode: bool, context: RunContext | None = None
) -> CommandRequest:
    """Validate the arguments against the module's argument spec, and return the request to run.

    :raises TypeError: an argument has a type that cannot be passed to a module.
    :raises TopologyError: the arguments do not fit the spec.
    """
    plain_arguments = _as_json(arguments)
    validated = ArgumentSpecValidator(spec).validate(plain_arguments)
    params = validated.validated_parameters
    # Validation can change a value's type, and turns a text such as "cookie=x" into a dictionary.
    secrets = {str(value) for values in (plain_arguments, params) for _path, value in find_secret_options(spec, values)}
    request = CommandRequest(params, check_mode, secrets, Display().verbosity, context or read_run_context())
    if validated.error_messages:
        is_mistyped = any(isinstance(one, _TYPE_ERRORS) for one in validated.errors.errors)
        kind = UnsafeMessageError if is_mistyped else TopologyError
        raise kind(request.format_failure(describe_argument_errors(spec, arguments, validated.error_messages)))
    return request


def short_secret_warnings(spec: Mapping[str, Any], arguments: Mapping[str, Any]) -> Iterator[str]:
    """Yield a warning for each secret so short that masking it garbles the output."""
    topology = str(arguments.get("topology") or "default")
    for path, value in find_secret_options(spec, arguments):
        if 0 < len(str(value)) < _SHORTEST_SECRET:
            yield (
                f"topology {topology!r}: {'.'.join(path)} has fewer than {_SHORTEST_SECRET} characters. "
                "Ansible masks this text even inside other words, which can garble the output. Use a longer secret."
            )


def _as_json(value: Any, option: str = "") -> Any:
    """Return a copy of the value as a module would receive it: plain JSON data without Ansible's template tags.

    :raises TypeError: JSON cannot hold the value. The message names only its type, since it may be a secret.
    """
    try:
        return json.loads(json.dumps(value, default=_date_as_text))
    except TypeError as error:
        if isinstance(value, Mapping):
            for key, inner in value.items():
                _as_json(inner, f"{option}.{key}" if option else key)
        raise TypeError(f"{option}: {error}") from None


def _date_as_text(value: Any) -> str:
    if not isinstance(value, date):
        raise TypeError(f"is of type {native_type_name(value)}, which cannot be passed to a module")
    return value.isoformat()
