# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the role ``schedule`` for AWX, the names that follow from them, and their validation."""

import hashlib
import posixpath
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._io.awx_job import TEMPLATES_VARIABLE
from .client import Login

OPERATIONS = ("status", "pause", "rolling", "remove", "clear_holds")
CONVERGING = ("clear_holds",)
"""The operations that run the schedule's own playbook."""
_WITHOUT_STATE = ("status", "remove")
"""The operations that need no stored state."""
_VAULT_VARIABLE = "ANSIBLE_VAULT_PASSWORD"
_DAY = 86400
_INTERVALS = [seconds for seconds in range(60, _DAY + 1, 60) if _DAY % seconds == 0]
_OUTSIDE_PROJECT = re.compile(r"^[/~]|(^|/)[.][.](/|$)")


@dataclass(frozen=True)
class AwxOptions:
    """The role's options, without the prefix ``schedule_`` or ``schedule_awx_``. Durations are in seconds.

    ``secrets``: only the names.
    ``image_credential``, ``instance_group``: None leaves the setting in AWX as it is.
    ``run_variables``: the extra variables that a scheduled run gets with any backend.
    """

    name: str
    login: Login
    organization: str
    is_present: bool = True
    image: str = ""
    image_pull: str = "missing"
    image_credential: str | None = None
    instance_group: str | None = None
    project_credential: str = ""
    project_url: str = ""
    project_branch: str = ""
    project_dir: str = ""
    playbook: str = "converge.yml"
    has_own_playbook: bool = False
    inventories: Sequence[str] = ()
    secrets: Sequence[str] = ()
    credentials: Sequence[str] = ()
    rolling_credentials: Sequence[str] = ()
    alert_credential: str = ""
    galaxy_credentials: Sequence[str] = ()
    notify: Sequence[str] = ()
    operations: Sequence[str] = ()
    approvers: Sequence[str] = ()
    approver_teams: Sequence[str] = ()
    survey: Sequence[Mapping[str, Any]] = ()
    state_namespace: str = ""
    state_host: str = ""
    memory_path: str = ""
    joins_only: bool = False
    interval: float = 60
    cache: int | None = None
    update_timeout: int = 600
    slices: int = 1
    has_trial: bool = True
    update_secrets: bool = True
    run_variables: Mapping[str, str] | None = None

    @property
    def mark_prefix(self) -> str:
        return f"Made by the role selfheal.cluster.schedule for {self.name}, organization "

    @property
    def mark(self) -> str:
        """The description of the role's objects. It includes the organization, because some names are global."""
        return self.mark_prefix + self.organization

    def owns(self, item: Mapping[str, Any]) -> bool:
        """Return True if the role created this AWX object for this schedule."""
        return item.get("description") == self.mark

    @property
    def trial_prefix(self) -> str:
        """The start of the names of a trial's objects. A schedule's name has no dot."""
        return f"{self.name}.trial"

    def name_of(self, part: str) -> str:
        """Return the name of an object such as ``project`` or ``preview_removals``."""
        return f"{self.name} {part.replace('_', ' ')}"

    def playbook_of(self, operation: str) -> str:
        if operation in ("converge", *CONVERGING):
            return self.playbook
        return posixpath.join(posixpath.dirname(self.playbook), f"{operation}.yml")

    @property
    def cluster_files(self) -> list[str]:
        return list(filter(is_cluster_path, self.inventories))

    @property
    def file_secrets(self) -> list[str]:
        """The secrets that a job gets as files. The Vault password becomes a credential of its own."""
        return sorted((name for name in self.secrets if name != _VAULT_VARIABLE), key=str.lower)

    @property
    def has_vault(self) -> bool:
        return _VAULT_VARIABLE in self.secrets

    @property
    def credential_type_name(self) -> str:
        """AWX cannot modify a credential type that is in use, so each set of secret names gets its own type."""
        digest = hashlib.sha1(" ".join(self.file_secrets).encode(), usedforsecurity=False)
        return f"{self.name} {digest.hexdigest()[:8]}"

    @property
    def templates(self) -> list[str]:
        """The job templates that the operations and the alerts need."""
        for_workflow = ["status", "preview_removals"] if "remove" in self.operations else []
        for_alerts = ["alert"] if self.alert_credential else []
        return list(dict.fromkeys([*(one for one in self.operations if one != "remove"), *for_workflow, *for_alerts]))

    def own_credentials_of(self, template: str) -> list[str]:
        """Return the credentials that only this template's jobs get."""
        return {"rolling": list(self.rolling_credentials), "alert": [self.alert_credential]}.get(template, [])

    @property
    def default_memory(self) -> str:
        """Where the jobs keep the state of a topology that does not set ``memory``, or empty."""
        return f"kubernetes://{self.state_namespace}" if self.state_namespace else self.memory_path

    @property
    def job_variables(self) -> dict[str, Any]:
        """The extra variables of every job. With the templates' names, a job's advice says which one to launch."""
        names = {**{one: self.name_of(one) for one in self.operations}, "converge": self.name}
        return {
            **(self.run_variables or {}),
            TEMPLATES_VARIABLE: names,
            **({"converge_default_memory": self.default_memory} if self.default_memory else {}),
            **({"converge_policy_override": {"prune": False}} if self.joins_only else {}),
        }

    @property
    def survey_defaults(self) -> dict[str, Any]:
        return {question["variable"]: question["default"] for question in self.survey if "default" in question}


