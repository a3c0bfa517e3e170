# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes pods into hosts for the connection plugin ``kubernetes.core.kubectl`` (option ``pod_hosts``)."""

import os
from hashlib import sha256
from typing import Any

from ansible.template import trust_as_template

from ...module_utils._config.sources import EXTRA_SOURCES
from ...module_utils._model.errors import OptionError
from ...module_utils._model.options import Source
from .source_options import call_with_masked_errors, options_of_source, strip_ansible_tags
lazy from ...module_utils._kubernetes.auth import find_kubectl_login  # most runs need no Kubernetes client
lazy from ...module_utils._strategies.kubernetes.running_pods import list_running_pods

CONTAINER_VARIABLE = "ansible_kubectl_container"
CONTAINER = trust_as_template(
    "{{ node_attributes.container or undef(hint='The pod ' ~ node_attributes.pod_name ~ ' has the containers '"
    " ~ node_attributes.containers | join(', ') ~ '. Set ansible_kubectl_container to one of them') }}"
)
"""This is a variable of the topology's group, so that ``group_vars`` can override it."""
_OTHER_LOGINS = ("api_key", "user", "password", "client_cert", "client_key", "ca_cert", "validate_certs", "extra_args")
"""The connection plugin would take these from variables or from the environment, which did not apply to the list.

If an option of that plugin has two variables, the second wins wherever it is set, so this module sets the second.
"""


def describe_login(source: Source) -> str:
    """Return a digest of the login that cached pods contain."""
    login = call_with_masked_errors(
        source.topology, options_of_source(source), lambda: find_kubectl_login(source.config)
    )
    return sha256(repr(login).encode()).hexdigest()[:16]


def list_pod_hosts(source: Source, allows_all_namespaces: bool) -> list[dict[str, Any]]:
    """Return the running pods as nodes. The key ``connection`` of each has its variables for kubectl.

    :raises PluginError: the pods cannot be listed, or kubectl cannot use the source's login.
    """

    def list_pods() -> list[dict[str, Any]]:
        if source.extra:
            raise OptionError(EXTRA_SOURCES, "cannot be combined with pod_hosts. Give each source its own topology")
        files, context, server = find_kubectl_login(source.config)
        login: dict[str, Any] = {
            "ansible_connection": "kubernetes.core.kubectl",
            # With an empty kubeconfig, kubectl uses the pod's account. Only the environment can name several files.
            "ansible_kubectl_config": "" if files[1:] else (*files, os.devnull)[0],
            **({"ansible_kubectl_local_env_vars": {"KUBECONFIG": os.pathsep.join(files)}} if files[1:] else {}),
            "ansible_kubectl_server": server if files[1:] else "",  # a task may replace that environment
            "ansible_kubectl_context": context,
            **{f"ansible_kubectl_{name}": "" for name in _OTHER_LOGINS},
        }
        pods = list_running_pods({**source.config, "context": context or None}, allows_all_namespaces)
        for pod in pods:
            name, namespace = pod["attributes"]["pod_name"], pod["attributes"]["namespace"]
            pod["connection"] = {**login, "ansible_kubectl_pod": name, "ansible_kubectl_namespace": namespace}
        return list(strip_ansible_tags(pods))

    return call_with_masked_errors(source.topology, options_of_source(source), list_pods)
