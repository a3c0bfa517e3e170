# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns a kubeconfig into the kubernetes client's configuration, with errors that are clear and show no secret.

The client's own messages may quote whole entries of the file. It also differs from kubectl in merging files, credential
plugins and impersonation, so it gets one context without these. It does the rest: sign-in providers, and files for the
certificates inside the kubeconfig.
"""

from __future__ import annotations

import re
import threading
import traceback
from typing import Any, Mapping, NamedTuple, Optional
from urllib.parse import quote

from .._model.errors import DiscoveryError, MissingLibraryError, OptionError
from .credential_plugin import credentials_of
from .kubeconfig_files import Chosen, KubeconfigSource, MalformedError, choose, not_a_kubeconfig, text_in
from .token_configuration import token_configuration_of
from .transport import is_proxied

_IMPORTING = threading.Lock()
_FILES = threading.Lock()
_PROXY = re.compile(r"(?:https?|socks5h?)://[^\s/?#]+/?")


class Loaded(NamedTuple):
    """A ``TokenConfiguration`` or the client's, the namespace of the context, and the headers to send in addition."""

    configuration: Any
    namespace: str
    headers: tuple[tuple[str, str], ...]


def load_kubeconfig(source: KubeconfigSource, context: Optional[str], host: Optional[str]) -> Loaded:
    """Read a kubeconfig. The file is never written to.

    :param context: None for the file's current one.
    :param host: the URL that is asked in the place of its server, if there is one.
    :raises MissingLibraryError: it takes a library that is not installed.
    :raises OptionError: the file can't be read, is not a kubeconfig, or has no such context.
    :raises DiscoveryError: its credential plugin, or sign-in provider, gave no credentials.
    """
    chosen = choose(source, context)
    whose = f"user {chosen.user_name!r} in {chosen.source}"
    try:
        headers = impersonation(chosen.user, whose)
        proxy = _proxy(chosen.cluster)
        user = _signed_in(chosen, whose)
    except MalformedError as error:
        raise not_a_kubeconfig(chosen.source.paths, str(error)) from None
    with_a_token = token_configuration_of(chosen.cluster, user)
    if with_a_token and not is_proxied(host or with_a_token.host):
        return Loaded(with_a_token, chosen.namespace, headers)
    configuration = client_configuration()
    _load(chosen, user, configuration)
    configuration.refresh_api_key_hook = None  # it would restore the values of the file
    configuration.tls_server_name = chosen.cluster.get("tls-server-name")
    if proxy:
        # A kubeconfig's proxy is used for every host: NO_PROXY only limits the proxies of the environment.
        configuration.proxy, configuration.no_proxy = proxy, None
    provider = user.get("auth-provider")
    if provider and not configuration.auth_settings() and not configuration.cert_file:
        name = provider.get("name") if isinstance(provider, dict) else None
        raise DiscoveryError(
            f"the auth-provider {name!r} of {whose} gave no credentials; newer clusters have a credential plugin (exec)"
            " in its place"
        )
    return Loaded(configuration, chosen.namespace, headers)


def client_configuration() -> Any:
    """An empty one of the kubernetes client.

    :raises MissingLibraryError: the kubernetes client is not installed.
    """
    try:
        # Some of its modules import one another in a circle: a second thread could see them half imported.
        with _IMPORTING:
            from kubernetes.client import Configuration
    except ImportError:
        raise MissingLibraryError("kubernetes", traceback.format_exc()) from None
    # Calling the class itself would copy the process-wide default where somebody has set one.
    configuration = type.__call__(Configuration)
    configuration.tls_server_name = None  # an old client does not know it
    return configuration


def _proxy(cluster: Mapping[str, Any]) -> str:
    """As kubectl uses it: the host's name is looked up behind a SOCKS proxy, not before it."""
    proxy = text_in(cluster, "proxy-url", "its cluster")
    if proxy and not _PROXY.fullmatch(proxy):
        shown = "(not shown)" if "@" in proxy else repr(proxy)
        raise MalformedError(f"the proxy-url {shown} of its cluster is not a URL of http, https or socks5")
    return re.sub("^socks5:", "socks5h:", proxy)


def _signed_in(chosen: Chosen, whose: str) -> dict[str, Any]:
    """Return the user with its token. Like kubectl, run its credential plugin only if it has no other credentials."""
    user = dict(chosen.user)
    token = _token(user, whose)
    plugin = user.pop("exec", None)
    if token:
        user["token"] = token
    elif plugin and not _has_credentials(user):
        user.update(credentials_of(whose, plugin, chosen.cluster))
    return user


