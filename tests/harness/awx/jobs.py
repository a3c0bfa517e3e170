# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the jobs of the AWX double with ansible-runner, as AWX would when a schedule is due.

    jobs = Jobs(controller, tmp_path)
    jobs.update_inventory("chat.cluster.yml")             # import hosts, or raise UpdateFailed and keep the old ones
    one, two = jobs.launch("selfheal")                    # one job per slice
    one.status, one.stats, one.output, one.files          # "successful", the stats, the output, the artifact files
    jobs.launch_workflow("prune", approve, limit="chat")  # approve(job) decides each approval step
    controller.run_job = jobs.run_launched                # run the jobs that are launched through the API

Each job and workflow job is stored in the double, and sends its notifications.

A job's directory has the layout of AWX 24.6.1 (awx/main/tasks/jobs.py). In AWX it is /runner in a container; here
there is no container. The collection is where AWX would install the project's collections/requirements.yml.
"""

import json
import os
import shutil
import subprocess
import sys
from collections import defaultdict
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import jinja2

from tests.harness.ansible.command import SLOW_POLLING
from tests.harness.ansible.forked import FAST_START
from tests.harness.awx.api import Awx, now
from tests.harness.awx.notifications import notify_of_approval, notify_of_job
from tests.harness.awx.rules import check_answers
from tests.harness.awx.updates import source_environment
from tests.harness.paths import COLLECTIONS
from tests.harness.processes import run_command

_CONTAINER = "/runner"
_COLLECTIONS_PATHS = "~/.ansible/collections:/usr/share/ansible/collections"
_EDGES = {True: "success_nodes", False: "failure_nodes"}
_WITH_MOUNT = ("unshare", "--mount", *(["--map-root-user"] if os.getuid() else []))
_WITH_MOUNT += ("sh", "-c", 'mount --bind "$0" "$0" && exec "$@"')
_BLOCKED = ("HOME", "USER", "_", "TERM", "PATH")


class UpdateFailed(Exception):
    """An update of an inventory failed, so that AWX starts no job."""


@dataclass(frozen=True)
class Job:
    status: str
    stats: Mapping[str, Any]
    output: str
    files: Mapping[Path, bytes]
    id: int = 0

    @property
    def rows(self) -> int:
        """The number of rows that the job adds to AWX's database, one per event."""
        return sum(path.parent.name == "job_events" for path in self.files)

    @property
    def artifacts(self) -> dict[str, Any]:
        return dict(self.stats.get("artifact_data") or {})

    @property
    def changed(self) -> dict[str, int]:
        return dict(self.stats["changed"])


