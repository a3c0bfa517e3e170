# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The places in which a project runs. Each is set up as its page of the manual says."""

import json
import os
import re
import shlex
import signal
import subprocess
import sys
import threading
from collections.abc import Generator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from unittest.mock import patch

import yaml

from tests.harness.ansible.bundle import with_bundle
from tests.harness.ansible.command import Ansible, Run
from tests.harness.ansible.forked import FAST_START_WORDS
from tests.harness.awx.api import awx
from tests.harness.awx.by_hand import create_listed_objects
from tests.harness.awx.jobs import Jobs
from tests.harness.docs.code_blocks import blocks, files, guide
from tests.harness.docs.reader import USER, VAULT_PASSWORD, Reader, playbook_commands
from tests.harness.kubernetes.double import RealCluster
from tests.harness.kubernetes.loop_pod import running_loop
from tests.harness.kubernetes.own_cluster import own_cluster
from tests.harness.paths import ROOT
from tests.harness.pipes import pipe
from tests.harness.processes import output_of
from tests.harness.schedule.booted import COLLECTION, Booted
from tests.harness.schedule.kubernetes import IMAGE, NAME
from tests.harness.schedule.machine import Machine, machine
from tests.harness.schedule.project import write_project
from tests.harness.schedule.role import Service
from tests.harness.ssh_machines import SshMachine
from tests.harness.story.site import PAGE, TIMEOUT, Site, node_of

_CONVERGE, _SCHEDULE, *_LATER = playbook_commands(PAGE)
_WITH_TEST_EVENT = ("-e", "schedule_test_event=true")
_AWX_INTERVAL = 20
WITHOUT_KNOWN_HOSTS = "[ssh_connection]\nssh_common_args = -F none -o UserKnownHostsFile=/dev/null\n"
"""For an AWX job. Without a container, ssh would write to this machine's file."""
_PREPARE_HOME = """
"$1" -m venv --without-pip ~/selfheal && . ~/selfheal/bin/activate
libraries='import sysconfig; print(sysconfig.get_path("purelib"))'
"$1" -c "$libraries" >"$(python -c "$libraries")/tests.pth"
cd ~/selfheal/bin
for name in playbook inventory galaxy; do
    printf '#!%s\\nfrom ansible.cli.%s import main\\nmain()\\n' "$PWD/python" $name >ansible-$name
    chmod +x ansible-$name
done
mkdir ~/checkout
tar -c -C "$2" --exclude __pycache__ galaxy.yml README.md COPYING meta playbooks plugins roles | tar -x -C ~/checkout
"""


class Place(ExitStack):
    """A context in which the project runs. ``output`` has what its runs have printed.

    ``has_hosts_file``: whether a person writes the inventory, so that a running node leaves only by name.
    """

    is_loop = False
    has_hosts_file = True

    def __init__(self, site: Site) -> None:
        super().__init__()
        self.site = site
        self.output: list[str] = []

    def set_up(self) -> None:
        raise NotImplementedError

    def list_hosts(self, hosts: Sequence[SshMachine]) -> None:
        self.site.list_hosts(hosts)
        self.publish()

    def publish(self) -> None:
        """Do what a user does after a change to the project."""
        raise NotImplementedError

    def run(self) -> str:
        """Return the output of one successful ``converge``, or beside a loop that of ``status``."""
        raise NotImplementedError

    def pause(self, duration: str) -> None:
        raise NotImplementedError

    def remove(self, host: SshMachine) -> None:
        """Remove the node of an unlisted host by name."""
        raise NotImplementedError


