# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats ``etcdctl`` commands that work where the run does, with the driver's endpoint, certificates and user. No I/O.

The settings are variables, not flags: ``etcdctl`` refuses a flag if the shell has the variable of the same name.
"""

import shlex
from collections.abc import Mapping
from typing import Any

from ..._model.addresses import normalize_host
from ..._model.endpoints import HTTP, HTTPS, Endpoint
from ..._model.nodes import Node, node_host
from ..tables.member_lists import Member, hosts_in_urls
from .member_urls import node_host_name
from .ports import is_loopback_host, node_client_port
from .replies import Snapshot


def format_etcdctl(snapshot: Snapshot, config: Mapping[str, Any], *arguments: str, about: str = "") -> str:
    """Return a command in backticks. It contains no password, so ``etcdctl`` prompts for it.

    :param about: the id of the member that the command changes, which is not asked to make the change.
    """
    voters = [one for one in snapshot.main.members if one.voter and one.id in snapshot.endpoints]
    voters = [one for one in voters if one.id != about] or voters
    tls = config["tls"] or {}
    settings = {
        "ENDPOINTS": min((_choose_url(one, snapshot.endpoints[one.id], config) for one in voters), default=None),
        "CACERT": tls.get("ca_cert"),
        "CERT": tls.get("client_cert"),
        "KEY": tls.get("client_key") or tls.get("client_cert"),
        "INSECURE_SKIP_TLS_VERIFY": "true" if tls.get("validate_certs") is False else None,
        "USER": config["username"],
    }
    variables = "".join(f"ETCDCTL_{name}={shlex.quote(value)} " for name, value in settings.items() if value)
    return f"`{variables}{shlex.join(['etcdctl', *arguments])}`"


def _choose_url(member: Member, node: Node, config: Mapping[str, Any]) -> str:
    """Return the URL at which ``etcdctl`` reaches a member that responded at this node's address.

    An advertised URL has the gRPC port and a name from the certificate, but its host may be known only in the cluster.
    """
    scheme = HTTPS if config["tls"] is not None or node.scheme == HTTPS else HTTP
    advertised = {
        normalize_host(host): url
        for url in member.clients
        if url.startswith(f"{scheme}:")
        for host in hosts_in_urls([url])
    }
    hosts = [node_host(node)]
    if scheme == HTTPS:  # the driver accepts certificates that do not name the address, and etcdctl does not
        hosts += filter(None, [node_host_name(node)])
        if (config["tls"] or {}).get("check_hostname") is False:
            hosts += (host for host in advertised if not is_loopback_host(host))
    queried = f"{scheme}://{Endpoint(node_host(node), node_client_port(node, config)).host_and_port}"
    return next(filter(None, (advertised.get(normalize_host(host)) for host in hosts)), queried)