def is_cluster_path(path: str) -> bool:
    return bool(re.search("(?i:cluster)[.]ya?ml$", path))


def read_options(resolve: Callable[[str], Any]) -> AwxOptions:
    """Return the options. Values from the command line are strings, which this converts.

    :param resolve: returns the value of a variable of the role, or None if it is undefined.
    """

    def text(name: str) -> str:
        value = resolve(f"schedule_{name}")
        return "" if value is None else str(value)

    def names(name: str) -> list[str]:
        value = resolve(f"schedule_{name}") or []
        if not isinstance(value, list | tuple):
            return [item.strip() for item in str(value).split(",") if item.strip()]
        return [str(item) for item in value]

    texts = ("organization", "image", "image_pull", "project_url", "project_dir", "playbook", "alert_credential")
    lists = ("credentials", "galaxy_credentials", "notify", "operations", "approvers", "approver_teams")
    plain: dict[str, Any] = {name: text(f"awx_{name}") for name in (*texts, "state_namespace", "state_host")}
    plain |= {name: names(f"awx_{name}") for name in (*lists, "rolling_credentials")}
    optional = ("image_credential", "instance_group")
    plain |= {name: text(f"awx_{name}") for name in optional if resolve(f"schedule_awx_{name}") is not None}
    host, token, username, password = (text(f"awx_{name}") for name in ("host", "token", "username", "password"))
    return AwxOptions(
        name=text("name"),
        login=Login(host, token, username, password, boolean(resolve("schedule_awx_validate_certs"))),
        is_present=text("state") == "present",
        project_credential=text("awx_project_credential"),
        project_branch=text("awx_project_branch"),
        update_secrets=boolean(resolve("schedule_awx_update_secrets") or False),
        has_own_playbook=text("playbook") != "selfheal.cluster.converge",
        inventories=names("awx_inventories") or names("inventories"),
        secrets=list(resolve("schedule_secrets")),
        survey=resolve("schedule_awx_survey"),
        memory_path=text("memory_path"),
        joins_only=boolean(resolve("schedule_awx_joins_only") or False),
        interval=resolve("__schedule_interval"),
        cache=None if resolve("schedule_awx_cache") is None else resolve("__schedule_awx_cache"),
        update_timeout=resolve("__schedule_awx_update_timeout"),
        slices=int(resolve("schedule_awx_slices")),
        has_trial=boolean(resolve("schedule_trial")),
        run_variables=resolve("__schedule_run_variables"),
        **plain,
    )


def find_problems(options: AwxOptions) -> Iterator[str]:
    """Yield a message for each option with which no schedule can be created."""
    if not options.image:
        yield "schedule_awx_image: is required with the backend awx"
    yield from _project_problems(options)
    yield from _interval_problems(options.interval)
    yield from _operation_problems(options)
    yield from _state_problems(options)
    yield from _joins_only_problems(options) if options.joins_only else ()
    if reserved := [name for name in options.file_secrets if name == "tower" or name.startswith("ANSIBLE_")]:
        yield (
            f"schedule_secrets: {', '.join(reserved)}: AWX reserves the name tower and names that start with "
            "ANSIBLE_. Rename the secret"
        )