class ByHand(Place):
    def set_up(self) -> None:
        self.controller = self._start_controller()
        method = "sudo" if isinstance(self.controller, Booted) else "su"
        self.user = Reader((), self.controller.run, self.site.keys, ANSIBLE_BECOME_METHOD=method)

    def _start_controller(self) -> Machine | Booted:
        controller = self.enter_context(machine(Ansible(self.site.directory), seconds=600))
        controller.install_as_documented()
        return controller

    def publish(self) -> None:
        for name, text in self.site.files.items():
            self.user.write(name, text)
            if text.startswith("#!"):
                self.user.run(f"chmod +x {name}")

    def run(self) -> str:
        return self.user.run(_CONVERGE.replace(".converge", ".status") if self.is_loop else _CONVERGE)

    def pause(self, duration: str) -> None:
        self.output.append(self.user.run(f"{_CONVERGE.replace('.converge', '.pause')} -e for={duration}"))

    def remove(self, host: SshMachine) -> None:
        self.output.append(self.user.run(f"{_CONVERGE} -e converge_remove={node_of(host)}"))


class Cron(ByHand):
    def set_up(self) -> None:
        super().set_up()
        options = self.site.files["app.schedule.yml"]
        self.site.files["app.schedule.yml"] = options.replace("schedule_loop: true\n", "").replace("systemd", "cron")

    def publish(self) -> None:
        super().publish()
        self.output.append(self.user.run(shlex.join([*_SCHEDULE.split(), *_WITH_TEST_EVENT])))

    def run(self) -> str:
        return self.user.run("env -i /etc/selfheal/heal-app/run; cat /var/lib/selfheal/heal-app/output")


class _Loop(ByHand):
    is_loop = True

    def set_up(self) -> None:
        super().set_up()
        self.site.add_ssh_files()
        self.user.run("rm -r ~/.ssh")  # systemd hides a home directory in /home


class SystemdLoop(_Loop):
    """The loop under a real systemd."""

    def __init__(self, controller: Booted, site: Site) -> None:
        super().__init__(site)
        self._booted = controller

    def _start_controller(self) -> Booted:
        return _boot_on_site(self, self._booted)

    def publish(self) -> None:
        super().publish()
        self.output.append(self.user.run(shlex.join([*_SCHEDULE.split(), *_WITH_TEST_EVENT])))


class _FromHome(ByHand):
    """A schedule after the README's installation, with no variable for paths or the user. The test starts no run."""

    is_loop = True

    def _install_in_home(self, python: str, checkout: object) -> None:
        """Follow the README. There is no package index here, so the environment gets this one's libraries."""
        self.user.run(_PREPARE_HOME, python, str(checkout))
        self._remove_system_wide()
        self.user.activate("selfheal")
        self.user.run("cd ~/checkout && ansible-galaxy collection install .")
        options = self.site.files["app.schedule.yml"]
        self.site.files["app.schedule.yml"] = re.sub("schedule_(ansible_playbook|systemd_user):.*\n", "", options)

    def _remove_system_wide(self) -> None:
        self.controller.run("rm", "/usr/share/ansible/collections", "/opt/ansible/bin").check_returncode()

    def publish(self) -> None:
        super().publish()
        self.output.append(self.user.run(_SCHEDULE))


class CronFromHome(_FromHome):
    def set_up(self) -> None:
        super().set_up()
        assert isinstance(self.controller, Machine)
        self._install_in_home(sys.executable, ROOT)
        options = self.site.files["app.schedule.yml"]
        self.site.files["app.schedule.yml"] = options.replace("schedule_loop: true\n", "").replace("systemd", "cron")
        self.enter_context(self.controller.running_cron())


class SystemdFromHome(_FromHome):
    def __init__(self, controller: Booted, site: Site) -> None:
        super().__init__(site)
        self._booted = controller

    def _start_controller(self) -> Booted:
        self._booted.ok("ln", "-s", "/home", "/var/home")  # the unit's sandbox treats /home specially
        return _boot_on_site(self, self._booted)

    def set_up(self) -> None:
        super().set_up()
        self._install_in_home("/opt/ansible/bin/python", COLLECTION)

    def _remove_system_wide(self) -> None:
        self._booted.uninstall_collection()


