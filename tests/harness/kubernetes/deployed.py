# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inspects what a test deployed on the real cluster in TEST_KUBECONFIG.

    with controlled("ops", "prod") as control:
        …                                                     # a deployment to control.real("ops"), through control.api
        control.objects["ConfigMap", "ops", "selfheal"]
        assert control.writes == ["apply ConfigMap ops selfheal"]

The cluster gets temporary namespaces. Objects read through this module show the test's namespace names instead.
"""

import contextlib
import json
import os
from collections.abc import Generator, Mapping, Sequence
from typing import Any

from aiohttp import web

from tests.harness.kubernetes.double import KubeDouble, RealCluster, kube_api

type Key = tuple[str, str, str]

_GROUPS = {
    **dict.fromkeys(("ConfigMap", "Secret", "ServiceAccount"), "api"),
    **dict.fromkeys(("Role", "RoleBinding"), "apis/rbac.authorization.k8s.io"),
    "Deployment": "apis/apps",
    "CronJob": "apis/batch",
    "PodDisruptionBudget": "apis/policy",
}
_BUILT_IN_OBJECTS = {"default", "kube-root-ca.crt"}
_SERVER_MANAGED_FIELDS = ("generation", "managedFields")
_REVISION = "deployment.kubernetes.io/revision"
"""The annotation that the controller adds to a Deployment shortly after its creation."""


class Control:
    """The objects in a test's namespaces. ``api`` records requests, and forwards them to ``cluster``."""

    def __init__(self, cluster: RealCluster, api: KubeDouble, namespaces: Mapping[str, str]) -> None:
        self.cluster, self.api = cluster, api
        self._namespaces = namespaces
        api.serve(self._forward)
        self.forget_writes()

    async def _forward(self, raw: web.BaseRequest) -> web.StreamResponse:
        response = self.cluster.send(raw.method, raw.raw_path, await raw.read() or None, raw.content_type)
        return web.Response(body=response.data, status=response.status, content_type="application/json")

    @property
    def objects(self) -> dict[Key, dict[str, Any]]:
        """The deployed objects, without the fields that only the server writes."""
        found = {}
        for kind in _GROUPS:
            for namespace, real in self._namespaces.items():
                listed = self.cluster.request("GET", _path(kind, real))
                for item in self._with_test_namespaces(listed["items"]):
                    if item["metadata"]["name"] not in _BUILT_IN_OBJECTS:
                        found[kind, namespace, item["metadata"]["name"]] = _without_server_fields(item)
        return found

    def _with_test_namespaces(self, items: list[Any]) -> list[Any]:
        text = json.dumps(items)
        for namespace, real in self._namespaces.items():
            text = text.replace(real, namespace)
        renamed: list[Any] = json.loads(text)
        return renamed

    @property
    def writes(self) -> list[str]:
        """The changes since :meth:`forget_writes`, in the order of their last requests. A dry run may come earlier."""
        before, after = self._before, self.objects
        paths = self._with_test_namespaces([one.path for one in self.api.requests if one.method != "GET"])
        changed = [key for key in {*before, *after} if before.get(key) != after.get(key)]
        last = {path: number for number, path in enumerate(paths)}
        changed.sort(key=lambda key: last[f"{_path(key[0], key[1])}/{key[2]}"])
        return [f"{'apply' if key in after else 'delete'} {' '.join(key)}" for key in changed]

    def forget_writes(self) -> None:
        self._before = self.objects
        self.api.requests.clear()

    def real(self, namespace: str) -> str:
        return self._namespaces[namespace]

    def put(self, body: Mapping[str, Any]) -> None:
        """Create an object as another client would."""
        namespace = self.real(body["metadata"]["namespace"])
        there = {**body, "metadata": {**body["metadata"], "namespace": namespace}}
        self.cluster.request("POST", _path(body["kind"], namespace), there)

    def edit(self, kind: str, namespace: str, name: str, path: Sequence[str], value: Any) -> None:
        """Change one field of an object as another client would."""
        for step in reversed(path):
            value = {step: value}
        self.cluster.request("PATCH", f"{_path(kind, self.real(namespace))}/{name}", value)


@contextlib.contextmanager
def controlled(*namespaces: str, **options: Any) -> Generator[Control]:
    """Create these namespaces, and yield the access to their objects. ``options`` are passed to :func:`kube_api`."""
    assert "TEST_KUBECONFIG" in os.environ, "run these tests with scripts/with-kubernetes"
    cluster = RealCluster(os.environ["TEST_KUBECONFIG"])
    with contextlib.ExitStack() as stack:
        real = {name: stack.enter_context(cluster.another_namespace()) for name in namespaces}
        yield Control(cluster, stack.enter_context(kube_api(**options)), real)


def dump(objects: Mapping[Key, Any]) -> str:
    """Format the objects for a comparison or an assertion message."""
    return json.dumps({" ".join(key): value for key, value in objects.items()}, indent=1)


def _path(kind: str, namespace: str) -> str:
    return f"/{_GROUPS[kind]}/v1/namespaces/{namespace}/{kind.lower()}s"


def _without_server_fields(item: dict[str, Any]) -> dict[str, Any]:
    if item.pop("status", None) is not None:
        # A controller's status update also changes resourceVersion, so use the generation instead.
        item["metadata"]["resourceVersion"] = item["metadata"]["generation"]
    for key in _SERVER_MANAGED_FIELDS:
        item["metadata"].pop(key, None)
    annotations = item["metadata"].pop("annotations", {})
    annotations.pop(_REVISION, None)
    if annotations:
        item["metadata"]["annotations"] = annotations
    return item
