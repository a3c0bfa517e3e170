# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A test double of the AWX 24.6.1 API, as far as the modules of ``awx.awx`` use it. AWX itself is not packaged.

    with awx() as controller:
        controller.url, controller.token                      # log in with the token, or with USER and PASSWORD
        controller.repositories["https://git.test/x"] = path  # the only repositories that can be cloned
        controller.all("projects")                            # the objects of a kind, in order of creation
        controller.made                                       # the kind of each created object, in order
        controller.secrets("selfheal")                        # a credential's inputs, which the API never shows
        controller.jobs_to_wait_for = 2                       # reject this many removals because jobs are running
        controller.events_to_wait_for = 2                     # forbid this many, because events are being stored
        controller.start_workflow("selfheal remove")          # add a running workflow job whose nodes have no jobs yet
        controller.queue("selfheal")                          # add a pending job for this template
        controller.sent                                       # the notifications, see ``notifications``
        controller.add_user("alice")                          # returns a token that has only the roles granted later
        controller.add_member(("admin_role", organization))   # returns a token with these roles, see ``access``
        controller.lost_credential                            # job templates whose credential was deleted
        controller.no_container = "no such image"             # fail each update with this error and no output
        controller.run_job = function                         # gives the status, output and artifacts of a launch
        controller.root = "/api/controller/v2/"               # act as if behind the gateway of Red Hat's platform
        controller.fault = status(500)                        # see tests.harness.http_service

