# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extends the Kubernetes double with API discovery and the resources that a deployment writes.

    with kube_api() as api:
        control = controlled(api, "ops", "prod")              # these namespaces exist
        ansible.module("kubernetes.core.k8s", definition=…, apply=True, server_side_apply={…}, **api.auth)
        control.objects["ConfigMap", "ops", "selfheal"]

It supports get, list, create, delete and server-side apply, with dry runs. An apply removes fields that the manager no
longer applies, keeps fields that it never applied, conflicts with changes by others unless forced, and keeps the
resourceVersion if nothing changes. Like a real server, it validates against the published schema (kubernetes-validate)
and fills in defaults.

https://kubernetes.io/docs/reference/using-api/server-side-apply/
"""

from __future__ import annotations

import copy
import json
import re
import uuid
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

import kubernetes_validate
import yaml
from aiohttp import web

from tests.harness.kubernetes.double import KubeDouble
from tests.harness.kubernetes.server import status

Key = tuple[str, str, str]
Path = tuple[str, ...]


class _Resource(NamedTuple):
    group: str
    plural: str
    kind: str


RESOURCES = (
    _Resource("", "configmaps", "ConfigMap"),
    _Resource("", "secrets", "Secret"),
    _Resource("", "serviceaccounts", "ServiceAccount"),
    _Resource("apps", "deployments", "Deployment"),
    _Resource("batch", "cronjobs", "CronJob"),
    _Resource("policy", "poddisruptionbudgets", "PodDisruptionBudget"),
    _Resource("rbac.authorization.k8s.io", "rolebindings", "RoleBinding"),
    _Resource("rbac.authorization.k8s.io", "roles", "Role"),
)
_PATH = re.compile(r"/(?:api|apis/([^/]+))/v1/namespaces/([^/]+)/([^/]+)(?:/([^/]+))?")
_NAMESPACE = re.compile(r"/api/v1/namespaces(?:/([^/]+))?")
_SURROGATE = re.compile(r"(?<!\\)(?:\\\\)*\\u[dD][89abAB]")
"""A surrogate escape, valid in JSON but not in YAML. Kubernetes 1.34 rejects it in an apply."""
_POD_DEFAULTS = {"dnsPolicy": "ClusterFirst", "schedulerName": "default-scheduler", "terminationGracePeriodSeconds": 30}
_CONTAINER_DEFAULTS = {"imagePullPolicy": "IfNotPresent", "terminationMessagePath": "/dev/termination-log"}


@dataclass
class Control:
    """The double's store of deployed objects. ``writes`` logs verb, kind, namespace and name, except for dry runs."""

    namespaces: set[str]
    version: str
    objects: dict[Key, dict[str, Any]] = field(default_factory=dict)
    writes: list[str] = field(default_factory=list)
    _applied: dict[Key, dict[str, Any]] = field(default_factory=dict)
    _revision: int = 100

    def real(self, namespace: str) -> str:
        """Return the actual name of a test's namespace. On the double it is unchanged."""
        return namespace

    def forget_writes(self) -> None:
        self.writes.clear()

    def as_seen(self, writes: Sequence[str]) -> list[str]:
        """Return the expected writes in the order in which ``writes`` reports them: unchanged on the double."""
        return list(writes)

    def put(self, body: Mapping[str, Any]) -> None:
        """Create an object as another client would."""
        self.objects[body["kind"], body["metadata"]["namespace"], body["metadata"]["name"]] = dict(body)

    def edit(self, kind: str, namespace: str, name: str, path: Path, value: Any) -> None:
        """Change one field of an object as another client would."""
        target: Any = self.objects[kind, namespace, name]
        for step in path[:-1]:
            target = target[step]
        target[path[-1]] = value

    async def answer(self, raw: web.BaseRequest) -> web.StreamResponse | None:
        """Handle a request, or return None to leave it to the rest of the double."""
        if raw.method == "GET" and (found := _discovery(raw.path)):
            return web.json_response(found)
        if match := _NAMESPACE.fullmatch(raw.path):
            return self._namespace(match[1] or (await raw.json())["metadata"]["name"], raw.method)
        match = _PATH.fullmatch(raw.path)
        resource = match and _resource(match[1] or "", match[3])
        if not match or not resource:
            return None
        if raw.method == "POST":
            return self._create(resource, match[2], await raw.json())
        if not match[4]:
            return web.json_response(self._listed(resource, match[2]))
        key = (resource.kind, match[2], match[4])
        if raw.method == "PATCH":
            text = await raw.text()
            if raw.content_type == "application/apply-patch+yaml" and _SURROGATE.search(text):
                return status(400, "BadRequest", "error decoding YAML: found invalid Unicode character escape code")
            return self._patch(key, resource, raw, yaml.safe_load(text))
        if key not in self.objects:
            return status(404, "NotFound", f'{resource.plural} "{match[4]}" not found')
        if raw.method == "DELETE":
            return self._delete(key, raw)
        return web.json_response(self.objects[key])

    def _delete(self, key: Key, raw: web.BaseRequest) -> web.StreamResponse:
        answer = web.json_response(self.objects[key])
        if not _is_dry(raw):
            self.writes.append(f"delete {' '.join(key)}")
            del self.objects[key]
            self._applied.pop(key, None)
        return answer

    def _namespace(self, name: str, method: str) -> web.StreamResponse:
        """Get, create or delete a namespace. Deleting it also deletes its objects in this store."""
        if method == "POST":
            self.namespaces.add(name)
        elif name not in self.namespaces:
            return status(404, "NotFound", f'namespaces "{name}" not found')
        elif method == "DELETE":
            self.namespaces.remove(name)
            for key in [key for key in self.objects if key[1] == name]:
                del self.objects[key]
                self._applied.pop(key, None)
        return web.json_response({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})

    def _create(self, resource: _Resource, namespace: str, body: dict[str, Any]) -> web.StreamResponse:
        key = (resource.kind, namespace, body["metadata"]["name"])
        if key in self.objects:
            return status(409, "AlreadyExists", f'{resource.plural} "{key[2]}" already exists')
        version = f"{resource.group}/v1".lstrip("/")
        body = {"apiVersion": version, **body, "kind": resource.kind}
        self._revision += 1
        more = {"namespace": namespace, "uid": str(uuid.uuid4()), "resourceVersion": str(self._revision)}
        self.objects[key] = {**body, "metadata": {**body["metadata"], **more}}
        return web.json_response(self.objects[key], status=201)

    def _listed(self, resource: _Resource, namespace: str) -> dict[str, Any]:
        items = [body for key, body in self.objects.items() if key[:2] == (resource.kind, namespace)]
        version = f"{resource.group}/v1".lstrip("/")
        return {"apiVersion": version, "kind": f"{resource.kind}List", "metadata": {}, "items": items}

    def _patch(self, key: Key, resource: _Resource, raw: web.BaseRequest, wanted: dict[str, Any]) -> web.StreamResponse:
        if raw.content_type != "application/merge-patch+json" or key not in self.objects:
            return self._apply(key, resource, raw, wanted)
        for path, value in _leaves(wanted):
            self.edit(*key, path, value)
        self._revision += 1
        self.objects[key]["metadata"]["resourceVersion"] = str(self._revision)
        return web.json_response(self.objects[key])

    def _apply(self, key: Key, resource: _Resource, raw: web.BaseRequest, wanted: dict[str, Any]) -> web.StreamResponse:
        kind, namespace, name = key
        if raw.content_type != "application/apply-patch+yaml" or not raw.query.get("fieldManager"):
            return status(415, "UnsupportedMediaType", "the double takes server-side apply and no other patch")
        if namespace not in self.namespaces:
            return status(404, "NotFound", f'namespaces "{namespace}" not found')
        try:
            kubernetes_validate.validate(wanted, self.version, strict=True)
        except kubernetes_validate.ValidationError as error:
            return status(422, "Invalid", f'{kind} "{name}" is invalid: {error.message}')
        before, applied = self.objects.get(key), self._applied.get(key, {})
        foreign = {path for path, value in _leaves(applied) if before and _at(before, path) != value}
        conflicts = [
            path
            for path, value in _leaves(wanted)
            if path in foreign and value != _at(before, path) and not isinstance(value, list)
        ]
        if conflicts and raw.query.get("force") != "true":
            return status(409, "Conflict", f"Apply failed with {len(conflicts)} conflicts: {conflicts}")
        after = _merged(before or {}, applied, wanted)
        _stored(after)
        if before is None:
            after["metadata"] |= {"uid": str(uuid.uuid4()), "creationTimestamp": "2026-01-01T00:00:00Z"}
        if after != before:
            after["metadata"]["resourceVersion"] = str(self._revision + 1)
        if not _is_dry(raw):
            if after != before:
                self._revision += 1
                self.writes.append(f"apply {' '.join(key)}")
            self.objects[key], self._applied[key] = after, wanted
        return web.json_response(after, status=200 if before else 201)


