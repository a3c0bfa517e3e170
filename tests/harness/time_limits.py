# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fixture that doubles the drivers' timeouts, because the tests and their servers share few cores.

It applies only inside the test process: a run through Ansible uses the real timeouts. A test can override a timeout.
"""

from importlib import import_module

import pytest

_FACTOR = 2
_LIMITS = {
    "common.polling": ("SETTLE_TIMEOUT", "UNCHANGED_TIMEOUT"),
    "beam.members": ("_REMOVAL_TIMEOUT",),
    "ejabberd.changes": ("_LISTED_TIMEOUT", "_FORGET_TIMEOUT"),
    "erlang.connector": ("_LEAVE_TIMEOUT",),
    "erlang.pruner": ("_SYNC_TIMEOUT", "_DISCONNECT_TIMEOUT"),
    "etcd.members": ("_COMMIT",),
    "exec.changes": ("_CONNECT_TIMEOUT", "_REMOVAL_TIMEOUT"),
    "external.driver": ("_CONFIRM_TIMEOUT", "_CATCH_UP_TIMEOUT"),
    "rabbitmq.changes": ("_REPLICAS",),
    "redis_cluster.driver": ("GOSSIP", "_SYNC"),
    "tables.table_driver": ("_PROPAGATION_TIMEOUT", "_RETRY_TIMEOUT"),
}


@pytest.fixture(autouse=True)
def longer_time_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    for name, limits in _LIMITS.items():
        module = import_module(f"ansible_collections.selfheal.cluster.plugins.module_utils._drivers.{name}")
        for limit in limits:
            monkeypatch.setattr(module, limit, getattr(module, limit) * _FACTOR)
