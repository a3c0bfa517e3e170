# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs by hand report a schedule that fails, is blocked or has stopped, and nothing else."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._state.events.schedule_health import INTERVAL_VARIABLE
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.check import (
    Criteria,
    format_check_line,
    topology_exit_code,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.page import render_page
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import detail_lines
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from ..copies.test_project_copies import NEW, OLD, SCHEDULE, Copies

DAY = 86400


def trouble(runs: Copies, after: float = 0, listed=OLD) -> dict[str, str]:
    runs("laptop").clock.advance(after - 60)
    found = runs.inspect(listed)["findings"]
    return {one["code"]: one["cause"] for one in found if one["code"] in ("schedule_failing", "schedule_overdue")}


def fail(runs: Copies, copy: str, cause: str = "the name does not exist") -> None:
    with pytest.raises(RoundAborted):
        runs(copy).converge(Discovery.failed([cause]))


def test_failure_is_reported_with_its_start_and_last_cause_until_a_scheduled_run_succeeds(tmp_path):
    runs = Copies(tmp_path)
    fail(runs, "laptop")
    assert not trouble(runs)
    fail(runs, SCHEDULE, "timeout")
    fail(runs, SCHEDULE)
    runs("laptop").converge(OLD)
    assert trouble(runs) == {
        "schedule_failing": "scheduled runs have failed or been blocked since 2027-01-15 08:02 UTC: discovery failed, "
        "so nothing was changed: the name does not exist"
    }
    runs(SCHEDULE).converge(OLD)
    assert not trouble(runs)


def test_every_report_shows_the_failure_and_check_fails_only_on_request(tmp_path):
    runs = Copies(tmp_path)
    fail(runs, SCHEDULE)
    result = parse_result("chat", runs("laptop").inspect(OLD))
    assert "the name does not exist" in " ".join(detail_lines(result))
    assert "the name does not exist" in render_page([result], "", "2027-01-15T08:00:00Z")
    assert format_check_line(result).startswith("chat: whole, but the schedule fails or is blocked: 3 of 3 connected")
    assert [topology_exit_code(result, Criteria((), asked)) for asked in (False, True)] == [0, 2]
    runs(SCHEDULE).converge(OLD)
    assert topology_exit_code(parse_result("chat", runs("laptop").inspect(OLD)), Criteria((), True)) == 0


def test_schedule_with_an_outdated_list_is_blocked(tmp_path):
    runs = Copies(tmp_path)
    for copy, listed in ((SCHEDULE, OLD), ("laptop", NEW), (SCHEDULE, OLD)):
        runs(copy).converge(listed)
    assert "laptop has listed the member" in trouble(runs, listed=NEW)["schedule_failing"]
    runs(SCHEDULE).converge(NEW)
    assert not trouble(runs, listed=NEW)


def test_stored_cause_is_masked_and_short(tmp_path):
    runs = Copies(tmp_path)
    schedule = runs(SCHEDULE).open_state().schedule
    schedule.mask_secrets = lambda text: text.replace("hunter2", "********")
    schedule.record_outcome(f"{'x' * 595} hunter2 {'y' * 9000}")
    stored = (runs.folder / "state.json").read_text()
    assert ("hunt" in stored, "yy" in stored) == (False, False)


@pytest.mark.parametrize("is_declared", [False, True])
@pytest.mark.parametrize(("interval", "limit"), [(60, 900), (225, 900), (300, 1200), (DAY, 4 * DAY)])
def test_schedule_is_overdue_after_four_intervals_and_at_least_15_minutes(
    tmp_path, monkeypatch, interval, limit, is_declared
):
    runs = Copies(tmp_path)
    if is_declared:
        monkeypatch.setenv(INTERVAL_VARIABLE, str(interval))
    for _run in range(1 if is_declared else 2):
        assert not trouble(runs, interval - 60), "runs by hand do not count"
        runs(SCHEDULE).converge(OLD)
    assert not trouble(runs, limit)
    assert trouble(runs, 1)["schedule_overdue"].startswith("no scheduled run has come since 2027-01-1")
    assert trouble(runs, 30 * DAY - limit - 1)
    assert not trouble(runs, 1), "the warning says that it ends after 30 days"


def test_schedule_whose_interval_is_unknown_is_overdue_after_a_day(tmp_path):
    runs = Copies(tmp_path)
    runs(SCHEDULE).converge(OLD)
    assert not trouble(runs, DAY)
    assert trouble(runs, 1)
