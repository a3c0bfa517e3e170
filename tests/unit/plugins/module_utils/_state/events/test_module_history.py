# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the modules leave in the state for ``status``: pauses, and runs that a signal has ended."""

import asyncio
import getpass
import os
import re
import signal

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import SCHEDULE_VARIABLE
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile import runs
from ansible_collections.selfheal.cluster.plugins.modules import membership, membership_info, membership_pause
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.history import history_lines
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result
from ansible_collections.selfheal.cluster.plugins.plugin_utils._topology.arguments import build_validated_request

from tests.harness.simulation.cluster import Cluster, SimulatedDriver

from ..._planner.plans import names

NODES = names(1, 2, 3)


@pytest.fixture
def call(tmp_path, monkeypatch):
    monkeypatch.setenv("ANSIBLE_HOME", str(tmp_path / "home"))
    monkeypatch.setattr(runs, "create_driver", lambda _topology: SimulatedDriver(Cluster(NODES)))
    chat = {"topology": "chat", "strategy": "static", "config": {"nodes": sorted(NODES)}, "memory": str(tmp_path)}

    def call_module(module, options=frozendict(), check_mode=False):
        return module.run_module(build_validated_request({**chat, **options}, module.COMMAND.spec, check_mode)).values

    return call_module


def test_history_has_each_pause_and_who_ended_it(call):
    call(membership_pause, {"for": "1h"}, check_mode=True)
    for duration in ("0", "2h", "0", "0"):
        call(membership_pause, {"for": duration, "why": "db migration"})
    _heading, paused, resumed = (one.text for one in history_lines([parse_result("chat", call(membership_info))]))
    assert re.search(rf"chat: was paused until .* UTC \(db migration, paused by {getpass.getuser()}\)$", paused)
    assert resumed.endswith(f"chat: was resumed by {getpass.getuser()}")


def test_history_does_not_claim_a_resume_while_the_topology_has_a_pause_of_its_own(call):
    for duration in ("2h", "0"):
        call(membership_pause, {"for": duration, "paused_until": "2099-01-01 00:00 UTC"})
    assert [one["event"] for one in call(membership_info)["history"]] == ["paused"]


@pytest.mark.parametrize(("duration", "is_failing"), [("1h", False), ("0", True)])
def test_signal_during_the_first_run_fails_a_schedule_unless_it_is_a_loop(call, monkeypatch, duration, is_failing):
    async def hang(*_arguments):
        os.kill(os.getpid(), signal.SIGTERM)
        await asyncio.sleep(60)

    with monkeypatch.context() as scheduled:
        scheduled.setenv(SCHEDULE_VARIABLE, "nightly")
        scheduled.setattr(SimulatedDriver, "observe", hang)
        with pytest.raises(RoundError, match="interrupted"):
            call(membership, {"duration": duration})
    assert ("schedule_failing" in {one["code"] for one in call(membership_info)["findings"]}) == is_failing
