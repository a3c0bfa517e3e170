# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collects a project's files, and follows their strings to the other files, variables and roles that a run uses."""

import glob
import os
import re
from collections.abc import Collection, Mapping
from pathlib import Path

from .._inventory.raw_text import is_cluster_file, parse_inventory_text
from .._inventory.source_options import PluginError
from .ansible_config import AnsibleConfig
from .mentions import Value, is_template, values_in_data, values_in_ini, values_in_text
from .plain_secrets import find_files_with_secret_values, find_secret_task_values
from .project import VAULT_HEADER, Controller, read_file, walk

TASK_FILES = (
    *("on_event", "on_join", "on_leave", "on_verdict", "on_awaiting_start"),
    *("list_nodes_tasks", "connect_tasks", "disconnect_tasks"),
)
VARIABLE_DIRECTORIES = ("group_vars", "host_vars")
_SSH_SETTING = re.compile(r"private_key_file$|ssh_\w*args$|^IdentityFile$|^UserKnownHostsFile$")
_LOGIN = re.compile(
    r"(?:private_key\w*=|identityfile|ssh_\w*args=(?:.* )?-i)(?![= \"']*~)|ansible_(?:ssh_)?pass",
    re.IGNORECASE,
)
"""Matches ``key=value`` for a setting with which tasks can log in without ``~/.ssh``."""
_OTHER_CONNECTION = re.compile(r"(?:ansible_)?connection=(?!\S*(?:ssh|local)$)")
_SECRET_NAME = re.compile(r"(?<![a-z])key|pass|secret|token|cookie|cred|kubeconfig|\.(?:p12|pfx|jks)$", re.IGNORECASE)
_MAX_SCANNED_BYTES = 1 << 20


