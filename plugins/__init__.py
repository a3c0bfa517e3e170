# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses a Python or an ansible-core that is too old. Ansible imports this package before any of our plugins.

For ``requires_ansible`` in meta/runtime.yml, Ansible only prints a warning, and it has no such key for Python.
This file is not sent to remote hosts, which have ``module_utils/_python_check.py``.
"""

import os
import platform
import sys

from ansible.module_utils.ansible_release import __version__ as _ANSIBLE_VERSION

_PYTHON, _ANSIBLE = (3, 15), (2, 22)


def _refuse() -> None:
    from multiprocessing import parent_process

    from ansible.utils.display import Display

    python, ansible = (".".join(map(str, version)) for version in (_PYTHON, _ANSIBLE))
    # In an existing directory, venv would keep the old interpreter.
    venv = f"~/selfheal-{python}"
    message = (
        f"selfheal.cluster needs Python {python} and ansible-core {ansible} or newer, but this is Python "
        f"{platform.python_version()} ({sys.executable}) with ansible-core {_ANSIBLE_VERSION}. "
        f"Install Python {python}, and make a new environment. If you have a schedule, it fails too until you run "
        f"the role schedule from that environment. To make it, run: python{python} -m venv {venv} && "
        f". {venv}/bin/activate && pip install 'ansible-core>={ansible}'"
    )
    if parent_process():  # a worker that exits is reported as a crash
        Display().error(message)  # Ansible reports only that a lookup or a filter was not found
        raise RuntimeError(message)
    lists_all_collections = not any("selfheal.cluster" in word for word in sys.argv[1:])
    if lists_all_collections and os.path.basename(sys.argv[0]) in ("ansible-doc", "ansible-console"):
        raise RuntimeError(message)
    # Ansible would turn an exception into a warning, try other inventory plugins, and continue without hosts.
    raise SystemExit(f"ERROR! {message}")


if sys.version_info < _PYTHON or tuple(map(int, _ANSIBLE_VERSION.split(".")[:2])) < _ANSIBLE:
    _refuse()
