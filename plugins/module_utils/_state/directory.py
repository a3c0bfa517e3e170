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
import stat
from typing import Any, Optional

from .._model.errors import ClusterError
from .._model.options import Topology
from .._strategies.registry import options_of

_NAME = "selfheal.cluster"
_VARIABLE = "SELFHEAL_CLUSTER_MEMORY"
_OFF = ("false", "no", "none", "")
_UNNAMED = "default"
_OTHER = re.compile(r"[^A-Za-z0-9_.-]+")


class StateError(ClusterError):
    """The state directory cannot be used."""


def folder_of(given: Optional[str], topology: Topology) -> Optional[str]:
    """The topology's own folder, found by its name and by what makes it this cluster and no other of that name.

    :param given: the option ``memory``: a folder, or None for the one of the environment, or in Ansible's home.
    :returns: None if nothing is to be remembered: the option is false, or neither it nor the topology's name is given.
    :raises StateError: the option does not name a folder.
    """
    if given is None:
        if topology.name == _UNNAMED:
            return None
        given = os.environ.get(_VARIABLE) or os.path.join(os.environ.get("ANSIBLE_HOME") or "~/.ansible", _NAME)
    elif given.strip().lower() in _OFF:
        return None
    place = os.path.expandvars(os.path.expanduser(given))
    if not os.path.isabs(place):
        raise StateError(f"memory: {given!r} is not an absolute path: write it from / or ~ on")
    return os.path.join(place, f"{_OTHER.sub('_', topology.name)[:64]}-{_digest(topology)}")


def _digest(topology: Topology) -> str:
    config = topology.source.config
    source = {name: config.get(name) for name in options_of(topology.source.strategy).source}
    scope = topology.policy.written_scope or topology.policy.scope
    identity: list[Any] = [topology.name, topology.source.strategy, source, topology.driver, scope]
    return hashlib.sha256(json.dumps(identity, sort_keys=True).encode()).hexdigest()[:16]


def prepare(folder: str) -> None:
    """Make it, and the one that it is in, for this user alone.

    :raises StateError: it cannot be made, or somebody else could write to it.
    """
    for place in (os.path.dirname(folder), folder):
        try:
            os.makedirs(place, 0o700, exist_ok=True)
            found = os.lstat(place)
        except FileExistsError:
            raise StateError(f"memory: {place} is a file, not a folder: name another one") from None
        except OSError as error:
            raise StateError(f"memory: {place} cannot be made: {error.strerror}") from error
        if stat.S_ISLNK(found.st_mode):
            raise StateError(f"memory: {place} is a link: name the folder that it leads to")
        if found.st_uid != os.geteuid():
            raise StateError(f"memory: {place} belongs to another user: name a folder inside of it, or another one")
        if found.st_mode & stat.S_IWOTH or (found.st_mode & stat.S_IWGRP and not _is_ours_alone(found.st_gid)):
            raise StateError(f"memory: others may write to {place}: take that right away, with chmod go-w")


def _is_ours_alone(group: int) -> bool:
    """Whether nobody else is in the group, so that its rights are this user's.

    Kubernetes gives each folder of a volume to the group of the pod, with the right to write, each time it mounts it.
    """
    if group != os.getegid():
        return False
    try:
        found = grp.getgrgid(group)
    except KeyError:
        return True
    try:
        user = pwd.getpwuid(os.geteuid()).pw_name
    except KeyError:
        return False
    return found.gr_name == user and not set(found.gr_mem) - {user}
