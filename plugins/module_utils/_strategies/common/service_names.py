# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognizes Kubernetes Service names in DNS, and detects Services that are not headless.

The SRV and PTR records of a headless Service point to ``<endpoint>.<service>.<namespace>.svc.<zone>`` names. The
records of a ClusterIP Service point to the Service's own name. See sections 2.3 and 2.4 of
https://github.com/kubernetes/dns/blob/master/docs/specification.md
"""

import ipaddress
from dataclasses import replace

from ..._model.addresses import normalize_host
from ..._model.nodes import FAILED, Discovery
from .resolver import QueryResult


def service_from_dns_name(query: str) -> str | None:
    """Extract the Service name from ``[_<port>._<protocol>.]<service>.<namespace>.svc.<zone>``, or return None."""
    labels = normalize_host(query).split(".")
    while labels and labels[0].startswith("_"):
        del labels[0]
    return ".".join(labels) if len(labels) > 3 and labels[2] == "svc" else None


def service_cluster_ip(result: QueryResult, service: str, tcp: bool) -> str | None:
    """Return the ClusterIP of a Service that is not headless, or None.

    An address is a ClusterIP if the Service has at most one address per family and the address's PTR record is the
    Service's name. If the PTR query fails, the result is None.
    """
    records = {rdtype: answer.records for rdtype, answer in result.answers.items() if answer.records}
    if any(len(addresses) > 1 for addresses in records.values()):
        return None
    for rdtype, (address,) in records.items():
        names = result.send_follow_up_query(rdtype, f"{ipaddress.ip_address(address).reverse_pointer}.", "PTR", tcp)
        if any(normalize_host(name) == service for name in names):
            return str(address)
    return None


def not_headless_message(service: str, address: str | None = None) -> str:
    """Return the error message for a Service that is not headless."""
    where = f"{service} at {address}" if address else service
    return f"{where} is a ClusterIP Service (a virtual IP): use its headless Service, which has clusterIP: None"


def no_ports_message(service: str) -> str:
    """Return the error message for a Service that has pods but no SRV records."""
    return (
        f"the Service {service} has pods but no SRV records, because it lacks the port. Add a named port to the "
        "Service, or use the strategy kubernetes_dns"
    )


def explain_missing_service(discovery: Discovery, result: QueryResult) -> Discovery:
    """Add the causes that are specific to Kubernetes to a discovery that failed because the name does not exist."""
    if discovery.status != FAILED or not result.is_name_missing:
        return discovery
    advice = (
        "A headless Service has no DNS name while none of its pods is ready. If the pods become ready only after they "
        "have joined, set publishNotReadyAddresses: true on the Service"
        if service_from_dns_name(result.name)
        else "Outside a pod, write config.service as <service>.<namespace>.svc.<cluster domain>"
    )
    last = discovery.problems[-1]
    return discovery.derive(reword=lambda one: replace(one, remedy=advice) if one is last else one)
