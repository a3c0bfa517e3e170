# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures and collection hooks that the system tests share."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness import http_service
from tests.harness.ansible.command import Ansible
from tests.harness.awx.api import Awx, awx
from tests.harness.erlang.rabbitmq import Rabbits, rabbits_again
from tests.harness.hooked_project import Project
from tests.harness.isolation import pytest_pyfunc_call  # noqa: F401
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


# Tests in these files do not use Ansible, unless they take the fixture "ansible".
_CORE_FILES = (
    "test_converge_",
    "test_dns",
    "test_ejabberd",
    "test_erl",
    "test_etcd",
    "test_exec.py",
    "test_exec_",
    "test_external",
    "test_fence",
    "test_gossip",
    "test_hosts",
    "test_kubernetes",
    "test_local_epmd",
    "test_member_tables",
    "test_port_forward",
    "test_prometheus",
    "test_rabbitmq",
    "test_rancher",
    "test_redis_cluster",
)


_DESELECTED_REASONS = pytest.StashKey[Counter[str]]()


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    for item in items:
        if item.path.name.startswith(_CORE_FILES) and "ansible" not in getattr(item, "fixturenames", ()):
            item.add_marker("core")
    if "TEST_KUBECONFIG" in os.environ:
        _deselect_tests_that_need_the_double(config, items)


def _deselect_tests_that_need_the_double(config: pytest.Config, items: list[pytest.Item]) -> None:
    deselected = [item for item in items if item.get_closest_marker("double")]
    reasons = (mark.args[0] for item in deselected if (mark := item.get_closest_marker("double")))
    config.stash[_DESELECTED_REASONS] = Counter(reasons)
    config.hook.pytest_deselected(items=deselected)
    items[:] = [item for item in items if item not in deselected]


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    for reason, count in config.stash.get(_DESELECTED_REASONS, Counter()).items():
        terminalreporter.line(f"deselected because they need the Kubernetes test double: {count} tests: {reason}")