def _boot_on_site(place: Place, controller: Booted) -> Booted:
    controller.reboot()  # on the site's network
    controller.allow_sudo(USER)
    place.callback(lambda: place.output.append(controller.ok("journalctl", "--unit", "heal-app.service")))
    return controller


class DynamicLoop(_Loop):
    """The command of the loop's unit, with an inventory script. It is installed once, and runs without systemd.

    Closing ``running`` stops the loop.
    """

    has_hosts_file = False
    _HOSTS = "/var/lib/hosts.json"
    _INTERVAL = 5
    _process: subprocess.Popen[str] | None = None

    def list_hosts(self, hosts: Sequence[SshMachine]) -> None:
        variables = {one.name: {"ansible_host": one.address} for one in hosts}
        listing = {"chat": {"hosts": [*variables]}, "_meta": {"hostvars": variables}}
        self.controller.write(f"{self._HOSTS}~", json.dumps(listing))
        self.controller.run("mv", f"{self._HOSTS}~", self._HOSTS).check_returncode()
        if not self._process:
            self.publish()

    def publish(self) -> None:
        del self.site.files["inventory/hosts.ini"]
        self.site.files["inventory/cloud.sh"] = f"#!/bin/sh\ncat {self._HOSTS}\n"
        super().publish()
        options = {"schedule_systemd_start": False, "schedule_trial": False, "schedule_interval": self._INTERVAL}
        options["schedule_watch"] = True  # must not break a topology whose source cannot be watched
        faster = {"schedule_systemd_settings": {"Environment": FAST_START_WORDS}}
        self.output.append(self.user.run(f"{_SCHEDULE} -e {shlex.quote(json.dumps(options | faster))}"))
        assert isinstance(self.controller, Machine)
        self._process = process = Service(self.controller, "heal-app").start()
        reader = threading.Thread(target=lambda: self.output.append(pipe(process.stdout).read()), daemon=True)
        reader.start()
        self.running = self.enter_context(ExitStack())
        self.running.callback(self._stop, process, reader)

    @staticmethod
    def _stop(process: subprocess.Popen[str], reader: threading.Thread) -> None:
        os.killpg(process.pid, signal.SIGTERM)
        reader.join(TIMEOUT)
        assert not reader.is_alive(), "a process of the loop still runs"
        assert process.wait() in (0, -signal.SIGTERM), f"systemd would take {process.returncode} for a failure"


class QuickDynamicLoop(DynamicLoop):
    """The same loop, which removes an unlisted member after 15 seconds instead of five minutes."""

    _INTERVAL = 20  # each poll starts Ansible

    def set_up(self) -> None:
        super().set_up()
        self.site.files["app.cluster.yml"] += "    policy: {absent_for: 15}\n"


class Pod(Place):
    """The command of the Deployment's pod, with its state in a real API server."""

    is_loop = True

    def set_up(self) -> None:
        self._kubeconfig = str(self.enter_context(own_cluster()))
        self._api = RealCluster(self._kubeconfig)
        self._api.namespace = "default"
        self._pod = self.enter_context(ExitStack())
        self.site.add_ssh_files()

    def publish(self) -> None:
        home = self.site.directory / "project"
        write_project(home, {**self.site.files, ".vault-password": VAULT_PASSWORD})
        self._ansible = Ansible(home, TMPDIR=str(self.site.directory), KUBECONFIG=self._kubeconfig, **with_bundle())
        shown = yaml.safe_load(self.site.files["app.schedule.yml"])
        options = {key: shown[f"schedule_{key}"] for key in ("loop", "inventories", "secrets")}
        options |= {"backend": "kubernetes", "trial": False, "kubernetes_namespace": "default"}
        options |= {"kubernetes_image": IMAGE, "kubernetes_user": 65534}  # ssh needs a user that this machine has
        variables = json.dumps({f"schedule_{key}": value for key, value in options.items()})
        self.output.append(self._ansible.playbook("selfheal.cluster.schedule", "-e", variables).ok().output)
        self._pod.close()
        name = f"{NAME}-{len(self.output)}"
        pod = self._pod.enter_context(running_loop(self._api, self.site.directory / name, name))
        self._pod.callback(lambda: self.output.append(pod.stop(TIMEOUT)))

    def run(self) -> str:
        return self._run_by_hand("status")

    def pause(self, duration: str) -> None:
        self.output.append(self._run_by_hand("pause", "-e", f"for={duration}"))

    def remove(self, host: SshMachine) -> None:
        self.output.append(self._run_by_hand("converge", "-e", f"converge_remove={node_of(host)}"))

    def _run_by_hand(self, playbook: str, *more: str) -> str:
        arguments = (*_CONVERGE.split()[1:-1], "-e", "topology_memory=kubernetes://default", *more)
        return self._ansible.playbook(f"selfheal.cluster.{playbook}", *arguments).ok().output