def controlled(api: KubeDouble, *namespaces: str, version: str = kubernetes_validate.latest_version()) -> Control:
    """Attach a :class:`Control` to the double. ``version`` selects the Kubernetes schemas to validate against."""
    control = Control(set(namespaces), version)
    api.serve(control.answer)
    return control


def _resource(group: str, plural: str) -> _Resource | None:
    return next((one for one in RESOURCES if (one.group, one.plural) == (group, plural)), None)


def _is_dry(raw: web.BaseRequest) -> bool:
    return raw.query.get("dryRun") == "All"


def _discovery(path: str) -> dict[str, Any] | None:
    groups = sorted({resource.group for resource in RESOURCES} - {""})
    if path == "/version":
        return {"major": "1", "minor": "36", "gitVersion": "v1.36.0"}
    if path == "/api":
        return {"kind": "APIVersions", "versions": ["v1"]}
    if path == "/apis":
        versions = {group: {"groupVersion": f"{group}/v1", "version": "v1"} for group in groups}
        listed = [
            {"name": group, "versions": [version], "preferredVersion": version} for group, version in versions.items()
        ]
        return {"kind": "APIGroupList", "apiVersion": "v1", "groups": listed}
    for group in ["", *groups]:
        if path == (f"/apis/{group}/v1" if group else "/api/v1"):
            return {
                "kind": "APIResourceList",
                "apiVersion": "v1",
                "groupVersion": f"{group}/v1".lstrip("/"),
                "resources": [
                    {
                        "name": one.plural,
                        "singularName": one.kind.lower(),
                        "namespaced": True,
                        "kind": one.kind,
                        "verbs": ["create", "delete", "get", "list", "patch", "update", "watch"],
                    }
                    for one in RESOURCES
                    if one.group == group
                ],
            }
    return None


