# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reading several sources while one of them fails."""

import asyncio

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE, PARTIAL, Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.source_reader import (
    SourceReader,
    recovery_listener,
)

from tests.harness.simulation import virtual_time

from .scenes import A, B, listing

STATIC = {"strategy": "static", "config": {"nodes": [A]}}
DNS = {"strategy": "dns", "config": {"query": "app.example", "node_basename": "app", "timeout": 4}}
FAILED, FOUND, INVALID = Discovery.failed(["no reply"]), listing([B]), OptionError("kubeconfig", "the file is empty")


def read(answers, pauses, is_loop=True, second=DNS):
    """Read after each pause. ``answers`` are those of the second source, each with the seconds that it takes.

    Return the status and the duration of each read, and "recovered" where the reader has started a round.
    """

    async def poll(one, _attempt):
        seconds, answer = (0, listing([A])) if one.prefix == source.parts[0].prefix else next(remaining)
        await asyncio.sleep(seconds)
        if answer is INVALID:
            raise answer
        return answer

    async def run():
        recovery_listener.set((lambda: log.append("recovered")) if is_loop else None)
        reader, now = SourceReader(source, poll), asyncio.get_running_loop().time
        for pause in pauses:
            await asyncio.sleep(pause)
            began = now()
            log.append(((await reader.read(0)).status, now() - began))

    source, remaining, log = parse_topology({**STATIC, "extra_sources": [second]}).source, iter(answers), []
    virtual_time.run(run())
    return log


def test_loop_does_not_wait_for_a_source_that_has_timed_out_and_stays_partial_until_it_responds():
    log = read([(4, FAILED), (4, FAILED), (2, FOUND), (1, FOUND)], [0, 5, 5])
    assert log == [(PARTIAL, 4), (PARTIAL, 0), "recovered", (COMPLETE, 1)]


@pytest.mark.parametrize(
    ("first", "options"),
    [
        pytest.param((4, FOUND), {}, id="slow"),
        pytest.param((2, FAILED), {}, id="fails quickly"),
        pytest.param((4, FAILED), {"is_loop": False}, id="a single run"),
        pytest.param((4, FAILED), {"second": {**STATIC, "config": {"nodes": [B]}}}, id="no timeout"),
    ],
)
def test_no_other_answer_is_reused(first, options):
    assert read([first, (1, FOUND)], [10, 0], **options)[1] == (COMPLETE, 1)


def test_invalid_option_is_an_error_at_first_and_later_makes_the_discovery_partial():
    with pytest.raises(OptionError):
        read([(0, INVALID)], [0])
    assert read([(0, FOUND), (0, INVALID)], [0, 0])[1] == (PARTIAL, 0)
