# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the options ``mode`` and ``node_host``, and finds the values that would match a node's real name."""

from collections.abc import Mapping
from typing import Any

from ..._model.errors import OptionError
from ..._model.host_templates import MODES, dashed_ip, derive_host_template, parse_host_form
from ..._model.nodes import Node

_OPTION = "config.node_host"


def resolve_naming_options(config: dict[str, Any]) -> dict[str, Any]:
    """Return the config in which ``mode`` says how pods are named: by a mode's name, or by ``node_host``.

    :raises OptionError: with the other options, a pod could get no name or several, or a name could mean several pods.
    """
    if config["mode"] and config["node_host"]:
        raise OptionError(_OPTION, "set mode or node_host, not both")
    form = config["node_host"] or config["mode"] or "ip"
    templates, lists_pods = parse_host_form(form), config["lookup"] == "pods"
    if len(templates) > 1:
        if ["hostname" in one.fields for one in templates] != [True, False]:
            raise OptionError(
                _OPTION,
                "may have two templates: one with <hostname>, and then one without it for pods that have no host name",
            )
        if not lists_pods:  # only a headless Service reports its pods' host names
            raise OptionError(_OPTION, "two templates require config.lookup 'pods'")
    for template in templates:
        # A pod can belong to several Services, but has a host name in only one of them.
        is_service_known = config["service_name"] or ("hostname" in template.fields and not lists_pods)
        if "service" in template.fields and not is_service_known:
            user = "mode 'hostname' with lookup 'pods'" if config["mode"] else f"<service> in {_OPTION}"
            raise OptionError("config.service_name", f"is required by {user}")
        if len(config["namespaces"] or ()) > 1 and not (template.uses_ip or "namespace" in template.fields):
            raise OptionError(_OPTION, "must include <namespace>, because config.namespaces has several namespaces")
    return {**config, "mode": form}


def names_contain(config: Mapping[str, Any], field: str) -> bool:
    """Return True if the node names are built with this placeholder."""
    return any(field in template.fields for template in parse_host_form(config["mode"]))


def selects_pods_by_service(config: Mapping[str, Any]) -> bool:
    """Return True if ``service_name`` chooses the pods of ``lookup: pods``.

    If ``selector`` chooses them and the names contain the Service, it only names them. Some of those pods may be
    outside the Service, as EMQX's replicants are.
    """
    only_names = config["selector"] and names_contain(config, "service")
    return bool(config["lookup"] == "pods" and config["service_name"] and not only_names)


def advise_on_host(config: Mapping[str, Any], node: Node, host: str) -> str:
    """Return the setting that would give a pod this host in its node name, or "" if the host is not the pod's."""
    attributes, address = node.attributes, node.address or ""
    hostname = attributes.get("hostname")
    values = {
        "hostname": hostname,
        "pod": attributes.get("pod_name"),
        "ip": address,
        "dashed_ip": dashed_ip(address),
        "service": config["service_name"] or (attributes.get("service_name") if hostname in host.split(".") else None),
        "namespace": attributes.get("namespace"),
        "cluster_domain": config["cluster_domain"],
    }
    template = derive_host_template(host, values)
    if not template:
        return ""
    mode = next((name for name, text in MODES.items() if text == template), None)
    option, given = "mode" if mode else "node_host", "node_host" if config["node_host"] else "mode"
    instead = f" instead of config.{given}" if option != given else ""
    short = " if the pods resolve each other's short names. Usually they do not, and need RELEASE_DISTRIBUTION=name"
    return f"set config.{option}: {mode or template}{instead}{'' if '.' in host or ':' in host else short}"
