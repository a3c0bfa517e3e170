# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derives a schedule's RBAC rules, cron expression and checksum from its inventory files. It does no I/O."""

import hashlib
import json
import math
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

from ...module_utils._config.argument_spec import DEFAULT_DRIVER, TOPOLOGY_SPEC
from ...module_utils._config.secret_options import find_secret_options
from ...module_utils._config.sources import EXTRA_SOURCES, written_sources
from ...module_utils._config.topology import AUTO, parse_watch_option
from ...module_utils._config.values import parse_duration, split_list_items
from ...module_utils._drivers import registry as drivers
from ...module_utils._io.yaml_text import AliasError, VaultEncrypted, YamlError, parse_yaml
from ...module_utils._kubernetes.names import is_dns_label
from ...module_utils._kubernetes.resources import RESOURCES
from ...module_utils._model.errors import OptionError
from ...module_utils._state.config_maps.address import (
    POD_CREDENTIALS,
    SCHEME,
    KubernetesAddress,
    object_name,
    parse_address,
)
from ...module_utils._strategies import registry as strategies
from .._inventory.cluster_file import check_keys, check_topology_name
from .._inventory.misplaced_options import find_slips
from .._inventory.source_options import PluginError
from .mentions import is_template
from .plain_secrets import find_secret_argument, find_secret_url_line

type Roles = dict[str, list[dict[str, list[str]]]]

_MINUTE, _HOUR, _DAY = 60, 3600, 86400
_PBKDF2_ITERATIONS = 100_000
_EXIT_SECONDS = 30
"""The time for a short step to be verified, for the state to be stored, and for Ansible to print its report."""


def parse_topologies(files: Mapping[str, str]) -> dict[str, dict[str, Any]]:
    """Parse inventory files, and return their topologies keyed by file name and then by topology name.

    :param files: the text of each file, keyed by file name.
    :raises PluginError: a file is invalid, or has a plain-text secret that would end up in a ConfigMap.
    """
    return {file: dict(_parse_inventory_file(file, text)) for file, text in files.items()}


def required_rbac_rules(
    files: Mapping[str, dict[str, Any]], namespace: str, loops: bool, watch: bool | str = AUTO, is_wide: bool = False
) -> Roles:
    """Return the minimal RBAC rules, per namespace, that the pod's service account needs for these topologies.

    :param files: the result of :func:`parse_topologies`.
    :param namespace: the pod's namespace.
    :param loops: whether the schedule runs as a loop. Only loops watch their sources.
    :param watch: the option ``watch`` for all topologies, or ``auto`` to use each topology's own setting.
    :param is_wide: whether to allow every lookup in these namespaces, for topologies that are added later.
    :raises PluginError: a template determines the permissions, so they are unknown until the pod runs.
    """
    lookups = strategies.get_declared_options("kubernetes").options["lookup"].choices if is_wide else ()
    later = [{"strategy": "kubernetes", "config": {"lookup": lookup}} for lookup in lookups]
    needed: dict[str, dict[tuple[str, str], set[str]]] = {}
    for subject, options in _split_by_source(files):
        for where in _service_account_namespaces(subject, options, namespace):
            rules = needed.setdefault(where, {})
            for one in (options, *later):
                for resource, verbs in _required_permissions(subject, one, loops, watch):
                    rules.setdefault(resource, set()).update(verbs)
    return {
        where: [
            {"apiGroups": [group], "resources": [plural], "verbs": sorted(verbs)}
            for (group, plural), verbs in sorted(rules.items())
        ]
        for where, rules in sorted(needed.items())
    }


def _split_by_source(files: Mapping[str, dict[str, Any]]) -> Iterator[tuple[str, Mapping[str, Any]]]:
    """Yield each source's name in messages, and its topology's options as if that were the only source."""
    for file, topologies in files.items():
        for topology, options in topologies.items():
            subject, extra = f"{file}: topology {topology!r}", options.get(EXTRA_SOURCES)
            if any(map(is_template, extra if isinstance(extra, list) else [extra])):
                raise _template_error(subject, EXTRA_SOURCES)
            for prefix, source in written_sources(options).items():
                yield f"{subject}: {prefix.rstrip('.')}" if prefix else subject, {**options, "config": None, **source}


