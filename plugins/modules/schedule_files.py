# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module that installs a schedule's copy of the project."""

from __future__ import annotations

DOCUMENTATION = r"""
module: schedule_files
short_description: Internal - install the files of a schedule
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - For P(selfheal.cluster.schedule#role) only. It may change in any release.
  - Writes all files while no run reads them, and finishes even if it is interrupted.
options:
  directory:
    description: The directory of the schedule. Root owns all its directories, so that O(owner) cannot plant links.
    type: path
    required: true
  owner:
    description: The only user who may read the files.
    type: str
    required: true
  files:
    description: The files.
    type: list
    elements: dict
    required: true
    suboptions:
      path:
        description: The path in O(directory).
        type: str
        required: true
      content:
        description: The content, in Base64.
        type: str
        required: true
      executable:
        description: Whether the file is a program.
        type: bool
        default: false
  prune:
    description: Whether to remove the files of earlier installations that are not in O(files).
    type: bool
    default: false
  lock:
    description: The file or directory that runs lock while they read the files. It need not exist.
    type: path
  lock_timeout:
    description: How many seconds to wait for O(lock).
    type: int
    default: 60
extends_documentation_fragment:
  - selfheal.cluster.attributes.internal
"""

EXAMPLES = r"""
- name: Install a cluster file
  selfheal.cluster.schedule_files:
    directory: /etc/selfheal/selfheal
    owner: root
    files:
      - path: app.cluster.yml
        content: "{{ lookup('ansible.builtin.file', 'app.cluster.yml') | b64encode }}"
"""

RETURN = r"""
has_obsolete_files:
  description: Whether files of earlier installations remain, which O(prune) would remove.
  returned: success
  type: bool
  sample: false
"""

import base64
import fcntl
import os
import pwd
import shutil
import signal
import stat
import time
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from ansible.module_utils.basic import AnsibleModule

_LIST = ".sources"
"""The file that lists the installed files, which distinguishes them from files that the user put there."""
_TEMPORARY = ".sources.new"


class _Entry(NamedTuple):
    """A file, or a directory if ``content`` is None."""

    content: bytes | None
    mode: int
    user: int
    group: int

    def matches(self, path: Path) -> bool:
        try:
            status = path.lstat()
        except (FileNotFoundError, NotADirectoryError):
            return False
        mode = self.mode | (stat.S_IFDIR if self.content is None else stat.S_IFREG)
        is_alike = (status.st_mode, status.st_uid, status.st_gid) == (mode, self.user, self.group)
        return is_alike and (self.content is None or path.read_bytes() == self.content)

    def write(self, path: Path, temporary: Path) -> None:
        is_directory = path.is_dir() and not path.is_symlink()
        if self.content is None and not is_directory:
            path.unlink(missing_ok=True)
            path.mkdir()
        elif self.content is not None:
            temporary.unlink(missing_ok=True)
            temporary.write_bytes(self.content)
        written = path if self.content is None else temporary
        os.chown(written, self.user, self.group)
        written.chmod(self.mode)
        if self.content is not None:
            if is_directory:
                shutil.rmtree(path)
            temporary.replace(path)


def _wanted_entries(files: Iterable[Mapping[str, Any]], owner: pwd.struct_passwd) -> dict[str, _Entry]:
    entries = {".": _Entry(None, 0o711 if owner.pw_uid else 0o700, 0, 0)}
    for file in files:
        for parent in reversed(Path(file["path"]).parents):
            entries.setdefault(str(parent), _Entry(None, 0o750 if owner.pw_uid else 0o700, 0, owner.pw_gid))
        mode = 0o700 if file["executable"] else 0o600
        entries[file["path"]] = _Entry(base64.b64decode(file["content"]), mode, owner.pw_uid, owner.pw_gid)
    return entries


def _installed_files(directory: Path) -> set[str]:
    try:
        names = (directory / _LIST).read_text(encoding="utf-8").splitlines()
    except FileNotFoundError:
        return set()
    return {name for name in names if (directory / name).is_file()}


