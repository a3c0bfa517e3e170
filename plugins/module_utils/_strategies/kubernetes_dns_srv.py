# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``kubernetes_dns_srv``: discovers nodes from the SRV records of a headless Service.

It corresponds to libcluster's ``Kubernetes.DNSSRV``.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any, Mapping

from .._model.errors import OptionError
from .._model.findings import Code, Finding
from .._model.host_templates import parse_host_form
from .._model.names import build_node_name
from .._model.nodes import PARTIAL, Discovery
from .common.resolver import query_records
from .common.service_names import explain_missing_service
from .dns_srv import discovery_from_srv_result


def discover(config: Mapping[str, Any], attempt: int) -> Discovery:
    """Query the SRV records of the Service.

    :raises OptionError: the options do not form a valid domain name, or a nameserver is not an address.
    :raises MissingLibraryError: dnspython is missing.
    """
    query = f"{config['service']}.{config['namespace']}.svc.{config['cluster_domain']}"
    result = query_records(config, attempt, "config.service", query, ["SRV"])
    found = explain_missing_service(discovery_from_srv_result(config, result, "config.service", query), result)
    return _apply_node_host(found, config, query) if config.get("node_host") else found


def _apply_node_host(found: Discovery, config: Mapping[str, Any], query: str) -> Discovery:
    """Name the nodes by ``config.node_host``. A target that cannot be renamed makes the discovery partial."""
    (template,) = parse_host_form(config["node_host"])
    nodes, problems = [], []
    for node in found.nodes:
        target = node.name.rpartition("@")[2]
        hostname, _dot, service = target.lower().partition(".")
        try:
            if service != query.lower().rstrip("."):
                raise OptionError("SRV", f"the target {target!r} is not a pod of the Service")
            name = build_node_name("SRV", config["node_basename"], template.render({**config, "hostname": hostname}))
        except OptionError as error:
            cause = "config.node_host cannot be applied to the SRV record"
            problems.append(Finding(cause, Code.DISCOVERY_PARTIAL, evidence=(error.problem,)))
        else:
            nodes.append(node._replace(name=name, attributes={**node.attributes, "hostname": hostname}))
    status = PARTIAL if problems else found.status
    return replace(found, nodes=tuple(nodes), status=status, problems=(*found.problems, *problems))
