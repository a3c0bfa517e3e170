# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The messages of the stages at which a connection can fail, shared by all drivers.

The stages are name, route, port, TLS, login, identity and cluster. A finding reports the first one that failed. Its
evidence is the address. ``is_host_up`` means that the host has just replied on another port.
"""

from ..findings import Code
from .template import Template

UNREACHABLE = "{nodes} {nodes:is|are} {is_down:?down}{is_down:!unreachable}"
"""The record of a node adds ``is_down``, so that the message has the word for the nodes' state."""
AT = "{evidence}{service:? ({service})}"
_CLIENT_CERTIFICATE = "driver_config.tls.client_cert and client_key"
_CHECK_VERSIONS = "Check that both sides share a TLS version and a cipher"


def _network(code: Code, cause: str, remedy: str = "") -> Template:
    return Template(code, cause, remedy, headline=UNREACHABLE)


def tls(cause: str, remedy: str = "") -> Template:
    return Template(Code.TLS_FAILED, cause, remedy, headline="TLS to {nodes} fails")


STAGES = {
    "name_not_resolved": _network(
        Code.NAME_NOT_RESOLVED,
        "the host name {evidence} does not resolve ({error})",
        "Correct the name, or add it to DNS or to this machine's hosts file",
    ),
    "dns_timeout": _network(Code.NAME_NOT_RESOLVED, "the DNS lookup of {evidence} timed out"),
    "no_route": _network(
        Code.NO_ROUTE,
        "no route to " + AT + ", so {is_host_up:!the host is down, }a route is missing or a firewall rejects the port",
    ),
    "connect_timeout": _network(
        Code.CONNECT_TIMEOUT,
        "no reply from " + AT + "{is_host_up:!, so the host is down or a firewall drops the port}"
        "{is_host_up:?, although the host is up}",
        "{is_host_up:?Check that no firewall drops that port for this machine}",
    ),
    "port_closed": _network(Code.PORT_CLOSED, "connection refused at " + AT),
    "unreachable": _network(Code.UNREACHABLE, "the connection to " + AT + " failed ({error})"),
    "cluster_ip": _network(
        Code.UNREACHABLE,
        "{name} is a ClusterIP Service (a virtual IP)",
        "Query its headless Service, which has clusterIP: None",
    ),
    "tls_required": tls("{evidence} requires TLS", "Set driver_config.tls"),
    "tls_unused": tls(
        "{evidence} does not use TLS",
        "Check the port, {is_erlang:?start the node with -proto_dist inet_tls, }or remove driver_config.tls",
    ),
    "tls_closed": tls(
        "{evidence} closed the connection during the TLS handshake",
        "If the port does not use TLS, remove driver_config.tls",
    ),
    "tls_error": tls("the TLS handshake with {evidence} failed ({error})", _CHECK_VERSIONS),
    "tls_refused": tls(
        "{evidence} refuses the driver's TLS handshake ({alert})",
        "{may_need_certificate:?If the node requires a client certificate, set " + _CLIENT_CERTIFICATE + "}"
        "{may_need_certificate:!" + _CHECK_VERSIONS + "}",
    ),
    "client_certificate_refused": tls(
        "{evidence} refuses the driver's certificate ({alert})", f"Check {_CLIENT_CERTIFICATE}"
    ),
    "client_certificate_missing": tls(
        "{evidence} requires a client certificate ({alert})", f"Set {_CLIENT_CERTIFICATE}"
    ),
    "certificate_expired": tls("the certificate of {evidence}, or of its CA, has expired", "Renew it"),
    "certificate_too_new": tls(
        "the certificate of {evidence} is not valid yet", "Check the clocks of this machine and of the issuer"
    ),
    "unknown_ca": tls(
        "the certificate of {evidence} is not signed by a trusted CA ({error})",
        "Set driver_config.tls.ca_cert to the certificate of the CA that signed it",
    ),
    "certificate_invalid": tls("the certificate of {evidence} cannot be trusted ({error})"),
}
