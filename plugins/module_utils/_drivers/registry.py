# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The registry that finds and creates drivers by name."""

from __future__ import annotations

from typing import Callable, Mapping

from .._model.options import DriverOptions, Topology
from .base import Driver
from .ejabberd import driver as ejabberd
from .erlang import driver as erlang
from .etcd import driver as etcd
from .exec import driver as exec_driver
from .external import driver as external
from .rabbitmq import driver as rabbitmq
from .redis_cluster import driver as redis_cluster

_DRIVERS: Mapping[str, tuple[Callable[[Topology], Driver], DriverOptions]] = {
    "erlang": (erlang.ErlangDriver, erlang.OPTIONS),
    "ejabberd": (ejabberd.EjabberdDriver, ejabberd.OPTIONS),
    "etcd": (etcd.EtcdDriver, etcd.OPTIONS),
    "exec": (exec_driver.ExecDriver, exec_driver.OPTIONS),
    "external": (external.ExternalDriver, external.OPTIONS),
    "rabbitmq": (rabbitmq.RabbitDriver, rabbitmq.OPTIONS),
    "redis_cluster": (redis_cluster.RedisClusterDriver, redis_cluster.OPTIONS),
}
NAMES = tuple(_DRIVERS)
OPERATIONS = tuple(operation for _create, options in _DRIVERS.values() for operation in options.operations)
COLUMNS = tuple(column for _create, options in _DRIVERS.values() for column in options.columns)
METRICS = {name: text for _create, options in _DRIVERS.values() for name, text in options.metrics.items()}
DISPLAYS = tuple(options.display for _create, options in _DRIVERS.values() if options.display)


def create_driver(topology: Topology) -> Driver:
    """Create the topology's driver. No connection is opened yet.

    :raises OptionError: an option cannot be used, for example because the cookie file is unreadable.
    """
    create, _options = _DRIVERS[topology.driver]
    return create(topology)


def get_declared_options(driver: str) -> DriverOptions:
    """Return the options that a driver declares."""
    if driver not in _DRIVERS:
        raise ValueError(driver)
    _create, options = _DRIVERS[driver]
    return options
