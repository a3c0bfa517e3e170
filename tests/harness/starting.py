# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Distinguishes servers that fail to start from a test that fails. Only the first is a reason to repeat the test."""

from collections.abc import Generator
from contextlib import contextmanager

from tests.suites.needs import advice, missing_programs


class ServerDidNotStart(Exception):
    """A failure of the first start of a test's servers, which the collection cannot have caused."""


@contextmanager
def starting(server: str) -> Generator[None]:
    """Raise :class:`ServerDidNotStart` for any error in the block.

    The block must only start fresh servers. A restart, a start that joins a cluster which the collection has changed,
    a call of the collection or a ``yield`` to the test could fail by a real fault, which a repetition would hide.
    """
    # Some servers are started by a wrapper, and the block would wait for them until its deadline.
    missing = [program for program in missing_programs() if program.removesuffix("ctl") == server.lower()]
    assert not missing, advice(missing)
    try:
        yield
    except Exception as error:
        raise ServerDidNotStart(f"{server} did not start: {error}") from error
