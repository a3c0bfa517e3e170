# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses the tasks of a rolling restart that would restart or upgrade something on the controller by mistake."""

import os
import re
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from importlib import import_module
from pathlib import Path
from typing import Any, NamedTuple

from ansible import constants as C
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.splitter import parse_kv

from ...module_utils._model.errors import OptionError

_MODULES = re.compile(
    r"(win_)?(service|package|reboot)|systemd(_service)?|sysvinit|supervisorctl|runit|svc|monit|launchd|openwrt_init"
    r"|shutdown|apt(_rpm)?|apk|dnf5?|yum|zypper|pacman|portage|pkgng|openbsd_pkg|opkg|snap|homebrew(_services)?"
    r"|rpm_ostree_(pkg|upgrade)|.*(pkg|service)_mgr.*"
)
"""The modules that restart or upgrade something on the machine on which they run."""
_COMMANDS = re.compile(
    r"(^|[;&|(\n])\s*(sudo\s+(-\S+\s+)*|nohup\s+|\w+=\S*\s+)*(\S*/)?"
    r"((reboot|shutdown|poweroff)(?![^\s;&|)])"
    r"|((?<=/init\.d/)\S+|systemctl(?!.*\s(-H|--host))|service|rc-service|apt|apt-get|apk|dnf|yum|zypper)"
    r"\s[^;&|\n]*\b(restart|start|stop|reload|reboot|install|upgrade|add)\b)"
)
"""The same as a command line."""
_REBOOT = re.compile(
    r"(?<![\w.-])((reboot|poweroff|halt|kexec|init\s+[06])(?![\w./(:-])"
    r"|shutdown\s+(-[\w-]+\s+)*(-[rhP]|--reboot|now\b|\+\d))"
)
"""A command that stops a whole machine, also as an argument of ``ssh`` or ``systemctl``."""
_HARMLESS = re.compile(r"(?<!\S)#.*|(-cli|\b(echo|grep|logger))\b[^;&|\n]*+(?!\|\s*(at|(ba)?sh)\b)")
"""Comments, and the arguments of other commands, as in ``redis-cli shutdown now``."""
_QUOTED = re.compile(r"""\{\{.*?\}\}|"[^"]*"|'[^']*'|<<.*""", re.DOTALL)
"""The parts of a command line that may be for another machine, as in ``ssh HOST 'a; reboot'``."""
_SHELLS = ("command", "shell", "raw")
_SUBSHELL = re.compile(r"""^\s*(?:sudo\s+)?(?:\S*/)?(?:ba)?sh\s+-\w*c\s+["']?""")
_INCLUDE = re.compile(r"(include|import)_(tasks|role)")
_ADVICE = 'Nothing was changed. Add delegate_to: "{{ rolling_node.host }}" to'


class FoundTask(NamedTuple):
    """A task, with its name for messages, and a key that may be its module."""

    subject: str
    action: str
    options: Mapping[str, Any]
    keywords: Mapping[str, Any]

    @property
    def command(self) -> str:
        return _read_command(self.options) if self.action in _SHELLS else ""

    @property
    def acts_on_its_machine(self) -> bool:
        return _acts_on_its_machine(self.action, self.options)

    @property
    def may_reboot(self) -> bool:
        is_module = (
            self.action.removeprefix("win_") in ("reboot", "shutdown") or self.options.get("state") == "rebooted"
        )
        return is_module or bool(_REBOOT.search(_HARMLESS.sub("", self.command)))


