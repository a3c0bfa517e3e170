# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which topologies stay in a report file although this run has not read them, as with ``--limit``.

A report file has a comment for each topology, which names its cluster file. That tells a deleted topology from one
whose file this run was not given, or could not parse. A schedule on a host is named instead of its copy of the file,
which is private, and with systemd exists only during a run.
"""

import os
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from ...module_utils._io.run_context import SCHEDULE_VARIABLE
from ...module_utils._state.identity.definitions import defines_topology
from ...module_utils._state.identity.schedules import read_public_record

_SCHEDULE = "schedule:"


class Definitions(NamedTuple):
    """``find_file`` returns the cluster file of one of the run's topologies, or an empty string if it has none."""

    hosts: frozenset[str] = frozenset()
    find_file: Callable[[str], str] = lambda _topology: ""

    @classmethod
    def from_variables(cls, variables: Mapping[str, Any]) -> Definitions:
        hosts = frozenset(host for group in ("all", "topologies") for host in variables["groups"].get(group, ()))
        schedule = os.environ.get(SCHEDULE_VARIABLE)
        record = read_public_record(schedule) if schedule else None

        def find_file(topology: str) -> str:
            if record and topology in record.topologies:
                return f"{_SCHEDULE}{schedule}"
            return str(variables["hostvars"].raw_get(topology).get("topology_file", "")) if topology in hosts else ""

        return cls(hosts, find_file)

    def still_exists(self, topology: str, file: str) -> bool:
        if topology in self.hosts:
            return True
        if file.startswith(_SCHEDULE):
            record = read_public_record(file.removeprefix(_SCHEDULE))
            return bool(record and topology in record.topologies)
        try:
            os.stat(file)
        except (OSError, ValueError) as error:
            return isinstance(error, PermissionError)
        is_defined = defines_topology(file, topology)
        # Only Ansible can read an encrypted file
        return file not in map(self.find_file, self.hosts) if is_defined is None else is_defined


NO_DEFINITIONS = Definitions()
