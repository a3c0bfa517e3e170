# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``kubernetes_dns_srv``: discovers nodes from the SRV records of a headless Service.

It corresponds to libcluster's ``Kubernetes.DNSSRV``.
"""

from collections.abc import Mapping
from typing import Any

from .._model.host_templates import SERVICE_SRV_FIELDS
from .._model.nodes import Discovery
from .common.dns_node_hosts import apply_node_host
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
    return apply_node_host(SERVICE_SRV_FIELDS, config, found)
