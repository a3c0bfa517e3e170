# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds an ApiConnection (API server address and credentials) from the options and the environment.

The options and the K8S_AUTH_* variables match kubernetes.core. The settings come from the first available source below,
and individual options then override them:

1. ``host`` with ``api_key``
2. a kubeconfig, or a context of the default kubeconfig
3. ``host`` alone, without credentials
4. the KUBECONFIG variable
5. the service account of the pod that this process runs in
6. ~/.kube/config

Environment variables never redirect a topology to another API server. If the topology sets ``host``, only the variables
for credentials apply. If it sets ``kubeconfig``, none apply.
"""

import os
import re
import ssl
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean
lazy from urllib3 import HTTPHeaderDict

from .._io.secrets import read_secret_file
from .._model.errors import OptionError
from .api_timeout import TIMEOUT_NAME
from .kubeconfig import LoadedConfig, client_configuration, load_kubeconfig
from .kubeconfig_files import KubeconfigSource, parse_kubeconfig_paths, select_context
from .names import USER_AGENT
from .service_account import load_service_account
from .transport import STRATEGY_OPTIONS, OptionNames, create_pool, create_tls_context

SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
DEFAULT_KUBECONFIG = "~/.kube/config"
_VARIABLES_BY_OPTION = {
    "api_key": ("K8S_AUTH_API_KEY",),
    "ca_cert": ("K8S_AUTH_CA_CERT", "K8S_AUTH_SSL_CA_CERT"),
    "context": ("K8S_AUTH_CONTEXT",),
    "host": ("K8S_AUTH_HOST",),
    "kubeconfig": ("K8S_AUTH_KUBECONFIG",),
    "validate_certs": ("K8S_AUTH_VALIDATE_CERTS", "K8S_AUTH_VERIFY_SSL"),
}
# Validate the header value first: http.client's error for an invalid value quotes it, token included.
_CREDENTIAL = re.compile(r"[\x21-\x7e]+( [\x21-\x7e]+)?")
_POD_NAMES = OptionNames(
    host="the pod's KUBERNETES_SERVICE_HOST",
    api_key="automountServiceAccountToken",
    api_key_in_list="",
    ca_cert="the ca.crt of the pod's service account",
    timeout=TIMEOUT_NAME,
)


class NoApiServerError(OptionError):
    """Neither an option nor the environment names an API server."""


@dataclass(frozen=True)
class ApiConnection:
    """The address, credentials and connection pool for requests to one API server.

    namespace: the default namespace, used if the topology sets none.
    configuration: the TLS, client certificate and proxy settings, in the form that the kubernetes client uses.
    tls: the TLS context; None for http://.
    pool: a urllib3 pool, built from ``configuration`` and ``tls``.
    headers: the HTTP headers of each request. A name may occur several times.
    secrets: values that must be masked in messages.
    option_names: how error messages name the settings.
    """

    host: str
    namespace: str
    configuration: Any = field(repr=False)
    tls: ssl.SSLContext | None
    pool: Any
    headers: tuple[tuple[str, str], ...] = field(repr=False)
    secrets: tuple[str, ...] = field(repr=False)
    option_names: OptionNames = STRATEGY_OPTIONS

    @property
    def uses_basic_auth(self) -> bool:
        """Whether requests use HTTP basic authentication."""
        return dict(self.headers).get("authorization", "").lower().startswith("basic ")

    def headers_for_urllib3(self) -> HTTPHeaderDict:
        """Return the headers in a form that allows repeated names."""
        return HTTPHeaderDict(self.headers)

    def namespaces(self, config: Mapping[str, Any]) -> list[str]:
        """Return the namespaces in which to discover the topology's nodes."""
        if config["namespaces"]:
            return list(dict.fromkeys(config["namespaces"]))
        return [config["namespace"] or self.namespace]


def build_api_connection(config: Mapping[str, Any], names: OptionNames = STRATEGY_OPTIONS) -> ApiConnection:
    """Build the connection to the API server. No request is sent, but a kubeconfig's credential plugin may run.

    :raises OptionError: an option, or the kubeconfig, is wrong.
    :raises DiscoveryError: the kubeconfig's credential plugin returned no credentials.
    :raises MissingLibraryError: the kubernetes client is not installed.
    """
    options = _add_environment_defaults(config)
    loaded = _load_settings(options)
    _apply_options(options, loaded.configuration)
    return _connection_for(loaded, names)


def _connection_for(loaded: LoadedConfig, names: OptionNames) -> ApiConnection:
    configuration = loaded.configuration
    host = _validate_host(configuration.host)
    tls = create_tls_context(configuration, names) if host.startswith("https:") else None
    credentials = _authorization_header(configuration)
    return ApiConnection(
        host,
        loaded.namespace,
        configuration,
        tls,
        create_pool(configuration, tls),
        (("Accept", "application/json"), ("User-Agent", USER_AGENT), *credentials.items(), *loaded.headers),
        tuple(part for part in credentials.get("authorization", "").split(" ")[1:] if part),
        names,
    )


def build_pod_connection() -> ApiConnection:
    """Build a connection with the service account of this pod, whichever server the environment selects.

    :raises OptionError: the pod has no usable service account.
    """
    return _connection_for(load_service_account(SERVICE_ACCOUNT), _POD_NAMES)


def api_server_key(config: Mapping[str, Any]) -> tuple[Any, ...]:
    """Return a key that identifies the API server and namespace that :func:`build_api_connection` would use.

    The key contains neither the token nor the user, but may contain a proxy password.

    :raises OptionError: the kubeconfig is wrong, or there is none.
    """
    options = _add_environment_defaults(config)
    source = _kubeconfig_source(options)
    if source:
        chosen = select_context(source, options["context"])
        return options["host"], chosen.context, chosen.namespace, chosen.cluster
    if options["host"]:
        return (options["host"],)
    account = load_service_account(SERVICE_ACCOUNT)
    return account.configuration.host, account.namespace


