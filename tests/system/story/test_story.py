# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The start page's project behaves the same in every place. tests/guides has the place that needs Kubernetes."""

from functools import partial

import pytest

from tests.harness.schedule.booted import booted
from tests.harness.story.places import (
    AwxObjects,
    AwxRole,
    AwxSchedule,
    ByHand,
    Cron,
    CronFromHome,
    DynamicLoop,
    Place,
    QuickDynamicLoop,
    SystemdFromHome,
    SystemdLoop,
)
from tests.harness.story.site import members_on, running_site
from tests.harness.story.steps import run_brief_story, run_operations, run_story

pytestmark = pytest.mark.timeout(1800)


@pytest.mark.long
@pytest.mark.parametrize("place", [QuickDynamicLoop, AwxObjects])
def test_project_handles_a_restart_a_crash_and_a_retirement(place: type[Place]) -> None:
    run_brief_story(place)


@pytest.mark.long
@pytest.mark.parametrize("place", [DynamicLoop, AwxObjects, ByHand, Cron, AwxRole])
def test_project_handles_new_hosts_restarts_a_crash_and_a_retirement(place: type[Place]) -> None:
    run_story(place)


@pytest.mark.long
@pytest.mark.booted
def test_loop_handles_the_same_under_systemd() -> None:
    with booted() as controller:
        run_story(partial(SystemdLoop, controller))


@pytest.mark.long
def test_cron_does_its_whole_job_after_the_readmes_installation() -> None:
    run_operations(CronFromHome)


@pytest.mark.long
@pytest.mark.booted
def test_systemd_does_its_whole_job_after_the_readmes_installation() -> None:
    with booted() as controller:
        run_operations(partial(SystemdFromHome, controller))


@pytest.mark.long
def test_awx_does_its_whole_job_after_the_readmes_installation() -> None:
    run_operations(AwxSchedule)


@pytest.mark.long
def test_awx_job_without_state_says_that_it_keeps_a_retired_member() -> None:
    with running_site() as site, AwxObjects(site) as place:
        place.set_up(has_state=False)
        place.run()
        place.list_hosts(site.machines[:2])
        output = " ".join(place.run().split())
        assert len(members_on(site.machines[2])) == 3
        assert "chat@web3 stays as a guest" in output
        assert "converge_remove" in output
        assert "the hook on_event misses the changes between jobs" in output
