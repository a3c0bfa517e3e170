# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Readers see which strategies or drivers take an option: in its description, and in the list of each one's options."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.doc_fragments import discovery, membership
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers import registry as drivers
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Options
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry as strategies

TAKEN: Mapping[str, Mapping[str, Options]] = {
    "config": {name: strategies.options_of(name) for name in strategies.NAMES},
    "driver_config": {name: drivers.options_of(name) for name in drivers.NAMES},
}


def _documented(key: str) -> dict[str, Any]:
    fragment = discovery if key == "config" else membership
    found: dict[str, Any] = yaml.safe_load(fragment.ModuleDocFragment.DOCUMENTATION)["options"][key]
    return found


def _listed(words: Sequence[str]) -> str:
    return " and ".join(filter(None, (", ".join(words[:-1]), words[-1])))


def _lines(taken: Mapping[str, Options]) -> Iterator[str]:
    for name, options in taken.items():
        yield f"V({name}) takes {_listed([f'C({option})' for option in sorted(options.names)])}."


@pytest.mark.parametrize("key", TAKEN)
def test_an_option_begins_with_those_that_take_it(key: str) -> None:
    options = _documented(key)["suboptions"]
    for option, documented in options.items():
        taken_by = [f"V({name})" for name, options in TAKEN[key].items() if option in options.names]
        assert documented["description"][0].startswith(f"For {_listed(taken_by)}. "), option
    assert set(options) == {option for options in TAKEN[key].values() for option in options.names}


@pytest.mark.parametrize("key", TAKEN)
def test_each_strategy_and_driver_has_the_list_of_its_options(key: str) -> None:
    _introduction, *lines = _documented(key)["description"]
    assert lines == list(_lines(TAKEN[key]))
