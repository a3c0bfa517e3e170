# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures that the system tests share."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness import http_service
from tests.harness.ansible.command import Ansible
from tests.harness.awx.api import Awx, awx
from tests.harness.erlang.rabbitmq import Rabbits, rabbits_again
from tests.harness.exec.files import FileCluster
from tests.harness.hooked_project import Project
from tests.harness.receiver import Receiver
from tests.harness.schedule.awx import Scheduler
from tests.harness.time_limits import longer_time_limits  # noqa: F401


@pytest.fixture
def ansible(tmp_path: Path) -> Ansible:
    return Ansible(tmp_path)


@pytest.fixture
def hooked(ansible: Ansible) -> Iterator[Project]:
    with http_service.running(Receiver()) as receiver:
        yield Project(ansible, receiver)


@pytest.fixture
def controller() -> Iterator[Awx]:
    """Yield a running test double of AWX."""
    with awx() as running:
        yield running


@pytest.fixture
def schedule(controller: Awx, tmp_path: Path) -> Scheduler:
    return Scheduler(tmp_path, controller)


@pytest.fixture(scope="session")
def rabbits() -> Iterator[Rabbits]:
    """Yield a function that returns the given number of fresh RabbitMQ nodes."""
    with rabbits_again() as take:
        yield take


@pytest.fixture
def files(tmp_path: Path) -> FileCluster:
    return FileCluster(tmp_path, 4)
