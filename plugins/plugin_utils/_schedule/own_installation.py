# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the installation with which the user runs the role, for a schedule on a host that has no system-wide one."""

import os
import pwd
import re
import shutil
import sys
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

_SYSTEM_WIDE = "/usr/share/ansible/collections/ansible_collections/selfheal/cluster"
_SYSTEM_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"
_SYSTEM_CONFIG = "/etc/ansible/ansible.cfg"


class Installation(NamedTuple):
    """The defaults for a schedule on this machine. An empty value leaves the choice to the host.

    ``user``: set for an installation in a home directory, or one that an ordinary user owns. Other users may be unable
    to read it, and root must not run programs unattended that another user can change.
    """

    program: str = ""
    collections_path: str = ""
    user: str = ""


def find_own_installation(given_program: str, search_path: Sequence[str]) -> Installation:
    """Return the running Ansible and its collections, unless a scheduled run finds the collection by itself.

    :param given_program: the value of ``schedule_ansible_playbook``, or empty.
    :param search_path: Ansible's setting ``collections_path``.
    """
    beside_python = shutil.which("ansible-playbook", path=os.path.dirname(sys.executable))
    program = given_program or beside_python or shutil.which("ansible-playbook") or ""
    if _has_system_wide_collection():
        is_chosen = given_program or shutil.which("ansible-playbook", path=_SYSTEM_PATH)
        return Installation() if is_chosen else Installation(program, user=_find_user([program]))
    own = __file__.rpartition("/ansible_collections/")[0]
    directories = [*dict.fromkeys([own, *filter(os.path.isdir, search_path)])]
    return Installation(program, os.pathsep.join(directories), _find_user([program, *directories]))


def _find_user(paths: Sequence[str]) -> str:
    """Return the user as which a schedule must run these files, or an empty string if any user may."""
    places = [place for path in paths if path for place in (Path(path), Path(path).resolve())]
    users = [os.getuid()] if any(place.is_relative_to(Path.home()) for place in places) else []
    for path in (one for place in places for one in (place, *place.parents)):
        with suppress(OSError):
            if owner := path.lstat().st_uid:
                users.insert(0, os.getuid() or owner)
    for user in users:
        with suppress(KeyError):  # the owner of a container's volume may be no user here
            return pwd.getpwuid(user).pw_name
    return ""


def _has_system_wide_collection() -> bool:
    with suppress(OSError):
        if re.search(rb"(?m)^collections_path", Path(_SYSTEM_CONFIG).read_bytes()):
            return True
    return os.path.isdir(_SYSTEM_WIDE)
