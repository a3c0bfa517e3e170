# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The access to the state objects in one Kubernetes namespace, which all topologies of a process share."""

import os
import shlex
import threading
import time
from collections.abc import Generator, Hashable, Mapping
from contextlib import contextmanager
from typing import Any

from ..._io.sharing import get_shared_instance
from ..._kubernetes import auth
from ..._kubernetes.api_timeout import TIMEOUT_NAME
from ..._kubernetes.config_maps import ConfigMap, ConfigMapClient
from ..._kubernetes.list_requests import ApiError
from ..._kubernetes.transport import OptionNames
from ..._model.errors import ClusterError, OptionError
from ..._model.options import Source
from ..._strategies.registry import get_declared_options
from ..storage.backend import StateError
from .address import SCHEME, KubernetesAddress

LABELS = {
    "app.kubernetes.io/name": "selfheal-cluster",
    "app.kubernetes.io/component": "state",
    "app.kubernetes.io/part-of": "selfheal.cluster",
}
_SELECTOR = ",".join(f"{key}={value}" for key, value in LABELS.items())
_LIST_LIFETIME = 60.0
"""Seconds for which topologies start from the same list. Each write and each lock reads what has changed since."""
_NO_OPTIONS: Mapping[str, Any] = dict.fromkeys(
    ("host", "api_key", "ca_cert", "validate_certs", "context", "kubeconfig")
)
_NAMES_WITH_HOST = OptionNames(timeout=TIMEOUT_NAME)
_NAMES_WITHOUT_HOST = OptionNames(
    host="the kubeconfig (or K8S_AUTH_HOST)",
    api_key="the kubeconfig (or K8S_AUTH_API_KEY)",
    api_key_in_list="K8S_AUTH_API_KEY",
    ca_cert="the kubeconfig (or K8S_AUTH_CA_CERT)",
    timeout=TIMEOUT_NAME,
)
_NO_CREDENTIALS = (
    "no Kubernetes credentials were found. Set KUBECONFIG, or K8S_AUTH_HOST and K8S_AUTH_API_KEY, or add "
    "?kubeconfig=PATH to the option"
)


class StateNamespace:
    """A client for the namespace, and the last list of its state objects.

    :param options: the options that select the API server and the credentials, as for the strategy ``kubernetes``.
    """

    def __init__(self, address: KubernetesAddress, options: Mapping[str, Any]) -> None:
        self.location = f"{SCHEME}{address.namespace}"
        self.client = ConfigMapClient(self._connect, address.namespace)
        self._address = address
        self._options = options
        self._lock = threading.Lock()
        self._listed: tuple[float, Mapping[str, ConfigMap] | StateError] | None = None

    def list_objects(self, exact: bool) -> Mapping[str, ConfigMap]:
        """Return the state objects by name. Unless ``exact`` is set, a recent list or its error is reused.

        :raises StateError: the objects cannot be listed.
        """
        if exact:
            return self._list()
        with self._lock:
            if not self._listed or time.monotonic() - self._listed[0] > _LIST_LIFETIME:
                try:
                    found: Mapping[str, ConfigMap] | StateError = self._list()
                except StateError as error:
                    found = error
                self._listed = time.monotonic(), found
            found = self._listed[1]
            if isinstance(found, StateError):  # a copy, because the topologies' threads would share one traceback
                raise StateError(str(found), found.is_temporary)
            return found

    def delete_command(self, name: str) -> str:
        options = [f"--{key}={self._options[key]}" for key in ("kubeconfig", "context") if self._options[key]]
        return shlex.join(["kubectl", *options, "--namespace", self._address.namespace, "delete", "configmap", name])

    @contextmanager
    def translate_errors(self) -> Generator[None]:
        """Raise the client's errors as ``StateError``."""
        try:
            yield
        except StateError:
            raise
        except ClusterError as error:
            if isinstance(error, OptionError):
                problem = _NO_CREDENTIALS if isinstance(error, auth.NoApiServerError) else error.problem
            else:
                problem = str(error)
            problem = f"the state in {self.location} (option memory) cannot be used: {problem}"
            raise StateError(problem, isinstance(error, ApiError) and error.is_outage) from None

    def _list(self) -> Mapping[str, ConfigMap]:
        with self.translate_errors():
            return self.client.list(_SELECTOR)

    def _connect(self) -> auth.ApiConnection:
        if self._address.uses_pod_credentials:
            return auth.build_pod_connection()
        names = _NAMES_WITH_HOST if self._options["host"] else _NAMES_WITHOUT_HOST
        return auth.build_api_connection(self._options, names)


class _Namespaces:
    def __init__(self) -> None:
        self.by_access: dict[Hashable, StateNamespace] = {}

    def close(self) -> None:
        for namespace in self.by_access.values():
            namespace.client.close()


def select_access(address: KubernetesAddress, source: Source) -> dict[str, Any]:
    """Return the API server and the credentials of the source's strategy, unless the address selects others."""
    options = dict(_NO_OPTIONS)
    if get_declared_options(source.strategy).uses_kubernetes_api and not address.uses_pod_credentials:
        options = {key: source.config[key] for key in options}
    if address.kubeconfig or address.context:
        kubeconfig = os.path.expanduser(address.kubeconfig) if address.kubeconfig else options["kubeconfig"]
        options = {**_NO_OPTIONS, "kubeconfig": kubeconfig, "context": address.context}
    return options


def open_namespace(address: KubernetesAddress, source: Source) -> StateNamespace:
    options = select_access(address, source)
    namespace, shared = StateNamespace(address, options), get_shared_instance(_Namespaces)
    return shared.by_access.setdefault((address, *options.values()), namespace) if shared else namespace