def _project_problems(options: AwxOptions) -> Iterator[str]:
    if not options.project_url:
        yield (
            "schedule_awx_project_url: is required with the backend awx. Set it to the git repository with the "
            "inventory files"
        )
    if not options.cluster_files:
        yield (
            f"schedule_awx_inventories: {'has no cluster file' if options.inventories else 'is empty'}. List at least "
            "one file in the project that ends in .cluster.yml"
        )
    for option, paths in (("inventories", options.inventories), ("playbook", [options.playbook])):
        if outside := list(filter(_OUTSIDE_PROJECT.search, paths)):
            yield f"schedule_awx_{option}: {', '.join(outside)}: must be a relative path inside the project"
    if options.slices != 1 and options.cluster_files != list(options.inventories):
        yield (
            "schedule_awx_slices: AWX would divide your own hosts among the slices too. List only cluster files, or "
            "use one slice"
        )
    if options.has_own_playbook:
        yield "schedule_playbook: AWX runs playbooks from the project. Set the playbook's path in schedule_awx_playbook"


def _interval_problems(interval: float) -> Iterator[str]:
    if interval < 60 or interval % 60:
        yield (
            f"schedule_interval: {interval:g}: AWX starts jobs in whole minutes. Use a multiple of 60 seconds, or the "
            "backend systemd or kubernetes"
        )
    elif interval not in _INTERVALS:
        shorter, longer = [one for one in _INTERVALS if one < interval], [one for one in _INTERVALS if one > interval]
        yield (
            f"schedule_interval: {interval:.0f}: AWX restarts the schedule at midnight UTC. Use an interval that "
            f"divides a day, such as {' or '.join(map(str, shorter[-1:] + longer[:1]))}"
        )


def _operation_problems(options: AwxOptions) -> Iterator[str]:
    if set(options.operations).difference(OPERATIONS):
        yield f"schedule_awx_operations: must be a list of {', '.join(OPERATIONS[:-1])} and {OPERATIONS[-1]}"
    if "remove" not in options.operations and (options.approvers or options.approver_teams):
        yield (
            "schedule_awx_operations: has no remove, so the approvers have nothing to approve. Add it, or remove the "
            "approvers"
        )
    if "rolling" not in options.operations and options.rolling_credentials:
        yield "schedule_awx_rolling_credentials: needs rolling in schedule_awx_operations"
    if options.alert_credential and not options.notify:
        yield "schedule_awx_alert_credential: needs a notification template in schedule_awx_notify"


def _state_problems(options: AwxOptions) -> Iterator[str]:
    namespace = options.state_namespace
    if options.memory_path and not options.memory_path.startswith("/"):
        yield f"schedule_memory_path: {options.memory_path}: is not an absolute path"
    if namespace and not re.fullmatch("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?", namespace):
        yield f"schedule_awx_state_namespace: {namespace}: is not the name of a Kubernetes namespace, such as ops"
    if namespace and options.memory_path:
        yield (
            "schedule_awx_state_namespace: cannot be combined with schedule_memory_path. Choose one place for the state"
        )
    if options.state_host and not (namespace and options.state_host.startswith("https://")):
        yield "schedule_awx_state_host: must start with https://, and needs schedule_awx_state_namespace"


def _joins_only_problems(options: AwxOptions) -> Iterator[str]:
    if options.default_memory:
        yield (
            "schedule_awx_joins_only: is for jobs without a state, but these jobs have one. Remove it. To keep the "
            "jobs from removing members, set prune: false in each topology's policy"
        )
    elif needing := [one for one in options.operations if one in OPERATIONS and one not in _WITHOUT_STATE]:
        yield (
            f"schedule_awx_operations: {', '.join(needing)}: cannot work without stored state. Remove that from the "
            "list, or replace schedule_awx_joins_only with schedule_awx_state_namespace or schedule_memory_path"
        )
