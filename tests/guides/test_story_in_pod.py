# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The start page's project behaves with a real Kubernetes API as it does in the places of tests/system/story."""

import pytest

from tests.harness.story.places import AwxScheduleWithKubernetes, Pod
from tests.harness.story.steps import run_operations, run_story


@pytest.mark.timeout(1800)
def test_project_handles_new_hosts_restarts_a_crash_and_a_retirement() -> None:
    run_story(Pod)


@pytest.mark.timeout(1800)
def test_pod_raises_the_alarm_and_obeys_a_retirement_a_new_cookie_and_a_pause() -> None:
    run_operations(Pod)


@pytest.mark.timeout(1800)
def test_awx_does_the_same_with_the_readmes_state_in_kubernetes() -> None:
    run_operations(AwxScheduleWithKubernetes)
