# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``kubernetes_dns``: the A and AAAA records of a headless service, libcluster's ``Kubernetes.DNS``."""

from __future__ import annotations

from typing import Any, Mapping, Sequence

from .._model.errors import OptionError
from .._model.nodes import Discovery
from .._model.options import Option, StrategyOptions, basename
from .common.nameservers import RESOLV_CONF, search_domains
from .common.resolver import ADDRESS_TYPES, RESOLVER_OPTIONS, query_records
from .common.service_names import service_of, virtual_ip, virtual_ip_of
from .dns import discovery_of

OPTIONS = StrategyOptions(
    {"service": Option(required=True), "node_basename": basename(), "types": ADDRESS_TYPES, **RESOLVER_OPTIONS},
    source=("service", "node_basename"),
    lacks_not_ready=True,
    has_ttl=True,
)


def discover(config: Mapping[str, Any], attempt: int) -> Discovery:
    """Query the addresses of the Service, which must be headless.

    :raises OptionError: ``service`` is not a name or cannot be completed here, or a nameserver is not an address.
    :raises MissingLibraryError: dnspython is missing.
    """
    service = config["service"]
    query = service if "." in service else full_name(service, search_domains())
    result = query_records(config, attempt, "config.service", query, config["types"])
    name = service_of(query)
    address = virtual_ip_of(result, name, config["tcp"]) if name else None
    if name and address:
        return Discovery.failed([f"config.service: {virtual_ip(name, address)}"])
    return discovery_of(config, result)


def full_name(service: str, search: Sequence[str]) -> str:
    """Complete the name of a Service in this pod's own namespace.

    Only ``<namespace>.svc.<cluster domain>`` completes it, which kubelet writes first into a pod's search list. Trying
    the rest of the list, as a resolver does, could find some other domain's records once the service is gone.
    """
    for domain in search:
        labels = domain.split(".")
        if len(labels) > 2 and labels[1] == "svc":
            return f"{service}.{domain}"
    raise OptionError(
        "config.service",
        f"{service!r} is not a full name, and {RESOLV_CONF} is not that of a pod: "
        f"give '{service}.<namespace>.svc.<cluster domain>'",
    )
