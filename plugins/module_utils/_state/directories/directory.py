# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names and creates a topology's subdirectory in the state directory (option ``memory``)."""

import grp
import os
import pwd
import re
import shlex
import stat
from contextlib import suppress

from ..._model.options import Topology
from ..document.clock import now
from ..document.schema import decode_state
from ..storage.backend import StateError
from ..storage.digests import hash_topology, hash_topology_on_any_controller
from .private_files import create_directory_for

STATE_FILE, COPY_FILE = "state.json", "state.copy.json"
MAX_STATE_BYTES = 64 * 1024 * 1024
_UNSAFE_CHARACTERS = re.compile(r"[^A-Za-z0-9_.-]+")


def topology_directory(configured: str, topology: Topology) -> str:
    """Return the topology's subdirectory, named after the topology and a digest of its source, driver and scope.

    A topology with several sources keeps the subdirectory that it got while another one of them was the first.

    :raises StateError: the state directory is not an absolute path.
    """
    folders = list_directories_by_source(configured, topology)
    existing = list(filter(os.path.isdir, folders)) or folders[:1]
    return min(existing, key=lambda one: _rank(one, topology)) if existing[1:] else existing[0]


def list_directories_by_source(configured: str, topology: Topology) -> list[str]:
    """Return the subdirectory that the topology would have with each of its sources alone.

    :raises StateError: the state directory is not an absolute path.
    """
    path = os.path.expandvars(os.path.expanduser(configured))
    if not os.path.isabs(path):
        raise StateError(
            f"state directory {configured!r} (option memory) is not an absolute path. Start it with / or ~"
        )
    prefix = os.path.join(path, _name_prefix(topology.name))
    return [f"{prefix}-{hash_topology(topology, index)}" for index in range(len(topology.source.parts))]


def read_state(folder: str) -> bytes:
    """Return the content of a topology's state file, or of its copy if the file was cut short, or raise OSError."""
    with open(os.path.join(folder, STATE_FILE), "rb") as file:
        content = file.read(MAX_STATE_BYTES)
    if not content.endswith(b"}"):
        with suppress(OSError), open(os.path.join(folder, COPY_FILE), "rb") as file:
            return file.read(MAX_STATE_BYTES)
    return content


def _rank(folder: str, topology: Topology) -> tuple[bool, bool]:
    """Put a state last if it was only read, as by a check of a new source. Put one first if these sources use it."""
    try:
        state = decode_state(read_state(folder), now())
    except (OSError, ValueError) as error:
        return isinstance(error, FileNotFoundError), False
    is_used = state.verdict or state.pause or state.maintenance
    return not is_used, state.source != hash_topology_on_any_controller(topology)


def find_directories_by_name(directory: str, name: str) -> list[str]:
    """Return the subdirectories of all topologies with this name, whatever their source, or raise OSError."""
    prefix = _name_prefix(name)
    return [os.path.join(directory, one) for one in sorted(os.listdir(directory)) if one.rpartition("-")[0] == prefix]


def _name_prefix(name: str) -> str:
    return _UNSAFE_CHARACTERS.sub("_", name)[:64]


def create_directory(folder: str, owner: int | None = None) -> None:
    """Create the topology's directory and its parent, accessible only to the current user.

    :param owner: the user for whom root creates them instead.
    :raises StateError: a directory cannot be created, or another user could write to it.
    """
    for path in (os.path.dirname(folder), folder):
        try:
            if owner is not None:
                create_directory_for(path, owner)
                continue
            os.makedirs(path, 0o700, exist_ok=True)
            status = os.lstat(path)
        except FileExistsError:
            raise StateError(f"state directory {path} (option memory) is a file. Choose another path") from None
        except OSError as error:
            raise StateError(f"state directory {path} (option memory) cannot be created: {error.strerror}") from error
        _check_is_private(path, status)


def check_directory(folder: str) -> None:
    """Raise ``StateError`` if a run could not create or write the topology's directory. Nothing is created."""
    for path in (os.path.dirname(folder), folder):
        with suppress(OSError):
            _check_is_private(path, os.lstat(path))
    nearest = find_existing_parent(folder)
    if not (os.path.isdir(nearest) and os.access(nearest, os.W_OK | os.X_OK)):
        raise StateError(
            f"state directory {os.path.dirname(folder)} (option memory) cannot be used, because the run cannot "
            f"write to {nearest}. Remove the option, or create the directory for the run's user. For a schedule with "
            "systemd, also add it to ReadWritePaths in schedule_systemd_settings"
        )


def check_free_space(folder: str) -> None:
    """Raise ``StateError`` if the directory's file system is full. Some file systems report no size.

    Root may also use the reserved blocks.
    """
    with suppress(OSError):
        disk = os.statvfs(find_existing_parent(folder))
        blocks, files = (disk.f_bavail, disk.f_favail) if os.geteuid() else (disk.f_bfree, disk.f_ffree)
        if (disk.f_blocks and not blocks) or (disk.f_files and not files):
            raise StateError(f"the disk of the state directory {os.path.dirname(folder)} is full. Free some space")


def find_existing_parent(path: str) -> str:
    return path if os.path.lexists(path) else find_existing_parent(os.path.dirname(path))


def _check_is_private(path: str, status: os.stat_result) -> None:
    if stat.S_ISLNK(status.st_mode):
        raise StateError(f"state directory {path} (option memory) is a symbolic link. Use the link's target")
    if status.st_uid != os.geteuid():
        raise StateError(
            f"state directory {path} (option memory) belongs to another user. Use a subdirectory of it, or another path"
        )
    if status.st_mode & stat.S_IWOTH or (status.st_mode & stat.S_IWGRP and not _is_private_group(status.st_gid)):
        raise StateError(
            f"state directory {path} (option memory) is writable by other users. Run `chmod go-w {shlex.quote(path)}`"
        )


def _is_private_group(group: int) -> bool:
    """Return True if the current user is the only member of the group, which makes group write access safe.

    Such access must be accepted because Kubernetes makes a mounted volume's directories writable by the pod's group.
    """
    if group != os.getegid():
        return False
    try:
        entry = grp.getgrgid(group)
    except KeyError:
        return True
    try:
        user = pwd.getpwuid(os.geteuid()).pw_name
    except KeyError:
        return False
    return entry.gr_name == user and not set(entry.gr_mem) - {user}
