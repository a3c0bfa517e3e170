# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a module's validated arguments from the task's arguments and the host's ``topology_*`` variables."""

import json
from collections.abc import Callable, Iterable, Iterator, Mapping
from datetime import date
from typing import Any

from ansible.errors import AnsibleError, AnsibleValueOmittedError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.datatag import native_type_name
from ansible.module_utils.errors import ArgumentTypeError, ElementError, SubParameterTypeError
from ansible.utils.display import Display

from ...module_utils._config.argument_errors import describe_argument_errors
from ...module_utils._config.secret_options import find_secret_options
from ...module_utils._module import CommandRequest
from .._inventory.source_options import TopologyError
from .._inventory.template_errors import explain_template_error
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


class MistypedValueError(TopologyError):
    """An argument has the wrong type. The message quotes its value, which may contain a secret."""


def arguments_from_host_variables(
    host: str, variables: Mapping[str, Any], options: Iterable[str], resolve: Callable[[str], Any]
) -> dict[str, Any]:
    """Convert a host's ``topology_*`` variables, and the variables that change one run, into module arguments.

    :param options: the names of the arguments to look for.
    :param resolve: returns the templated value of a variable.
    """
    names = [(option, _VARIABLES.get(option, f"topology_{option}")) for option in options]
    arguments: dict[str, Any] = {}
    for option, name in (("topology", "topology_name"), *names):
        try:
            if name in variables:
                arguments[option] = resolve(name)
        except AnsibleValueOmittedError:
            pass
        except (AnsibleError, ValueError) as error:
            explanation = explain_template_error(error, host, option, variables.get("topology_file"), variables[name])
            if explanation:
                raise TopologyError(explanation) from None
            raise
    arguments["topology"] = arguments.get("topology") or host
    if "memory" in dict(names) and arguments.get("memory") is None and DEFAULT_MEMORY in variables:
        arguments["memory"] = resolve(DEFAULT_MEMORY)
    if "queue_events" in dict(names):
        arguments["queue_events"] = bool(arguments.get("queue_events"))
    if hook := arguments.pop("hook_id", None):
        arguments["hook_id"] = identify_hook(str(hook), variables, resolve)
    if "fail_on" in dict(names) and ALSO_FAIL_ON in variables:
        own, added = arguments.get("fail_on") or [], resolve(ALSO_FAIL_ON) or []
        arguments["fail_on"] = [word for one in (own, added) for word in (one if isinstance(one, list) else [one])]
    arguments.update({option: parse_survey_answer(arguments[option]) for option in RUN_VARIABLES.keys() & arguments})
    if "remove" in arguments:
        arguments["remove"] = names_to_remove(host, variables, arguments["remove"])
    return arguments


def build_validated_request(arguments: Mapping[str, Any], spec: Mapping[str, Any], check_mode: bool) -> CommandRequest:
    """Validate the arguments against the module's argument spec, and return the request to run.

    :raises TypeError: an argument has a type that cannot be passed to a module.
    :raises TopologyError: the arguments do not fit the spec.
    """
    plain_arguments = _as_json(arguments)
    validated = ArgumentSpecValidator(spec).validate(plain_arguments)
    params = validated.validated_parameters
    # Validation can change a value's type, and turns a text such as "cookie=x" into a dictionary.
    secrets = {str(value) for values in (plain_arguments, params) for _path, value in find_secret_options(spec, values)}
    request = CommandRequest(params, check_mode, secrets, Display().verbosity)
    if validated.error_messages:
        is_mistyped = any(isinstance(one, _TYPE_ERRORS) for one in validated.errors.errors)
        kind = MistypedValueError if is_mistyped else TopologyError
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