class _Awx(Place):
    """Jobs under ansible-runner, which have no file from the user's home directory."""

    _template: str

    def set_up(self) -> None:
        site = self.site
        self.awx = self.enter_context(awx())
        self.jobs, self.repository = Jobs(self.awx, site.directory), site.directory / "repository"
        key = {"username": "root", "ssh_key_data": (site.keys / "user_key").read_text()}
        self.key = self.awx.add_credential("deploy key", "Machine", inputs=key)
        site.files["ansible.cfg"] += WITHOUT_KNOWN_HOSTS
        (site.directory / ".vault-password").write_text(VAULT_PASSWORD)
        (play,) = yaml.safe_load(files(guide("awx"))["schedule.yml"])
        self.options = {key: play["roles"][0]["vars"][key] for key in ("schedule_awx_inventories", "schedule_secrets")}
        (for_ssh,) = (yaml.safe_load(one.text) for one in guide("awx") if "[inventory, app.cluster" in one)
        self.options |= for_ssh
        self._encrypt_values()

    def _encrypt_values(self) -> None:
        for name, (variable, value) in self.site.secrets.items():
            self.site.files[name] = self._encrypt_value(variable, value)

    def _encrypt_value(self, variable: str, value: str) -> str:
        (shown,) = (one.text for one in guide("awx") if "--stdin-name chat_cookie" in one)
        user = Ansible(self.site.directory, ANSIBLE_VAULT_PASSWORD_FILE="~/.vault-password")
        command = shown.replace("chat_cookie", variable).split()
        return output_of(command, env=user.environment, input=value)

    def publish(self) -> None:
        write_project(self.repository, self.site.files)

    def run(self) -> str:
        (job,) = self.jobs.launch(self._template)
        self.output.append(json.dumps([self.jobs.hosts(), self.awx.all("inventories"), job.artifacts]))
        assert job.status == "successful", job.output
        return job.output


