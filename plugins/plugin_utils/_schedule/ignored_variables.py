# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the ``schedule_`` variables that have no effect, because they are unknown or do not apply to this schedule.

They cause only warnings: a project may keep the options of several schedules in one place.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from .._inventory.source_options import PluginError
from .._inventory.variables import ROLE_VARIABLES, describe_role_typo

type Resolve = Callable[[str], Any]

_PREFIX = "schedule_"
_BACKENDS = ("systemd", "cron", "kubernetes", "awx")
_API_LOGIN = tuple(f"kubernetes_{word}" for word in ("host", "api_key", "ca_cert", "validate_certs"))
_CONNECTION = (*_API_LOGIN, "kubernetes_kubeconfig", "kubernetes_context")
_SELECTS_CLUSTER = {"kubeconfig", "context", "host"}
_BACKENDS_BY_OPTION: Mapping[str, tuple[str, ...]] = {
    "ansible_playbook": ("systemd", "cron"),
    "collections_path": ("systemd", "cron"),
    "files": ("systemd", "cron", "kubernetes"),
    "memory_claim": ("kubernetes",),
    "memory_path": ("awx",),
    **dict.fromkeys(_CONNECTION, ("kubernetes", "awx")),
}
"""Any other option is for the backend in its name, or else for all backends."""


def find_ignored_variables(
    variables: Mapping[str, Any], defaults: Mapping[str, Any], resolve: Resolve
) -> dict[str, str | None]:
    """Return why each variable is ignored, or None if it is not. No text contains a variable's value.

    :param variables: all variables. Like ``defaults``, they have their templates unresolved.
    :param resolve: returns the value of a variable, or None if it has none.
    """
    found = {name: describe_role_typo(name) for name in variables}
    backend, is_present = resolve("schedule_backend"), resolve("schedule_state") == "present"
    for name in (name for name in variables if name.startswith(_PREFIX)):
        option, default = name.removeprefix(_PREFIX), defaults.get(name)
        if name not in ROLE_VARIABLES["schedule"]:
            found[name] = found[name] or _describe_unknown_option(option, backend)
        elif is_present and variables[name] != default:
            why = _why_backend_ignores(option, backend) or _why_mode_ignores(option, backend, resolve)
            # Values from the command line are strings.
            if why and str(resolve(name)).lower() not in ("none", str(default).lower()):
                found[name] = f"{why}."
    return found


def check_login(module_defaults: Iterable[Mapping[str, Any]], resolve: Resolve) -> None:
    """Raise ``PluginError`` if only ``module_defaults`` select a Kubernetes cluster.

    The role's defaults replace them, so the secrets would go to the cluster of the current context.
    """
    backend, group, host = resolve("schedule_backend"), "group/kubernetes.core.k8s", "kubernetes_host"
    connects = not (_why_backend_ignores(host, backend) or _why_mode_ignores(host, backend, resolve))
    has_login = any(resolve(_PREFIX + option) for option in _CONNECTION)
    given = [one[group] or {} for one in module_defaults if group in one]  # a string is a template
    if connects and not has_login and any(isinstance(one, str) or _SELECTS_CLUSTER & set(one) for one in given):
        raise PluginError(
            f"the role does not use the module_defaults of {group}. To select the cluster, set "
            "schedule_kubernetes_kubeconfig or schedule_kubernetes_context"
        )


def _describe_unknown_option(option: str, backend: str) -> str:
    """Suggest the options whose names differ only in the backend, such as ``kubernetes_replicas`` for ``replicas``."""
    known = sorted(name.removeprefix(_PREFIX) for name in ROLE_VARIABLES["schedule"])
    similar = [one for one in known if _without_backend(one) == _without_backend(option)]
    usable = [one for one in similar if not _why_backend_ignores(one, backend)]
    if usable:
        return f"did you mean {' or '.join(_PREFIX + one for one in usable)}?"
    if similar:
        return f"the option is named {_PREFIX}{similar[0]}, and {_why_backend_ignores(similar[0], backend)}."
    return "the role schedule has no such option."


def _without_backend(option: str) -> str:
    word, _underscore, rest = option.partition("_")
    return rest if word in (*_BACKENDS, "k8s") else option


def _why_backend_ignores(option: str, backend: str) -> str:
    word = option.partition("_")[0]
    backends = _BACKENDS_BY_OPTION.get(option, (word,) if word in _BACKENDS else _BACKENDS)
    return "" if backend in backends else f"it applies only to the backend {' or '.join(backends)}, not to {backend}"


def _why_mode_ignores(option: str, backend: str, resolve: Resolve) -> str:
    """Explain the combinations of options that the backends accept, but do not use."""
    loops = boolean(resolve("schedule_loop"), strict=False)
    if option == "loop_duration" and not loops:
        return "it applies only to a loop (schedule_loop)"
    if option == "kubernetes_failed_jobs" and loops:
        return "a loop (schedule_loop) has no Jobs"
    if option in _API_LOGIN and backend == "kubernetes" and resolve("schedule_kubernetes_output"):
        return "the role does not connect to Kubernetes if schedule_kubernetes_output is set"
    if option in _CONNECTION and backend == "awx" and not resolve("schedule_awx_state_namespace"):
        return "the backend awx connects to Kubernetes only for schedule_awx_state_namespace"
    if option == "inventories" and backend == "awx" and resolve("schedule_awx_inventories"):
        return "schedule_awx_inventories replaces it"
    if option == "awx_rolling_become" and "rolling" not in (resolve("schedule_awx_operations") or ()):
        return "it needs rolling in schedule_awx_operations"
    return ""
