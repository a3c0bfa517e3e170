# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the files of the user's project that a scheduled run reads, and their places in the schedule's copy.

Inventories, sources, programs and task files are named by options, so a missing one is an error. Any other file, such
as a certificate or a template, is found because one of those files, or a variable that they use, mentions it.
"""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from ...module_utils._config.values import split_list_items
from ...module_utils._strategies.inventory.settings import IGNORED_BY_DEFAULT
from .._inventory.cluster_file import VARS_FROM
from .._inventory.raw_text import VaultEncrypted, is_cluster_file, parse_inventory_text
from .._inventory.source_options import PluginError
from .ansible_config import AnsibleConfig
from .mentions import Value, values_in_data, values_in_ini, values_in_text
from .plain_secrets import find_files_with_secret_values

VAULT_HEADER = b"$ANSIBLE_VAULT"
_TASK_FILES = (
    *("on_join", "on_leave", "on_verdict", "on_awaiting_start"),
    *("list_nodes_tasks", "connect_tasks", "disconnect_tasks"),
)
_VARIABLE_DIRECTORIES = ("group_vars", "host_vars")
_RESERVED = re.compile(r"run|\.sources.*|\.trial.*|.*\.secret")
"""The names of the role's own files in the schedule's directory."""
_TEMPLATE = re.compile(r"\{[{%]")
_OWN_DIRECTORY = re.compile(r"^\{\{\s*(?:topology_directory|inventory_dir)\s*\}\}/")
_SSH_SETTING = re.compile(r"private_key_file$|ssh_\w*args$|^IdentityFile$|^UserKnownHostsFile$")
_SECRET_NAME = re.compile(r"(?<![a-z])key|pass|secret|token|cookie|cred|kubeconfig|\.(?:p12|pfx|jks)$", re.IGNORECASE)
_MAX_SCANNED_BYTES = 1 << 20


class Project(NamedTuple):
    """What a schedule installs. All relative paths start at the top of the copy.

    ``files``: the path on the controller of each file, by its path in the copy.
    ``directory``: the working directory of a run.
    ``config``: the project's ``ansible.cfg``, or empty.
    ``private``: the files that are used as secrets, whatever they look like.
    ``encrypted``: the files that are wholly encrypted with Ansible Vault.
    ``expected``: the absolute paths that must already exist where the schedule runs.
    """

    files: dict[str, str]
    inventories: list[str]
    cluster_files: list[str]
    topologies: list[str]
    directory: str
    config: str
    private: list[str]
    encrypted: list[str]
    expected: list[str]
    warnings: list[str]


class Controller(NamedTuple):
    """What a run by hand would use.

    ``decrypt``: returns the text of a file that is encrypted with Ansible Vault, or nothing if there is no password.
    ``password_files``: the Vault password files, which are never installed as a part of the project.
    ``ignored_endings``: Ansible's setting ``inventory_ignore_extensions``, or None for its default.
    """

    directory: str
    config_file: str | None = None
    password_files: Collection[str] = ()
    decrypt: Callable[[str], str] = lambda _path: ""
    ignored_endings: tuple[str, ...] | None = None


def find_project(
    inventories: Sequence[str], extra_files: Sequence[str], controller: Controller, has_vault_password: bool = False
) -> Project:
    """Return the files that a run with these inventories reads.

    :param extra_files: more files and directories to install (``schedule_files``).
    :raises PluginError: a file that the run needs cannot be installed.
    """
    finder = _Finder(controller, bool(extra_files))
    paths = [finder.resolve(path) for path in inventories]
    with _errors_of("schedule_inventories"):
        for path in paths:
            finder.add_inventory(path)
        if not finder.cluster_files:
            raise PluginError("has no cluster file. List at least one file that ends in .cluster.yml")
    for path in finder.cluster_files:
        finder.add_topologies(path)
    for path in finder.cluster_files:
        finder.add_variables_beside_cluster_file(path, has_vault_password)
    finder.mark_named_files()
    with _errors_of("schedule_files"):
        for path in map(finder.resolve, extra_files):
            finder.anchors.add(
                controller.directory if _is_inside(path, controller.directory) else os.path.dirname(path)
            )
            finder.add_tree(path)
    finder.add_config()
    finder.add_mentioned_files()
    return finder.lay_out(paths)


class _Finder:
    """The files found so far. All paths are absolute, and symbolic links in them are not resolved."""

    def __init__(self, controller: Controller, has_extra_files: bool) -> None:
        self.cluster_files: list[str] = []
        self.anchors: set[str] = set()
        """The directories at which relative paths start, which must therefore be in the copy."""
        self._controller, self._has_extra_files = controller, has_extra_files
        self._passwords = set(map(os.path.realpath, controller.password_files))
        self._files: dict[str, bool] = {}
        """Whether each file is encrypted."""
        self._topologies: list[str] = []
        self._with_vars_from: set[str] = set()
        """The cluster files in which a topology has ``vars_from``."""
        self._named: set[str] = set()
        self._private: set[str] = set()
        self._definitions: list[tuple[str, Value]] = []
        """All strings of the cluster files, inventories and variable files, each with its file."""
        self._expected: set[str] = set()
        self._warnings: list[str] = []
        self._bases = {controller.directory}
        self._role_directories: list[str] = []
        self._values: list[tuple[str, Value]] = []
        """The strings that a run uses, each with its file."""
        self._variables: dict[str, list[tuple[str, Value]]] = {}
        """The strings of the variables that nothing has used so far, by variable."""
        self._used_names: set[str] = set()
        self._config = ""
        self._reads_inventory = self._has_plain_inventory = self._has_tasks = False

    def resolve(self, path: str) -> str:
        return os.path.normpath(os.path.join(self._controller.directory, os.path.expanduser(path)))

    def add_inventory(self, path: str, is_source: bool = False) -> None:
        """Add an inventory file or directory, with its variables."""
        is_directory = os.path.isdir(path)
        files = list(_walk(path, self._is_ignored_source)) if is_directory else [path]
        if not files:
            raise PluginError(f"{path}: has no inventory file")
        directory = path if is_directory else os.path.dirname(path)
        self._bases.add(directory)
        self.anchors.add(os.path.dirname(path))
        for file in files:
            if not is_cluster_file(file):
                self._add_file(file, "inventory")
            elif is_source:
                raise PluginError(f"{file} is a cluster file, which cannot be a source of nodes. Remove or move it")
            elif file not in self.cluster_files:
                self._add_file(file, "text")
                self.cluster_files.append(file)
        if is_directory or path not in self.cluster_files:
            self._reads_inventory = True
            self._has_plain_inventory |= not is_source
            for file in _variable_files(directory):
                self._add_file(file, "variables")

    def _is_ignored_source(self, name: str) -> bool:
        endings = self._controller.ignored_endings
        is_configured = endings is None or name.endswith(endings) or name in (*_VARIABLE_DIRECTORIES, "vars_plugins")
        return is_configured and bool(IGNORED_BY_DEFAULT.fullmatch(name))

    def add_topologies(self, path: str) -> None:
        content = parse_inventory_text(text := self._read_text(path))
        topologies = content.get("topologies") if isinstance(content, Mapping) else None
        # Without the Vault password, the text is unknown. Ansible would run the other cluster files without this one.
        if not isinstance(topologies, Mapping) and (text or not self._files[path]):
            raise PluginError(
                f"{path}: is not valid YAML or has no topologies. To see why, run: ansible-inventory --list -i {path}"
            )
        self._bases.add(directory := os.path.dirname(path))
        for name, options in topologies.items() if isinstance(topologies, Mapping) else ():
            self._topologies.append(str(name))
            if isinstance(options, Mapping):
                if options.get(VARS_FROM):
                    self._with_vars_from.add(path)
                with _errors_of(f"{os.path.basename(path)}: topology {name!r}"):
                    self._add_topology(directory, options)

    def _add_topology(self, directory: str, options: Mapping[str, Any]) -> None:
        events_file = str(options.get("events_file") or "")
        if re.match(r"[^/~${]", _OWN_DIRECTORY.sub("./", events_file)):
            raise PluginError(
                f"events_file: {events_file} is in the project, and a schedule's copy of it is read-only or temporary. "
                "Use an absolute path to which the schedule can write"
            )
        for option in filter(options.get, _TASK_FILES):
            self._has_tasks = True
            with _errors_of(option):
                # A template is left to the trial, which reports a missing task file.
                file = options[option]
                if isinstance(file, str) and not _is_template(file) and (path := self._locate(directory, file)):
                    self._add_file(path, "text")
        for kind, key in (("strategy", "config"), ("driver", "driver_config")):
            if options.get(kind) in ("inventory", "command", "external"):
                self._add_sources(directory, key, options[kind] == "inventory", options.get(key))

    def _add_sources(self, directory: str, key: str, is_inventory: bool, config: Any) -> None:
        """Add the inventory sources or the program that a topology's ``config`` or ``driver_config`` names."""
        if not isinstance(config, Mapping):
            with _errors_of(key):
                if _is_template(config):
                    self._locate(directory, config)
            return
        base = str(config.get("directory") or ".")
        option = "sources" if is_inventory else "argv"
        given = config.get(option) or []
        words = given if isinstance(given, list) else [given]
        if is_inventory and not any(map(_is_template, words)):
            words = split_list_items(words, at_blanks=False)
        for index, word in enumerate(words):
            if not isinstance(word, str):
                continue
            is_program = not is_inventory and index == 0 and "/" in word
            with _errors_of(f"{key}.{option}[{index}]"):
                if (is_inventory or is_program) and (path := self._locate(directory, word, base)):
                    self.anchors.add(directory)
                    if is_inventory:
                        self.add_inventory(path, is_source=True)
                    else:
                        self._add_program(path)
        if not os.path.isabs(base):
            self._bases.add(os.path.normpath(os.path.join(directory, base)))

    def _add_program(self, path: str) -> None:
        self._add_file(path, "text")
        if not os.stat(path).st_mode & 0o111:
            raise PluginError(f"{path} is not executable. Run: chmod +x {path}")

    def _locate(self, directory: str, word: str, base: str = "") -> str | None:
        """Return the file to install for an option's path, or None if the role need not or cannot install one."""
        path = _OWN_DIRECTORY.sub("", word) if _OWN_DIRECTORY.match(word) else os.path.join(base, word)
        if word.startswith("~") or base.startswith("~"):
            raise PluginError(f"{word} is in a home directory, and the schedule has its own. Move it into the project")
        if not _is_template(word) and not _is_template(base) and os.path.isabs(path):
            self._expected.add(path)
        if os.path.isabs(path):
            return None
        if not isinstance(word, VaultEncrypted) and not _is_template(path):
            return os.path.normpath(os.path.join(directory, path))
        if not self._has_extra_files:
            raise PluginError(
                "is a template, so the role cannot determine which files to install. List them in schedule_files"
            )
        return None

    def add_variables_beside_cluster_file(self, path: str, has_vault_password: bool) -> None:
        directory = os.path.dirname(path)
        owners = {"group_vars": ("all", "topologies"), "host_vars": self._topologies}
        for file in _variable_files(directory):
            kind, name = Path(file).relative_to(directory).parts[:2]
            is_read = self._has_plain_inventory or re.sub(r"\.(?:ya?ml|json)$", "", name) in owners[kind]
            # The parents of the group in vars_from are known only when the inventory is parsed.
            is_needed = kind == "group_vars" and path in self._with_vars_from
            if not (is_read or is_needed) or file in self._files:
                continue
            # Such a file often holds the values of schedule_secrets. Without a password, it would fail every run.
            if not (has_vault_password or is_needed) and _read(file).startswith(VAULT_HEADER):
                self._warnings.append(
                    f"{file} is encrypted and is not installed, so scheduled runs lack its variables. If they need "
                    "them, add ANSIBLE_VAULT_PASSWORD to schedule_secrets"
                )
            else:
                self._add_file(file, "variables")

    def mark_named_files(self) -> None:
        """Record that options name the files found so far, so that no mention makes one of them a secret."""
        self._named = set(self._files)

    def add_tree(self, path: str) -> None:
        for file in _walk(path) if os.path.isdir(path) else [path]:
            is_variables = bool({*_VARIABLE_DIRECTORIES, "defaults", "vars"} & set(Path(file).parts[-3:-1]))
            self._add_file(file, "variables" if is_variables else "text")

    def add_config(self) -> None:
        """Add the project's ``ansible.cfg`` and its plugins, if the runs read an inventory or run the user's tasks."""
        path = self._controller.config_file
        if not path or not (self._reads_inventory or self._has_tasks):
            return
        config, directory = AnsibleConfig(self._read_text(path)), os.path.dirname(path)
        if not any(config.settings()):
            return
        self._config, self._files[path] = path, False
        self._bases.add(directory)
        self._values += [(path, Value((setting,), value)) for setting, value in config.settings()]
        self._role_directories = [os.path.join(directory, one) for one in config.paths("roles_path")]
        for plugins in config.plugin_directories():
            if os.path.isdir(folder := os.path.normpath(os.path.join(directory, plugins))):
                for file in _walk(folder):
                    self._add_file(file, "plugin")

    def add_mentioned_files(self) -> None:
        """Add the files that the used strings mention, until no more turn up."""
        mentions: dict[tuple[str, str], bool] = {}
        tried: set[tuple[str, str, bool]] = set()
        if self._has_tasks:  # only the user's tasks connect to hosts
            self._use_variables([name for name in self._variables if name.startswith("ansible_")])
        while True:
            while self._values:
                file, value = self._values.pop()
                self._follow_value(file, value)
                is_secret = value.has_lookup or bool(_SECRET_NAME.search(value.key))
                for word in value.paths():
                    place = file, word
                    mentions[place] = mentions.get(place, False) or is_secret
            known = len(self._bases)
            for (file, word), is_secret in mentions.items():
                for base in {*_nearby(file), *self._bases}:
                    if (base, word, is_secret) not in tried:
                        tried.add((base, word, is_secret))
                        self._add_mention(base, word, is_secret)
            if not self._values and len(self._bases) == known:
                return

    def _use_variables(self, names: Collection[str]) -> None:
        self._used_names.update(names)
        for name in names:
            self._values += self._variables.pop(name, ())

    def _follow_value(self, file: str, value: Value) -> None:
        """Add the variables and the role that a string uses."""
        self._use_variables(value.variable_names())
        if (
            value.key == "src"
            and not _is_template(value.text)
            and value.text.strip("./")
            and not os.path.isabs(value.text)
        ):
            for folder in filter(os.path.isdir, (os.path.join(one, value.text) for one in _nearby(file))):
                self.add_tree(os.path.normpath(folder))
        if role := value.role_name():
            folders = (os.path.normpath(os.path.join(directory, role)) for directory in self._role_directories)
            if role_folder := next(filter(os.path.isdir, folders), None):
                self.add_tree(role_folder)
        if self._has_tasks and _SSH_SETTING.search(value.key) and (found := re.search(r"~/[\w./-]+", value.text)):
            self._warnings.append(
                f"{file}: {value.key}: {found[0]} is not installed, so a hook that needs it will fail. Put the file "
                "into the project, and name it by a relative path"
            )

    def _add_mention(self, base: str, word: str, is_secret: bool) -> None:
        pattern = os.path.join(base, word)
        for match in glob.glob(os.path.join(glob.escape(base), word)) if "*" in word else [pattern]:
            path = os.path.normpath(match)
            if os.path.isfile(path) and os.access(path, os.R_OK) and not is_cluster_file(path):
                if os.path.realpath(path) in self._passwords:
                    continue
                if path not in self._files:
                    self.anchors.add(base)
                is_private = is_secret or _SECRET_NAME.search(os.path.basename(path))
                if is_private and path not in self._named and not path.endswith(".j2"):
                    self._private.add(path)
                self._add_file(path, "text")
            elif "*" not in word and word.strip("./") and os.path.isdir(path):
                self._bases.add(path)

    def _add_file(self, path: str, kind: str) -> None:
        """Add a file, and record the strings in it.

        :param kind: ``text`` if a run uses all strings, ``inventory`` or ``variables`` if it uses only some variables.
            Other kinds are not scanned.
        """
        if path in self._files or os.path.realpath(path) in self._passwords:
            return
        if not path.isprintable():
            raise PluginError(f"{path!r}: has a control character in its name. Rename the file")
        content = _read(path)
        self._files[path] = content.startswith(VAULT_HEADER)
        if kind not in ("text", "inventory", "variables") or len(content) > _MAX_SCANNED_BYTES or b"\0" in content:
            return
        text = self._read_text(path)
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
        for value in values:
            if kind != "text" or is_cluster:
                self._definitions.append((path, value))
            name = value.key if kind == "inventory" or not value.keys else value.keys[0]
            self._has_tasks |= name.removeprefix("topology_") in _TASK_FILES
            if is_all_used or name in self._used_names or name.startswith("topology_"):
                self._values.append((path, value))
            else:
                self._variables.setdefault(name, []).append((path, value))

    def _read_text(self, path: str) -> str:
        content = _read(path)
        return self._controller.decrypt(path) if content.startswith(VAULT_HEADER) else content.decode(errors="replace")

    def lay_out(self, inventories: Sequence[str]) -> Project:
        """Return the project, with the deepest directory that holds all files as the top of the copy."""
        top = os.path.commonpath([*self.anchors, *map(os.path.dirname, self._files)])
        while clashes := [path for path in self._files if _RESERVED.fullmatch(Path(path).relative_to(top).parts[0])]:
            if top == os.sep:
                raise PluginError(f"{clashes[0]}: the schedule uses this name for a file of its own. Rename the file")
            top = os.path.dirname(top)

        def relative(paths: Iterable[str]) -> list[str]:
            return [os.path.relpath(path, top) for path in paths]

        directory = self._controller.directory
        is_copied = _is_inside(directory, top) and any(_is_inside(path, directory) for path in self._files)
        return Project(
            files=dict(zip(relative(sorted(self._files)), sorted(self._files))),
            inventories=relative(inventories),
            cluster_files=relative(self.cluster_files),
            topologies=self._topologies,
            directory=relative([directory if is_copied else top])[0],
            config=relative([self._config])[0] if self._config else "",
            private=sorted(relative(self._private | find_files_with_secret_values(self._definitions))),
            encrypted=sorted(relative(path for path, is_encrypted in self._files.items() if is_encrypted)),
            expected=sorted(self._expected),
            warnings=list(dict.fromkeys(self._warnings)),
        )


