# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Asserts upper bounds on elapsed time, with a margin for a busy machine.

with within(4, work=0.5):
    ...                    # waits for a 4 s timeout, and does work that takes 0.5 s on an idle machine
"""

import os
import time
from collections.abc import Generator
from contextlib import contextmanager

BUSY = float(os.environ.get("TEST_BUSY_FACTOR", "4"))
"""How many times slower work may be than on an idle machine. It also scales the limits of ``wait_until``."""


@contextmanager
def within(seconds: float, *, work: float = 1.0) -> Generator[None]:
    """Assert that the block takes less than ``seconds + BUSY * work``.

    :param seconds: the time that the block may spend waiting.
    :param work: the time that the rest of the block takes on an idle machine.
    """
    limit = seconds + BUSY * work
    start = time.monotonic()
    yield
    took = time.monotonic() - start
    assert took < limit, f"took {took:.2f} s, but the limit is {limit:g} s"
