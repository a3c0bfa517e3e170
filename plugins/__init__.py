# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses an ansible-core that is too old. Ansible imports this package before it loads any plugin of the collection.

For ``requires_ansible`` in meta/runtime.yml, Ansible only prints a warning, which does not name the required version.
This file is not sent to remote hosts.
"""

import os
import sys

from ansible.module_utils.ansible_release import __version__ as _FOUND

_NEEDED = (2, 19)


def _refuse_old_ansible() -> None:
    from multiprocessing import parent_process

    needed = ".".join(map(str, _NEEDED))
    message = (
        f"selfheal.cluster needs ansible-core {needed} or newer, but this is {_FOUND}. With Python 3.11 or newer, run: "
        f"python3 -m venv ~/selfheal && . ~/selfheal/bin/activate && pip install 'ansible-core>={needed}'"
    )
    if os.path.basename(sys.argv[0]) in ("ansible-doc", "ansible-console"):
        return  # they list the plugins of all installed collections
    if parent_process():
        raise RuntimeError(message)  # a worker that exits is reported as a crash
    # Ansible would turn an exception into a warning, try other inventory plugins, and continue without hosts.
    raise SystemExit(f"ERROR! {message}")


if tuple(map(int, _FOUND.split(".")[:2])) < _NEEDED:
    _refuse_old_ansible()
