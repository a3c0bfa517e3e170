# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the options that would have no effect beside a topology's other options. Such an option is an error.

A value that equals the default asks for nothing, and is accepted. So is a setting of a feature that an explicit switch
turns off, such as ``prune`` or ``validate_certs``. No rule depends on the listed nodes, so scaling causes no error.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from .._drivers import registry as drivers
from .._model.endpoints import try_parse_endpoint
from .._model.errors import OptionError
from .._model.names import is_basename_pattern
from .._model.options import DriverOptions, Options, Source
from .._model.policy import POLICY_OPTIONS
from .._model.suggestions import join_problems
from .._strategies import registry as strategies
from .._strategies.kubernetes.naming_options import names_contain
from .argument_spec import DEFAULT_DRIVER
from .sources import written_sources
from .values import parse_duration

_PORT_OPTIONS = {"etcd": "client_port", "erlang": "port", "ejabberd": "port", "rabbitmq": "port"}
"""For each driver, the option that overrides the ports of the nodes."""


class Unused(NamedTuple):
    """An option without an effect. ``why`` continues "has no effect", and ends with the remedy."""

    section: str
    key: str
    why: str


def refuse_unused(found: Iterable[Unused]) -> None:
    """Raise an :class:`OptionError` that names all of these options, if there are any."""
    problems = [(f"{one.section}.{one.key}", f"has no effect {one.why}") for one in found]
    if problems:
        (first, problem), *others = problems
        raise OptionError(first, join_problems([problem, *map(": ".join, others)]))


def find_unused_in_source(source: Source, has_other_sources: bool) -> Iterator[Unused]:
    """Yield the unused options in the ``config`` of one source."""
    config, causes = source.config, {"multicast_ttl": "because the strategy sends no heartbeats. Remove it"}
    if not has_other_sources:
        causes["allow_empty"] = "without extra_sources. With one source, set policy.allow_empty instead"
    if "node_basename" in config and not is_basename_pattern(config["node_basename"]):
        causes["epmd_port"] = "unless config.node_basename is a pattern. Set driver_config.epmd_port instead"
    servers = [try_parse_endpoint(one) for one in config.get("nameservers") or ()]
    if servers and all(one and one.port for one in servers):
        causes["port"] = "because each of config.nameservers has a port. Remove it"
    if source.strategy == "kubernetes":
        if not names_contain(config, "cluster_domain"):
            causes["cluster_domain"] = "because the node names do not contain it. Remove it, or set config.mode"
        if config["host"] and config["api_key"]:
            for key in ("kubeconfig", "context"):
                causes[key] = "with config.host and config.api_key. Remove it, or remove those"
    return _select_changed("config", config, strategies.get_declared_options(source.strategy), causes)


def find_unused_ports(source: Source, driver: str, driver_config: Mapping[str, Any]) -> Iterator[Unused]:
    """Yield the option with which a source chooses each node's port, if the driver overrides that port."""
    option = _PORT_OPTIONS.get(driver)
    if option and driver_config[option] and not is_basename_pattern(source.config.get("node_basename")):
        for key in filter(source.config.get, ("port_name", "port_variable")):
            yield Unused("config", key, f"because driver_config.{option} overrides it. Remove one of them")


def find_unused_in_policy(policy: Mapping[str, Any], label: str, options: DriverOptions) -> Iterator[Unused]:
    """Yield the keys of ``policy`` that only other drivers use.

    :param label: the driver's name as messages show it.
    """
    for key, option in POLICY_OPTIONS.items():
        if option.is_driver_specific and key not in options.policy and not _is_off(policy.get(key)):
            yield Unused("policy", key, f"with {label}. Remove it")


def find_unused_for_driver(params: Mapping[str, Any]) -> Iterator[Unused]:
    """Yield the unused keys of ``policy`` and ``driver_config``, whose values need not have been validated."""
    config = params.get("driver_config") or {}
    driver = params.get("driver") or DEFAULT_DRIVER
    if driver not in drivers.NAMES:
        return
    options, causes = drivers.get_declared_options(driver), {}
    yield from find_unused_in_policy(params.get("policy") or {}, f"driver {driver!r}", options)
    patterns = [
        is_basename_pattern((one.get("config") or {}).get("node_basename")) for one in written_sources(params).values()
    ]
    if all(patterns):
        causes["other_applications"] = "because config.node_basename is a pattern. Remove it"
    if driver in ("erlang", "ejabberd") and config.get("port") and not any(patterns):
        causes["epmd_port"] = "because epmd is not queried if driver_config.port is set. Remove one of them"
    if not config.get("backup"):
        for key in ("backup_keep", "backup_timeout"):
            causes[key] = "without driver_config.backup. Set that directory, or remove this option"
    if driver == "etcd" and not config.get("username"):
        causes["password"] = "without driver_config.username. Set both"  # noqa: S105 - a message
    yield from _select_changed("driver_config", config, options, causes)


def _select_changed(
    section: str, values: Mapping[str, Any], options: Options, causes: Mapping[str, str]
) -> Iterator[Unused]:
    for key, why in causes.items():
        if key in options.names and values.get(key) not in (None, [], options.options[key].default):
            yield Unused(section, key, why)


def _is_off(value: Any) -> bool:
    """Return True for the default of a driver-specific key of the policy: false, empty or zero."""
    try:
        return not value or parse_duration("policy", value) == 0
    except OptionError:
        return False
