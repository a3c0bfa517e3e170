# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Applies the role ``schedule`` to a disposable machine.

with scheduler(tmp_path, backend="cron") as schedule:
    schedule.inventory(chat={…})                          # write app.cluster.yml for the schedule
    schedule.apply(schedule_interval=120).ok()
    changed(schedule.apply())                             # how many tasks changed something
    schedule.host.written()

service = Service(schedule.host, "selfheal")              # run the unit's command as systemd would
process = service.start()
"""

import json
import re
import shlex
import subprocess
from collections.abc import Callable, Generator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from tests.harness.ansible.command import Ansible, Run
from tests.harness.erlang.beam import Beam
from tests.harness.paths import COLLECTIONS
from tests.harness.schedule.machine import ANSIBLE_PLAYBOOK, Machine, machine

SCHEDULE = "selfheal.cluster.schedule"
SECRET = "a-cookie-that-nobody-may-see"
_UNITS = "/etc/systemd/system"


class Role:
    """The role with a set of options and its inventory file.

    :param write: writes a file on the host that runs the schedule.
    """

    def __init__(self, ansible: Ansible, write: Callable[[Path, str], object], **options: Any) -> None:
        self.ansible = ansible
        self._write = write
        self.file = ansible.home / "app.cluster.yml"
        self._options = {
            "schedule_ansible_playbook": ANSIBLE_PLAYBOOK,
            "schedule_collections_path": str(COLLECTIONS),
            "schedule_inventories": [str(self.file)],
            "schedule_systemd_start": False,
            "schedule_trial": False,
            **options,
        }

    def inventory(self, **topologies: Any) -> Path:
        self._write(self.file, json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": topologies}))
        return self.file

    def apply(self, *arguments: str, **options: Any) -> Run:
        """Run the playbook with the default options and these overrides. None removes an option."""
        given = {key: value for key, value in {**self._options, **options}.items() if value is not None}
        return self.ansible.playbook(SCHEDULE, "--extra-vars", json.dumps(given), *arguments)


class Scheduler(Role):
    """The role on a disposable machine, where systemd is not running."""

    def __init__(self, ansible: Ansible, host: Machine, **options: Any) -> None:
        super().__init__(ansible, host.write, **options)
        self.host = host


@contextmanager
def scheduler(directory: Path, **options: Any) -> Generator[Scheduler]:
    """Yield a ``Scheduler``. ``options`` are the role's variables without the prefix ``schedule_``."""
    ansible = Ansible(directory, PYTHONDONTWRITEBYTECODE="1")
    with machine(ansible) as host:
        host.install_ansible()
        yield Scheduler(ansible, host, **{f"schedule_{name}": value for name, value in options.items()})


def changed(run: Run) -> int:
    """Assert that the run succeeded, and return its number of changed tasks."""
    (count,) = re.findall(r"^localhost .*changed=(\d+)", run.ok().stdout, re.MULTILINE)
    return int(count)


def topology_of_nodes(nodes: Sequence[Beam], **driver_config: Any) -> dict[str, Any]:
    """Return a topology of these nodes that reads its cookie from a secret of the schedule."""
    return {
        "strategy": "static",
        "config": {"nodes": [node.name for node in nodes]},
        "driver_config": {
            "cookie_file": "{{ lookup('ansible.builtin.env', 'CHAT_COOKIE_FILE') }}",
            "port": nodes[0].port,
            **driver_config,
        },
    }


class Service:
    """Runs a service unit's command without systemd, with the unit's user, credentials and directories."""

    def __init__(self, host: Machine, name: str) -> None:
        self._host = host
        self._credentials = f"/run/credentials/{name}.service"
        text = host.read(f"{_UNITS}/{name}.service").replace("\\\n", " ")
        self.lines = [tuple(line.split("=", 1)) for line in text.splitlines() if re.match(r"[A-Za-z]+=", line)]

    def all(self, key: str) -> list[str]:
        return [value for name, value in self.lines if name == key]

    def one(self, key: str) -> str:
        (value,) = self.all(key)
        return value

    @property
    def _user(self) -> str:
        return "nobody" if self.all("DynamicUser") == ["yes"] else self.one("User")

    @property
    def command(self) -> list[str]:
        return [word.replace("$$", "$") for word in self._words("ExecStart")]

    @property
    def environment(self) -> dict[str, str]:
        given = dict(word.split("=", 1) for word in self._words("Environment"))
        return {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin", **given}

    def start(self) -> subprocess.Popen[str]:
        self._host.run("rm", "-rf", f"/run/{self.one('RuntimeDirectory')}")
        self._give_to_user(f"/run/{self.one('RuntimeDirectory')}", self.one("RuntimeDirectoryMode"))
        for name in self.all("StateDirectory"):
            self._give_to_user(f"/var/lib/{name}", self.one("StateDirectoryMode"))
        for credential in self.all("LoadCredential"):
            name, path = credential.split(":", 1)
            self._host.write(f"{self._credentials}/{name}", self._host.read(path))
            self._give_to_user(f"{self._credentials}/{name}", "400")
        done = self._host.run(*(word.replace("$$", "$").removeprefix("+") for word in self._words("ExecStartPre")))
        assert done.returncode == 0, done.stdout
        directory = self.one("WorkingDirectory").removeprefix("-").replace("%%", "%")
        group = self._host.run("id", "-g", self._user).stdout.strip()
        as_user = ("setpriv", f"--reuid={self._user}", f"--regid={group}", "--clear-groups", "--no-new-privs")
        return self._host.start(
            *as_user, "--pdeathsig=TERM", "env", "-C", directory, *self.command, environment=self.environment
        )

    def _give_to_user(self, path: str, mode: str) -> None:
        make = ["true"] if path.startswith(self._credentials) else ["install", "-d", path]
        for command in (make, ["chown", f"{self._user}:", path], ["chmod", mode, path]):
            done = self._host.run(*command)
            assert done.returncode == 0, done.stdout

    def _words(self, key: str) -> list[str]:
        words = [word for value in self.all(key) for word in shlex.split(value)]
        return [re.sub("%[dtS%]", lambda found: self._specifiers[found[0]], word) for word in words]

    @property
    def _specifiers(self) -> dict[str, str]:
        return {"%d": self._credentials, "%t": "/run", "%S": "/var/lib", "%%": "%"}
