# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds and inspects the user's task file for the playbook ``rolling``."""

import os
import re
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import action_loader, module_loader

from ...module_utils._model.errors import OptionError
from .delegation import DelegationCheck, find_role
from .late_stops import has_unreported_restart, refuse_second_restart

_MEMBER_HOST = re.compile(r"\{\{\s*rolling_node(\.host|\[.host.\])\s*\}\}")
_BUILTIN = re.compile(r"^ansible\.(builtin|legacy)\.")
_CONNECTION_VARIABLE = re.compile(r"ansible_(connection|host|password|port|private_key|ssh_|timeout|user)")
_PLAIN_KEYWORDS = frozenset(
    (
        *("always", "args", "async", "become", "become_method", "become_user", "changed_when", "check_mode"),
        *("delegate_facts", "delegate_to", "diff", "environment", "failed_when", "ignore_errors", "name", "no_log"),
        *("notify", "poll", "register", "rescue", "tags", "throttle", "timeout", "vars"),
    )
)
"""The keywords that change neither whether a task runs, nor how it connects, nor what an unreachable host means."""
_LOCAL_ACTIONS = ("assert", "debug", "set_fact")
_CONNECTING_ACTIONS = (
    *("assemble", "command", "copy", "dnf", "fetch", "gather_facts", "package", "raw", "reboot", "script", "service"),
    *("shell", "template", "unarchive", "uri"),
)
"""The action plugins that are known to connect. A module without an action plugin always connects."""
_MAX_DEPTH = 10


class TaskFile:
    """The file that ``rolling_tasks`` names.

    :param directory: the directory of the cluster file.
    :param render: evaluates a template with the topology's variables.
    :raises OptionError: the file is missing, is not a list of tasks, names a role that Ansible would not find, or would
        restart something on the controller.
    """

    def __init__(self, name: Any, directory: str | None, loader: DataLoader, render: Callable[[str], Any]) -> None:
        if not name or not isinstance(name, str):
            raise OptionError("rolling_tasks", "must name one task file, as in -e rolling_tasks=restart.yml")
        directories = filter(None, (os.getcwd(), directory))
        paths = list(dict.fromkeys(os.path.join(one, os.path.expanduser(name)) for one in directories))
        self.path, self._loader = next(filter(os.path.isfile, paths), ""), loader
        if not self.path:
            raise OptionError("rolling_tasks", f"there is no file {' or '.join(paths)}")
        try:
            content = loader.load_from_file(self.path, cache="none")
        except AnsibleError as error:
            raise OptionError("rolling_tasks", f"{self.path} cannot be read: {error}") from None
        self._tasks = content if isinstance(content, list) else []
        if not self._tasks or not all(isinstance(one, dict) and "hosts" not in one for one in self._tasks):
            raise OptionError("rolling_tasks", f"{self.path} must be a list of tasks, not a playbook or an empty file")
        _check_roles_are_found(self._tasks, os.path.dirname(self.path))
        check = DelegationCheck(loader, render)
        check.check_file(Path(self.path))
        refuse_second_restart(check.found)
        self.has_unreported_restart = has_unreported_restart(check.found)
        self.reboot_task = next((one.subject for one in check.found if one.may_reboot), "")

    @property
    def may_have_handlers(self) -> bool:
        """Whether the tasks may load a role, which is their only source of handlers."""
        return bool(re.search(r"(include|import)_(role|tasks)", repr(self._tasks)))

    def begins_on_member_host(self) -> bool:
        """Return True if the tasks certainly begin by connecting to ``rolling_node.host`` with the host's settings.

        Only then does an unreachable host mean that the tasks would fail. Other tasks may need no connection, or may
        first power the machine on.
        """
        try:
            return next(self._find_connections(self._tasks, Path(self.path).parent, "", 0), False)
        except AnsibleError, OSError, ValueError:
            return False

    def _find_connections(self, tasks: Any, directory: Path, delegate: str, depth: int) -> Iterator[bool]:
        """Yield for each task that may have an effect whether it is certain to connect to the member's host.

        :raises ValueError: the tasks cannot be followed any further without running them.
        """
        if not isinstance(tasks, list) or depth > _MAX_DEPTH:
            raise ValueError("unknown tasks")
        for task in tasks:
            key, host = _find_action(task), str(task.get("delegate_to", delegate))
            action, value = _BUILTIN.sub("", key), task[key]
            if action == "block":
                yield from self._find_connections(value, directory, host, depth + 1)
                if task.get("always") or task.get("rescue"):
                    yield False
            elif action in ("include_role", "import_role", "include_tasks", "import_tasks"):
                options = value if isinstance(value, Mapping) else {"file": value}
                applied = options.get("apply") or {}
                _find_action({**applied, "block": []})
                path = _find_role_tasks(options) if action.endswith("role") else directory / str(options.get("file"))
                included = self._loader.load_from_file(str(path), cache="none")
                inherited = host if action.startswith("import") else str(applied.get("delegate_to", delegate))
                yield from self._find_connections(included, path.parent, inherited, depth + 1)
            elif action not in _LOCAL_ACTIONS:
                yield bool(_MEMBER_HOST.fullmatch(host)) and (action in _CONNECTING_ACTIONS or _is_plain_module(key))


