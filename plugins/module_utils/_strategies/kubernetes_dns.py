# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``kubernetes_dns``: discovers nodes from the A and AAAA records of a headless Service.

It corresponds to libcluster's ``Kubernetes.DNS``.
"""

from __future__ import annotations

from typing import Any, Mapping, Sequence

from .._model.errors import OptionError
from .._model.nodes import Discovery
from .._model.options import BASENAME_OPTIONS, Option, StrategyOptions
from .common.nameservers import RESOLV_CONF, search_domains
from .common.resolver import ADDRESS_TYPES, RESOLVER_OPTIONS, query_records
from .common.service_names import not_headless_message, service_cluster_ip, service_from_dns_name
from .dns import discovery_from_records

OPTIONS = StrategyOptions(
    {"service": Option(required=True), **BASENAME_OPTIONS, "types": ADDRESS_TYPES, **RESOLVER_OPTIONS},
    source=("service", "node_basename"),
    lacks_not_ready=True,
    has_ttl=True,
)


def discover(config: Mapping[str, Any], attempt: int) -> Discovery:
    """Query the addresses of the Service, which must be headless.

    :raises OptionError: ``service`` is invalid or cannot be expanded to a full DNS name on this host, or a nameserver
        is not an address.
    :raises MissingLibraryError: dnspython is missing.
    """
    service = config["service"]
    query = service if "." in service else service_dns_name(service, search_domains())
    result = query_records(config, attempt, "config.service", query, config["types"])
    name = service_from_dns_name(query)
    address = service_cluster_ip(result, name, config["tcp"]) if name else None
    if name and address:
        return Discovery.failed([f"config.service: {not_headless_message(name, address)}"])
    return discovery_from_records(config, result)


def service_dns_name(service: str, search: Sequence[str]) -> str:
    """Expand a bare Service name to its full DNS name in this pod's namespace.

    Only the Kubernetes search domain, ``<namespace>.svc.<cluster domain>``, is appended. If the Service were deleted,
    the other search domains could match unrelated records.
    """
    for domain in search:
        labels = domain.split(".")
        if len(labels) > 2 and labels[1] == "svc":
            return f"{service}.{domain}"
    raise OptionError(
        "config.service",
        f"{service!r} is not a fully qualified name, and {RESOLV_CONF} has no Kubernetes search domain; "
        f"use '{service}.<namespace>.svc.<cluster domain>'",
    )
