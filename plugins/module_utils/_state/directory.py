# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state directory (option ``memory``), which has one subdirectory for each topology."""

from __future__ import annotations

import grp
import hashlib
import json
import os
import pwd
import re
import shlex
import stat
from typing import Any, Optional

from .._model.errors import ClusterError
from .._model.options import Topology
from .._strategies.registry import get_declared_options

_DIRECTORY_NAME = "selfheal.cluster"
_ENVIRONMENT_VARIABLE = "SELFHEAL_CLUSTER_MEMORY"
_DISABLED_VALUES = ("false", "no", "none", "")
_UNNAMED = "default"
_UNSAFE_CHARACTERS = re.compile(r"[^A-Za-z0-9_.-]+")


class StateError(ClusterError):
    """The state directory cannot be used."""


def topology_directory(configured: Optional[str], topology: Topology) -> Optional[str]:
    """Return the topology's subdirectory, named after the topology and a digest of its source, driver and scope.

    :param configured: the option ``memory``. If it is None, the path comes from the environment or defaults to a
        directory in Ansible's home.
    :returns: the path, or None if no state is stored (``memory`` is false, or is unset for an unnamed topology).
    :raises StateError: the option is not an absolute path.
    """
    if configured is None:
        if topology.name == _UNNAMED:
            return None
        configured = os.environ.get(_ENVIRONMENT_VARIABLE) or os.path.join(
            os.environ.get("ANSIBLE_HOME") or "~/.ansible", _DIRECTORY_NAME
        )
    elif configured.strip().lower() in _DISABLED_VALUES:
        return None
    path = os.path.expandvars(os.path.expanduser(configured))
    if not os.path.isabs(path):
        raise StateError(
            f"state directory {configured!r} (option memory) is not an absolute path. Start it with / or ~"
        )
    return os.path.join(path, f"{_UNSAFE_CHARACTERS.sub('_', topology.name)[:64]}-{_hash_topology_identity(topology)}")


def _hash_topology_identity(topology: Topology) -> str:
    config = topology.source.config
    source = {name: config.get(name) for name in get_declared_options(topology.source.strategy).source}
    scope = topology.policy.written_scope or topology.policy.scope
    identity: list[Any] = [topology.name, topology.source.strategy, source, topology.driver, scope]
    return hashlib.sha256(json.dumps(identity, sort_keys=True).encode()).hexdigest()[:16]


def create_directory(folder: str) -> None:
    """Create the topology's directory and its parent, accessible only to the current user.

    :raises StateError: a directory cannot be created, or another user could write to it.
    """
    for path in (os.path.dirname(folder), folder):
        try:
            os.makedirs(path, 0o700, exist_ok=True)
            status = os.lstat(path)
        except FileExistsError:
            raise StateError(f"state directory {path} (option memory) is a file. Choose another path") from None
        except OSError as error:
            raise StateError(f"state directory {path} (option memory) cannot be created: {error.strerror}") from error
        if stat.S_ISLNK(status.st_mode):
            raise StateError(f"state directory {path} (option memory) is a symbolic link. Use the link's target")
        if status.st_uid != os.geteuid():
            raise StateError(
                f"state directory {path} (option memory) belongs to another user. Use a subdirectory of it, or "
                "another path"
            )
        if status.st_mode & stat.S_IWOTH or (status.st_mode & stat.S_IWGRP and not _is_private_group(status.st_gid)):
            raise StateError(
                f"state directory {path} (option memory) is writable by other users. Run `chmod go-w "
                f"{shlex.quote(path)}`"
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
