# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option declarations of strategies and drivers, and the argument specs built from them."""

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils import _drivers, _strategies
from ansible_collections.selfheal.cluster.plugins.module_utils._config.argument_spec import (
    CONFIG_SPEC,
    DRIVER_CONFIG_SPEC,
    merge_specs,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers import registry as drivers
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Option, Options, StrategyOptions
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry as strategies

DECLARATIONS = [
    *((name, strategies.get_declared_options(name)) for name in strategies.NAMES),
    *((name, drivers.get_declared_options(name)) for name in drivers.NAMES),
]


def _implementations(package: Any) -> set[str]:
    """Return the names of a package's modules and subpackages, except the shared ones."""
    place = Path(package.__path__[0])
    files = {path.stem for path in place.glob("[!_]*.py")} - {"options", "registry"}
    return files | {path.parent.name for path in place.glob("*/__init__.py")} - {"common"}


def test_registries_list_every_strategy_and_driver() -> None:
    assert _implementations(_strategies) == set(strategies.NAMES)
    assert {path.parent.name for path in Path(_drivers.__path__[0]).glob("*/driver.py")} == set(drivers.NAMES)


def test_unknown_strategy_or_driver_name_is_rejected() -> None:
    for registry in (strategies, drivers):
        with pytest.raises(ValueError, match="zookeeper"):
            registry.get_declared_options("zookeeper")


def test_merged_argument_specs_keep_option_types_and_mark_secrets_as_no_log() -> None:
    assert (CONFIG_SPEC["secret"], CONFIG_SPEC["port"]) == ({"type": "str", "no_log": True}, {"type": "int"})
    assert DRIVER_CONFIG_SPEC["cookie"] == {"type": "str", "no_log": True}
    secrets = {name for spec in (CONFIG_SPEC, DRIVER_CONFIG_SPEC) for name in spec if spec[name].get("no_log")}
    assert secrets == {"api_key", "cookie", "password", "secret", "secrets"}


@pytest.mark.parametrize("other", [Option("int"), Option("list", elements="str"), Option(no_log=True)])
def test_conflicting_declarations_of_an_option_are_rejected(other: Option) -> None:
    same = Options({"host": Option(default="a", required=True, choices=("a",))})
    assert merge_specs([Options({"host": Option()}), same]) == {"host": {"type": "str"}}
    with pytest.raises(ValueError, match="option 'host' is declared as"):
        merge_specs([Options({"host": Option()}), Options({"host": other})])


@pytest.mark.parametrize(("name", "options"), DECLARATIONS)
def test_default_value_of_each_option_passes_its_validation(name: str, options: Options) -> None:
    for key, option in options.options.items():
        assert not (option.required and option.default is not None), key
        if option.default is not None:
            option.check(key, option.default)
            chosen = option.default if isinstance(option.default, tuple) else (option.default,)
            assert not option.choices or set(chosen) <= set(option.choices), key


def test_drivers_refer_only_to_options_that_exist() -> None:
    known = {"connect", "disconnect", "list_nodes", "fence"}
    for name in drivers.NAMES:
        options = drivers.get_declared_options(name)
        assert set(options.supported) <= known
        assert set(options.builtin_calls) <= set(options.supported)


def test_discovery_strategies_declare_the_expected_capabilities() -> None:
    def strategies_with(capability: str) -> set[str]:
        return {name for name in strategies.NAMES if getattr(strategies.get_declared_options(name), capability)}

    assert strategies_with("watchable") == strategies_with("uses_kubernetes_api") == {"kubernetes"}
    assert strategies_with("has_ttl") == {"dns", "dns_srv", "kubernetes_dns", "kubernetes_dns_srv"}
    assert strategies_with("may_be_written") == {"static", "inventory"}
    assert strategies_with("samples") == {"dns", "dns_srv"}
    assert set(strategies.NAMES) - strategies_with("authoritative") == {"gossip"}
    has_cross_check = strategies.get_declared_options("kubernetes").has_cross_check
    assert has_cross_check({"lookup": "endpoints"})
    assert not has_cross_check({"lookup": "pods"})
    assert not StrategyOptions().has_cross_check({})
