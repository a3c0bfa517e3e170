# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Option validation, discovery and secret masking, shared by the plugins that run on the controller."""

import json
from collections import defaultdict
from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from hashlib import sha256
from typing import Any

from ansible.errors import AnsibleError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.utils.display import Display

from ...module_utils._config.argument_errors import describe_argument_errors
from ...module_utils._config.argument_spec import DISCOVERY_SPEC, TOPOLOGY_SPEC
from ...module_utils._config.secret_options import find_secret_options
from ...module_utils._config.sources import EXTRA_SOURCES, map_sources, written_sources
from ...module_utils._config.topology import parse_source
from ...module_utils._io.secrets import mask
from ...module_utils._model.errors import ClusterError, OptionError
from ...module_utils._model.findings import Finding
from ...module_utils._model.nodes import COMPLETE, FAILED, Discovery
from ...module_utils._model.options import Source
from ...module_utils._model.suggestions import join_problems, unknown_options
from ...module_utils._strategies.registry import discover
lazy from ...module_utils._kubernetes.auth import api_server_key  # most runs need no Kubernetes client

type Spec = Mapping[str, Mapping[str, Any]]


class PluginError(Exception):
    """An error for the user. Its message names the topology and contains no secrets.

    ``option`` is the path of the invalid option, such as ``config.nodes[0]``, or empty.
    """

    def __init__(self, text: str, option: str = "") -> None:
        super().__init__(text)
        self.option = option


class LocatedError(PluginError):
    """An error whose message already names the file that has the mistake."""


class TopologyError(AnsibleError):
    """An error whose message already starts with the topology's name, and is shown as it is."""


class UnknownOptionsError(PluginError):
    """The unknown keys of a cluster file. ``parts`` has an error for each, so that each gets its own line number."""

    def __init__(self, subject: str, problems: Mapping[str, str]) -> None:
        texts = [f"{option}: {problem}" for option, problem in problems.items()]
        texts[0] = subject + texts[0]
        self.parts = [PluginError(text, option) for text, option in zip(texts, problems, strict=True)]
        super().__init__(join_problems(texts), self.parts[0].option)


def validate_options(topology: str, spec: Spec, params: Mapping[str, Any]) -> dict[str, Any]:
    """Validate options as a module's argument spec does: types, choices, required and unknown options.

    :raises PluginError: the options do not fit the spec.
    """
    untagged = strip_ansible_tags(params)
    result = ArgumentSpecValidator(spec).validate(untagged)
    if result.error_messages:
        first_unknown, _problem = next(unknown_options(spec, untagged), ("", ""))
        problem = describe_argument_errors(spec, untagged, result.error_messages)
        raise masked_error(topology, problem, params, first_unknown)
    valid: dict[str, Any] = result.validated_parameters
    return valid


def validate_source(topology: str, params: Mapping[str, Any]) -> Source:
    """Validate a topology's ``strategy`` and ``config``, and return them as a ``Source``.

    :param params: ``strategy`` and ``config``, with templates resolved.
    :raises PluginError: an option is unknown, missing or invalid.
    """
    valid = validate_options(topology, DISCOVERY_SPEC, {**params, "topology": topology})
    return call_with_masked_errors(topology, params, lambda: parse_source(valid))


def poll_source(source: Source) -> Discovery:
    """Query the source. Pass the discovery to :func:`check_discovery` before any part of it is shown.

    :raises PluginError: an option turns out to be wrong, or a library is missing.
    """
    return call_with_masked_errors(source.topology, options_of_source(source), lambda: discover(source))


def options_of_source(source: Source) -> dict[str, Any]:
    """Return the options of a validated source, in which its secrets can be looked up."""
    return {"config": source.config, EXTRA_SOURCES: [{"config": one.config} for one in source.extra]}


def check_discovery(source: Source, discovery: Discovery, find_secrets: Callable[[], Collection[str]]) -> Discovery:
    """Return the discovery with the topology's secrets masked in its messages.

    :param find_secrets: returns the secrets outside ``config``. It may run lookups, so it is called only if needed.
    :raises PluginError: the discovery failed.
    """
    if discovery.reasons or discovery.notes:
        secrets = {*resolve_secrets(options_of_source(source)), *find_secrets()}
        discovery = discovery.derive(
            reword=lambda one: Finding(mask(one.reason, secrets), one.code), notes=tuple(mask(discovery.notes, secrets))
        )
    if discovery.status == FAILED:
        raise PluginError(f"topology {str(source.topology)!r}: the discovery failed: {'; '.join(discovery.reasons)}")
    return discovery


