# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An option without an effect is refused, and the same option is accepted where it has one."""

import re

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._config.unused_options import find_unused_for_driver
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError

APP = {"node_basename": "app"}
SOURCES = {
    "dns": {"query": "a.test", **APP},
    "gossip": {},
    "inventory": {"sources": ["hosts"], **APP},
    "kubernetes": APP,
}
LOGIN = {"host": "https://api.test", "api_key": "token"}
PATTERN = {"node_basename": "app-*"}


def parse(strategy, written, **options):
    params = {"strategy": strategy, "config": {**SOURCES[strategy], **written.get("config", {})}}
    return parse_topology({**written, **params}, **options)


def source(strategy, key, value, unused, used):
    return (strategy, f"config.{key}", *({"config": {key: value, **more}} for more in (unused, used)))


def driver(name, key, value, unused, used):
    cases = ({"driver": name, "driver_config": {key: value, **more}} for more in (unused, used))
    return ("dns", f"driver_config.{key}", *cases)


def port(strategy, key, name, option):
    used = {"config": {key: "dist"}, "driver": name}
    return strategy, f"config.{key}", {**used, "driver_config": {option: 1}}, used


def policy(key, value, unused, used):
    return ("dns", f"policy.{key}", *({"driver": name, "policy": {key: value}} for name in (unused, used)))


OTHERS = {"driver_config": {"other_applications": ["admin"]}}
PORTS = {"driver_config": {"port": 1, "epmd_port": 2}}
MIXED = {"config": PATTERN, "extra_sources": [{"strategy": "dns", "config": SOURCES["dns"]}]}


@pytest.mark.parametrize(
    ("strategy", "path", "unused", "used"),
    [
        source("dns", "epmd_port", 1, {}, PATTERN),
        source("dns", "port", 1, {"nameservers": ["127.0.0.1:2"]}, {"nameservers": ["127.0.0.1:2", "127.0.0.2"]}),
        source("dns", "port", 1, {"nameservers": ["127.0.0.1:2"]}, {}),
        source("dns", "port", 1, {"nameservers": ["127.0.0.1:2"]}, {"nameservers": ["not an address"]}),
        ("dns", "config.allow_empty", {"config": {"allow_empty": True}}, {**MIXED, "config": {"allow_empty": True}}),
        source("gossip", "multicast_ttl", 2, {}, {"multicast_ttl": 1}),
        source("kubernetes", "cluster_domain", "a.test", {}, {"mode": "dns"}),
        source("kubernetes", "context", "prod", LOGIN, {"host": LOGIN["host"]}),
        source("kubernetes", "kubeconfig", "file", LOGIN, {"api_key": "token"}),
        port("kubernetes", "port_name", "erlang", "port"),
        port("inventory", "port_variable", "etcd", "client_port"),
        driver("erlang", "epmd_port", 2, {"port": 1}, {}),
        driver("etcd", "backup_keep", 1, {}, {"backup": "/backups"}),
        driver("etcd", "backup_timeout", "1m", {}, {"backup": "/backups"}),
        driver("etcd", "password", "secret", {}, {"username": "root"}),
        ("dns", "driver_config.other_applications", {**OTHERS, "config": PATTERN}, {**OTHERS, **MIXED}),
        ("dns", "driver_config.epmd_port", PORTS, {**PORTS, **MIXED}),
        ("dns", "driver_config.epmd_port", PORTS, {**PORTS, "driver": "rabbitmq"}),
        policy("accept_loss", ["*"], "exec", "erlang"),
        policy("allow_new_cluster", True, "exec", "redis_cluster"),
        policy("drain", True, "ejabberd", "etcd"),
        policy("handover_for", "1m", "etcd", "erlang"),
        policy("min_tolerance", 1, "erlang", "etcd"),
        policy("silent_is_dead", True, "etcd", "rabbitmq"),
    ],
)
def test_option_is_refused_only_where_it_has_no_effect(strategy, path, unused, used):
    with pytest.raises(OptionError, match=f"^{re.escape(path)}: has no effect [^;]*$"):
        parse(strategy, unused)
    assert parse(strategy, used).warnings == ()


@pytest.mark.parametrize(
    "written",
    [
        {"policy": {"drain": False, "min_tolerance": 0, "accept_loss": []}},
        {"driver": "etcd", "policy": {"handover_for": "0s"}, "driver_config": {"backup_keep": 3}},
        {"policy_override": {"drain": True}},
        {"policy": {"prune": False, "max_prune": "1"}},
        {"driver": "redis_cluster", "driver_config": {"password": "secret"}},
        {"driver": "ejabberd", "policy": {"accept_loss": ["*"]}},
        {"config": PATTERN, "driver_config": {"other_applications": []}},
    ],
)
def test_defaults_limits_and_overrides_for_all_topologies_are_accepted(written):
    assert parse("dns", written).warnings == ()


def test_port_of_a_source_is_used_with_a_pattern_and_by_redis():
    parse("kubernetes", {"config": {"port_name": "dist", **PATTERN}, "driver_config": {"port": 1}})
    parse("kubernetes", {"config": {"port_name": "redis"}, "driver": "redis_cluster", "driver_config": {"port": 1}})


def test_one_error_names_all_unused_keys_and_a_pause_needs_none_removed():
    written = {"policy": {"drain": True, "min_tolerance": 1}}
    with pytest.raises(OptionError, match=r"^policy.drain: .*; policy.min_tolerance: has no effect with driver 'erl"):
        parse("dns", written)
    assert parse("dns", written, uses_driver=False).driver == "erlang"


@pytest.mark.parametrize("options", [{"driver": "typo", "policy": {"drain": True}}, {"strategy": "gossip"}])
def test_options_that_are_not_validated_yet_may_be_wrong_or_missing(options):
    assert list(find_unused_for_driver(options)) == []
