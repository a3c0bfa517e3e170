# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs real Ansible commands as subprocesses, from the Python environment that runs pytest.

ansible = Ansible(tmp_path)
ansible.module("selfheal.cluster.nodes_info", strategy="static", config={"nodes": ["a@127.0.0.1"]})["nodes"]
ansible.inventory(file)["_meta"]["hostvars"]
run = ansible.playbook("selfheal.cluster.converge", "-i", str(file))
run.of("chat", "selfheal.cluster.membership")["converged"]
"""

import json
import os
import re
import shutil
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tests.harness.ansible import forked
from tests.harness.paths import ROOT
from tests.harness.processes import run_command

AS_MODULE = {"environment": {"FOR_A_PROCESS": "of its own"}}
"""A task or play keyword that makes our modules run as ordinary modules instead of inside Ansible's process."""

RUNNER = "runner"
"""The action name under which the runner's result for each topology is recorded."""

SLOW_POLLING = "[defaults]\ninternal_poll_interval = 0.01\n"
"""The start of an ``ansible.cfg``. By default, a waiting playbook wakes up a thousand times a second."""

_BIN = Path(sys.executable).parent
# Ansible imports names that newer libraries deprecate. The same warning about a file of the collection still shows.
_ANSIBLES_OWN_WARNING = re.compile(r"^\S+/site-packages/ansible/\S+ \w+DeprecationWarning: .*\n  .*\n", re.MULTILINE)
_TIMEOUT = 540


def copy_checkout(place: Path) -> None:
    """Copy the repository to ``place``, without hidden files and caches."""
    shutil.copytree(ROOT, place, ignore=shutil.ignore_patterns(".*", "__pycache__"))


def copy_checkout_as(version: str, place: Path) -> Path:
    """Copy the checkout with another version number, as the starting point of an upgrade."""
    copy_checkout(place)
    galaxy = place / "galaxy.yml"
    galaxy.write_text(re.sub(r"(?m)^version: .*", f"version: {version}", galaxy.read_text()))
    return place


@dataclass(frozen=True)
class Run:
    """The outcome of a command. Each of ``results`` has a task's ``host``, ``task``, ``action`` and ``result``."""

    code: int
    stdout: str
    stderr: str
    results: tuple[Mapping[str, Any], ...] = field(default=())

    @property
    def output(self) -> str:
        return self.stdout + self.stderr

    @property
    def text(self) -> str:
        """The output with whitespace collapsed, for matching messages that Ansible wraps."""
        return " ".join(self.output.split())

    def of(self, host: str, action: str) -> Mapping[str, Any]:
        """Return this host's last result from this action or from the runner."""
        found: list[Mapping[str, Any]] = [
            line["result"] for line in self.results if line["host"] == host and line["action"] in (action, RUNNER)
        ]
        return found[-1]

    def ok(self) -> Run:
        assert self.code == 0, self.output
        return self


class Ansible:
    """Runs Ansible commands with their own home directory, isolated from the user's configuration."""

    prefix: Sequence[str] = ()
    """A prefix for each command, such as ``nsenter``, that runs it somewhere else."""
    forks = True
    """Whether to fork commands from a preloaded process (see ``forked``) instead of starting each one."""

    def __init__(self, home: Path, **environment: str) -> None:
        self.home = home
        if home.is_dir():
            (home / ".ansible.cfg").write_text(SLOW_POLLING)
        self.environment = {
            "PATH": f"{_BIN}{os.pathsep}{os.environ['PATH']}",
            "HOME": str(home),
            "LANG": "C.UTF-8",
            "ANSIBLE_HOME": str(home / "ansible"),
            "ANSIBLE_LOCAL_TEMP": str(home / "local"),
            "ANSIBLE_REMOTE_TEMP": str(home / "remote"),
            # The controller looks up the inventory's host names, which tests invent. The C library then sends no query.
            "RES_OPTIONS": "attempts:0",
            "ANSIBLE_CALLBACKS_ENABLED": "results_to_file",
            "ANSIBLE_LOAD_CALLBACK_PLUGINS": "1",
            **forked.SETTINGS,
            **forked.FAST_START,
            **environment,
        }

    def run(self, command: str, *arguments: str, **environment: str) -> Run:
        """Run an Ansible command and wait for it to finish."""
        results = self.home / "results.jsonl"
        results.unlink(missing_ok=True)
        whole = [*self.prefix, str(_BIN / command), *arguments]
        code, stdout, stderr = self._run(whole, {**self.environment, "RESULTS_FILE": str(results), **environment})
        # The collection must cause no deprecation warnings, since its users could not fix them.
        assert "[DEPRECATION WARNING]" not in stdout + stderr, stdout + stderr
        lines = results.read_text().splitlines() if results.exists() else []
        return Run(code, stdout, _ANSIBLES_OWN_WARNING.sub("", stderr), tuple(json.loads(line) for line in lines))

    def _run(self, command: Sequence[str], environment: Mapping[str, str]) -> tuple[int, str, str]:
        """Run the command, and return its exit code, standard output and standard error."""
        if self.forks and Path(command[0]).parent == _BIN and forked.can_fork(environment):
            with TemporaryDirectory() as place:
                stdout, stderr = Path(place, "stdout"), Path(place, "stderr")
                code = forked.run(command, environment, self.home, stdout, stderr, _TIMEOUT)
                return code, stdout.read_text(), stderr.read_text()
        done = run_command(command, env=environment, cwd=self.home, timeout=_TIMEOUT)
        return done.returncode, done.stdout, done.stderr

    def playbook(self, playbook: str | list[dict[str, Any]], *arguments: str, **environment: str) -> Run:
        """Run a playbook, given by name or as a list of plays."""
        if not isinstance(playbook, str):
            path = self.home / "playbook.yml"
            path.write_text(json.dumps(playbook))
            playbook = str(path)
        return self.run("ansible-playbook", playbook, *arguments, **environment)

    def paste(self, run: Run, purpose: str) -> Run:
        """Give a shell the command that a run has printed on the line that starts with ``purpose``."""
        (line,) = [one for one in run.stdout.splitlines() if one.startswith(purpose)]
        return self.paste_line(line)

    def paste_line(self, line: str) -> Run:
        return Run(*self._run([*self.prefix, "sh", "-c", line.partition(", run: ")[2]], self.environment))

    def task(self, module: str, *arguments: str, **options: Any) -> Run:
        """Run one module ad hoc on localhost. It may fail."""
        return self.run("ansible", "localhost", "-m", module, "-a", json.dumps(options), *arguments)

    def module(self, module: str, *arguments: str, **options: Any) -> dict[str, Any]:
        """Run one module ad hoc on localhost, assert that it succeeds, and return its result."""
        return result_of(self.task(module, *arguments, **options).ok())

    def inventory(self, *files: Path, **environment: str) -> dict[str, Any]:
        """Return the parsed output of ``ansible-inventory --list``."""
        sources = [argument for file in files for argument in ("-i", str(file))]
        listed = self.run("ansible-inventory", "--list", *sources, **environment).ok()
        data: dict[str, Any] = json.loads(listed.stdout)
        return data


def result_of(run: Run) -> dict[str, Any]:
    """Return the result of an ad hoc module, whether or not it failed."""
    return dict(run.results[-1]["result"])
