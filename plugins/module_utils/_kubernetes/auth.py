# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The address of the API server and the credentials for it: options and environment -> an ApiConnection.

The options and the K8S_AUTH_* variables are those of kubernetes.core. The first of these that is given is the source:
``host`` with ``api_key``; a kubeconfig (or a context of the default one); ``host`` alone, without any credentials; the
variable KUBECONFIG; the service account of the pod that this runs in; ~/.kube/config. Each option overrides the
source's value.
A variable never mixes the credentials of one API server into a topology that names another: with an own ``host`` only
those about credentials count, with an own ``kubeconfig`` none.
"""

from __future__ import annotations

import os
import re
import ssl
from dataclasses import dataclass, field
from typing import Any, Mapping, Optional

from .._model.errors import OptionError
from .kubeconfig import Loaded, client_configuration, load_kubeconfig
from .kubeconfig_files import KubeconfigSource, choose, source_of
from .token_configuration import TokenConfiguration, load_service_account
from .transport import context_of, is_proxied, pool_of, require_urllib3, tls_digest

USER_AGENT = "ansible-selfheal.cluster"
SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
DEFAULT_KUBECONFIG = "~/.kube/config"
_ENVIRONMENT = {
    "api_key": ("K8S_AUTH_API_KEY",),
    "ca_cert": ("K8S_AUTH_CA_CERT", "K8S_AUTH_SSL_CA_CERT"),
    "context": ("K8S_AUTH_CONTEXT",),
    "host": ("K8S_AUTH_HOST",),
    "kubeconfig": ("K8S_AUTH_KUBECONFIG",),
    "validate_certs": ("K8S_AUTH_VALIDATE_CERTS", "K8S_AUTH_VERIFY_SSL"),
}
# A header's value must be valid: the error of http.client for an invalid one quotes it, token included.
_CREDENTIAL = re.compile(r"[\x21-\x7e]+( [\x21-\x7e]+)?")


@dataclass(frozen=True)
class ApiConnection:
    """How to send requests to one API server.

    namespace: the one to read when the topology names none.
    configuration: a :class:`TokenConfiguration` or the kubernetes client's, with TLS, client certificate and proxy.
    tls: None with http://.
    pool: a urllib3 pool, made from those two.
    headers: of each request. A name may occur several times.
    secrets: what no message may show.
    tls_identity: equal for those whose ``tls`` was made of the same settings and certificates.
    """

    host: str
    namespace: str
    configuration: Any = field(repr=False)
    tls: Optional[ssl.SSLContext]
    pool: Any
    headers: tuple[tuple[str, str], ...] = field(repr=False)
    secrets: tuple[str, ...] = field(repr=False)
    tls_identity: object = field(repr=False)

    @property
    def is_basic(self) -> bool:
        """Whether a user name and a password are sent."""
        return dict(self.headers).get("authorization", "").lower().startswith("basic ")

    def headers_for_urllib3(self) -> Any:
        """The headers in a type that allows a name several times, unlike ``dict``."""
        from urllib3._collections import HTTPHeaderDict

        return HTTPHeaderDict(self.headers)

    def namespaces(self, config: Mapping[str, Any]) -> list[str]:
        """The namespaces of the topology's nodes."""
        if config["namespaces"]:
            return list(dict.fromkeys(config["namespaces"]))
        return [config["namespace"] or self.namespace]


def connect(config: Mapping[str, Any]) -> ApiConnection:
    """Prepare a connection. Nothing is sent yet, but a kubeconfig's credential plugin may run.

    :raises OptionError: an option, or the kubeconfig, is wrong.
    :raises DiscoveryError: the kubeconfig's credential plugin gave nothing.
    :raises MissingLibraryError: the kubernetes client, or urllib3, is not installed.
    """
    options = _with_environment(config)
    loaded = _loaded(options)
    configuration = loaded.configuration
    require_urllib3()
    _override(options, configuration)
    host = _checked_host(configuration.host)
    digest = tls_digest(configuration)
    tls = context_of(configuration) if host.startswith("https:") else None
    credentials = _credentials(configuration)
    return ApiConnection(
        host,
        loaded.namespace,
        configuration,
        tls,
        pool_of(configuration, tls),
        (("Accept", "application/json"), ("User-Agent", USER_AGENT), *credentials.items(), *loaded.headers),
        tuple(part for part in credentials.get("authorization", "").split(" ")[1:] if part),
        # If a file was replaced meanwhile, nobody knows which of the two it has.
        digest if digest == tls_digest(configuration) else object(),
    )