def resolve_secrets(options: Mapping[str, Any], resolve: Callable[[Any], Any] = lambda value: value) -> set[str]:
    """Return the values of a topology's secret options, except those that cannot be resolved.

    :param options: the topology's options, or the variables of its host, which have the prefix ``topology_``.
    :param resolve: resolves the templates in a value.
    """
    secrets: set[str] = set()
    for option, spec in TOPOLOGY_SPEC.items():
        for name in (option, f"topology_{option}") if "options" in spec else ():
            # The task that needs the value reports why it cannot be resolved.
            with suppress(Exception):
                given = options.get(name)
                values = given if isinstance(given, Mapping) else resolve(given) or {}
                for _path, value in find_secret_options({option: spec}, {option: values}):
                    with suppress(Exception):
                        found = resolve(value) or ""
                        secrets.update(map(str, found.values() if isinstance(found, Mapping) else [found]))
    return secrets - {""}


def export_nodes_and_warn(topology: str, discovery: Discovery) -> list[dict[str, Any]]:
    """Return the discovered nodes as dictionaries. Print the discovery's warnings, and warn if it is incomplete."""
    for note in discovery.notes:
        Display().warning(f"topology {topology!r}: {note}")
    if discovery.status != COMPLETE:
        Display().warning(f"topology {topology!r}: the discovery is {discovery.status}: {'; '.join(discovery.reasons)}")
    return [strip_ansible_tags(node.as_dict()) for node in discovery.nodes]


def strip_ansible_tags(value: Any) -> Any:
    """Return a copy without Ansible's data tags, so that nothing in it is evaluated as a template later."""
    return json.loads(json.dumps(value, default=str))


def masked_error(topology: str, problem: str, params: Mapping[str, Any], option: str = "") -> PluginError:
    """Return an error for the user, with the secrets in ``params`` masked."""
    secrets = {str(value) for _path, value in find_secret_options(DISCOVERY_SPEC, params) if value not in (None, "")}
    return PluginError(mask(f"topology {str(topology)!r}: {problem}", secrets), option)


def without_secrets(params: Mapping[str, Any]) -> dict[str, Any]:
    """Return the options of a topology's sources, without the secret options."""
    secrets = {path[-1] for path, _value in find_secret_options(DISCOVERY_SPEC, params)}

    def strip(source: Mapping[str, Any]) -> dict[str, Any]:
        config = source.get("config")
        if isinstance(config, Mapping):
            config = {key: value for key, value in config.items() if key not in secrets}
        return {"strategy": source.get("strategy"), "config": config}

    extra = {EXTRA_SOURCES: params[EXTRA_SOURCES]} if params.get(EXTRA_SOURCES) else {}  # it may be a template
    return {**extra, **map_sources(params, strip)}


def source_cache_digest(topology: str, params: Mapping[str, Any]) -> str:
    """Return a hash of all settings that affect the discovery, for use as a cache key.

    :param params: ``strategy`` and ``config``, with templates resolved and secrets removed.
    """
    request = [topology, params]
    for source in written_sources(params).values():
        if source["strategy"] == "kubernetes":
            request.append(_api_server_cache_key(source["config"] or {}))
    return sha256(json.dumps(strip_ansible_tags(request), sort_keys=True).encode()).hexdigest()[:16]


def _api_server_cache_key(config: Mapping[str, Any]) -> Any:
    """Return a cache key for the Kubernetes API server that the kubeconfig or the environment selects.

    An invalid kubeconfig is not reported here, because the discovery reports it.
    """
    try:
        return api_server_key(defaultdict(lambda: None, config))
    except ClusterError, TypeError, ValueError:
        return None


def call_with_masked_errors[T](topology: str, params: Mapping[str, Any], function: Callable[[], T]) -> T:
    """Call the function, and convert any error into a ``PluginError`` with secrets masked."""
    option = ""
    try:
        return function()
    except OptionError as error:
        problem, option = str(error), error.option
    except ClusterError as error:
        problem = str(error)
    except Exception as error:  # one topology's failure must not hide the others
        problem = f"unexpected {type(error).__name__}: {error}"
    raise masked_error(topology, problem, params, option)
