# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses a Python that is too old on the host that runs a module.

Each module imports this file first, because an older Python reports only a syntax error for the others.
"""

import json
import platform
import sys

_PYTHON = (3, 15)

if sys.version_info < _PYTHON:
    _problem = (
        f"selfheal.cluster needs Python {_PYTHON[0]}.{_PYTHON[1]} or newer on the host that runs the module, but "
        f"{sys.executable} is Python {platform.python_version()}. Install a newer Python there, and set "
        'ansible_python_interpreter to its path. For the controller itself, set it to "{{ ansible_playbook_python }}"'
    )
    # AnsibleModule would log the arguments with their secrets, and an exception leaves no "msg" under failed_when.
    json.dump({"failed": True, "msg": _problem}, sys.stdout)
    raise SystemExit(1)