def _has_credentials(user: Mapping[str, Any]) -> bool:
    has_certificate = all(user.get(key) or user.get(f"{key}-data") for key in ("client-certificate", "client-key"))
    return has_certificate or bool(user.get("username"))


def _token(user: dict[str, Any], whose: str) -> str:
    """The token of the file wins, since that file is kept up to date."""
    token, path = text_in(user, "token", whose), user.pop("tokenFile", None)
    if not path:
        return token
    try:
        with open(path, encoding="utf-8-sig") as file:
            return file.read().strip() or token
    except (OSError, UnicodeError) as error:
        if token:
            return token
        problem = getattr(error, "strerror", None) or "it is not text"
        raise OptionError(
            "config.kubeconfig", f"{path!r}, the tokenFile of {whose}, can't be read: {problem}"
        ) from None


def _load(chosen: Chosen, user: Mapping[str, Any], configuration: Any) -> None:
    from kubernetes.config import kube_config

    client: Any = kube_config
    paths, name = chosen.source.paths, chosen.context
    one = {
        "contexts": [{"name": name, "context": {"cluster": name, "user": name}}],
        "clusters": [{"name": name, "cluster": dict(chosen.cluster)}],
        "users": [{"name": name, "user": dict(user)}] if user else [],
    }
    try:
        # The client writes keys to files that all threads share, and names one before it is written.
        with _FILES:
            client.KubeConfigLoader(one, active_context=name, config_base_path="").load_and_set(configuration)
    except client.ConfigException as error:
        raise not_a_kubeconfig(paths, _without_entries(str(error))) from None
    except (AttributeError, KeyError, TypeError, ValueError) as error:
        raise not_a_kubeconfig(paths, f"{type(error).__name__} in context {name!r}") from None
    except Exception as error:  # the sign-in providers of the client raise whatever their libraries raise
        raise DiscoveryError(
            f"the credentials of {chosen.source} could not be obtained: {type(error).__name__}"
        ) from None


def _without_entries(text: str) -> str:
    return text.split("{", 1)[0].strip()


# The characters of a header's name (RFC 9110, section 5.6.2) that ``quote`` would escape; "%" starts an escape.
_HEADER_SAFE = "!#$&'*+^`|"


def impersonation(user: Mapping[str, Any], whose: str) -> tuple[tuple[str, str], ...]:
    """Turn the ``as`` keys of a kubeconfig's user into request headers. The kubernetes client ignores these keys.

    https://kubernetes.io/docs/reference/access-authn-authz/authentication/#user-impersonation

    :param user: an entry of a kubeconfig's users.
    :param whose: for messages.
    :returns: names and values of headers; a name is repeated for each of its values, as the API server expects.
    :raises MalformedError: a value has the wrong type, or no header can carry it.
    """
    name, uid = text_in(user, "as", whose), text_in(user, "as-uid", whose)
    groups = _texts(user.get("as-groups") or [], "as-groups", whose)
    extra = user.get("as-user-extra") or {}
    if not isinstance(extra, dict) or not all(isinstance(key, str) and key for key in extra):
        raise MalformedError(f"'as-user-extra' of {whose} is not a mapping of texts")
    if not name:
        if uid or groups or extra:
            raise MalformedError(f"{whose} has as-uid, as-groups or as-user-extra, and no 'as', which they belong to")
        return ()
    headers = [("Impersonate-User", name)]
    headers += [("Impersonate-Uid", uid)] if uid else []
    headers += [("Impersonate-Group", group) for group in groups]
    for key, values in extra.items():
        header = f"Impersonate-Extra-{quote(key.lower(), safe=_HEADER_SAFE)}"
        headers += [(header, value) for value in _texts(values, "as-user-extra", whose)]
    if not all(value.isascii() and value.isprintable() and value == value.strip() for _header, value in headers):
        raise MalformedError(
            f"an 'as' key of {whose} contains characters that a header cannot have: use ASCII without outer blanks"
        )
    return tuple(headers)


def _texts(values: Any, key: str, whose: str) -> list[str]:
    if not isinstance(values, list) or not all(isinstance(value, str) for value in values):
        raise MalformedError(f"{key!r} of {whose} is not a list of texts; write numbers in quotes")
    return values