def _find_action(task: Any) -> str:
    """Return the key of a task's action.

    :raises ValueError: the task may be skipped, or may connect in its own way.
    """
    if not isinstance(task, Mapping):
        raise ValueError("not a task")
    (key,) = task.keys() - _PLAIN_KEYWORDS
    variables = (task.get("vars"), str(key).endswith("set_fact") and task[key])
    if _CONNECTION_VARIABLE.search(repr(variables)) or "never" in repr(task.get("tags")):
        raise ValueError("not a plain task")
    return str(key)


def _is_plain_module(name: str) -> bool:
    is_meta = _BUILTIN.sub("", name) == "meta"
    return not is_meta and bool(module_loader.has_plugin(name)) and not action_loader.has_plugin(name)


def _find_role_tasks(options: Mapping[str, Any]) -> Path:
    """Return the file with a role's first task.

    :raises ValueError: the role is not in a directory, or has dependencies or connection variables.
    """
    role = find_role(str(options.get("name")))
    if not role or options.keys() - {"name", "apply", "tasks_from", "public"}:
        raise ValueError("unknown role")
    for part in ("defaults", "vars", "meta"):
        for text in (path.read_text() for path in role.glob(f"{part}/**/*") if path.is_file()):
            if _CONNECTION_VARIABLE.search(text) or re.search(r"\$ANSIBLE_VAULT|dependencies\"?:(?! *\[\])", text):
                raise ValueError("not a plain role")
    stem = role / "tasks" / str(options.get("tasks_from", "main"))
    return next((path for end in (".yml", ".yaml") if (path := Path(f"{stem}{end}")).is_file()), stem)


def _check_roles_are_found(tasks: Any, directory: str) -> None:
    """Check for a role that is only in ``roles`` beside the task file, where Ansible does not search.

    :raises OptionError: the tasks name such a role.
    """
    for task in tasks if isinstance(tasks, list) else ():
        for key, value in task.items() if isinstance(task, Mapping) else ():
            if key in ("block", "rescue", "always"):
                _check_roles_are_found(value, directory)
            elif str(key).endswith(("include_role", "import_role")) and isinstance(value, Mapping):
                name = str(value.get("name"))
                if not find_role(name) and os.path.isdir(os.path.join(directory, "roles", name)):
                    raise OptionError(
                        "rolling_tasks",
                        f"Ansible does not find the role {name}, because it searches beside the playbook, not beside "
                        f"the task file. Add {directory}/roles to roles_path in ansible.cfg, or to ANSIBLE_ROLES_PATH",
                    )