class FileScan:
    """The files found so far. All paths are absolute, and symbolic links in them are not resolved."""

    def __init__(self, controller: Controller) -> None:
        self.encrypted_by_path: dict[str, bool] = {}
        """Every file, and whether it is encrypted."""
        self.anchors: set[str] = set()
        """The directories at which relative paths start, which must therefore be in the copy."""
        self.bases = {controller.directory}
        """The directories in which to search for a mentioned file."""
        self.task_options: set[str] = set()
        """The options that name a hook or another task file."""
        self.has_other_connection = False
        """Whether the project names another way than SSH to reach hosts."""
        self._has_login = self._delegates = False
        self._ssh_files_in_home: list[str] = []
        self._decrypt = controller.decrypt
        self._passwords = set(map(os.path.realpath, controller.password_files))
        self._named: set[str] = set()
        self._private: set[str] = set()
        self._definitions: list[tuple[str, Value]] = []
        """All strings of the cluster files, inventories and variable files, each with its file."""
        self._task_secrets: list[tuple[str, Value]] = []
        """The strings that task files use as secrets, each with its file."""
        self._role_directories: list[str] = []
        self._values: list[tuple[str, Value]] = []
        """The strings that a run uses, each with its file."""
        self._variables: dict[str, list[tuple[str, Value]]] = {}
        """The strings of the variables that nothing has used so far, by variable."""
        self._used_names: set[str] = set()

    @property
    def has_tasks(self) -> bool:
        return bool(self.task_options)

    @property
    def uses_ssh(self) -> bool:
        return self.has_tasks and self._delegates and not self.has_other_connection

    @property
    def lacks_ssh_key(self) -> bool:
        """Whether a task is delegated to another host, and the project names no way to log in."""
        return self.uses_ssh and not self._has_login

    def describe_untested_ssh_files(self) -> list[str]:
        """Return a warning for each SSH file in the home directory, if a task that the trial omits may need it."""
        is_untested = self.uses_ssh and self.task_options != {"on_event"}
        return [
            f"{place} is not installed, so a hook that needs it may fail. Put the file into the project, and name it "
            "by a relative path"
            for place in (self._ssh_files_in_home if is_untested else ())
        ]

    def find_used_variables(self, path: str) -> list[str] | None:
        """Return the variables of a file that a run would use, or None if the file cannot be decrypted."""
        data = parse_inventory_text(self.read_text(path))
        if not isinstance(data, Mapping):
            return None
        prefixes = ("topology_", "ansible_") if self.uses_ssh else "topology_"
        return [name for name in map(str, data) if name in self._used_names or name.startswith(prefixes)]

    def find_private_files(self) -> set[str]:
        """Return the files that are used as secrets, whatever they look like."""
        return self._private | find_files_with_secret_values(self._definitions, self._task_secrets)

    def mark_named_files(self) -> None:
        """Record that options name the files found so far, so that no mention makes one of them a secret."""
        self._named = set(self.encrypted_by_path)

    def add_tree(self, path: str) -> None:
        for file in walk(path) if os.path.isdir(path) else [path]:
            is_variables = bool({*VARIABLE_DIRECTORIES, "defaults", "vars"} & set(Path(file).parts[-3:-1]))
            self.add_file(file, "variables" if is_variables else "text")

    def add_config(self, path: str) -> bool:
        """Add an ``ansible.cfg`` and its plugins. Return False if it has no setting that applies to a schedule."""
        config, directory = AnsibleConfig(self.read_text(path)), os.path.dirname(path)
        if not any(config.settings()):
            return False
        self.encrypted_by_path[path] = False
        self.bases.add(directory)
        self._values += [(path, Value((setting,), value)) for setting, value in config.settings()]
        self._role_directories = [os.path.join(directory, one) for one in config.paths("roles_path")]
        for plugins in config.plugin_directories():
            if os.path.isdir(folder := os.path.normpath(os.path.join(directory, plugins))):
                for file in walk(folder):
                    self.add_file(file, "plugin")
        return True

    def add_mentioned_files(self) -> None:
        """Add the files that the used strings mention, until no more turn up."""
        mentions: dict[tuple[str, str], bool] = {}
        tried: set[tuple[str, str, bool]] = set()
        if self.has_tasks:  # only the user's tasks connect to hosts
            self._use_variables([name for name in self._variables if name.startswith("ansible_")])
        while True:
            while self._values:
                file, value = self._values.pop()
                self._follow_value(file, value)
                is_secret = value.has_lookup or bool(_SECRET_NAME.search(value.key))
                for word in value.paths():
                    place = file, word
                    mentions[place] = mentions.get(place, False) or is_secret
            known = len(self.bases)
            for (file, word), is_secret in mentions.items():
                for base in {*_nearby(file), *self.bases}:
                    if (base, word, is_secret) not in tried:
                        tried.add((base, word, is_secret))
                        self._add_mention(base, word, is_secret)
            if not self._values and len(self.bases) == known:
                return

    def _use_variables(self, names: Collection[str]) -> None:
        self._used_names.update(names)
        for name in names:
            self._values += self._variables.pop(name, ())

    def _follow_value(self, file: str, value: Value) -> None:
        """Add the variables and the role that a string uses."""
        self._use_variables(value.variable_names())
        self._delegates |= value.key == "delegate_to" and value.text not in ("localhost", "127.0.0.1")
        self._has_login |= any(_LOGIN.search(f"{key}={value.text}") for key in value.keys)
        self.has_other_connection |= any(_OTHER_CONNECTION.match(f"{key}={value.text}") for key in value.keys)
        if (
            value.key == "src"
            and not is_template(value.text)
            and value.text.strip("./")
            and not os.path.isabs(value.text)
        ):
            for folder in filter(os.path.isdir, (os.path.join(one, value.text) for one in _nearby(file))):
                self.add_tree(os.path.normpath(folder))
        if role := value.role_name():
            folders = (os.path.normpath(os.path.join(directory, role)) for directory in self._role_directories)
            if role_folder := next(filter(os.path.isdir, folders), None):
                self.add_tree(role_folder)
        if _SSH_SETTING.search(value.key) and (found := re.search(r"~/[\w./-]+", value.text)):
            self._ssh_files_in_home.append(f"{file}: {value.key}: {found[0]}")

    def _add_mention(self, base: str, word: str, is_secret: bool) -> None:
        pattern = os.path.join(base, word)
        for match in glob.glob(os.path.join(glob.escape(base), word)) if "*" in word else [pattern]:
            path = os.path.normpath(match)
            if os.path.isfile(path) and os.access(path, os.R_OK) and not is_cluster_file(path):
                if os.path.realpath(path) in self._passwords:
                    continue
                if path not in self.encrypted_by_path:
                    self.anchors.add(base)
                is_private = is_secret or _SECRET_NAME.search(os.path.basename(path))
                if is_private and path not in self._named and not path.endswith(".j2"):
                    self._private.add(path)
                self.add_file(path, "text")
            elif "*" not in word and word.strip("./") and os.path.isdir(path):
                self.bases.add(path)

    def add_file(self, path: str, kind: str) -> None:
        """Add a file, and record the strings in it.

        :param kind: ``text`` if a run uses all strings, ``inventory`` or ``variables`` if it uses only some variables.
            Other kinds are not scanned.
        """
        if path in self.encrypted_by_path or os.path.realpath(path) in self._passwords:
            return
        if not path.isprintable():
            raise PluginError(f"{path!r}: has a control character in its name. Rename the file")
        content = read_file(path)
        self.encrypted_by_path[path] = content.startswith(VAULT_HEADER)
        if kind not in ("text", "inventory", "variables") or len(content) > _MAX_SCANNED_BYTES or b"\0" in content:
            return
        text = self.read_text(path)
        is_script = text.startswith("#!")
        may_be_yaml = path.endswith((".yml", ".yaml", ".json")) or (kind != "text" and not is_script)
        data = parse_inventory_text(text) if may_be_yaml else None
        if isinstance(data, (Mapping, list)):
            values = values_in_data(data)
        else:
            values = values_in_text(text) if kind == "text" or is_script else values_in_ini(text)
        is_all_used = (
            kind == "text" or is_script or (kind == "inventory" and isinstance(data, Mapping) and "plugin" in data)
        )
        is_cluster = isinstance(data, Mapping) and "topologies" in data
        if isinstance(data, list):
            self._task_secrets += [(path, value) for value in find_secret_task_values(data)]
        for value in values:
            if kind != "text" or is_cluster:
                self._definitions.append((path, value))
            name = value.key if kind == "inventory" or not value.keys else value.keys[0]
            self.task_options.update({name.removeprefix("topology_")}.intersection(TASK_FILES))
            if is_all_used or name in self._used_names or name.startswith("topology_"):
                self._values.append((path, value))
            else:
                self._variables.setdefault(name, []).append((path, value))

    def read_text(self, path: str) -> str:
        content = read_file(path)
        return self._decrypt(path) if content.startswith(VAULT_HEADER) else content.decode(errors="replace")


def _nearby(file: str) -> list[str]:
    """Return the directories in which a task in this file, or in its role, finds a file."""
    directory = os.path.dirname(file)
    parents = (directory, os.path.dirname(directory))
    return [directory, *(os.path.join(parent, name) for parent in parents for name in ("files", "templates", "vars"))]
