# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the option documentation matches the options that each strategy and driver supports."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.doc_fragments import discovery, membership
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers import registry as drivers
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Options
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry as strategies

SUPPORTED: Mapping[str, Mapping[str, Options]] = {
    "config": {name: strategies.get_declared_options(name) for name in strategies.NAMES},
    "driver_config": {name: drivers.get_declared_options(name) for name in drivers.NAMES},
}


def _documented(key: str) -> dict[str, Any]:
    fragment = discovery if key == "config" else membership
    found: dict[str, Any] = yaml.safe_load(fragment.ModuleDocFragment.DOCUMENTATION)["options"][key]
    return found


def _listed(words: Sequence[str]) -> str:
    return " and ".join(filter(None, (", ".join(words[:-1]), words[-1])))


def _lines(supported: Mapping[str, Options]) -> Iterator[str]:
    for name, options in supported.items():
        yield f"V({name}) takes {_listed([f'C({option})' for option in sorted(options.names)])}."


@pytest.mark.parametrize("key", SUPPORTED)
def test_option_description_starts_by_naming_the_strategies_or_drivers_that_support_it(key: str) -> None:
    options = _documented(key)["suboptions"]
    for option, documented in options.items():
        supported_by = [f"V({name})" for name, options in SUPPORTED[key].items() if option in options.names]
        assert documented["description"][0].startswith(f"For {_listed(supported_by)}. "), option
    assert set(options) == {option for options in SUPPORTED[key].values() for option in options.names}


@pytest.mark.parametrize("key", SUPPORTED)
def test_documentation_lists_the_options_of_each_strategy_and_driver(key: str) -> None:
    _introduction, *lines = _documented(key)["description"]
    assert lines == list(_lines(SUPPORTED[key]))
