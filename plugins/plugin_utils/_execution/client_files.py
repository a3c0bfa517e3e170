# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that the kubernetes client leaves behind in a worker of Ansible."""

from __future__ import annotations

import sys
from typing import Any


def remove_files() -> None:
    """Remove the files with certificates and keys that the client has written. No connection may be in use.

    The client removes them with an atexit handler, which does not run in Ansible's workers.
    """
    client: Any = sys.modules.get("kubernetes.config.kube_config")
    if client:
        client._cleanup_temp_files()
