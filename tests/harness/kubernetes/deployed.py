# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inspects what a test deployed, on the double or on the real cluster in TEST_KUBECONFIG.

    with any_control("ops", "prod") as (api, control):
        …                                                     # a deployment to control.real("ops")
        control.objects["ConfigMap", "ops", "selfheal"]
        assert control.writes == control.as_seen(["apply ConfigMap ops selfheal"])

A real cluster gets temporary namespaces. Objects read through this module show the test's namespace names instead.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from tests.harness.kubernetes.api import KubeApi
from tests.harness.kubernetes.control_plane import RESOURCES, Control, Key, Path, controlled
from tests.harness.kubernetes.double import KubeDouble, RealCluster, any_kube_api

_BUILT_IN_OBJECTS = {"default", "kube-root-ca.crt"}
_SERVER_MANAGED_FIELDS = ("generation", "managedFields")
_REVISION = "deployment.kubernetes.io/revision"
"""The annotation that the controller adds to a Deployment shortly after its creation."""


class RealControl:
    """The :class:`Control` interface for a real cluster. It derives writes by comparing snapshots."""

    def __init__(self, cluster: RealCluster, namespaces: Mapping[str, str]) -> None:
        self._cluster = cluster
        self._namespaces = namespaces
        self._before = self.objects

    @property
    def objects(self) -> dict[Key, dict[str, Any]]:
        """The deployed objects, without the fields that only the server writes."""
        found = {}
        for resource in RESOURCES:
            for namespace, real in self._namespaces.items():
                listed = self._cluster.request("GET", _path(resource.group, real, resource.plural))
                for item in self._with_test_namespaces(listed["items"]):
                    if item["metadata"]["name"] not in _BUILT_IN_OBJECTS:
                        found[resource.kind, namespace, item["metadata"]["name"]] = _without_server_fields(item)
        return found

    def _with_test_namespaces(self, items: list[dict[str, Any]]) -> list[dict[str, Any]]:
        text = json.dumps(items)
        for namespace, real in self._namespaces.items():
            text = text.replace(real, namespace)
        renamed: list[dict[str, Any]] = json.loads(text)
        return renamed

    @property
    def writes(self) -> list[str]:
        """The writes since :meth:`forget_writes`, sorted because their real order is unknown."""
        after = self.objects
        gone = [f"delete {' '.join(key)}" for key in self._before if key not in after]
        return sorted(gone + [f"apply {' '.join(key)}" for key in after if after[key] != self._before.get(key)])

    def forget_writes(self) -> None:
        self._before = self.objects

    def as_seen(self, writes: Sequence[str]) -> list[str]:
        return sorted(writes)

    def real(self, namespace: str) -> str:
        return self._namespaces[namespace]

    def put(self, body: Mapping[str, Any]) -> None:
        namespace = self._namespaces[body["metadata"]["namespace"]]
        (resource,) = (one for one in RESOURCES if one.kind == body["kind"])
        there = {**body, "metadata": {**body["metadata"], "namespace": namespace}}
        self._cluster.request("POST", _path(resource.group, namespace, resource.plural), there)

    def edit(self, kind: str, namespace: str, name: str, path: Path, value: Any) -> None:
        (resource,) = (one for one in RESOURCES if one.kind == kind)
        for step in reversed(path):
            value = {step: value}
        place = _path(resource.group, self._namespaces[namespace], resource.plural)
        self._cluster.request("PATCH", f"{place}/{name}", value)


@contextlib.contextmanager
def any_control(*namespaces: str) -> Iterator[tuple[KubeApi, Control | RealControl]]:
    """Provide an API server with these namespaces, and access to the objects deployed in them."""
    with contextlib.ExitStack() as stack:
        api = stack.enter_context(any_kube_api())
        if isinstance(api, RealCluster):
            real = {name: stack.enter_context(api.another_namespace()) for name in namespaces}
            yield api, RealControl(api, real)
        else:
            assert isinstance(api, KubeDouble)
            yield api, controlled(api, *namespaces)


def as_account(
    api: KubeApi, control: Control | RealControl, namespace: str, name: str, its_role_in: str
) -> dict[str, Any]:
    """Return the ``config`` options to connect as a service account, with the permissions of its Role."""
    if isinstance(api, RealCluster):
        return api.as_account(control.real(namespace), name)
    assert isinstance(api, KubeDouble)
    assert api.namespace == its_role_in
    (role,) = (body for key, body in control.objects.items() if key[:2] == ("Role", its_role_in))
    api.restrict(role["rules"])
    return api.auth


def _path(group: str, namespace: str, plural: str) -> str:
    return f"/{f'apis/{group}' if group else 'api'}/v1/namespaces/{namespace}/{plural}"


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