def read_files(project: Project, loops: bool) -> Iterator[tuple[str, bytes, bool]]:
    """Yield each file's path in the copy, its content, and whether it is executable. Nothing is decrypted."""
    for name, path in project.files.items():
        content = _read(path)
        if name == project.config:
            content = AnsibleConfig(content.decode(errors="replace")).to_text(loops).encode()
        yield name, content, bool(os.stat(path).st_mode & 0o100)


def _nearby(file: str) -> list[str]:
    """Return the directories in which a task in this file, or in its role, finds a file."""
    directory = os.path.dirname(file)
    parents = (directory, os.path.dirname(directory))
    return [directory, *(os.path.join(parent, name) for parent in parents for name in ("files", "templates", "vars"))]


def _variable_files(directory: str) -> Iterator[str]:
    for folder in filter(os.path.isdir, (os.path.join(directory, name) for name in _VARIABLE_DIRECTORIES)):
        yield from _walk(folder, IGNORED_BY_DEFAULT.fullmatch)


def _walk(
    directory: str, is_ignored: Callable[[str], object] | None = None, parents: tuple[str, ...] = ()
) -> Iterator[str]:
    """Yield the files in a directory tree, following symbolic links. Hidden files are left out."""
    if (real := os.path.realpath(directory)) in parents:
        raise PluginError(f"{directory}: is a symbolic link to a directory that contains it. Remove the link")
    try:
        names = sorted(os.listdir(directory))
    except OSError as error:
        raise PluginError(f"{directory}: cannot be read: {error.strerror}") from None
    for name in names:
        if not name.startswith(".") and name != "__pycache__" and not (is_ignored and is_ignored(name)):
            path = os.path.join(directory, name)
            yield from _walk(path, is_ignored, (*parents, real)) if os.path.isdir(path) else [path]


def _read(path: str) -> bytes:
    if not os.path.isfile(path):
        raise PluginError(f"{path}: {'is not a regular' if os.path.exists(path) else 'no such'} file on the controller")
    try:
        return Path(path).read_bytes()
    except OSError as error:
        raise PluginError(f"{path}: cannot be read: {error.strerror}") from None


@contextmanager
def _errors_of(subject: str) -> Iterator[None]:
    try:
        yield
    except PluginError as error:
        raise PluginError(f"{subject}: {error}") from None


def _is_inside(path: str, directory: str) -> bool:
    return Path(path).is_relative_to(directory)


def _is_template(value: Any) -> bool:
    return isinstance(value, str) and (isinstance(value, VaultEncrypted) or bool(_TEMPLATE.search(value)))