class DelegationCheck:
    """Follows a task file through its blocks, includes, roles and handlers.

    ``found``: all tasks on the way, also the delegated ones, in order.

    :param render: evaluates a template in the name of a file or role.
    """

    def __init__(self, loader: DataLoader, render: Callable[[str], Any]) -> None:
        self._loader, self._render = loader, render
        self._seen: set[tuple[Path, bool]] = set()
        self._is_delegated = False
        self.found: list[FoundTask] = []

    def check_file(self, file: Path, directories: Sequence[Path] = ()) -> None:
        """Check the tasks of a file.

        :param directories: the directories of the files that have included this file, which Ansible searches too.
        :raises OptionError: a service, package or reboot task is not delegated, or an include cannot be followed.
        """
        if (file.resolve(), self._is_delegated) not in self._seen:
            self._seen.add((file.resolve(), self._is_delegated))
            self._check_tasks(self._load(file), file, (file.parent, *directories))

    def _check_tasks(self, tasks: Any, file: Path, directories: Sequence[Path]) -> None:
        for task in tasks if isinstance(tasks, list) else ():
            if not isinstance(task, Mapping):
                continue
            for action, options in _find_actions(task):
                subject = f"the task {str(task.get('name') or action)!r} in {file}"
                # The keywords of a dynamic include do not reach its tasks.
                with self._below(options.get("apply") if action in ("include_tasks", "include_role") else task):
                    if action in ("block", "rescue", "always"):
                        self._check_tasks(task[action], file, directories)
                    elif _INCLUDE.fullmatch(action):
                        self._check_include(action, options, subject, directories)
                    elif _acts_on_its_machine(action, options) and not self._is_delegated:
                        raise OptionError(
                            "rolling_tasks",
                            f"{subject} has no delegate_to, so it would run on the controller. {_ADVICE} it, or to the "
                            "apply of its include. For the controller, write localhost",
                        )
                    elif not any(one == "block" or _INCLUDE.fullmatch(one) for one, _args in _find_actions(task)):
                        self.found.append(FoundTask(subject, action, options, task))

    @contextmanager
    def _below(self, keywords: Any) -> Generator[None]:
        before = self._is_delegated
        self._is_delegated = before or _is_placed(keywords)
        yield
        self._is_delegated = before

    def _check_include(self, action: str, options: Mapping[str, Any], subject: str, places: Sequence[Path]) -> None:
        try:
            names = {
                key: str(self._render(str(value)))
                for key, value in options.items()
                if key in ("file", "_raw_params", "name", "role", "tasks_from", "handlers_from")
            }
        except AnsibleError:
            if self._is_delegated:
                return
            place = "its apply" if action.startswith("include") else "it"
            raise OptionError(
                "rolling_tasks",
                f"{subject} has no delegate_to for tasks that are not known yet, so they could restart something on "
                f"the controller. {_ADVICE} {place}. For the controller, write localhost",
            ) from None
        if action.endswith("role"):
            self._check_role(names.get("name") or names.get("role", ""), names, places)
            return
        name = names.get("file") or names.get("_raw_params", "")
        if file := next((one / name for one in places if os.path.isfile(one / name)), None):
            self.check_file(file, places)

    def _check_role(self, name: str, options: Mapping[str, str], directories: Sequence[Path]) -> None:
        # A role's neighbours are found by their short names, also in a collection.
        neighbours = (one.parent.parent / name for one in directories if one.name == "tasks")
        role = find_role(name) or _find_role_of_collection(name) or next(filter(os.path.isdir, neighbours), None)
        if not role:
            return
        for file in _find_role_files(role / "meta" / "main"):
            meta = self._load(file) if (file, self._is_delegated) not in self._seen else None
            self._seen.add((file, self._is_delegated))
            for one in (meta.get("dependencies") if isinstance(meta, Mapping) else None) or ():
                dependency = one if isinstance(one, Mapping) else {"role": one}
                with self._below(dependency):
                    self._check_include("import_role", dependency, f"a dependency in {file}", [role / "tasks"])
        for part in ("tasks", "handlers"):
            for file in _find_role_files(role / part / options.get(f"{part}_from", "main")):
                self.check_file(file, (role / "tasks", *directories))

    def _load(self, file: Path) -> Any:
        with suppress(AnsibleError, OSError):  # Ansible reports such a file if it gets there
            return self._loader.load_from_file(str(file), cache="none")
        return None


def find_role(name: str) -> Path | None:
    """Return the directory of a role that is not in a collection."""
    searched = (*C.config.get_config_value("DEFAULT_ROLES_PATH"), os.getcwd())
    return next((Path(one, name) for one in searched if os.path.isdir(os.path.join(one, name))), None)


def _find_role_of_collection(name: str) -> Path | None:
    if found := re.fullmatch(r"(\w+\.\w+)\.([\w.]+)", name):
        with suppress(ImportError, AnsibleError):
            return Path(import_module(f"ansible_collections.{found[1]}").__path__[0], "roles", *found[2].split("."))
    return None


def _find_role_files(stem: Path) -> list[Path]:
    return [path for end in ("", ".yml", ".yaml", ".json") if os.path.isfile(path := Path(f"{stem}{end}"))]


def _is_placed(keywords: Any) -> bool:
    """Return True if the user has said where a task, a block or a role runs."""
    if not isinstance(keywords, Mapping):
        return False
    is_local = str(keywords.get("connection")).rpartition(".")[2] == "local" or "local_action" in keywords
    return is_local or bool(keywords.get("delegate_to"))


def _find_actions(task: Mapping[str, Any]) -> Iterator[tuple[str, Mapping[str, Any]]]:
    """Yield each key of a task that may be its module, without the collection's name, and that module's options."""
    extra = task.get("args")
    for key, given in task.items():
        name, value = str(key), given
        if key == "action":
            written = str(given.get("module", "") if isinstance(given, Mapping) else given)
            name, rest = re.split(r"(?<=\}\})\s|$" if written.startswith("{{") else r"\s|$", written, maxsplit=1)
            value = rest or (given if isinstance(given, Mapping) else None)
        action = name.rpartition(".")[2]
        options = value if isinstance(value, Mapping) else {"_raw_params": value} if isinstance(value, str) else {}
        if isinstance(value, str) and _INCLUDE.fullmatch(action):
            with suppress(AnsibleError):
                options = parse_kv(value)
        yield action, {**(extra if isinstance(extra, Mapping) else {}), **options}


def _acts_on_its_machine(action: str, options: Mapping[str, Any]) -> bool:
    if action not in _SHELLS:
        return bool(_MODULES.fullmatch(action))
    command = _SUBSHELL.sub("", _read_command(options))
    if isinstance(options.get("argv"), list):
        return bool(_COMMANDS.match(command))
    return bool(_COMMANDS.search(_QUOTED.sub("_", command)))


def _read_command(options: Mapping[str, Any]) -> str:
    words = options.get("argv")
    return (
        " ".join(map(str, words)) if isinstance(words, list) else str(options.get("cmd") or options.get("_raw_params"))
    )
