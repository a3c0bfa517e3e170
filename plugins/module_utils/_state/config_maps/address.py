# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses ``memory: kubernetes://NAMESPACE``, and names the object that holds a topology's state. Does no I/O."""

import hashlib
import re
from typing import NamedTuple
from urllib.parse import unquote

from ..._kubernetes.names import is_dns_label
from ..._model.errors import OptionError

SCHEME = "kubernetes://"
POD_CREDENTIALS = "credentials=pod"
"""The parameter that selects the service account of the pod, whichever API server the strategy uses."""
_LOOKS_LIKE_URL = re.compile(r"(?i)[a-z][a-z0-9+.-]*:|(kubernetes|k8s)(/|$)")
_PREFIX = "selfheal-state-"
_FORM = f"Use an absolute path, or {SCHEME}NAMESPACE"


class KubernetesAddress(NamedTuple):
    namespace: str
    context: str | None = None
    kubeconfig: str | None = None
    uses_pod_credentials: bool = False


def parse_address(memory: str) -> KubernetesAddress | None:
    """Return the address in the option ``memory``, or None if the option names a directory.

    :raises OptionError: the value is a URL, but not a valid one. The message does not quote it, in case it has a token.
    """
    memory = memory.strip()
    if not _LOOKS_LIKE_URL.match(memory):
        return None
    if not memory.startswith(SCHEME):
        raise OptionError("memory", f"is not a supported location. {_FORM}")
    namespace, _mark, query = memory.removeprefix(SCHEME).partition("?")
    namespace = namespace.rstrip("/")
    if not is_dns_label(namespace):
        raise OptionError("memory", f"{SCHEME} must be followed by the name of a namespace, such as {SCHEME}ops")
    if query == POD_CREDENTIALS:
        return KubernetesAddress(namespace, uses_pod_credentials=True)
    pairs = [one.partition("=") for one in query.split("&") if one]
    values = {key: unquote(value) for key, _mark, value in pairs}
    if len(values) < len(pairs) or not all(key in ("context", "kubeconfig") and values[key] for key in values):
        raise OptionError(
            "memory",
            f"{SCHEME}{namespace} accepts only the parameters context=NAME and kubeconfig=PATH, joined by &, or else "
            f"{POD_CREDENTIALS}",
        )
    return KubernetesAddress(namespace, values.get("context"), values.get("kubeconfig"))


def object_name(topology: str) -> str:
    """Return the name of a topology's ConfigMap. A name that Kubernetes forbids gets a digest."""
    if is_dns_label(topology):
        return f"{_PREFIX}{topology}"
    readable = re.sub(r"[^a-z0-9]+", "-", topology.lower())[:63].strip("-") or "topology"
    return f"{_PREFIX}{readable}.{hashlib.sha256(topology.encode()).hexdigest()[:10]}"
