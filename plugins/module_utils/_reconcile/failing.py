# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``fail_on``: verdicts that make a run fail which else ended well."""

from __future__ import annotations

from typing import Callable, Collection

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import BUSY, fail_on_of
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import Returned


def failing_on(words: Collection[str], run: Callable[[], Returned]) -> Returned:
    """
    :param words: verdicts, and ``busy``.
    :raises OptionError: one of them is neither. Nothing was run.
    :raises RoundError: one of them holds at the end. The error has the whole result, with these words in ``failed_on``.
    """
    words = fail_on_of(words)
    returned = run()
    found = [word for word in returned.values["verdict_reasons"] if word in words]
    if BUSY in words and returned.values.get("busy"):
        problem = f"fail_on: {returned.values['busy']}"
        raise RoundError(problem, {**returned.values, "failed_on": [*found, BUSY]}, returned.warnings)
    if found:
        problem = f"fail_on: the verdict is {returned.values['verdict']}"
        if returned.values["verdict"] not in found:
            problem += f", and {' and '.join(found)} holds too"
        raise RoundError(problem, {**returned.values, "failed_on": found}, returned.warnings)
    return returned
