# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin that does the controller's work for the role ``schedule``: checks, files, trials and AWX."""

import os
from collections.abc import Iterable, Mapping
from typing import Any

from ansible import constants as C
from ansible import context
from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils._private_api import hide_task_source
from ..module_utils._state.identity.schedules import ScheduleRecord, public_record_path
from ..plugin_utils._inventory.cluster_file import describe_late_hooks
from ..plugin_utils._inventory.extra_vars import describe_faulty_extra_vars
from ..plugin_utils._inventory.source_options import PluginError
from ..plugin_utils._inventory.variables import OWN_VARIABLES_OPTION, warn_of_ignored
from ..plugin_utils._report.trial import TrialOutcome, is_ssh_failure, parse_trial_output
from ..plugin_utils._schedule.awx.alerts import run_alert
from ..plugin_utils._schedule.awx.client import DEFAULT_ROOT, AwxClient
from ..plugin_utils._schedule.awx.options import read_options
from ..plugin_utils._schedule.awx.session import Session
from ..plugin_utils._schedule.awx.steps import STEPS, run_step
from ..plugin_utils._schedule.finder import find_project
from ..plugin_utils._schedule.ignored_variables import check_login, find_ignored_variables
from ..plugin_utils._schedule.installed import (
    encode_annotation,
    find_annotation,
    read_config_map_record,
    read_host_record,
)
from ..plugin_utils._schedule.mentions import values_in_data
from ..plugin_utils._schedule.own_installation import Installation, find_own_installation
from ..plugin_utils._schedule.own_playbook import check_own_playbook
from ..plugin_utils._schedule.pauses import ScheduledTopologies
from ..plugin_utils._schedule.plain_secrets import find_secret_url_line
from ..plugin_utils._schedule.project import Controller
from ..plugin_utils._schedule.replacement import describe_healed, refuse_replacement

