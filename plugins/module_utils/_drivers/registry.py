# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The registry that finds and creates drivers by name.

Ansible compiles each imported file of a collection in every run, so a driver's code is imported only when a topology
uses it. The imports are statements, because Ansible reads those to decide which files a remote host gets.
"""

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING

from .._model.options import DriverOptions, Topology
from .ejabberd import options as ejabberd
from .erlang import options as erlang
from .etcd import options as etcd
from .exec import options as exec_driver
from .external import options as external
from .rabbitmq import options as rabbitmq
from .redis_cluster import options as redis_cluster

if TYPE_CHECKING:
    from .base import Driver


def _load_erlang() -> Callable[[Topology], Driver]:
    from .erlang.driver import ErlangDriver

    return ErlangDriver


def _load_ejabberd() -> Callable[[Topology], Driver]:
    from .ejabberd.driver import EjabberdDriver

    return EjabberdDriver


def _load_etcd() -> Callable[[Topology], Driver]:
    from .etcd.driver import EtcdDriver

    return EtcdDriver


def _load_exec() -> Callable[[Topology], Driver]:
    from .exec.driver import ExecDriver

    return ExecDriver


def _load_external() -> Callable[[Topology], Driver]:
    from .external.driver import ExternalDriver

    return ExternalDriver


def _load_rabbitmq() -> Callable[[Topology], Driver]:
    from .rabbitmq.driver import RabbitDriver

    return RabbitDriver


def _load_redis_cluster() -> Callable[[Topology], Driver]:
    from .redis_cluster.driver import RedisClusterDriver

    return RedisClusterDriver


_DRIVERS: Mapping[str, tuple[Callable[[], Callable[[Topology], Driver]], DriverOptions]] = {
    "erlang": (_load_erlang, erlang.OPTIONS),
    "ejabberd": (_load_ejabberd, ejabberd.OPTIONS),
    "etcd": (_load_etcd, etcd.OPTIONS),
    "exec": (_load_exec, exec_driver.OPTIONS),
    "external": (_load_external, external.OPTIONS),
    "rabbitmq": (_load_rabbitmq, rabbitmq.OPTIONS),
    "redis_cluster": (_load_redis_cluster, redis_cluster.OPTIONS),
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