def target_of(config: Mapping[str, Any]) -> tuple[Any, ...]:
    """What :func:`connect` would ask: the API server and the namespace. The token and the user are not among it, but a
    password for the proxy may be.

    :raises OptionError: the kubeconfig is wrong, or there is none.
    """
    options = _with_environment(config)
    source = _kubeconfig(options)
    if source:
        chosen = choose(source, options["context"])
        return options["host"], chosen.context, chosen.namespace, chosen.cluster
    if options["host"]:
        return (options["host"],)
    configuration = TokenConfiguration()
    namespace = load_service_account(SERVICE_ACCOUNT, configuration)
    return configuration.host, namespace


def way_to(config: Mapping[str, Any]) -> tuple[Any, ...]:
    """The options that :func:`connect` uses: where they are equal, so are the server and the credentials."""
    return tuple(config[option] for option in _ENVIRONMENT)


def _with_environment(config: Mapping[str, Any]) -> dict[str, Any]:
    if config["kubeconfig"]:
        from_environment: tuple[str, ...] = ()
    elif config["host"]:
        from_environment = ("api_key", "ca_cert", "validate_certs")
    elif config["context"]:
        from_environment = ("kubeconfig",)
    else:
        from_environment = tuple(_ENVIRONMENT)
    options: dict[str, Any] = {}
    for option, variables in _ENVIRONMENT.items():
        value = config[option]
        if value is None and option in from_environment:
            value = next((os.environ[variable] for variable in variables if os.environ.get(variable)), None)
            if option == "validate_certs" and value is not None:
                value = value.lower() not in ("0", "false", "no")
        options[option] = value
    return options


def _loaded(options: Mapping[str, Any]) -> Loaded:
    """What the source says, before the options override it."""
    source = _kubeconfig(options)
    if source:
        return load_kubeconfig(source, options["context"], options["host"])
    # There are many ways to say for which hosts a proxy is used, and the kubernetes client knows them.
    configuration = client_configuration() if is_proxied(options["host"]) else TokenConfiguration()
    namespace = "default" if options["host"] else load_service_account(SERVICE_ACCOUNT, configuration)
    return Loaded(configuration, namespace, ())


def _kubeconfig(options: Mapping[str, Any]) -> Optional[KubeconfigSource]:
    """
    :returns: the kubeconfig files to read; None where ``host`` or the service account of a pod is used.
    """
    if options["host"] and (options["api_key"] or not (options["kubeconfig"] or options["context"])):
        return None
    if options["kubeconfig"]:
        return source_of(options["kubeconfig"], must_exist=True)
    if paths := os.environ.get("KUBECONFIG"):
        return source_of(paths, must_exist=False)
    if not options["context"] and os.path.exists(os.path.join(SERVICE_ACCOUNT, "token")):
        return None
    if not os.path.exists(os.path.expanduser(DEFAULT_KUBECONFIG)):
        raise OptionError(
            "config.kubeconfig",
            f"the address of the API server is unknown: no kubeconfig is given, {DEFAULT_KUBECONFIG} is not there, and "
            "this is not a pod with a service account; give kubeconfig, or host and api_key",
        )
    return source_of(DEFAULT_KUBECONFIG, must_exist=True)


def _override(options: Mapping[str, Any], configuration: Any) -> None:
    if options["host"]:
        configuration.host = options["host"]
    if options["api_key"]:
        configuration.api_key = {"authorization": "Bearer " + options["api_key"].strip()}
    if options["ca_cert"]:
        configuration.ssl_ca_cert = _readable("config.ca_cert", options["ca_cert"])
        configuration.ca_cert_data = None
    if options["validate_certs"] is not None:
        configuration.verify_ssl = options["validate_certs"]


def _readable(option: str, path: str) -> str:
    try:
        with open(path, "rb"):
            return path
    except OSError as error:
        raise OptionError(option, f"{path!r} can't be read: {error.strerror}") from None


def _checked_host(host: str) -> str:
    if re.match(r"https?://[^/]*@", host):
        raise OptionError("config.host", "contains credentials (not shown); give a token as api_key")
    if not re.fullmatch(r"https?://[^\s/?#]+(/[^\s?#]*)?", host):
        raise OptionError("config.host", f"{host!r} is not a URL such as 'https://10.0.0.1:6443'")
    return host.rstrip("/")


def _credentials(configuration: Any) -> dict[str, str]:
    setting: Optional[Mapping[str, Any]] = configuration.auth_settings().get("BearerToken")
    if not setting:
        return {}
    value = setting["value"].strip()
    if not _CREDENTIAL.fullmatch(value):
        raise OptionError("config.api_key", "the token (not shown) contains characters that a token cannot have")
    return {"authorization": value}
