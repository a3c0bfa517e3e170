# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the pod of a loop that the role ``schedule`` has installed on a real API server. It needs root."""

from contextlib import AbstractContextManager
from pathlib import Path
from types import SimpleNamespace

from tests.harness.kubernetes.double import RealCluster
from tests.harness.kubernetes.pod import Container, container
from tests.harness.schedule.kubernetes import NAME


def running_loop(api: RealCluster, directory: Path, name: str = "loop") -> AbstractContextManager[Container]:
    """Create a pod of the Deployment, and run it with its service account."""
    deployment = api.request("GET", f"/apis/apps/v1/namespaces/{api.namespace}/deployments/{NAME}")
    spec = deployment["spec"]["template"]["spec"]
    pod = api.write("POST", "pods", None, body={"metadata": {"name": name}, "spec": spec})
    account = api.as_account(api.namespace, NAME)
    access = SimpleNamespace(url=account["host"], token=account["api_key"], ca_cert=Path(account["ca_cert"]))
    mounted = {
        (kind, one["metadata"]["name"]): one
        for kind in ("ConfigMap", "Secret")
        for one in api.write("GET", f"{kind.lower()}s", None)["items"]
    }
    return container(spec, mounted, access, api.namespace, directory, pod["metadata"])
