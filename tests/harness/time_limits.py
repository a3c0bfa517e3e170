# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fixture that gives real servers more time than the drivers do, since the tests share few cores.

Only the limits after which a driver gives up are scaled, and only in the process of the tests: a run through Ansible
has the real ones. A test that sets one of them itself overrides this.
"""

from __future__ import annotations

from importlib import import_module

import pytest

_FACTOR = 2
_LIMITS = {
    "common.polling": ("SETTLE", "UNCHANGED"),
    "common.beam.members": ("_OUT",),
    "ejabberd.changes": ("_JOINED", "_OFF"),
    "erlang.connector": ("_ALONE",),
    "erlang.pruner": ("_STEADY", "_ALONE"),
    "etcd.members": ("_COMMIT",),
    "exec.changes": ("_LISTED", "_OUT"),
    "rabbitmq.changes": ("_REPLICAS",),
    "table_driver": ("_AGREE", "_RETRY"),
}


@pytest.fixture(autouse=True)
def longer_time_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    for name, limits in _LIMITS.items():
        module = import_module(f"ansible_collections.selfheal.cluster.plugins.module_utils._drivers.{name}")
        for limit in limits:
            monkeypatch.setattr(module, limit, getattr(module, limit) * _FACTOR)
