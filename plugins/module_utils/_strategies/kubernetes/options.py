# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the strategy ``kubernetes``."""

import re
from collections.abc import Mapping
from typing import Any

from ..._model.errors import OptionError
from ..._model.host_templates import MODES, check_host_template
from ..._model.options import BASENAME_OPTIONS, Option, StrategyOptions, duration_option, positive_int_option
from .naming_options import advise_on_host, resolve_naming_options

_LABEL_KEY = re.compile(r"([a-z0-9.-]{1,253}/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?")
_PODS = "pods"


def _check_label_key(option: str, value: str) -> None:
    if not _LABEL_KEY.fullmatch(value):
        raise OptionError(option, f"{value!r} is not a valid label key")


def _check_option_combination(config: dict[str, Any]) -> dict[str, Any]:
    if config["namespace"] and config["namespaces"]:
        raise OptionError("config.namespaces", "set namespace or namespaces, not both")
    if config["node_basename"] and config["node_basename_label"]:
        raise OptionError("config.node_basename_label", "set node_basename or node_basename_label, not both")
    config = resolve_naming_options(config)
    if config["include_not_ready"] is None and config["lookup"] == _PODS:
        return {**config, "include_not_ready": True}
    return config


def _needs_cross_check_with_pods(config: Mapping[str, Any]) -> bool:
    return bool(config["lookup"] != _PODS)


KUBERNETES = StrategyOptions(
    {
        "api_key": Option(no_log=True),
        "ca_cert": Option("path"),
        "cluster_domain": Option(default="cluster.local"),
        "context": Option(),
        "field_selector": Option(),
        "host": Option(),
        "include_not_ready": Option("bool"),
        "kubeconfig": Option("path"),
        "lookup": Option(default="endpoint_slices", choices=("endpoint_slices", "endpoints", _PODS)),
        "mode": Option(choices=tuple(MODES)),
        "namespace": Option(),
        "namespaces": Option("list", elements="str"),
        **BASENAME_OPTIONS,
        "node_basename_label": Option(check=_check_label_key),
        "node_host": Option(check=check_host_template),
        "page_size": positive_int_option(500),
        "port_name": Option(),
        "selector": Option(),
        "service_name": Option(),
        "timeout": duration_option(10.0),
        "validate_certs": Option("bool"),
    },
    source=(
        "host",
        "context",
        "namespace",
        "namespaces",
        "selector",
        "field_selector",
        "service_name",
        "node_basename",
        "node_basename_label",
    ),
    check_combination=_check_option_combination,
    watchable=True,
    has_cross_check=_needs_cross_check_with_pods,
    uses_kubernetes_api=True,
    advise_on_host=advise_on_host,
)
