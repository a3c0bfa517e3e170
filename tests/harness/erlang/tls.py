# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Creates certificates and ``ssl_dist_optfile`` files for Erlang nodes that use TLS.

with beams(3, tls=NodeTls(CertificateAuthority(tmp_path))) as nodes: ...
"""

from collections.abc import Sequence
from pathlib import Path

from tests.harness.certificates import CertificateAuthority

TLS_1_2, TLS_1_3 = "tlsv1.2", "tlsv1.3"


class NodeTls:
    """A factory for ``ssl_dist_optfile`` files, each with its own certificate.

    :param authority: the CA that the nodes trust. It also signs their certificates by default.
    :param signer: another CA that signs them instead.
    :param demands: whether a node requires and verifies a client certificate.
    :param verifies: whether a node verifies the nodes that it connects to.
    """

    def __init__(
        self,
        authority: CertificateAuthority,
        *,
        signer: CertificateAuthority | None = None,
        demands: bool = True,
        verifies: bool = True,
        versions: Sequence[str] = (TLS_1_2, TLS_1_3),
    ) -> None:
        self.authority = authority
        self.signer = signer or authority
        self._server = f"{{verify, {_verify(demands)}}}, {{fail_if_no_peer_cert, {str(demands).lower()}}}"
        self._client = f"{{verify, {_verify(verifies)}}}"
        self._versions = ", ".join(f"'{version}'" for version in versions)

    def __call__(self, host: str, expired: bool = False) -> Path:
        """Write the options file for the node ``NAME@host``, and return its path.

        An IP address is added as both a DNS and an IP entry: OTP 25 checks only the first, and OTP 27 only the second.
        """
        certificate = self.signer.issue(host, dns=[host], expired=expired)
        common = (
            f'{{certfile, "{certificate}"}}, {{keyfile, "{certificate}"}}, '
            f'{{cacertfile, "{self.authority.certificate}"}}, '
            f"{{versions, [{self._versions}]}}"
        )
        path = certificate.with_suffix(".conf")
        path.write_text(f"[{{server, [{common}, {self._server}]}},\n {{client, [{common}, {self._client}]}}].\n")
        return path


def _verify(verifies: bool) -> str:
    return "verify_peer" if verifies else "verify_none"
