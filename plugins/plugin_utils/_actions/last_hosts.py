# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the hosts that were matched through DNS, because an outage of the source often ends those look-ups too."""

import json
import os
import tempfile
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ...module_utils._model.results import NodeResult

_HOSTS_LAST = 86400.0
"""Seconds for which a stored host is used, as for the last known members."""


def store_hosts(result: Mapping[str, Any]) -> None:
    """Write the host of each node to the state directory. A failure costs only the hosts in a later outage."""
    hosts = {_identify(one): one["host"] for one in result.get("nodes", ()) if one["host"]}
    with suppress(OSError):
        if (file := _find_file(result)) and (hosts or file.exists()):
            with tempfile.NamedTemporaryFile("w", dir=file.parent, delete_on_close=False) as new:
                json.dump(hosts, new)
                new.close()
                os.replace(new.name, file)


def read_host(result: Mapping[str, Any], record: NodeResult) -> str | None:
    """Return the host that a node with this name and address had within the last day."""
    with suppress(OSError, ValueError, LookupError, TypeError):
        if (file := _find_file(result)) and abs(time.time() - file.stat().st_mtime) < _HOSTS_LAST:
            return str(json.loads(file.read_text())[_identify(record)])
    return None


def _find_file(result: Mapping[str, Any]) -> Path | None:
    """Return the file in the topology's state directory, if this user owns that directory on the controller."""
    folder = (result.get("memory") or {}).get("folder")
    return Path(folder, "hosts.json") if folder and os.stat(folder).st_uid == os.geteuid() else None


def _identify(record: NodeResult) -> str:
    return f"{record['name']} {record['address']}"
