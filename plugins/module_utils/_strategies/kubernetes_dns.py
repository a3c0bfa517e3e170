# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``kubernetes_dns``: discovers nodes from the A and AAAA records of a headless Service.

It corresponds to libcluster's ``Kubernetes.DNS``.
"""

import re
from collections.abc import Mapping, Sequence
from typing import Any

from .._model.errors import DiscoveryError, OptionError
from .._model.nodes import Discovery
from .common.nameservers import RESOLV_CONF, search_domains
from .common.resolver import query_records
from .common.service_names import (
    explain_missing_service,
    not_headless_message,
    service_cluster_ip,
    service_from_dns_name,
)
from .dns import discovery_from_records

_SHORT_NAME = re.compile(r"[^.]+(?:\.[^.]+(?:\.svc)?)?", re.IGNORECASE)


def discover(config: Mapping[str, Any], attempt: int) -> Discovery:
    """Query the addresses of the Service, which must be headless.

    :raises OptionError: ``service`` is invalid or cannot be expanded to a full DNS name on this host, or a nameserver
        is not an address.
    :raises MissingLibraryError: dnspython is missing.
    """
    service = config["service"]
    query = service_dns_name(service, _search_domains(service)) if _SHORT_NAME.fullmatch(service) else service
    result = query_records(config, attempt, "config.service", query, config["types"])
    name = service_from_dns_name(query)
    address = service_cluster_ip(result, name, config["tcp"]) if name else None
    if name and address:
        return Discovery.failed([f"config.service: {not_headless_message(name, address)}"])
    return explain_missing_service(discovery_from_records(config, result), result)


def _search_domains(service: str) -> Sequence[str]:
    try:
        return search_domains()
    except DiscoveryError:
        if "." in service:  # it may be a full name, which needs no resolv.conf
            return ()
        raise


def service_dns_name(service: str, search: Sequence[str]) -> str:
    """Expand ``<service>``, ``<service>.<namespace>`` or ``<service>.<namespace>.svc`` to the Service's full DNS name.

    The missing labels come only from the Kubernetes search domain, ``<namespace>.svc.<cluster domain>``. If the Service
    were deleted, the other search domains could match unrelated records. Outside a pod, a name with a dot is unchanged.
    """
    for domain in search:
        labels = domain.split(".")
        if len(labels) > 2 and labels[1] == "svc":
            return ".".join([service, *labels[service.count(".") :]])
    if "." in service:
        return service
    raise OptionError(
        "config.service",
        f"{service!r} is not a fully qualified name, and {RESOLV_CONF} has no Kubernetes search domain; "
        f"use '{service}.<namespace>.svc.<cluster domain>'",
    )