_SPEC = {
    "step": {
        "required": True,
        "choices": ["prepare", "check", "show_trial", "record_in_kubernetes", "finish", "alert", *STEPS],
    },
    "data": {"type": "dict", "default": {}},
}
_MACHINE_CONFIGS = ("~/.ansible.cfg", "/etc/ansible/ansible.cfg")
_SHOWN_LINES = 40
_SSH_ADVICE = (
    "Scheduled runs have no SSH agent, and most cannot read ~/.ssh. Put the SSH key and the host keys into the "
    "project, and name them in ansible.cfg: `private_key_file = ssh/deploy_key` under [defaults], and "
    "`ssh_common_args = -o UserKnownHostsFile=ssh/known_hosts` under [ssh_connection]. See "
    "docs/docsite/rst/schedule.rst#hooks-that-use-ssh"
)
_WITHOUT_TRIAL = "To install the schedule without this proof, add -e schedule_trial=false"


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        hide_task_source(self._task)
        arguments, self._variables = self.validate_argument_spec(_SPEC)[1], task_vars or {}
        if arguments["step"] == "alert":  # in an AWX job, without the role
            return {"changed": False, **run_alert(self._variables, os.environ)}
        self._subject = self._resolve("__schedule_subject")
        try:
            return {"changed": False, **self._run_step(arguments["step"], arguments["data"])}
        except PluginError as error:
            return {"changed": False, "failed": True, "msg": f"{self._subject}: {error}"}

    def _resolve(self, name: str) -> Any:
        return self._templar.template(self._variables.get(name))

    def _warn(self, warnings: Iterable[str]) -> None:
        for warning in warnings:
            Display().warning(f"{self._subject}: {warning}")

    def _run_step(self, step: str, data: Mapping[str, Any]) -> Mapping[str, Any]:
        if step == "prepare":
            return self._prepare()
        if step == "check":
            self._check()
            return {}
        if step == "finish":
            self._finish(data["text"])
            return {}
        if step == "record_in_kubernetes":
            return self._record_in_kubernetes()
        if step == "show_trial":
            outcome = parse_trial_output(data["output"])
            tried = dict(outcome.clusters) if outcome else {}
            topologies = self._read_topologies(self._resolve("__schedule_project"), tried)
            if outcome:
                refuse_replacement(self._read_installed(), topologies.full_record)
                topologies.refuse_unseen_pauses(outcome.unpaused)
            self._warn(_judge_trial({**self._resolve("__schedule_trial_options"), **data}))
            return {"tried": tried, "record": topologies.record._asdict()}
        return self._run_awx_step(step, data)

    def _check(self) -> None:
        """Fail with the first problem in the task's variable ``__schedule_checks``. Later checks are not evaluated."""
        for check in self._variables["__schedule_checks"]:
            if self._templar.evaluate_conditional(check["if"]):
                raise PluginError(self._templar.template(check["then"]))

    def _prepare(self) -> dict[str, Any]:
        if problem := describe_faulty_extra_vars(self._variables):
            raise PluginError(problem)
        self._check_ignored_settings()
        self._check()
        # AWX has the whole project.
        is_present = self._resolve("schedule_state") == "present"
        found = self._find_files() if is_present and self._resolve("schedule_backend") != "awx" else {}
        topologies = self._read_topologies(found.get("project"))
        is_on_host = is_present and self._resolve("schedule_backend") in ("systemd", "cron")
        installed = self._read_host_record(topologies.record.name) if is_on_host else None
        found["installed"] = installed and installed._asdict()
        if is_present and (self._task.check_mode or not self._resolve("__schedule_can_try")):
            refuse_replacement(installed, topologies.full_record)
            topologies.refuse_unseen_pauses(None, self._resolve("schedule_backend") == "cron")
        return {"ignores_errors": bool(self._task.ignore_errors), "record": topologies.record._asdict(), **found}

    def _read_topologies(
        self, project: Mapping[str, Any] | None, tried: Mapping[str, Any] | None = None
    ) -> ScheduledTopologies:
        inventories = [*map(str, self._resolve("__schedule_local_inventories"))]
        name, place = str(self._resolve("schedule_name")), str(self._resolve("__schedule_place"))
        names, may_move_state = (
            project["topologies"] if project else (),
            bool(self._resolve("__schedule_may_move_state")),
        )
        return ScheduledTopologies(name, place, inventories, names, tried or {}, may_move_state)

    def _read_tried_topologies(self) -> ScheduledTopologies:
        """Return the topologies, with what the trial on a host or in Kubernetes has found."""
        was_tried = self._resolve("schedule_state") == "present" and self._resolve("__schedule_can_try")
        tried = self._resolve("__schedule_trial_verdict")["tried"] if was_tried and not self._task.check_mode else {}
        return self._read_topologies(self._resolve("__schedule_found").get("project"), tried)

    def _read_host_record(self, name: str) -> ScheduleRecord | None:
        source: dict[str, object] = {"src": str(public_record_path(name))}
        content = self._execute_module("ansible.legacy.slurp", source, task_vars=self._variables).get("content", "")
        return read_host_record(str(content))

    def _read_installed(self) -> ScheduleRecord | None:
        """Return the record that the schedule of this name had before this run of the role, if there was one."""
        backend = self._resolve("schedule_backend")
        if backend == "kubernetes":
            config_map = self._resolve("__schedule_kubernetes_installed")
            return read_config_map_record(config_map, str(self._resolve("__schedule_place")))
        fields = self._resolve("__schedule_awx" if backend == "awx" else "__schedule_found")["installed"]
        return ScheduleRecord(**fields) if fields else None

    def _record_in_kubernetes(self) -> dict[str, str]:
        """Refuse to replace the schedule of other clusters, and return the annotation for the ConfigMap."""
        record = self._read_tried_topologies().full_record
        refuse_replacement(self._read_installed(), record)
        # The record has what the trial finds, and check mode runs no trial.
        is_unknown = self._task.check_mode and self._resolve("__schedule_can_try")
        earlier = find_annotation(self._resolve("__schedule_kubernetes_installed")) if is_unknown else ""
        return {"annotation": earlier or encode_annotation(record)}

    def _finish(self, summary: str) -> None:
        topologies, is_present = self._read_tried_topologies(), self._resolve("schedule_state") == "present"
        topologies.keep_record(is_present)
        if is_present:
            is_awx = self._resolve("schedule_backend") == "awx"
            new = (
                ScheduleRecord(**self._resolve("__schedule_awx_heals")["record"]) if is_awx else topologies.full_record
            )
            line = f"\n  Heals:    {describe_healed(self._read_installed(), new)}" if new.topologies else ""
            Display().display(f"{self._subject}: {summary.rstrip()}{line}")

    def _check_ignored_settings(self) -> None:
        def resolve(name: str) -> Any:
            try:
                return self._resolve(name)
            except AnsibleError:  # such as the value omit
                return None

        defaults = self._loader.load_from_file(os.path.join(self._variables["role_path"], "defaults", "main.yml"))
        ignored = find_ignored_variables(self._variables, defaults, resolve)
        warn_of_ignored(ignored, lambda: resolve(OWN_VARIABLES_OPTION))
        check_login(self._task.module_defaults or (), resolve)

    def _find_files(self) -> dict[str, Any]:
        config = self._variables.get("ansible_config_file")
        is_own = config and config not in map(os.path.expanduser, _MACHINE_CONFIGS)
        ignored = tuple(C.INVENTORY_IGNORE_EXTS)
        passwords = _vault_password_files()
        controller = Controller(os.getcwd(), str(config) if is_own else None, passwords, self._decrypt, ignored)
        inventories, files = (
            [*map(str, self._resolve(f"__schedule_given_{name}"))] for name in ("inventories", "files")
        )
        project = find_project(inventories, files, controller, self._resolve("__schedule_has_vault_password"))
        late = describe_late_hooks(project.task_options) if self._resolve("__schedule_loops") else ""
        self._warn([*project.warnings, *filter(None, [late])])
        check_own_playbook(str(self._resolve("schedule_playbook")), project, inventories, self._loader)
        self._check_unit_settings()
        installation = self._find_installation()
        if project.lacks_ssh_key and not (installation.user or self._resolve("__schedule_may_have_ssh_key")):
            raise PluginError(f"a hook has a task for another host, and no SSH key to log in with. {_SSH_ADVICE}")
        return {"project": project._asdict(), "installation": installation._asdict()}

    def _check_unit_settings(self) -> None:
        settings = self._resolve("schedule_systemd_settings") if self._resolve("schedule_backend") == "systemd" else {}
        for value in values_in_data(settings):
            if find_secret_url_line(value.text):
                raise PluginError(
                    f"schedule_systemd_settings.{value.key}: has a URL with a credential, and every user of the host "
                    "can read the unit. Write NAME=URL to a file that only root can read, and name that file in the "
                    "setting EnvironmentFile"
                )

    def _find_installation(self) -> Installation:
        is_here = self._resolve("schedule_backend") in ("systemd", "cron") and self._connection.transport == "local"
        if not is_here or self._resolve("__schedule_given_paths")["collections"]:
            return Installation()
        program = os.path.expanduser(self._resolve("__schedule_given_paths")["program"])
        return find_own_installation(program, C.config.get_config_value("COLLECTIONS_PATHS"))

    def _run_awx_step(self, step: str, data: Mapping[str, Any]) -> Mapping[str, Any]:
        options, root, ids = read_options(self._resolve), DEFAULT_ROOT, {}
        if step not in ("check_options", "plan"):
            plan = self._variables["__schedule_awx"]
            root, ids = plan["root"], {**plan["found"], **self._resolve("__schedule_awx_ids")}
        numbers = {part: int(number) for part, number in ids.items() if number}
        session = Session(options, AwxClient(options.login, root), numbers, self._task.check_mode)
        session.is_trial = bool(self._resolve("__schedule_is_trial"))
        try:
            return run_step(step, session, data)
        finally:
            if session.output:
                Display().display("\n".join(session.output))
            for notice in session.notices:
                Display().display(f"{self._subject}: {notice}")
            self._warn(session.warnings)

    def _decrypt(self, path: str) -> str:
        try:
            return str(self._loader.get_text_file_contents(path))
        except AnsibleError:
            return ""


