# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The TLS settings of a driver, and the check of the host names in a member's certificate."""

import ssl
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .._model.addresses import canonical_ip


@dataclass(frozen=True)
class TlsSettings:
    """The TLS settings for all members of a topology.

    :param context: the SSL context. It may verify certificates, but the host name is checked separately.
    :param check_hostname: whether a verified certificate has to match the host in the member's name.
    :param has_certificate: whether the context has a client certificate.
    """

    context: ssl.SSLContext
    check_hostname: bool
    has_certificate: bool


def describe_host_mismatch(certificate: Mapping[str, Any] | None, hosts: Sequence[str]) -> str | None:
    """Return an error message unless the certificate is valid for one of the hosts."""
    valid_for = certificate_hosts(certificate or {})
    if any(matches_host(valid_for, host) for host in hosts):
        return None
    return (
        f"the server's certificate is not accepted: it is valid for {', '.join(valid_for[:5]) or 'no host'}, "
        f"and not for {' or '.join(dict.fromkeys(hosts))}. List the node under a name or an address in its "
        "certificate, or set driver_config.tls.check_hostname to false"
    )


def certificate_hosts(certificate: Mapping[str, Any]) -> list[str]:
    """Return the hosts that a certificate is valid for.

    :param certificate: a verified certificate, as ``SSLObject.getpeercert`` returns it.
    """
    names = [str(value) for kind, value in certificate.get("subjectAltName", ()) if kind in ("DNS", "IP Address")]
    if names:
        return list(dict.fromkeys(names))  # an address is often listed as both a DNS and an IP entry
    return [value for part in certificate.get("subject", ()) for key, value in part if key == "commonName"]


def matches_host(names: list[str], host: str) -> bool:
    """Return True if the host matches one of a certificate's names (RFC 6125, section 6.4).

    A wildcard must be the whole first label.

    An IP address may match an IP entry, as in OpenSSL, or a DNS entry, as in Erlang's ``inet_tls_dist``. Certificates
    that work between members therefore work here too.
    """
    if address := canonical_ip(host):
        return address in map(canonical_ip, names)
    matching = {host.lower()}
    domain = host.lower().partition(".")[2]
    if "." in domain:
        matching.add(f"*.{domain}")
    return any(name.lower() in matching for name in names)
