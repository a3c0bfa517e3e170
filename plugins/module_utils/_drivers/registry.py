# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The registry that finds and creates drivers by name.

Ansible compiles each imported file of a collection in every run, so a driver's code is imported only when a topology
uses it. Reading a lazily imported name runs its import, hence the lambdas.
"""

from collections.abc import Callable, Mapping

from .._model.options import DriverOptions, Topology
from .ejabberd import options as ejabberd
from .erlang import options as erlang
from .etcd import options as etcd
from .exec import options as exec_driver
from .external import options as external
from .rabbitmq import options as rabbitmq
from .redis_cluster import options as redis_cluster
lazy from .base import Driver
lazy from .ejabberd.driver import EjabberdDriver
lazy from .erlang.driver import ErlangDriver
lazy from .etcd.driver import EtcdDriver
lazy from .exec.driver import ExecDriver
lazy from .external.driver import ExternalDriver
lazy from .rabbitmq.driver import RabbitDriver
lazy from .redis_cluster.driver import RedisClusterDriver

_DRIVERS: Mapping[str, tuple[Callable[[], Callable[[Topology], Driver]], DriverOptions]] = {
    "erlang": (lambda: ErlangDriver, erlang.OPTIONS),
    "ejabberd": (lambda: EjabberdDriver, ejabberd.OPTIONS),
    "etcd": (lambda: EtcdDriver, etcd.OPTIONS),
    "exec": (lambda: ExecDriver, exec_driver.OPTIONS),
    "external": (lambda: ExternalDriver, external.OPTIONS),
    "rabbitmq": (lambda: RabbitDriver, rabbitmq.OPTIONS),
    "redis_cluster": (lambda: RedisClusterDriver, redis_cluster.OPTIONS),
}
NAMES = tuple(_DRIVERS)
OPERATIONS = tuple(operation for _load, options in _DRIVERS.values() for operation in options.operations)
COLUMNS = tuple(column for _load, options in _DRIVERS.values() for column in options.columns)
METRICS = {name: text for _load, options in _DRIVERS.values() for name, text in options.metrics.items()}
DISPLAYS = tuple(options.display for _load, options in _DRIVERS.values() if options.display)


def create_driver(topology: Topology) -> Driver:
    """Create the topology's driver. No connection is opened yet.

    :raises OptionError: an option cannot be used, for example because the cookie file is unreadable.
    """
    return import_driver(topology.driver)(topology)


def import_driver(driver: str) -> Callable[[Topology], Driver]:
    """Import a driver's code, and return its class."""
    load, _options = _DRIVERS[driver]
    return load()


def get_declared_options(driver: str) -> DriverOptions:
    """Return the options that a driver declares."""
    if driver not in _DRIVERS:
        raise ValueError(driver)
    _load, options = _DRIVERS[driver]
    return options
