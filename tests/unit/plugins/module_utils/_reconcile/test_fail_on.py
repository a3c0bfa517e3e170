# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``fail_on``."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import ModuleResult
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import run_with_fail_on_check


@pytest.mark.parametrize(("words", "failed_on"), [(["busy"], ["busy"]), (["split"], ["split"])])
def test_error_raised_by_the_fail_on_option_carries_the_full_result_and_warnings(words, failed_on) -> None:
    values = {"verdict": "split", "verdict_reasons": ["split"], "busy": "process 7 changes this cluster"}
    with pytest.raises(RoundError, match="^fail_on: ") as caught:
        run_with_fail_on_check(words, lambda: ModuleResult(values, ["a member is silent"]))
    assert caught.value.result == {**values, "failed_on": failed_on}
    assert caught.value.warnings == ["a member is silent"]