def find_default_namespace(config: Mapping[str, Any]) -> str:
    """Return the namespace of the context or the service account. No credential plugin runs.

    :raises OptionError: the kubeconfig is wrong, or there is none.
    """
    options = _add_environment_defaults(config)
    source = _kubeconfig_source(options)
    return (select_context(source, options["context"]) if source else _load_settings(options)).namespace


def find_kubectl_login(config: Mapping[str, Any]) -> tuple[list[str], str, str]:
    """Return the kubeconfig files, the context and the server with which kubectl logs in as this source does.

    All are empty for the service account of this pod.

    :raises OptionError: the source logs in another way, or the kubeconfig is wrong.
    """
    options = _add_environment_defaults(config)
    for option in ("api_key", "host", "ca_cert", "validate_certs"):
        if options[option] not in (None, ""):
            origin = f"(from {_VARIABLES_BY_OPTION[option][0]}) " if config[option] is None else ""
            raise OptionError(
                f"config.{option}",
                f"{origin}cannot be combined with pod_hosts, because kubectl gets its whole login from a file, so "
                "that no secret is on its command line. Move this setting into the file in config.kubeconfig",
            )
    source = _kubeconfig_source(options)
    if not source:
        return [], "", ""
    chosen = select_context(source, options["context"])
    return list(map(os.path.abspath, chosen.source.paths)), chosen.context, str(chosen.cluster.get("server", ""))


def connection_option_values(config: Mapping[str, Any]) -> tuple[Any, ...]:
    """Return the values of the connection options. Topologies with equal values share a server and credentials."""
    return tuple(config[option] for option in _VARIABLES_BY_OPTION)


def _add_environment_defaults(config: Mapping[str, Any]) -> dict[str, Any]:
    if config["kubeconfig"]:
        from_environment: tuple[str, ...] = ()
    elif config["host"]:
        from_environment = ("api_key", "ca_cert", "validate_certs")
    elif config["context"]:
        from_environment = ("kubeconfig",)
    else:
        from_environment = tuple(_VARIABLES_BY_OPTION)
    options: dict[str, Any] = {}
    for option, variables in _VARIABLES_BY_OPTION.items():
        value = config[option]
        if value is None and option in from_environment:
            value = next((os.environ[variable] for variable in variables if os.environ.get(variable)), None)
            if option == "validate_certs" and value is not None:
                value = _parse_boolean(value)
        options[option] = value
    return options


def _parse_boolean(text: str) -> bool:
    try:
        return bool(boolean(text))
    except TypeError:
        variables = " or ".join(_VARIABLES_BY_OPTION["validate_certs"])
        raise OptionError("config.validate_certs", f"{text!r} (from {variables}) is neither true nor false") from None


def _load_settings(options: Mapping[str, Any]) -> LoadedConfig:
    """Load the settings from a kubeconfig or the service account, before options override them."""
    source = _kubeconfig_source(options)
    if source:
        return load_kubeconfig(source, options["context"])
    if options["host"]:
        return LoadedConfig(client_configuration(), "default", ())
    return load_service_account(SERVICE_ACCOUNT)


def _kubeconfig_source(options: Mapping[str, Any]) -> KubeconfigSource | None:
    """Return the kubeconfig files to read, or None if ``host`` or the pod's service account is used instead."""
    if options["host"] and (options["api_key"] or not (options["kubeconfig"] or options["context"])):
        return None
    if options["kubeconfig"]:
        return parse_kubeconfig_paths(options["kubeconfig"], must_exist=True)
    if paths := os.environ.get("KUBECONFIG"):
        return parse_kubeconfig_paths(paths, must_exist=False)
    if not options["context"] and os.path.exists(os.path.join(SERVICE_ACCOUNT, "token")):
        return None
    if not os.path.exists(os.path.expanduser(DEFAULT_KUBECONFIG)):
        raise NoApiServerError(
            "config.kubeconfig",
            f"the address of the API server is unknown: this option is not set, {DEFAULT_KUBECONFIG} does not exist, "
            "and this is not a pod with a service account; set kubeconfig, or host and api_key",
        )
    return parse_kubeconfig_paths(DEFAULT_KUBECONFIG, must_exist=True)


def _apply_options(options: Mapping[str, Any], configuration: Any) -> None:
    if options["host"]:
        configuration.host = options["host"]
    if options["api_key"]:
        configuration.api_key = {"authorization": "Bearer " + options["api_key"].strip()}
    if options["ca_cert"]:
        read_secret_file("config.ca_cert", options["ca_cert"], 0)
        configuration.ssl_ca_cert = options["ca_cert"]
    if options["validate_certs"] is not None:
        configuration.verify_ssl = options["validate_certs"]


def _validate_host(host: str) -> str:
    if re.match(r"https?://[^/]*@", host):
        raise OptionError("config.host", "contains credentials (not shown); remove them and set api_key to a token")
    if not re.fullmatch(r"https?://[^\s/?#]+(/[^\s?#]*)?", host):
        raise OptionError("config.host", f"{host!r} is not a URL such as 'https://10.0.0.1:6443'")
    return host.rstrip("/")


def _authorization_header(configuration: Any) -> dict[str, str]:
    setting: Mapping[str, Any] | None = configuration.auth_settings().get("BearerToken")
    if not setting:
        return {}
    value = setting["value"].strip()
    if not _CREDENTIAL.fullmatch(value):
        raise OptionError("config.api_key", "the token (not shown) contains invalid characters")
    return {"authorization": value}