def default_memory(files: Mapping[str, dict[str, Any]], namespace: str) -> str:
    """Return the option ``memory`` that keeps the state in the pod's namespace, whichever cluster is discovered."""
    is_elsewhere = any(_may_use_own_credentials(options) for found in files.values() for options in found.values())
    return f"{SCHEME}{namespace}{f'?{POD_CREDENTIALS}' if is_elsewhere else ''}"


def state_rbac_rules(
    files: Mapping[str, dict[str, Any]], namespace: str, is_default: bool, is_wide: bool = False
) -> Roles:
    """Return the RBAC rules, per namespace, for the state that the pod's service account keeps in the API.

    Only the state objects can be changed. RBAC cannot limit ``create`` and ``list`` by name.

    :param is_default: whether a topology without the option ``memory`` keeps its state in the pod's namespace.
    :param is_wide: whether any ConfigMap can be changed instead, for topologies that are added later.
    :raises PluginError: the option ``memory`` is invalid.
    """
    names: dict[str, set[str]] = {namespace: set()} if is_wide and is_default else {}
    for file, topologies in files.items():
        for topology, options in topologies.items():
            memory = options.get("memory")
            if is_template(memory) or (memory is None and is_default):
                names.setdefault(namespace, set()).add(object_name(topology))
                continue
            try:
                address = parse_address(str(memory))
            except OptionError as error:
                raise PluginError(f"{file}: topology {topology!r}: {error}") from None
            if address and _uses_service_account(address, options):
                names.setdefault(address.namespace, set()).add(object_name(topology))
    kind = {"apiGroups": [""], "resources": ["configmaps"]}
    return {
        where: [
            {**kind, "verbs": ["create", "list"]},
            {**kind, **({} if is_wide else {"resourceNames": sorted(own)}), "verbs": ["get", "update"]},
        ]
        for where, own in sorted(names.items())
    }


def find_unshared_topologies(files: Mapping[str, dict[str, Any]]) -> list[str]:
    """Return the topologies whose option ``memory`` keeps their state out of the API."""
    places = ((name, options.get("memory")) for found in files.values() for name, options in found.items())
    return [name for name, place in places if not (place is None or is_template(place) or parse_address(str(place)))]


def find_hooks_of_each_pod(files: Mapping[str, dict[str, Any]]) -> list[str]:
    """Return the hooks in use that a loop also runs for the changes of another loop."""
    topologies = [options for found in files.values() for options in found.values()]
    return [hook for hook in ("on_join", "on_verdict") if any(options.get(hook) for options in topologies)]


def _uses_service_account(address: KubernetesAddress, options: Mapping[str, Any]) -> bool:
    return address.uses_pod_credentials or not (address.context or address.kubeconfig or _sets_api_server(options))


def _sets_api_server(options: Mapping[str, Any]) -> bool:
    config = options.get("config")
    is_kubernetes = options.get("strategy") == "kubernetes"
    return is_kubernetes and isinstance(config, Mapping) and any(map(config.get, ("host", "kubeconfig", "context")))


def _may_use_own_credentials(options: Mapping[str, Any]) -> bool:
    config = options.get("config")
    has_token = isinstance(config, Mapping) and bool(config.get("api_key"))
    return has_token or _sets_api_server(options) or is_template(options.get("strategy")) or is_template(config)


def check_roles(roles: Any) -> Roles:
    """Validate and return the RBAC rules that the user gave in ``schedule_kubernetes_roles``.

    :raises PluginError: the value does not map namespaces to lists of rules.
    """
    if not isinstance(roles, Mapping):
        raise PluginError("schedule_kubernetes_roles: must map each namespace to a list of rules")
    for namespace, rules in roles.items():
        if not is_dns_label(namespace):
            raise PluginError(f"schedule_kubernetes_roles: {namespace!r} is not a valid namespace name")
        if not isinstance(rules, list) or not rules or not all(isinstance(rule, Mapping) for rule in rules):
            raise PluginError(
                f"schedule_kubernetes_roles: {namespace}: is not a list of rules, each with apiGroups, resources and"
                " verbs"
            )
    return {namespace: [dict(rule) for rule in rules] for namespace, rules in roles.items()}


def grace_period(files: Mapping[str, dict[str, Any]]) -> int:
    """Return the seconds that a run needs after SIGTERM to finish the step that it has begun."""
    steps = (_longest_step(options) for topologies in files.values() for options in topologies.values())
    return _EXIT_SECONDS + math.ceil(max(steps, default=0))