class Jobs:
    vault_password = ""
    """The password of a Vault credential. AWX types it at a job's prompt, and does not give it to an update."""
    launch_type = "scheduled"
    image_collections = _COLLECTIONS_PATHS
    """Where a job finds the collections of its image."""
    volume: Path | None = None
    """The setting "Paths to expose to isolated jobs". Each job gets this directory as a mount of its own."""

    def __init__(self, controller: Awx, directory: Path) -> None:
        self._controller = controller
        self._directory = directory / "awx"
        self._number = 0
        self._hosts: dict[int | None, dict[str, dict[str, Any]]] = defaultdict(dict)  # by inventory
        self._group_variables: dict[str, dict[str, Any]] = {}
        self._imported: dict[int, Mapping[Path, bytes]] = {}

    def hosts(self) -> dict[str, dict[str, Any]]:
        """Return the variables of each imported host, keyed by host name."""
        return self._hosts[self._controller.all("inventory_sources")[0].get("inventory")].copy()

    def update_inventory(self, path: str, **environment: str) -> None:
        """Run an inventory update for the source with this path.

        :param environment: variables for the update, in addition to the source's own.
        :raises UpdateFailed: the update failed and changed no host. The message is its output.
        """
        self._update(self._controller.one("inventory_sources", source_path=path), environment)

    def _update(self, source: Mapping[str, Any], environment: Mapping[str, str]) -> None:
        # In AWX, each update imports the same path of the cluster file, which identifies the schedule's node list.
        root = self._runner_directory(source["source_project"], f"update_{source['source_project']}")
        given = {**source_environment(source), **environment}
        env = {
            "ANSIBLE_INVENTORY_UNPARSED_FAILED": "True",
            "ANSIBLE_INVENTORY_EXPORT": "True",
            "ANSIBLE_VERBOSE_TO_STDERR": "True",
            # AWX sets only the plural name, which ansible-core no longer reads
            "ANSIBLE_COLLECTIONS_PATHS": f"{root}/requirements_collections:{_COLLECTIONS_PATHS}",
            **{key: value.replace(_CONTAINER, str(root)) for key, value in given.items() if key not in _BLOCKED},
        }
        if source.get("credential"):
            env |= self._inject(self._controller.get("credentials", source["credential"]), root)
        output = root / "artifacts" / "output.json"
        inventory = root / "project" / source["source_path"]
        arguments = ("--list", "--export", "-i", inventory, "--output", output, "--playbook-dir", inventory.parent)
        done = self._run_command(root, env, "ansible-inventory", *arguments)
        shutil.rmtree(root / "env")
        if done.returncode:
            raise UpdateFailed(done.stdout + done.stderr)
        self._import(source, json.loads(output.read_text()))

    def launch(self, template: str, **prompts: Any) -> list[Job]:
        """Launch a job template: run the inventory updates, then one job per slice.

        :param prompts: the launch's ``limit``, ``job_slice_count`` and ``job_type``, for which the template must
            prompt, and the survey answers in ``extra_data``. AWX ignores variables that the survey does not ask for.
        :raises UpdateFailed: an update failed, so the job failed before it started.
        """
        wanted = self._controller.one("job_templates", name=template)
        asked = {question["variable"] for question in _questions(wanted)}
        given = prompts.pop("extra_data", {})
        answers = {key: value for key, value in given.items() if key in asked or wanted["ask_variables_on_launch"]}
        check_answers(_questions(wanted), answers)
        return self._launch(wanted, answers, prompts)

    def run_launched(self, template: str) -> tuple[str, str, Mapping[str, Any]]:
        (job,) = self.launch(template)
        return job.status, job.output, job.artifacts

    def _launch(self, wanted: dict[str, Any], variables: Mapping[str, Any], prompts: Mapping[str, Any]) -> list[Job]:
        assert all(wanted.get(f"ask_{prompt}_on_launch") for prompt in prompts), (
            "AWX would ignore a prompt that is not enabled"
        )
        wanted = {"launch_type": self.launch_type, **wanted, **prompts, "extra_data": variables}
        sources = [one for one in self._controller.all("inventory_sources") if one["inventory"] == wanted["inventory"]]
        try:
            for source in sources:
                if source["update_on_launch"]:
                    self._update_unless_cached(source)
        except UpdateFailed as error:
            update = self._controller.add("inventory_updates", {"status": "failed", "stdout": str(error)})
            dependency = {"job_type": "inventory_update", "job_name": "update", "job_id": str(update["id"])}
            self._record(wanted, Job("failed", {}, "", {}), f"Previous Task Failed: {json.dumps(dependency)}")
            raise
        names = sorted(self._hosts[wanted["inventory"]])
        count = max(1, min(wanted["job_slice_count"], len(names)))
        return [self._record(wanted, self._run(wanted, names[number::count])) for number in range(count)]

    def _update_unless_cached(self, source: Mapping[str, Any]) -> None:
        """Run an inventory update, unless the project is as it was at the last one. That saves time."""
        repository = self._controller.repositories[
            self._controller.get("projects", source["source_project"])["scm_url"]
        ]
        content = {path: path.read_bytes() for path in repository.rglob("*") if path.is_file()}
        if self._imported.get(source["id"]) != content:
            self._update(source, {})
            self._imported[source["id"]] = content

    def _record(self, template: Mapping[str, Any], job: Job, explanation: str = "") -> Job:
        fields = {"name": template["name"], "job_template": template["id"], "status": job.status, "stdout": job.output}
        fields |= {"launch_type": template["launch_type"], "job_explanation": explanation, "finished": now()}
        for schedule in self._controller.all("schedules") if template["launch_type"] == "scheduled" else ():
            fields |= {"schedule": schedule["id"]} if schedule["unified_job_template"] == template["id"] else {}
        stored = self._controller.add("jobs", {**fields, "artifacts": job.artifacts})
        notify_of_job(self._controller, template, stored)
        return replace(job, id=stored["id"])

    def launch_workflow(
        self, name: str, approve: Callable[[Job], bool], limit: str = "", answer: str = ""
    ) -> list[Job]:
        """Run a workflow and return its jobs.

        :param approve: called with the previous job at each approval step. False ends the workflow.
        :param limit: the limit for each job.
        :param answer: the answer to the survey's only question. It overrides an artifact of the same name.
        """
        templates = {template["id"]: template for template in self._controller.all("job_templates")}
        workflow = self._controller.one("workflow_job_templates", name=name)
        answers = {question["variable"]: answer for question in _questions(workflow)}
        assert answers or not answer, "AWX would ignore an answer without a survey"
        check_answers(_questions(workflow), answers)
        nodes = self._controller.all("workflow_job_template_nodes")
        later = {number for node in nodes for edge in _EDGES.values() for number in node.get(edge, [])}
        (next_one,) = {node["id"] for node in nodes if node["workflow_job_template"] == workflow["id"]} - later
        jobs: list[Job] = []
        artifacts: dict[str, Any] = {}  # see WorkflowJobNode.get_job_kwargs in awx/main/models/workflow.py
        succeeded = True
        while next_one:
            node = self._controller.get("workflow_job_template_nodes", next_one)
            if template := templates.get(node["unified_job_template"]):
                prompts = {key: node[key] for key in ("job_type", "job_slice_count") if node.get(key)}
                template = {**template, "launch_type": "workflow", "workflow": name}
                variables = {**node["extra_data"], **artifacts, **answers}
                jobs += self._launch(template, variables, {"limit": limit, **prompts})
                artifacts |= jobs[-1].artifacts
                succeeded = jobs[-1].status == "successful"
            else:
                approval = self._controller.get("workflow_approval_templates", node["unified_job_template"])
                notify_of_approval(self._controller, workflow, approval["name"])
                succeeded = approve(jobs[-1])
            (next_one,) = node.get(_EDGES[succeeded]) or (None,)
        # A workflow fails if a failed node has no successor, see has_workflow_failed in awx/main/scheduler
        fields = {"name": name, "workflow_job_template": workflow["id"]}
        stored = self._controller.add("workflow_jobs", {**fields, "status": "successful" if succeeded else "failed"})
        notify_of_job(self._controller, workflow, stored)
        return jobs

    def _run(self, template: Mapping[str, Any], hosts: list[str]) -> Job:
        root = self._runner_directory(template["project"])
        env = {"ANSIBLE_COLLECTIONS_PATH": f"{root}/requirements_collections:{self.image_collections}"}
        env |= {"JOB_ID": str(self._number), "AWX_PRIVATE_DATA_DIR": str(root)}
        for number in template.get("credentials", []):
            env |= self._inject(self._controller.get("credentials", number), root)
        shared = json.loads(self._controller.get("inventories", template["inventory"])["variables"] or "{}")
        inventory = self._inventory_script(
            root, {name: self._hosts[template["inventory"]][name] for name in hosts}, shared
        )
        options = f"--forks {template['forks']}" * bool(template["forks"]) + (
            f" --limit {template['limit']}" if template["limit"] else ""
        )
        options += " --become" if template["become_enabled"] else ""
        if template.get("timeout"):
            (root / "env" / "settings").write_text(json.dumps({"job_timeout": template["timeout"]}))
        if self.vault_password:
            options += " --ask-vault-pass"
            (root / "env" / "passwords").write_text(json.dumps({r"Vault password:\s*?$": self.vault_password}))
        (root / "env" / "cmdline").write_text(options + (" --check" if template.get("job_type") == "check" else ""))
        defaults = {one["variable"]: one["default"] for one in _questions(template) if "default" in one}
        extra = {**json.loads(template["extra_vars"] or "{}"), **defaults, **template.get("extra_data", {})}
        extra |= {"awx_job_template_name": template["name"], "awx_job_launch_type": template["launch_type"]}
        extra |= {"awx_job_template_id": template["id"]}
        if "workflow" in template:
            extra |= {"awx_workflow_job_name": template["workflow"], "awx_workflow_job_launch_type": self.launch_type}
        (root / "env" / "extravars").write_text(json.dumps(extra))
        (root / "env" / "envvars").write_text(json.dumps(env))
        arguments = ("--ident", "job", "--inventory", inventory, "--playbook", template["playbook"], "--quiet")
        self._run_command(root, {}, "ansible-runner", "run", root, *arguments)
        return _job(root / "artifacts" / "job")

    def _runner_directory(self, project: int, name: str = "") -> Path:
        self._number += 1
        root = self._directory / (name or f"awx_{self._number}")
        shutil.rmtree(root, ignore_errors=True)
        for part in ("inventory", "env", "artifacts", "home"):
            (root / part).mkdir(parents=True)
        (root / "home" / ".ansible.cfg").write_text(SLOW_POLLING)
        repository = self._controller.repositories[self._controller.get("projects", project)["scm_url"]]
        shutil.copytree(repository, root / "project")
        (root / "requirements_collections").symlink_to(COLLECTIONS)
        return root

    def _run_command(
        self, root: Path, env: Mapping[str, str], command: str, *arguments: object
    ) -> subprocess.CompletedProcess[str]:
        binaries = Path(sys.executable).parent
        environment = {
            "PYTHONWARNINGS": "ignore:DSA is deprecated",  # Ansible imports it, which would add two events
            "ANSIBLE_HOST_KEY_CHECKING": "False",
            "HOME": str(root / "home"),
            "LANG": "C.UTF-8",
            "PATH": f"{binaries}{os.pathsep}{os.environ['PATH']}",
            **FAST_START,
            **env,
        }
        whole: list[Any] = [binaries / command, *map(str, arguments)]
        if self.volume:
            self.volume.mkdir(exist_ok=True)
            whole = [*_WITH_MOUNT, self.volume, *whole]
        return run_command(whole, env=environment, cwd=root / "project", timeout=300)

    def _import(self, source: Mapping[str, Any], listed: Mapping[str, Any]) -> None:
        """Add the hosts from the update. With the setting ``overwrite``, they replace this source's earlier ones."""
        self._group_variables |= {group: content.get("vars", {}) for group, content in listed.items()}
        hosts = self._hosts[source.get("inventory")]
        for name in [name for name, one in hosts.items() if source["overwrite"] and one["_source"] == source["id"]]:
            del hosts[name]
        # AWX adds the variables of the group "all" to the inventory's own, and never removes any.
        if shared := listed["all"].get("vars"):
            inventory = self._controller.get("inventories", source["inventory"])
            inventory["variables"] = json.dumps(json.loads(inventory["variables"] or "{}") | shared)
        # AWX takes the hosts from the groups, with or without variables (dict_to_mem_data in awx/main/utils).
        for name in dict.fromkeys(name for content in listed.values() for name in content.get("hosts", [])):
            groups = [group for group, content in listed.items() if name in content.get("hosts", [])]
            variables = listed["_meta"]["hostvars"].get(name, {})
            hosts[name] = {"_source": source["id"], "_groups": groups, **variables}

    def _inventory_script(self, root: Path, hosts: Mapping[str, Mapping[str, Any]], shared: Mapping[str, Any]) -> Path:
        """Write the inventory script that AWX passes to Ansible for one slice's hosts."""
        data: dict[str, Any] = {"all": {"hosts": [], "children": [], "vars": shared}, "_meta": {"hostvars": {}}}
        # AWX keeps a group that has variables, also if it has no host.
        data |= {
            name: {"hosts": [], "vars": own} for name, own in self._group_variables.items() if own and name != "all"
        }
        data["all"]["children"] = sorted(data.keys() - {"all", "_meta"})
        for name in hosts:
            variables = {key: value for key, value in hosts[name].items() if key not in ("_source", "_groups")}
            data["_meta"]["hostvars"][name] = {**variables, "remote_tower_enabled": "true", "remote_tower_id": 1}
            for group in hosts[name]["_groups"]:
                data.setdefault(group, {"hosts": [], "vars": self._group_variables[group]})["hosts"].append(name)
                data["all"]["children"] = sorted({*data["all"]["children"], group})
        script = root / "inventory" / "hosts"
        script.write_text(f"#! /usr/bin/env python3\n# -*- coding: utf-8 -*-\nprint({json.dumps(data)!r})\n")
        script.chmod(0o700)
        return script

    def _inject(self, credential: Mapping[str, Any], root: Path) -> dict[str, str]:
        """Write a credential's files, and return the environment variables that point to them."""
        if "vault_password" in credential["inputs"]:
            self.vault_password = credential["inputs"]["vault_password"]
            return {}
        if "ssh_key_data" in credential["inputs"]:  # ansible-runner loads this file into an SSH agent
            (root / "env" / "ssh_key").write_text(credential["inputs"]["ssh_key_data"])
            return {}
        if "bearer_token" in (inputs := credential["inputs"]):
            (root / "env" / "ca").write_text(inputs["ssl_ca_cert"])
            names = {"HOST": inputs["host"], "API_KEY": inputs["bearer_token"], "SSL_CA_CERT": str(root / "env" / "ca")}
            names["VERIFY_SSL"] = str(inputs["verify_ssl"])
            return {f"K8S_AUTH_{name}": value for name, value in names.items()}
        if "oauth_token" in inputs:
            return {f"CONTROLLER_{name.upper()}": str(value) for name, value in inputs.items()}
        injectors = self._controller.get("credential_types", credential["credential_type"])["injectors"]
        names = {}
        for template, text in injectors["file"].items():
            file = root / "env" / f"tmp{len(names)}"
            file.touch(0o600)
            file.write_text(jinja2.Template(text).render(credential["inputs"]))
            names[template.partition(".")[2]] = str(file)
        return {
            variable: jinja2.Template(text).render(tower={"filename": names})
            for variable, text in injectors["env"].items()
        }


def _questions(template: Mapping[str, Any]) -> list[dict[str, Any]]:
    return list(template.get("survey_spec", {}).get("spec", [])) if template["survey_enabled"] else []


def _job(artifacts: Path) -> Job:
    files = {path: path.read_bytes() for path in artifacts.rglob("*") if path.is_file()}
    events = [json.loads(content) for path, content in files.items() if path.parent.name == "job_events"]
    stats = [event["event_data"] for event in events if event["event"] == "playbook_on_stats"]
    output = (artifacts / "stdout").read_text()
    status = (artifacts / "status").read_text().replace("timeout", "failed")  # as in awx/main/tasks/jobs.py
    return Job(status, stats[0] if stats else {"changed": {}}, output, files)
