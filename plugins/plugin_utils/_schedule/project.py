# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A schedule's copy of the user's project: its layout, and the reading of its files on the controller."""

import os
import re
from collections.abc import Callable, Collection, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from .._inventory.source_options import PluginError
from .ansible_config import AnsibleConfig

VAULT_HEADER = b"$ANSIBLE_VAULT"
_RESERVED = re.compile(r"run|\.sources.*|\.trial.*|.*\.secret")
"""The names of the role's own files in the schedule's directory."""


class Project(NamedTuple):
    """What a schedule installs. All relative paths start at the top of the copy.

    ``files``: the path on the controller of each file, by its path in the copy.
    ``directory``: the working directory of a run.
    ``config``: the project's ``ansible.cfg``, or empty.
    ``has_remote_tmp``: whether that file sets ``remote_tmp``.
    ``has_tasks``: whether a topology has hooks or other task files. ``task_options`` has their options.
    ``private``: the files that are used as secrets, whatever they look like.
    ``encrypted``: the files that are wholly encrypted with Ansible Vault.
    ``expected``: the absolute paths that must already exist where the schedule runs.
    ``origin``: a digest of this machine's name and of the checkout's path.
    ``uses_ssh``: whether a hook runs tasks on other hosts over SSH.
    ``lacks_ssh_key``: whether it does so, and the project names no key for them.
    """

    files: dict[str, str]
    inventories: list[str]
    cluster_files: list[str]
    topologies: list[str]
    directory: str
    config: str
    has_remote_tmp: bool
    has_tasks: bool
    private: list[str]
    encrypted: list[str]
    expected: list[str]
    warnings: list[str]
    origin: str
    task_options: Sequence[str] = ()
    uses_ssh: bool = False
    lacks_ssh_key: bool = False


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


def choose_top(files: Collection[str], anchors: Collection[str]) -> str:
    """Return the top of the copy: the deepest directory that holds all paths, and no file with a reserved name."""
    top = os.path.commonpath([*anchors, *map(os.path.dirname, files)])
    while clashes := [path for path in files if _RESERVED.fullmatch(Path(path).relative_to(top).parts[0])]:
        if top == os.sep:
            raise PluginError(f"{clashes[0]}: the schedule uses this name for a file of its own. Rename the file")
        top = os.path.dirname(top)
    return top


def read_files(project: Project, loops: bool) -> Iterator[tuple[str, bytes, bool]]:
    """Yield each file's path in the copy, its content, and whether it is executable. Nothing is decrypted."""
    for name, path in project.files.items():
        content = read_file(path)
        if name == project.config:
            content = AnsibleConfig(content.decode(errors="replace")).to_text(loops).encode()
        yield name, content, bool(os.stat(path).st_mode & 0o100)


def walk(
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
            yield from walk(path, is_ignored, (*parents, real)) if os.path.isdir(path) else [path]


def read_file(path: str) -> bytes:
    if not os.path.isfile(path):
        raise PluginError(f"{path}: {'is not a regular' if os.path.exists(path) else 'no such'} file on the controller")
    try:
        return Path(path).read_bytes()
    except OSError as error:
        raise PluginError(f"{path}: cannot be read: {error.strerror}") from None
