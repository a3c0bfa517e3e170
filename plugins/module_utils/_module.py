# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shared entry point of all modules. It reports each failure with the topology's name and with secrets masked."""

from collections.abc import Callable, Mapping, Set
from contextlib import nullcontext
from typing import Any, NamedTuple, NoReturn

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ._config.argument_errors import describe_argument_errors
from ._config.argument_spec import top_level_spec
from ._config.secret_options import find_secret_options, mask_options
from ._io.debug_log import capture_log
from ._io.run_context import BY_HAND, RunContext, read_run_context
from ._io.secrets import mask
from ._model.errors import ClusterError, ErrorWithModuleResult, MissingLibraryError, add_topology_prefix
from ._model.options import Spec
from ._model.results import ModuleResult
from ._private_api import module_verbosity
from ._results.findings import warnings_beside_report

DEBUG_VERBOSITY = 3
"""From this verbosity on (``-vvv``), a result has the key ``debug_log``."""


class CommandRequest(NamedTuple):
    """The input of one Ansible module call.

    ``params``: the validated module arguments.
    ``secrets``: the values that must not appear in any output.
    ``verbosity``: the number of ``-v`` options given to Ansible.
    """

    params: Mapping[str, Any]
    check_mode: bool
    secrets: Set[str]
    verbosity: int = 0
    context: RunContext = BY_HAND

    @property
    def topology(self) -> str:
        return str(self.params.get("topology") or "default")

    def mask_secrets(self, value: Any) -> Any:
        return mask(value, self.secrets)

    def format_failure(self, problem: str) -> str:
        """Prefix an error message with the topology's name, then mask secrets, including any in that name."""
        return str(self.mask_secrets(add_topology_prefix(self.topology, problem)))


class Command(NamedTuple):
    """An Ansible module's argument spec and implementing function, shared by the module and its action plugin."""

    spec: Mapping[str, Any]
    run: Callable[[CommandRequest], ModuleResult]


class CommandResult(NamedTuple):
    """The result of a module call, before secrets are masked. ``problem`` is the error message if the call failed."""

    returned: ModuleResult
    problem: str | None = None
    traceback: str | None = None


def execute_command(command: Command, request: CommandRequest) -> CommandResult:
    """Run a module's implementing function and return its result. Errors are returned in the result, not raised."""
    is_debugged = request.verbosity >= DEBUG_VERBOSITY
    with capture_log(request.topology, request.mask_secrets) if is_debugged else nullcontext() as captured:
        result = _run_catching_errors(command, request)
    values, warnings = result.returned
    values = {**values, "debug_log": captured.captured_lines()} if captured else values
    return result._replace(returned=ModuleResult(values, warnings))


def _run_catching_errors(command: Command, request: CommandRequest) -> CommandResult:
    try:
        return CommandResult(command.run(request))
    except ErrorWithModuleResult as error:
        return CommandResult(ModuleResult(error.result, error.warnings), str(error))
    except MissingLibraryError as error:
        return CommandResult(ModuleResult({}), str(error), error.traceback)
    except ClusterError as error:
        return CommandResult(ModuleResult({}), str(error))
    except KeyboardInterrupt:
        return CommandResult(ModuleResult({}), "interrupted before it finished")
    except Exception as error:  # a traceback could show a secret, and does not help users
        return CommandResult(ModuleResult({}), f"unexpected {type(error).__name__}: {error}")


class ClusterModule(AnsibleModule):
    """An AnsibleModule that validates its nested options itself, and whose failure messages name the topology.

    Ansible gets only the top level of the spec, and so knows no secret. ``request`` has the real arguments. ``params``
    has a masked copy, because Ansible may return it with the result.
    """

    def __init__(self, spec: Spec) -> None:
        self.full_spec = spec
        self.is_validated = False
        super().__init__(argument_spec=top_level_spec(spec), supports_check_mode=True)  # type: ignore[no-untyped-call]
        self.validate_arguments()
        self.log(f"Invoked with {' '.join(f'{key}={value}' for key, value in self.params.items())}", self.params)

    def validate_arguments(self, *earlier_errors: str) -> None:
        """Validate the arguments against the full spec and mask their secrets. Fail the module if they are invalid."""
        spec = self.full_spec
        given = {key: value for key, value in self.params.items() if value is not None or key not in spec}
        validated = ArgumentSpecValidator(spec).validate(given)
        params = validated.validated_parameters
        secrets = {str(value) for values in (given, params) for _path, value in find_secret_options(spec, values)}
        self.no_log_values.update(secrets - {""})
        verbosity, context = module_verbosity(self), read_run_context()
        self.request = CommandRequest(params, self.check_mode, self.no_log_values, verbosity, context)
        self.params, self.is_validated = self.request.mask_secrets(mask_options(spec, params)), True
        if errors := earlier_errors or validated.error_messages:
            self.fail_json(describe_argument_errors(spec, params, errors))

    def log(self, msg: str, log_args: Any = None) -> None:
        if self.is_validated:  # Ansible's own line "Invoked with" comes earlier, and has the secrets
            super().log(msg, log_args)  # type: ignore[no-untyped-call]

    def fail_json(self, msg: str, **kwargs: Any) -> NoReturn:
        if not self.is_validated:  # Ansible's own check has failed
            self.validate_arguments(msg)
        super().fail_json(self.request.format_failure(msg), **kwargs)


def run_as_module(command: Command) -> NoReturn:
    """Run ``command`` as a regular Ansible module: parse the arguments, execute it, and exit with its result."""
    module = ClusterModule(command.spec)
    done = execute_command(command, module.request)
    values = module.request.mask_secrets(done.returned.values)
    warnings = done.returned.warnings
    if module.request.context.is_reported:
        warnings = warnings_beside_report(module.request.topology, done.returned.values, warnings)
    for warning in warnings:
        module.warn(str(module.request.mask_secrets(warning)))
    if done.problem is None:
        module.exit_json(**values)
    module.fail_json(done.problem, exception=done.traceback, **values)
