# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Running blocking functions in daemon threads."""

import asyncio
import threading

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.threads import to_thread

TIMEOUT = 60.0


def failing(error):
    def work() -> None:
        raise error

    return work


def test_to_thread_passes_on_the_result_or_the_exception() -> None:
    async def both() -> None:
        assert await to_thread(threading.get_ident) != threading.get_ident()
        with pytest.raises(KeyError, match="gone"):
            await to_thread(failing(KeyError("gone")))

    asyncio.run(both())


def test_abandoned_thread_ends_without_logging_an_error(caplog: pytest.LogCaptureFixture) -> None:
    release = threading.Event()

    async def abandon(then) -> None:
        future = to_thread(lambda: release.wait(TIMEOUT))
        future.cancel()
        if then:
            then()
            # The thread ends only after it has tried to deliver its result.
            await asyncio.get_running_loop().run_in_executor(None, join_others, before)

    before = set(threading.enumerate())
    asyncio.run(abandon(release.set))
    release.clear()
    asyncio.run(abandon(None))
    release.set()  # its loop is closed by now
    join_others(before)
    assert not caplog.records


def join_others(before) -> None:
    for thread in set(threading.enumerate()) - before - {threading.current_thread()}:
        if thread.daemon:
            thread.join(TIMEOUT)
            assert not thread.is_alive()
