# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``watch``."""

from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.timing import parse_loop_timing
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Source
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import NAMES


def watches(strategy: str, watch: Any, duration: float = 0.0) -> bool:
    params = {"duration": duration, "interval": "30", "watch": watch}
    return parse_loop_timing(Source("chat", strategy, {}, True), params).watch


@pytest.mark.parametrize("strategy", NAMES)
def test_watch_auto_enables_watching_only_if_the_source_supports_it(strategy: str) -> None:
    assert watches(strategy, "auto") is (strategy == "kubernetes")
    assert watches(strategy, "no") is watches(strategy, False) is False


@pytest.mark.parametrize("watch", [True, "true", "True", "yes", "on", "1"])
def test_watch_option_accepts_ansible_booleans(watch: Any) -> None:
    assert watches("kubernetes", watch) is True


@pytest.mark.parametrize("duration", [0.0, 60.0])
@pytest.mark.parametrize("strategy", ["command", "static"])
def test_watch_true_falls_back_to_polling_with_one_warning(strategy: str, duration: float) -> None:
    pace = parse_loop_timing(
        Source("chat", strategy, {}, True), {"duration": duration, "interval": "1m", "watch": True}
    )
    assert (pace.watch, pace.interval) == (False, 60)
    assert [strategy in warning and "polled" in warning for warning in pace.warnings] == [True]


@pytest.mark.parametrize("strategy", NAMES)
@pytest.mark.parametrize(("watch", "polls"), [("auto", True), (True, True), (False, False)])
def test_only_dns_sources_are_polled_between_the_rounds(strategy: str, watch: Any, polls: bool) -> None:
    timing = parse_loop_timing(Source("chat", strategy, {}, True), {"duration": 60, "interval": "30", "watch": watch})
    assert timing.polls is (polls and "dns" in strategy)


@pytest.mark.parametrize("watch", ["auto", True])
def test_loop_that_follows_the_ttl_does_not_poll(watch: Any) -> None:
    timing = parse_loop_timing(Source("chat", "dns", {}, True), {"duration": 60, "interval": "ttl", "watch": watch})
    assert not timing.polls


def test_watch_option_rejects_values_other_than_auto_true_and_false() -> None:
    with pytest.raises(OptionError, match="watch: 'maybe' is not 'auto', true or false"):
        watches("kubernetes", "maybe")