def _check_nothing_is_replaced(directory: Path, outdated: Mapping[str, _Entry], installed: set[str]) -> None:
    """Check that these entries would replace only files that the role has installed.

    :raises FileExistsError: a file of the user is in the way.
    """
    for name, entry in outdated.items():
        path = directory / name
        if path.is_dir() and not path.is_symlink():
            replaced = [one for one in path.rglob("*") if not one.is_dir()] if entry.content is not None else []
        else:
            is_same = path.is_file() and path.read_bytes() == entry.content
            replaced = [path] if os.path.lexists(path) and not is_same else []
        for one in replaced:
            if str(one.relative_to(directory)) not in {*installed, _LIST}:
                raise FileExistsError(f"{one} is in the way, and the role did not install it. Move or remove it")


def _list_entry(names: Iterable[str]) -> _Entry:
    return _Entry("".join(f"{name}\n" for name in sorted(names)).encode(), 0o600, 0, 0)


def _lock(path: str | None, timeout: int) -> None:
    """Take the lock, and hold it until the process ends."""
    if not path or not os.path.exists(path):
        return
    descriptor = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
    deadline = time.monotonic() + timeout
    while time.monotonic() < deadline:
        with suppress(BlockingIOError):
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return
        time.sleep(0.1)
    raise TimeoutError(f"the current run did not finish within {timeout} seconds")


def _remove(directory: Path, name: str) -> None:
    (directory / name).unlink()
    with suppress(OSError):  # a directory that is not empty stays
        for parent in list(Path(name).parents)[:-1]:
            (directory / parent).rmdir()


def _install(params: Mapping[str, Any], check_mode: bool) -> dict[str, bool]:
    directory = Path(params["directory"]).resolve()
    wanted = _wanted_entries(params["files"], pwd.getpwnam(params["owner"]))
    names = {file["path"] for file in params["files"]}
    # A file that gives way to a directory, or the other way round, is removed when its successor is written.
    installed = _installed_files(directory)
    obsolete = {name for name in installed - wanted.keys() if names.isdisjoint(map(str, Path(name).parents))}
    # The list is written first, so that it names every file even after a crash.
    wanted = {".": wanted["."], _LIST: _list_entry(names | obsolete), **wanted}
    outdated = [name for name, entry in wanted.items() if not entry.matches(directory / name)]
    _check_nothing_is_replaced(directory, {name: wanted[name] for name in outdated}, installed)
    removed = obsolete if params["prune"] else set()
    if (outdated or removed) and not check_mode:
        _lock(params["lock"], params["lock_timeout"])
        signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT, signal.SIGTERM, signal.SIGHUP})
        os.umask(0o022)
        directory.parent.mkdir(exist_ok=True)
        os.umask(0o077)
        for name in outdated:
            wanted[name].write(directory / name, directory / _TEMPORARY)
        for name in removed:
            _remove(directory, name)
        if removed:
            _list_entry(names).write(directory / _LIST, directory / _TEMPORARY)
    return {"changed": bool(outdated or removed), "has_obsolete_files": bool(obsolete - removed)}


def main() -> None:
    file = {
        "path": {"type": "str", "required": True},
        "content": {"type": "str", "required": True, "no_log": True},
        "executable": {"type": "bool", "default": False},
    }
    spec = {
        "directory": {"type": "path", "required": True},
        "owner": {"type": "str", "required": True},
        "files": {"type": "list", "elements": "dict", "required": True, "options": file},
        "prune": {"type": "bool", "default": False},
        "lock": {"type": "path"},
        "lock_timeout": {"type": "int", "default": 60},
    }
    module = AnsibleModule(argument_spec=spec, supports_check_mode=True)
    try:
        result = _install(module.params, module.check_mode)
    except OSError as error:
        module.fail_json(f"{module.params['directory']}: the schedule's files cannot be installed: {error}")
    module.exit_json(**result)


if __name__ == "__main__":
    main()
