# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configures token access to an API server without the kubernetes client library.

The token comes from the options, a pod's service account or a kubeconfig, and only urllib3 is needed. Any other setup,
such as one with a proxy, uses the kubernetes client.
"""

import base64
import os
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from .._model.errors import OptionError

_FILE, _DATA = "certificate-authority", "certificate-authority-data"
_ADDRESS_VARIABLES = ("KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT")


@dataclass
class TokenConfiguration:
    """A stand-in for the kubernetes client's ``Configuration``, with only the attributes that this collection uses."""

    host: str = ""
    api_key: dict[str, str] = field(default_factory=dict, repr=False)
    verify_ssl: bool = True
    ssl_ca_cert: str | None = None
    ca_cert_data: str | None = None
    cert_file: None = None
    key_file: None = None
    tls_server_name: None = None
    proxy: None = None

    def auth_settings(self) -> dict[str, Any]:
        value = self.api_key.get("authorization")
        return {"BearerToken": {"value": value}} if value else {}


def build_token_configuration(cluster: Mapping[str, Any], user: Mapping[str, Any]) -> TokenConfiguration | None:
    """Build a TokenConfiguration from kubeconfig entries that have only a server, its CA and a token.

    :param cluster: the cluster entry, with absolute paths.
    :returns: None if the entries have other keys or invalid values. The kubernetes client handles those cases.
    """
    is_known = set(user) == {"token"} and set(cluster) in ({"server", _FILE}, {"server", _DATA})
    if not is_known or not all(value and isinstance(value, str) for value in (*user.values(), *cluster.values())):
        return None
    if _FILE in cluster and not os.path.isfile(cluster[_FILE]):
        return None
    try:
        data = base64.b64decode(cluster[_DATA], validate=True).decode("ascii") if _DATA in cluster else None
    except ValueError:
        return None
    if data is not None and "BEGIN CERTIFICATE" not in data:
        return None
    api_key = {"authorization": f"Bearer {user['token']}"}
    return TokenConfiguration(cluster["server"], api_key, ssl_ca_cert=cluster.get(_FILE), ca_cert_data=data)


def load_service_account(directory: str, configuration: Any) -> str:
    """Fill ``configuration`` with the API server and credentials of the current pod's service account.

    https://kubernetes.io/docs/tasks/run-application/access-api-from-pod/

    :param directory: the directory in which the service account is mounted.
    :returns: the service account's namespace.
    :raises OptionError: a variable or a file of the service account is missing.
    """
    host, port = (os.environ.get(variable) for variable in _ADDRESS_VARIABLES)
    if not host or not port:
        raise _service_account_error(f"{' or '.join(_ADDRESS_VARIABLES)} is not set")
    configuration.host = f"https://[{host}]:{port}" if ":" in host else f"https://{host}:{port}"
    configuration.ssl_ca_cert = os.path.join(directory, "ca.crt")
    _read_service_account_file(configuration.ssl_ca_cert)
    configuration.api_key = {"authorization": f"Bearer {_read_service_account_file(os.path.join(directory, 'token'))}"}
    return _read_service_account_file(os.path.join(directory, "namespace"))


def _read_service_account_file(path: str) -> str:
    try:
        with open(path, encoding="utf-8") as file:
            text = file.read().strip()
    except (OSError, UnicodeError) as error:
        problem = getattr(error, "strerror", None) or "it is not text"
        raise _service_account_error(f"{path} can't be read: {problem}") from None
    if not text:
        raise _service_account_error(f"{path} is empty")
    return text


def _service_account_error(problem: str) -> OptionError:
    return OptionError("config.kubeconfig", f"is not set, and the pod's service account is unusable: {problem}")
