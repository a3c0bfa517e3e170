# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Asserts upper bounds on CPU time."""

import time
from collections.abc import Callable

TRIES = 3


def assert_cheap[T](action: Callable[[], T], seconds: float) -> T:
    """Assert that at least one of a few runs of ``action`` uses less than ``seconds`` of CPU, and return its result.

    Several runs are allowed because a garbage collection can inflate any single run.
    """
    took = []
    for _try in range(TRIES):
        start = time.process_time()
        result = action()
        took.append(time.process_time() - start)
        if took[-1] < seconds:
            return result
    raise AssertionError(f"used {took} s of CPU time, but the limit is {seconds} s")
