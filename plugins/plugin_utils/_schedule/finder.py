# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the files of the user's project that a scheduled run reads, and their places in the schedule's copy.

Inventories, sources, programs and task files are named by options, so a missing one is an error. Any other file, such
as a certificate or a template, is found because one of those files, or a variable that they use, mentions it.
"""

import hashlib
import os
import re
import socket
from collections.abc import Generator, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from ...module_utils._config.sources import EXTRA_SOURCES, written_sources
from ...module_utils._config.values import split_list_items
from ...module_utils._io.yaml_text import VaultEncrypted
from ...module_utils._strategies.inventory.settings import IGNORED_BY_DEFAULT
from .._inventory.cluster_file import VARS_FROM
from .._inventory.raw_text import is_cluster_file, parse_inventory_text
from .._inventory.source_options import PluginError
from .ansible_config import AnsibleConfig
from .mentions import is_template
from .project import VAULT_HEADER, Controller, Project, choose_top, read_file, walk
from .scan import TASK_FILES, VARIABLE_DIRECTORIES, FileScan

_OWN_DIRECTORY = re.compile(r"^\{\{\s*(?:topology_directory|inventory_dir)\s*\}\}/")


def find_project(
    inventories: Sequence[str], extra_files: Sequence[str], controller: Controller, has_vault_password: bool = False
) -> Project:
    """Return the files that a run with these inventories reads.

    :param extra_files: more files and directories to install (``schedule_files``).
    :raises PluginError: a file that the run needs cannot be installed.
    """
    scan = FileScan(controller)
    finder = _Finder(scan, controller, bool(extra_files))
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
    scan.mark_named_files()
    with _errors_of("schedule_files"):
        for path in map(finder.resolve, extra_files):
            scan.anchors.add(controller.directory if _is_inside(path, controller.directory) else os.path.dirname(path))
            scan.add_tree(path)
    finder.add_config()
    scan.add_mentioned_files()
    finder.check_omitted_variables()
    return finder.lay_out(paths)


class _Finder:
    """Adds to a scan the files that the inventories and the topologies' options name."""

    def __init__(self, scan: FileScan, controller: Controller, has_extra_files: bool) -> None:
        self.cluster_files: list[str] = []
        self._scan, self._controller, self._has_extra_files = scan, controller, has_extra_files
        self._topologies: list[str] = []
        self._with_vars_from: set[str] = set()
        """The cluster files in which a topology has ``vars_from``."""
        self._omitted: list[str] = []
        """The encrypted variable files that are left out, because the schedule has no Vault password."""
        self._warnings: list[str] = []
        self._expected: set[str] = set()
        self._config = ""
        self._reads_inventory = self._has_plain_inventory = False

    def resolve(self, path: str) -> str:
        return os.path.normpath(os.path.join(self._controller.directory, os.path.expanduser(path)))

    def add_inventory(self, path: str, is_source: bool = False) -> None:
        """Add an inventory file or directory, with its variables."""
        is_directory = os.path.isdir(path)
        files = list(walk(path, self._is_ignored_source)) if is_directory else [path]
        if not files:
            raise PluginError(f"{path}: has no inventory file")
        directory = path if is_directory else os.path.dirname(path)
        self._scan.bases.add(directory)
        self._scan.anchors.add(os.path.dirname(path))
        for file in files:
            if not is_cluster_file(file):
                self._scan.add_file(file, "inventory")
            elif is_source:
                raise PluginError(f"{file} is a cluster file, which cannot be a source of nodes. Remove or move it")
            elif file not in self.cluster_files:
                self._scan.add_file(file, "text")
                self.cluster_files.append(file)
        if is_directory or path not in self.cluster_files:
            self._reads_inventory = True
            self._has_plain_inventory |= not is_source
            for file in _variable_files(directory):
                self._scan.add_file(file, "variables")

    def _is_ignored_source(self, name: str) -> bool:
        endings = self._controller.ignored_endings
        is_configured = endings is None or name.endswith(endings) or name in (*VARIABLE_DIRECTORIES, "vars_plugins")
        return is_configured and bool(IGNORED_BY_DEFAULT.fullmatch(name))

    def add_topologies(self, path: str) -> None:
        content = parse_inventory_text(text := self._scan.read_text(path))
        topologies = content.get("topologies") if isinstance(content, Mapping) else None
        # Without the Vault password, the text is unknown. Ansible would run the other cluster files without this one.
        if not isinstance(topologies, Mapping) and (text or not self._scan.encrypted_by_path[path]):
            raise PluginError(
                f"{path}: is not valid YAML or has no topologies. To see why, run: ansible-inventory --list -i {path}"
            )
        self._scan.bases.add(directory := os.path.dirname(path))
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
        self._scan.has_other_connection |= bool(options.get("pod_hosts"))
        for option in filter(options.get, TASK_FILES):
            self._scan.task_options.add(option)
            with _errors_of(option):
                # A template is left to the trial, which reports a missing task file.
                file = options[option]
                if isinstance(file, str) and not is_template(file) and (path := self._locate(directory, file)):
                    self._scan.add_file(path, "text")
        extra = options.get(EXTRA_SOURCES)
        with _errors_of(EXTRA_SOURCES):
            for template in filter(is_template, extra if isinstance(extra, list) else [extra]):
                self._locate(directory, str(template))
        sections = [
            (f"{at}config", one.get("strategy"), one.get("config")) for at, one in written_sources(options).items()
        ]
        for key, kind, config in (*sections, ("driver_config", options.get("driver"), options.get("driver_config"))):
            if kind in ("inventory", "command", "external"):
                self._add_sources(directory, key, kind == "inventory", config)

    def _add_sources(self, directory: str, key: str, is_inventory: bool, config: Any) -> None:
        """Add the inventory sources or the program that a topology's ``config`` or ``driver_config`` names."""
        if not isinstance(config, Mapping):
            with _errors_of(key):
                if is_template(config):
                    self._locate(directory, config)
            return
        base = str(config.get("directory") or ".")
        option = "sources" if is_inventory else "argv"
        given = config.get(option) or []
        words = given if isinstance(given, list) else [given]
        if is_inventory and not any(map(is_template, words)):
            words = split_list_items(words, at_blanks=False)
        for index, word in enumerate(words):
            if not isinstance(word, str):
                continue
            is_program = not is_inventory and index == 0 and "/" in word
            with _errors_of(f"{key}.{option}[{index}]"):
                if (is_inventory or is_program) and (path := self._locate(directory, word, base)):
                    self._scan.anchors.add(directory)
                    if is_inventory:
                        self.add_inventory(path, is_source=True)
                    else:
                        self._add_program(path)
        if not os.path.isabs(base):
            self._scan.bases.add(os.path.normpath(os.path.join(directory, base)))

    def _add_program(self, path: str) -> None:
        self._scan.add_file(path, "text")
        if not os.stat(path).st_mode & 0o111:
            raise PluginError(f"{path} is not executable. Run: chmod +x {path}")

    def _locate(self, directory: str, word: str, base: str = "") -> str | None:
        """Return the file to install for an option's path, or None if the role need not or cannot install one."""
        path = _OWN_DIRECTORY.sub("", word) if _OWN_DIRECTORY.match(word) else os.path.join(base, word)
        if word.startswith("~") or base.startswith("~"):
            raise PluginError(f"{word} is in a home directory, and the schedule has its own. Move it into the project")
        if not is_template(word) and not is_template(base) and os.path.isabs(path):
            self._expected.add(path)
        if os.path.isabs(path):
            return None
        if not isinstance(word, VaultEncrypted) and not is_template(path):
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
            if not (is_read or is_needed) or file in self._scan.encrypted_by_path:
                continue
            # Such a file often holds the values of schedule_secrets. Without a password, it would fail every run.
            if not (has_vault_password or is_needed) and read_file(file).startswith(VAULT_HEADER):
                self._omitted.append(file)
            else:
                self._scan.add_file(file, "variables")

    def check_omitted_variables(self) -> None:
        """Refuse a schedule that needs a variable of an omitted file. The trial runs no hook, and would miss that."""
        for file in self._omitted:
            used = self._scan.find_used_variables(file)
            if used:
                raise PluginError(
                    f"{file} is encrypted, and scheduled runs need its variable {used[0]}. Add ANSIBLE_VAULT_PASSWORD "
                    "to schedule_secrets"
                )
            if used is None:
                self._warnings.append(
                    f"{file} is encrypted and is not installed, so scheduled runs lack its variables. If they need "
                    "them, add ANSIBLE_VAULT_PASSWORD to schedule_secrets"
                )

    def add_config(self) -> None:
        """Add the project's ``ansible.cfg`` and its plugins, if the runs read an inventory or run the user's tasks."""
        path = self._controller.config_file
        if path and (self._reads_inventory or self._scan.has_tasks) and self._scan.add_config(path):
            self._config = path

    def lay_out(self, inventories: Sequence[str]) -> Project:
        """Return the project, with the deepest directory that holds all files as the top of the copy."""
        files = self._scan.encrypted_by_path
        top = choose_top(files, self._scan.anchors)

        def relative(paths: Iterable[str]) -> list[str]:
            return [os.path.relpath(path, top) for path in paths]

        directory = self._controller.directory
        is_copied = _is_inside(directory, top) and any(_is_inside(path, directory) for path in files)
        config = AnsibleConfig(self._scan.read_text(self._config) if self._config else "")
        return Project(
            files=dict(zip(relative(sorted(files)), sorted(files), strict=True)),
            inventories=relative(inventories),
            cluster_files=relative(self.cluster_files),
            topologies=self._topologies,
            directory=relative([directory if is_copied else top])[0],
            config=relative([self._config])[0] if self._config else "",
            has_remote_tmp="remote_tmp" in dict(config.settings()),
            has_tasks=self._scan.has_tasks,
            private=sorted(relative(self._scan.find_private_files())),
            encrypted=sorted(relative(path for path, is_encrypted in files.items() if is_encrypted)),
            expected=sorted(self._expected),
            warnings=list(dict.fromkeys([*self._warnings, *self._scan.describe_untested_ssh_files()])),
            origin=hashlib.sha256(os.fsencode(f"{socket.gethostname()} {top}")).hexdigest()[:12],
            task_options=sorted(self._scan.task_options),
            uses_ssh=self._scan.uses_ssh,
            lacks_ssh_key=self._scan.lacks_ssh_key,
        )


def _variable_files(directory: str) -> Iterator[str]:
    for folder in filter(os.path.isdir, (os.path.join(directory, name) for name in VARIABLE_DIRECTORIES)):
        yield from walk(folder, IGNORED_BY_DEFAULT.fullmatch)


@contextmanager
def _errors_of(subject: str) -> Generator[None]:
    try:
        yield
    except PluginError as error:
        raise PluginError(f"{subject}: {error}") from None


def _is_inside(path: str, directory: str) -> bool:
    return Path(path).is_relative_to(directory)