def _longest_step(options: Mapping[str, Any]) -> float:
    """Return the longest time of one step. A value that only the pod can evaluate counts as its default."""
    name, config = options.get("driver") or DEFAULT_DRIVER, options.get("driver_config")
    if name not in drivers.NAMES:
        return max(_longest_step({**options, "driver": one}) for one in drivers.NAMES)
    declared = drivers.get_declared_options(name)
    seconds = {key: declared.options[key].default for key in ("timeout", "change_timeout") if key in declared.options}
    for key in seconds:
        with suppress(OptionError):
            if isinstance(config, Mapping) and config.get(key):
                seconds[key] = parse_duration(key, config[key])
    # A step connects, makes its call and reads the result.
    return float(3 * seconds["timeout"] + seconds.get("change_timeout", declared.step_timeout))


def cron_expression(interval: float) -> str:
    """Return the cron expression that starts a run every ``interval`` seconds.

    :raises PluginError: cron cannot express the interval.
    """
    if interval == _DAY:
        return "0 0 * * *"
    if interval % _HOUR == 0 and interval < _DAY and _DAY % interval == 0:
        return "0 * * * *" if interval == _HOUR else f"0 */{int(interval // _HOUR)} * * *"
    if interval % _MINUTE == 0 and interval < _HOUR and _HOUR % interval == 0:
        return "* * * * *" if interval == _MINUTE else f"*/{int(interval // _MINUTE)} * * * *"
    raise PluginError(
        f"schedule_interval: {interval:g} s: a CronJob starts runs only at whole minutes that divide an hour (60, 120,"
        " 180, 240, 300, 360, 600, 720, 900, 1200, 1800 s) or whole hours that divide a day (1, 2, 3, 4, 6, 8, 12,"
        " 24 h). Use one of these, or set schedule_loop, which supports any interval."
    )


def content_checksum(files: Mapping[str, str], secrets: Mapping[str, str], salt: str) -> str:
    """Return a checksum of the files and secrets, so that changing either changes the Kubernetes object.

    The checksum is visible to anyone who can read the Deployment. It is slow to compute and truncated, so that the
    secrets cannot be guessed from it by brute force.
    """
    content = json.dumps([files, secrets], sort_keys=True).encode()
    return hashlib.pbkdf2_hmac("sha256", content, salt.encode(), _PBKDF2_ITERATIONS).hex()[:12]


def _parse_inventory_file(file: str, text: str) -> Iterator[tuple[str, Any]]:
    if text.startswith("$ANSIBLE_VAULT"):
        raise PluginError(
            f"{file}: is fully encrypted with Ansible Vault, so the required RBAC permissions are unknown. Encrypt only"
            " its secret values, or pass them in schedule_secrets."
        )
    try:
        content, root = parse_yaml(str(text))
    except AliasError as error:
        raise PluginError(f"{error} ({file}:{error.line})") from None
    except YamlError as error:
        raise PluginError(f"{file}: is not YAML: {f'line {error.line}: ' if error.line else ''}{error}") from None
    topologies = content.get("topologies") if isinstance(content, Mapping) else None
    if not isinstance(topologies, Mapping) or not topologies:
        raise PluginError(f"{file}: topologies: is required and must map each topology name to its options")
    for topology, options in topologies.items():
        try:
            check_topology_name(topology)
            check_keys(topology, options)
        except PluginError as error:
            raise PluginError(f"{file}: {error}") from None
        _check_secrets(f"{file}: topology {topology!r}", options)
        yield topology, options
    if line := find_secret_url_line(text):
        raise PluginError(
            f"{file}: line {line}: has a URL with a credential, which would be stored in a ConfigMap. Encrypt the value"
            " with Ansible Vault, or take it from a variable or from schedule_secrets"
        )
    for problem in find_slips(file, text, root).values():
        raise PluginError(problem)