def _vault_password_files() -> list[str]:
    given = [
        *(context.CLIARGS.get("vault_ids") or ()),
        *(context.CLIARGS.get("vault_password_files") or ()),
        *C.config.get_config_value("DEFAULT_VAULT_IDENTITY_LIST"),
        C.config.get_config_value("DEFAULT_VAULT_PASSWORD_FILE"),
    ]
    return [os.path.expanduser(str(one).split("@", 1)[-1]) for one in given if one]


def _describe_mistakes(outcome: TrialOutcome, options: Mapping[str, Any]) -> str:
    absent = [name for name in options["topologies"] if name not in outcome.topologies]
    certain = {} if options["own_playbook"] else outcome.mistakes
    mistakes = {**certain, **dict.fromkeys(absent, "was not loaded, see the output above")}
    return "; ".join(f"topology {name!r}: {text.rstrip('.')}" for name, text in mistakes.items())


def _judge_trial(options: Mapping[str, Any]) -> list[str]:
    """Show the trial's table, and return the warnings.

    :raises PluginError: the trial did not prove that the schedule can heal every topology and run its hooks.
    """
    outcome = parse_trial_output(options["output"])
    if not outcome and options["obstacle"]:
        obstacle = options["obstacle"].strip().rstrip(".")
        raise PluginError(f"the trial has no result: {obstacle}. {options['consequence']} {_WITHOUT_TRIAL}")
    tail = options["output"].strip().splitlines()[-_SHOWN_LINES:]
    absent = [name for name in options["topologies"] if outcome and name not in outcome.topologies]
    Display().display("\n".join(outcome.table if outcome and not absent else tail))
    playbook = options["own_playbook"]
    if not outcome:
        raise PluginError(
            f"the trial run failed: it reported no result, see the output above. {options['consequence']} Correct the "
            "project and run the role again. If the role missed a file, list it in schedule_files. If the schedule has "
            "another release of the collection, update it."
        )
    if problem := _describe_mistakes(outcome, options):
        advice = _SSH_ADVICE if is_ssh_failure(problem) else "If the role missed a file, list it in schedule_files."
        raise PluginError(
            f"the trial run failed: {problem}. {options['consequence']} Correct the project and run the role again. "
            f"{advice}"
        )
    if outcome.warnings and not playbook:
        unread = "; ".join(f"topology {name!r}: {text}" for name, text in outcome.warnings.items())
        raise PluginError(
            f"the trial run could not read the cluster: {unread}. {options['consequence']} Correct the cause that is "
            f"shown above, and run the role again. {_WITHOUT_TRIAL}"
        )
    if outcome.unknown_user and options["uses_ssh"]:
        raise PluginError(
            f"the image has no user with the ID {outcome.unknown_user}, so hooks that use SSH will fail. Add the user "
            "to /etc/passwd in the image, or set schedule_kubernetes_user to a user that the image has"
        )
    return [
        f"topology {name!r}: {text.rstrip('.')}. The trial does not run {playbook}. Unless that playbook sets what is "
        "missing, scheduled runs will fail"
        for name, text in outcome.mistakes.items()
    ] + outcome.describe_warnings()