class AwxRole(_Awx):
    """The README's variables and its cookie file, with what awx.rst adds for Vault, SSH, a pause and removals."""

    _template = "selfheal"

    def set_up(self) -> None:
        super().set_up()
        site, readme = self.site, blocks(ROOT / "README.md")
        self._cookie = site.directory / "cookie"
        (shown,) = (one.text for one in readme if "schedule_backend: awx" in one)
        variables = yaml.safe_load(shown.replace("/etc/chat/cookie", str(self._cookie)))
        variables["schedule_secrets"] |= self.options["schedule_secrets"]
        variables["schedule_inventories"] = self.options["schedule_awx_inventories"]
        variables["schedule_awx_credentials"] = self.options["schedule_awx_credentials"]
        variables |= {"schedule_awx_host": self.awx.url, "schedule_awx_operations": ["pause", "remove"]}
        play = {"hosts": "localhost", "gather_facts": False, "roles": ["selfheal.cluster.schedule"], "vars": variables}
        site.files["schedule.yml"] = yaml.safe_dump([play])
        (cookie_file,) = re.findall("driver_config: .*", files(readme)["app.cluster.yml"])
        site.files["app.cluster.yml"] = re.sub("driver_config: .*", cookie_file, site.files["app.cluster.yml"])
        self.awx.repositories[variables["schedule_awx_project_url"]] = self.repository
        self.awx.run_job = self.jobs.run_launched
        self._user = Ansible(site.directory, CONTROLLER_OAUTH_TOKEN=self.awx.token, **with_bundle())
        self._changes: dict[str, object] = {}
        site.list_hosts(site.machines[:1])
        self._push()
        assert "Commit and push them" in self._install().text
        self._provide_state()
        self._install(schedule_test_event=True).ok()
        assert site.receiver.named("test")

    def remove(self, host: SshMachine) -> None:
        with patch.object(self.jobs, "launch_type", "manual"):
            jobs = self.jobs.launch_workflow("selfheal remove", lambda preview: node_of(host) in preview.output)
        self.output += [job.output for job in jobs]

    def _provide_state(self) -> None:
        """Leave out the README's namespace, and then follow the role's advice."""
        self._changes = {"schedule_awx_state_namespace": ""}
        assert "or schedule_memory_path to a directory on a volume" in self._install().text
        self._changes["schedule_memory_path"] = str(self.site.directory / "volume/state")
        assert "Mount a persistent volume" in self._install().text
        assert self.awx.all("job_templates") + self.awx.all("schedules") == []
        self.jobs.volume = self.site.directory / "volume"

    def _install(self, **options: object) -> Run:
        run = self._user.playbook(str(self.repository / "schedule.yml"), "-e", json.dumps(self._changes | options))
        self.output.append(run.output)
        return run

    def _push(self) -> None:
        self._encrypt_values()
        self._cookie.write_text(dict(self.site.secrets.values())["chat_cookie"])
        write_project(self.repository, self.site.files)


class AwxSchedule(AwxRole):
    """The same, with a thread that launches the jobs as AWX's scheduler does."""

    def set_up(self) -> None:
        super().set_up()
        self._lock = threading.Lock()  # the double runs one job at a time
        self.enter_context(self._launching_jobs())

    @contextmanager
    def _launching_jobs(self) -> Generator[None]:
        is_over = threading.Event()

        def launch() -> None:
            while not is_over.wait(_AWX_INTERVAL):
                with self._lock:
                    self.output += [job.output for job in self.jobs.launch(self._template)]

        with ThreadPoolExecutor() as threads:
            scheduler = threads.submit(launch)
            try:
                yield
            finally:
                is_over.set()
        scheduler.result()

    def publish(self) -> None:
        with self._lock:
            self._push()
            self._install().ok()

    def pause(self, duration: str) -> None:
        with self._lock:
            (job,) = self.jobs.launch("selfheal pause", extra_data={"for": duration})
        assert job.status == "successful", job.output

    def remove(self, host: SshMachine) -> None:
        with self._lock:
            super().remove(host)


class AwxScheduleWithKubernetes(AwxSchedule):
    """The README's own state, in a real API server."""

    def _provide_state(self) -> None:
        self._user.environment["KUBECONFIG"] = str(self.enter_context(own_cluster()))


class AwxObjects(_Awx):
    _template = "by hand"

    def set_up(self, has_state: bool = True) -> None:
        super().set_up()
        if has_state:
            self.site.files["app.cluster.yml"] += f"    memory: {self.site.directory}/state\n"
        self.publish()
        create_listed_objects(self.awx, self.repository, self.options["schedule_awx_inventories"])
        vault = self.awx.add_credential("vault", "Vault", inputs={"vault_password": VAULT_PASSWORD})
        self.awx.one("job_templates")["credentials"] = [vault["id"], self.key["id"]]

    def remove(self, host: SshMachine) -> None:
        with patch.object(self.jobs, "launch_type", "manual"):
            (job,) = self.jobs.launch(self._template, extra_data={"converge_remove": node_of(host)})
        self.output.append(job.output)