def _check_secrets(subject: str, options: Mapping[str, Any]) -> None:
    for path, value in find_secret_options(TOPOLOGY_SPEC, options):
        if not isinstance(value, VaultEncrypted) and not is_template(value):
            raise PluginError(
                f"{subject}: {'.'.join(path)}: is a plain-text secret and would be stored in a ConfigMap. Pass it in"
                " schedule_secrets and read it from there, for example with"
                " \"{{ lookup('ansible.builtin.file', lookup('ansible.builtin.env', 'CHAT_COOKIE_FILE')) }}\""
            )
    commands = {option: options.get(option) for option in ("connect", "disconnect", "list_nodes")}
    for prefix, section in written_sources(options).items():
        for key in ("config", "driver_config"):
            if isinstance(section.get(key), Mapping):
                commands[f"{prefix}{key}.argv"] = section[key].get("argv")
    for option, argv in commands.items():
        if isinstance(argv, list) and (index := find_secret_argument(argv)) is not None:
            raise PluginError(
                f"{subject}: {option}[{index}]: looks like a plain-text secret and would be stored in a ConfigMap. Pass"
                " it in schedule_secrets, and let the command read the file that the variable <NAME>_FILE names. If it"
                " is not a secret, write it as a template, such as \"{{ 'text' }}\""
            )


def _service_account_namespaces(subject: str, options: Mapping[str, Any], own: str) -> list[str]:
    """Return the namespaces in which the topology uses the pod's service account."""
    if not strategies.get_declared_options(_require_literal_string(subject, "strategy", options)).uses_kubernetes_api:
        return []
    config = _require_literal_dictionary(subject, options, "config")
    if any(config.get(key) for key in ("host", "kubeconfig", "context")):
        return []
    option = "namespaces" if config.get("namespaces") else "namespace"
    configured = config.get(option) or own
    if is_template(configured):
        raise _template_error(subject, f"config.{option}")
    names = split_list_items([configured]) if isinstance(configured, str) else configured
    if not isinstance(names, list):
        raise PluginError(f"{subject}: config.{option}: {configured!r} is not a valid namespace name")
    for namespace in names:
        if is_template(namespace):
            raise _template_error(subject, f"config.{option}")
        if not is_dns_label(namespace):
            raise PluginError(f"{subject}: config.{option}: {namespace!r} is not a valid namespace name")
    return list(dict.fromkeys(names))


def _required_permissions(
    subject: str, options: Mapping[str, Any], loops: bool, watch: bool | str
) -> Iterator[tuple[tuple[str, str], tuple[str, ...]]]:
    config = _require_literal_dictionary(subject, options, "config")
    lookups = strategies.get_declared_options(options["strategy"]).options["lookup"]
    lookup = _require_literal_string(subject, "config.lookup", config) or lookups.default
    if lookup not in lookups.choices:
        raise PluginError(f"{subject}: config.lookup: {lookup!r} is not one of {', '.join(lookups.choices)}")
    resource = RESOURCES[lookup]
    watching = loops and _may_watch_source(subject, watch, options.get("watch"))
    yield (resource.group, resource.plural), ("list", "watch") if watching else ("list",)
    # Pods are listed to check before a prune whether a member still runs, and to forward ports to unlisted members.
    yield ("", "pods"), ("list",)
    if lookup != "pods" or config.get("service_name"):
        yield ("", "services"), ("list",)
    driver_config = _require_literal_dictionary(subject, options, "driver_config")
    if _require_literal_string(subject, "driver_config.transport", driver_config) == "port_forward":
        yield ("", "pods/portforward"), ("create", "get")


def _may_watch_source(subject: str, for_all: bool | str, own: Any) -> bool:
    """Whether the topology may watch its discovery source. The schedule's ``watch`` option overrides the topology's."""
    try:
        watch = parse_watch_option(for_all)
        if watch is None and own is not None and not is_template(own):
            watch = parse_watch_option(own)
    except OptionError as error:
        raise PluginError(f"{subject}: watch: {error.problem}") from None
    return watch is not False


def _require_literal_dictionary(subject: str, options: Mapping[str, Any], option: str) -> Mapping[str, Any]:
    value = options.get(option) or {}
    if is_template(value):
        raise _template_error(subject, option)
    if not isinstance(value, Mapping):
        raise PluginError(f"{subject}: {option}: is a {type(value).__name__}, not a dictionary")
    return value


def _require_literal_string(subject: str, option: str, options: Mapping[str, Any]) -> Any:
    value = options.get(option.rpartition(".")[2])
    if is_template(value):
        raise _template_error(subject, option)
    return value


def _template_error(subject: str, option: str) -> PluginError:
    return PluginError(
        f"{subject}: {option}: is a template, so the required RBAC permissions are unknown until the pod runs."
        " Use a literal value, or set schedule_kubernetes_roles to the RBAC rules for each namespace."
    )