It stores objects and rejects the same requests as AWX (``tests.harness.awx.rules``). Each request advances an update
from pending to running to successful or failed (``tests.harness.awx.updates``). It starts no jobs;
``tests.harness.awx.jobs`` runs them.
"""

import base64
import copy
import json
import re
import threading
import urllib.parse
from collections.abc import Callable, Generator, Mapping
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from tests.harness.awx.access import Member
from tests.harness.awx.notifications import Notification
from tests.harness.awx.rules import DEFAULTS, Refusal, check, check_survey, data_to_store, hidden
from tests.harness.awx.updates import advance, start_update
from tests.harness.http_service import Handler, HttpService, running

API = "/api/v2/"
USER, PASSWORD = "admin", "a-password-of-the-tests"
TOKEN = "a-token-of-the-tests"
KUBERNETES = "OpenShift or Kubernetes API Bearer Token"
CONTROLLER = "Red Hat Ansible Automation Platform"
GALAXY = "Ansible Galaxy/Automation Hub API Token"
_NAMESPACES = {
    **{"Machine": "ssh", "Vault": "vault", GALAXY: "galaxy_api_token"},
    **{KUBERNETES: "kubernetes_bearer_token", CONTROLLER: "controller"},
}

_TYPES = {
    "organizations": "organization",
    "execution_environments": "execution_environment",
    "credential_types": "credential_type",
    "credentials": "credential",
    "projects": "project",
    "inventories": "inventory",
    "inventory_sources": "inventory_source",
    "job_templates": "job_template",
    "schedules": "schedule",
    "jobs": "job",
    "workflow_jobs": "workflow_job",
    "workflow_job_nodes": "workflow_job_node",
    "hosts": "host",
    "instance_groups": "instance_group",
    "project_updates": "project_update",
    "inventory_updates": "inventory_update",
    "teams": "team",
    "users": "user",
    "roles": "role",
    "notification_templates": "notification_template",
    "workflow_job_templates": "workflow_job_template",
    "workflow_job_template_nodes": "workflow_job_template_node",
    "workflow_approval_templates": "workflow_approval_template",
}
_UNIFIED = ("projects", "inventory_sources", "job_templates")
_RELATED_KINDS = {
    "organization": "organizations",
    "credential_type": "credential_types",
    "unified_job_template": "job_templates",
    "workflow_job": "workflow_jobs",
    "job": "jobs",
}
_WITH_JOBS = (*_UNIFIED, "inventories", "organizations", "workflow_job_templates")
"""The kinds whose views have RelatedJobsPreventDeleteMixin (awx/api/views/mixin.py)."""
_ACTIVE = ("new", "pending", "waiting", "running")
_NOT_FILTERS = ("page_size", "page", "order_by", "role_level")
_ROLES = {"job_templates": ("read_role",), "workflow_job_templates": ("read_role", "approval_role")}
_ASSOCIATIONS = {
    ("organizations", "galaxy_credentials"): "credentials",
    ("job_templates", "credentials"): "credentials",
    ("inventories", "instance_groups"): "instance_groups",
    ("job_templates", "notification_templates_error"): "notification_templates",
    ("job_templates", "notification_templates_success"): "notification_templates",
    ("workflow_job_templates", "notification_templates_error"): "notification_templates",
    ("roles", "users"): "users",
    ("roles", "teams"): "teams",
    ("workflow_job_templates", "notification_templates_approvals"): "notification_templates",
    ("workflow_job_template_nodes", "success_nodes"): "workflow_job_template_nodes",
    ("workflow_job_template_nodes", "failure_nodes"): "workflow_job_template_nodes",
}


class Awx(HttpService):
    def __init__(self) -> None:
        self.refused_names: set[str] = set()
        super().__init__()
        self.token = TOKEN
        self.root = API
        self.tokens = {TOKEN}
        self.repositories: dict[str, Path] = {}
        self.made: list[str] = []
        self.jobs_to_wait_for = 0
        self.events_to_wait_for = 0
        self.no_container = ""
        self.run_job: Callable[[str], tuple[str, str, Mapping[str, Any]]] = lambda _template: ("error", "", {})
        self.lost_credential: list[str] = []
        self.sent: list[Notification] = []
        self._users: dict[str, int] = {}
        self._members: dict[str, Member] = {}
        self._objects: dict[str, dict[int, dict[str, Any]]] = {kind: {} for kind in _TYPES}
        self._last = 0
        galaxy = self.add("credential_types", {"name": GALAXY, "managed": True})
        self.add("credentials", {"name": "Ansible Galaxy", "credential_type": galaxy["id"], "managed": True})
        password = {"id": "vault_password", "secret": True}
        self.add("credential_types", {"name": "Vault", "managed": True, "inputs": {"fields": [password]}})
        fields = [{"id": "host"}, {"id": "verify_ssl"}]
        secrets = [{"id": name, "secret": True} for name in ("bearer_token", "ssl_ca_cert")]
        self.add("credential_types", {"name": KUBERNETES, "managed": True, "inputs": {"fields": fields + secrets}})
        fields = [{"id": "host"}, {"id": "verify_ssl"}, {"id": "oauth_token", "secret": True}]
        self.add("credential_types", {"name": CONTROLLER, "managed": True, "inputs": {"fields": fields}})
        self.add("credential_types", {"name": "Machine", "managed": True})
        self.made.clear()

    def all(self, kind: str) -> list[dict[str, Any]]:
        return list(self._objects[kind].values())

    def one(self, kind: str, **fields: Any) -> dict[str, Any]:
        (found,) = [item for item in self.all(kind) if all(item[key] == value for key, value in fields.items())]
        return found

    def get(self, kind: str, number: Any) -> dict[str, Any]:
        if number not in self._objects[kind]:
            raise Refusal(404, {"detail": "Not found."})
        return self._objects[kind][number]

    def secrets(self, credential: str) -> dict[str, str]:
        return dict(self.one("credentials", name=credential)["inputs"])

    def add(self, kind: str, data: dict[str, Any]) -> dict[str, Any]:
        """Store an object with AWX's defaults, without validating it."""
        self._last += 1
        url = f"{self.root}{kind}/{self._last}/"
        item = {"id": self._last, "type": _TYPES[kind], "url": url, **DEFAULTS.get(kind, {}), **data}
        item["related"] = {part: f"{url}{part}/" for part in ("update", "launch", "cancel", "survey_spec", "copy")}
        item["created"] = item["modified"] = now()
        self._objects[kind][self._last] = item
        self.made.append(kind)
        if item.get("scm_type"):
            start_update(self, kind, item)
        for role in _ROLES.get(kind, ()):
            self.add("roles", {"name": role, "of": item["id"]})
        return item

    def add_user(self, name: str) -> str:
        self._users[f"{TOKEN}-{name}"] = self.add("users", {"username": name})["id"]
        return f"{TOKEN}-{name}"

    def add_member(self, *roles: tuple[str, Mapping[str, Any]]) -> str:
        token = f"{TOKEN}-member-{len(self._members)}"
        self._members[token] = Member(*roles)
        self.tokens.add(token)
        return token

    def add_own_credential(self, name: str) -> dict[str, Any]:
        """Add a credential with which a job can read this API."""
        inputs = {"host": self.url, "oauth_token": self.token, "verify_ssl": False}
        kind = self.one("credential_types", name=CONTROLLER)["id"]
        return self.add("credentials", {"name": name, "credential_type": kind, "inputs": inputs})

    def add_credential(self, name: str, kind: str, **fields: Any) -> dict[str, Any]:
        number = self.one("credential_types", name=kind)["id"]
        return self.add("credentials", {"name": name, "credential_type": number, **fields})

    def holders(self, role: str, template: dict[str, Any]) -> list[int]:
        """Return the IDs of the users and teams that have this role on a job template or workflow."""
        found = self.one("roles", name=role, of=template["id"])
        return [*found.get("users", []), *found.get("teams", [])]

    def queue(self, template: str) -> None:
        wanted = self.one("job_templates", name=template)["id"]
        kind = "workflow_jobs" if self.get("job_templates", wanted)["job_slice_count"] > 1 else "jobs"
        self.add(kind, {"name": template, "job_template": wanted, "status": "pending"})

    def start_workflow(self, name: str) -> dict[str, Any]:
        template = self.one("workflow_job_templates", name=name)["id"]
        job = self.add("workflow_jobs", {"name": name, "workflow_job_template": template, "status": "running"})
        for node in self._filtered(("workflow_job_template_nodes",), {"workflow_job_template": str(template)}):
            self.add("workflow_job_nodes", {"workflow_job": job["id"], "identifier": node["identifier"], "job": None})
        return job

    def remove(self, kind: str, number: int) -> None:
        """Delete an object, the objects that it contains, and the references to it."""
        del self._objects[kind][number]
        inside = {
            "organizations": [(other, "organization") for other in _TYPES],
            "inventories": [("inventory_sources", "inventory"), ("hosts", "inventory")],
            "workflow_job_templates": [("workflow_job_template_nodes", "workflow_job_template")],
            "job_templates": [
                ("schedules", "unified_job_template"),
                ("jobs", "job_template"),
                ("workflow_jobs", "job_template"),
            ],
        }
        for other, field in inside.get(kind, []):
            for item in [item for item in self.all(other) if item.get(field) == number]:
                self.remove(other, item["id"])
        for item in self.all("job_templates") + self.all("organizations"):
            for field in ("credentials", "galaxy_credentials"):
                if kind == "credentials" and number in item.get(field, []):
                    item[field].remove(number)
                    self.lost_credential.append(item["name"])
        for item in self.all("job_templates") + self.all("workflow_job_templates"):
            for field in [field for field in item if field.startswith("notification_templates_")]:
                item[field] = [one for one in item[field] if one != number]

    def respond(self, handler: Handler) -> None:
        body = handler.rfile.read(int(handler.headers.get("Content-Length") or 0))
        path, _mark, query = handler.path.partition("?")
        advance(self)
        try:
            self._authenticate(handler, path)
            data = json.loads(body or b"{}")
            if member := self._members.get(handler.headers["Authorization"].removeprefix("Bearer ")):
                named = (objects[data["id"]] for objects in self._objects.values() if data.get("id") in objects)
                member.check_change(handler.command, path, None if data.get("disassociate") else next(named, None))
            code, answer = self._answer(handler.command, path, dict(urllib.parse.parse_qsl(query)), data, member)
        except Refusal as refusal:
            code, answer = refusal.code, refusal.body
        product = {"X_API_Product_Name": "AWX", "X_API_Product_Version": "24.6.1"}
        if isinstance(answer, str):
            handler.answer(code, answer.encode(), **product)
        else:
            handler.answer(code, b"" if code == 204 else json.dumps(answer).encode(), "application/json", **product)

    def _authenticate(self, handler: Handler, path: str) -> None:
        scheme, _blank, given = (handler.headers.get("Authorization") or "").partition(" ")
        if scheme == "Bearer" and given in self.tokens:
            return
        if scheme == "Bearer" and given in self._users:
            # A job is visible to those who may read its template. A role on its workflow does not count.
            job = re.fullmatch(rf"{self.root}jobs/(\d+)/(stdout/)?", path)
            template = job and self.get("job_templates", self.get("jobs", int(job[1]))["job_template"])
            if template and self._users[given] in self.holders("read_role", template):
                return
            raise Refusal(403, {"detail": "You do not have permission to perform this action."})
        if scheme == "Basic" and base64.b64decode(given).decode() == f"{USER}:{PASSWORD}":
            return
        raise Refusal(401, {"detail": "Authentication credentials were not provided. To establish a login session, "
                            "visit /api/login/."})  # fmt: skip

    def _answer(
        self, method: str, path: str, query: dict[str, str], data: dict[str, Any], member: Member | None
    ) -> tuple[int, Any]:
        if path == "/api/":
            is_gateway = self.root != API
            return 200, {"apis": {"controller": self.root.removesuffix("v2/")}} if is_gateway else {
                "current_version": API
            }
        if path == f"{self.root}me/":
            return 200, _list([{"id": 1, "type": "user", "username": USER, "is_superuser": not member}])
        if found := re.fullmatch(rf"{self.root}tokens/(\d*)/?", path):
            return self._tokens(method, found[1])
        found = re.fullmatch(rf"{self.root}(\w+)/(?:(\d+)/)?(?:(\w+)/)?", path)
        if not found or found[1] not in (*_TYPES, "unified_job_templates"):
            raise Refusal(404, {"detail": "The requested resource could not be found."})
        kind, number, part = found[1], found[2], found[3]
        if number and part:
            return self._part(method, kind, int(number), part, data, query)
        if number:
            return self._one(method, kind, int(number), data)
        if method == "POST":
            check(self, kind, data, {})
            return 201, self._serialize(kind, self.add(kind, data_to_store(kind, data, {})))
        listed = self._filtered(_UNIFIED if kind == "unified_job_templates" else (kind,), query)
        listed = [item for item in listed if not member or member.has_role(query.get("role_level", "read_role"), item)]
        return 200, _list([self._serialize(kind, item) for item in listed], path, query)

    def _tokens(self, method: str, number: str) -> tuple[int, Any]:
        if method == "POST":
            self._last += 1
            token = f"{TOKEN}-{self._last}"
            self.tokens.add(token)
            return 201, {"id": self._last, "token": token}
        self.tokens.discard(f"{TOKEN}-{number}")
        return 204, None

    def _one(self, method: str, kind: str, number: int, data: dict[str, Any]) -> tuple[int, Any]:
        item = self.get(kind, number)
        if method == "PATCH":
            check(self, kind, data, item)
            before = {key: item.get(key) for key in ("scm_url", "scm_branch")}
            item.update(data_to_store(kind, data, item), modified=now())
            if kind == "projects" and before != {key: item.get(key) for key in before}:
                start_update(self, kind, item)
        elif method == "DELETE":
            self._check_removal(kind, item)
            self.remove(kind, number)
            return (202, {}) if kind == "inventories" else (204, None)
        return 200, self._serialize(kind, item)

    def _check_removal(self, kind: str, item: dict[str, Any]) -> None:
        if kind == "credential_types" and any(c["credential_type"] == item["id"] for c in self.all("credentials")):
            raise Refusal(403, {"detail": "Credential types that are in use cannot be deleted"})
        jobs = self.all("jobs") + self.all("workflow_jobs")
        has_active_job = any(job.get(item["type"]) == item["id"] and job["status"] in _ACTIVE for job in jobs)
        if kind in _WITH_JOBS and (self.jobs_to_wait_for or has_active_job):
            self.jobs_to_wait_for = max(0, self.jobs_to_wait_for - 1)
            active = [{"id": 1, "type": "job"}]
            raise Refusal(409, {"error": "Resource is being used by running jobs.", "active_jobs": active})
        if kind in _WITH_JOBS and self.events_to_wait_for:
            self.events_to_wait_for -= 1
            raise Refusal(403, {"detail": "Related job job 1 (successful) is still processing events."})

    def _part(
        self, method: str, kind: str, number: int, part: str, data: dict[str, Any], query: dict[str, str]
    ) -> tuple[int, Any]:
        item = self.get(kind, number)
        if part == "update" and method == "POST":
            return 202, self._serialize(f"{item['type']}_updates", start_update(self, kind, item))
        if part == "launch":
            fields = {"name": item["name"], "job_template": number, "status": "running", "failed": False, "stdout": ""}
            job = self.add(
                "jobs", fields | dict.fromkeys(("started", "finished", "elapsed", "event_processing_finished"))
            )
            threading.Thread(target=self._finish_job, args=(job,), daemon=True).start()
            return 201, self._serialize("jobs", job)
        if part == "copy":
            kept = ("description", "organization", "notification_type", "notification_configuration", "messages")
            fields = {**copy.deepcopy({key: item.get(key) for key in kept}), "name": data["name"]}
            check(self, kind, fields, {})
            return 201, self._serialize(kind, self.add(kind, fields))
        if part == "stdout":
            return 200, item["stdout"].replace("\\", "\\\\")  # AWX exports it with PostgreSQL's COPY
        if part == "cancel":
            can = item["status"] in _ACTIVE
            if method == "POST" and not can:
                raise Refusal(405, {"detail": 'Method "POST" not allowed.'})
            if method == "POST":
                item["status"] = "canceled"
            return 202 if method == "POST" else 200, {"can_cancel": can}
        if part == "survey_spec":
            if method == "POST":
                check_survey(data)
            item[part] = item.get(part, {}) if method == "GET" else data
            return 200, item[part]
        if part == "create_approval_template":
            given: dict[str, Any] = {key: data[key] for key in ("name", "description", "timeout") if key in data}
            approval = self.add("workflow_approval_templates", given)
            item["unified_job_template"] = approval["id"]
            item["related"]["unified_job_template"] = approval["url"]
            return 201, approval
        if associates := _ASSOCIATIONS.get((kind, part)):
            associated = item.setdefault(part, [])
            if method == "POST":
                self.get(associates, data["id"])
                associated.remove(data["id"]) if data.get("disassociate") else associated.append(data["id"])
                return 204, None
            return 200, _list([self._serialize(associates, self.get(associates, one)) for one in associated])
        kinds = ("jobs", "workflow_jobs") if kind == "schedules" else (part,)
        members = [one for one in self._filtered(kinds, query) if self._belongs_to(one, item)]
        if method == "DELETE":
            for one in members:
                self.remove(part, one["id"])
            return 204, None
        return 200, _list([self._serialize(part, one) for one in members], f"{item['url']}{part}/", query)

    def _finish_job(self, job: dict[str, Any]) -> None:
        status, output = "error", ""
        try:
            status, output, job["artifacts"] = self.run_job(job["name"])
        finally:
            job |= {"status": status, "failed": status != "successful", "stdout": output}
            job["event_processing_finished"] = True

    def _belongs_to(self, one: dict[str, Any], item: dict[str, Any]) -> bool:
        if one["type"] == "host" and item["type"] == "inventory_source":
            return item["id"] in one["inventory_sources"]
        return bool(self._value(one, item["type"]) == item["id"])

    def _filtered(self, kinds: tuple[str, ...], query: dict[str, str]) -> list[dict[str, Any]]:
        either = {key[4:]: value for key, value in query.items() if key.startswith("or__")}
        every = {key: value for key, value in query.items() if key not in _NOT_FILTERS and key[:4] != "or__"}
        found = [
            item
            for one in kinds
            for item in self.all(one)
            if all(self._matches(item, key, value) for key, value in every.items())
            and (not either or any(self._matches(item, key, value) for key, value in either.items()))
        ]
        return sorted(found, key=lambda item: item["id"], reverse=query.get("order_by") == "-id")

    def _matches(self, item: dict[str, Any], key: str, value: str) -> bool:
        if key == "id__gt":
            return bool(item["id"] > int(value))
        allowed = value.split(",") if key.endswith("__in") else [value]
        return str(self._value(item, key.removesuffix("__in"))) in allowed

    def _value(self, item: dict[str, Any], key: str) -> Any:
        if key == "organization" and item["type"] == "job_template":
            return self.get("projects", item["project"])["organization"]
        first, _mark, rest = key.partition("__")
        if rest:
            number = self._value(item, first)
            return number and self.get(_RELATED_KINDS[first], number)[rest]
        return item.get(first)

    def _serialize(self, kind: str, item: dict[str, Any]) -> dict[str, Any]:
        shown = {**item, **({"inputs": hidden(self, item)} if kind == "credentials" else {}), "summary_fields": {}}
        shown.pop("stdout", None)
        if kind == "credentials":
            shown["kind"] = _NAMESPACES.get(self._value(item, "credential_type__name"))
        if kind == "workflow_job_template_nodes":
            workflow = self.get("workflow_job_templates", item["workflow_job_template"])
            shown["summary_fields"]["workflow_job_template"] = {key: workflow[key] for key in ("id", "name")}
            for template in self.all("job_templates") + self.all("workflow_approval_templates"):
                if template["id"] == item["unified_job_template"]:
                    shown["summary_fields"]["unified_job_template"] = {"name": template["name"]}
        if kind == "job_templates":
            attached = [self.get("credentials", number) for number in item.get("credentials", [])]
            keys = ("id", "name", "description")
            shown["summary_fields"]["credentials"] = [{key: one[key] for key in keys} for one in attached]
        if kind in _ROLES:
            roles = [role for role in self.all("roles") if role["of"] == item["id"]]
            shown["summary_fields"]["object_roles"] = {role["name"]: {"id": role["id"]} for role in roles}
        return shown


def now() -> str:
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def _list(items: list[dict[str, Any]], path: str = "", query: Mapping[str, str] = frozendict()) -> dict[str, Any]:
    """Return one page of a list: 25 items by default, and 200 at most."""
    size, page = min(int(query.get("page_size", 25)), 200), int(query.get("page", 1))
    if page > 1 and (page - 1) * size >= len(items):
        raise Refusal(404, {"detail": "Invalid page."})
    following = f"{path}?{urllib.parse.urlencode({**query, 'page': page + 1})}" if len(items) > page * size else None
    shown = items[(page - 1) * size : page * size]
    return {"count": len(items), "next": following, "previous": None, "results": shown}


@contextmanager
def awx() -> Generator[Awx]:
    with running(Awx()) as controller:
        yield controller