def _leaves(value: Any, path: Path = ()) -> Iterator[tuple[Path, Any]]:
    """Yield the path and value of each leaf. A list is one leaf, as for a server's atomic lists."""
    if isinstance(value, Mapping) and (value or not path):
        for key, item in value.items():
            yield from _leaves(item, (*path, key))
    else:
        yield path, value


def _at(value: Any, path: Path) -> Any:
    for key in path:
        value = value.get(key) if isinstance(value, Mapping) else None
    return value


def _merged(before: Mapping[str, Any], applied: Mapping[str, Any], wanted: Mapping[str, Any]) -> dict[str, Any]:
    after: dict[str, Any] = copy.deepcopy(dict(before))
    kept = {path for path, _value in _leaves(wanted)}
    for path, _value in _leaves(applied):
        if path not in kept:
            _at(after, path[:-1]).pop(path[-1], None)
    for path, value in _leaves(wanted):
        target = after
        for key in path[:-1]:
            target = target.setdefault(key, {})
        target[path[-1]] = copy.deepcopy(value)
    return after


def _stored(body: dict[str, Any]) -> None:
    """Normalize an object as a server would: fill in some defaults and remove empty parts."""
    for part in ("data", "binaryData"):
        if not body.get(part, True):
            del body[part]
    spec = body.get("spec", {})
    if body["kind"] == "Deployment":
        spec.setdefault("progressDeadlineSeconds", 600)
    if body["kind"] == "CronJob":
        spec.setdefault("suspend", False)
        spec = spec["jobTemplate"]["spec"]
    if "template" in spec:
        pod = spec["template"]["spec"]
        pod.update({**_POD_DEFAULTS, **pod})
        for container in pod["containers"]:
            container.update({**_CONTAINER_DEFAULTS, **container})
        for volume in pod["volumes"]:
            if "configMap" in volume:
                volume["configMap"].setdefault("defaultMode", 420)


def dump(objects: Mapping[Key, Any]) -> str:
    """Format the objects for an assertion message."""
    return json.dumps({" ".join(key): value for key, value in objects.items()}, indent=1)
