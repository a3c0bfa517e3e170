# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the tests marked ``isolated`` in a network namespace with only loopback, so that they reach no resolver."""

import os
import subprocess
import sys
from collections.abc import Sequence
from typing import Any

import pytest

_INSIDE = "TEST_IS_ISOLATED"


def is_isolated() -> bool:
    return _INSIDE in os.environ


def run_isolated(command: Sequence[str], **options: Any) -> subprocess.CompletedProcess[str]:
    """Run a command in a new network namespace. ``options`` are passed to ``subprocess.run``."""
    unshare = ["unshare", "--net", *(["--map-root-user"] if os.geteuid() else [])]
    with_loopback = ["sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
    environment = {**os.environ, _INSIDE: "1"}
    return subprocess.run([*unshare, *with_loopback, *command], env=environment, text=True, check=False, **options)


def assert_isolated() -> None:
    """Fail unless the caller runs in the test's own namespace. Fixtures also run outside it."""
    assert _INSIDE in os.environ, "this changes the network: call it from the body of a test marked isolated"


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Run a marked test in a pytest process of its own, inside a new namespace."""
    if not pyfuncitem.get_closest_marker("isolated") or _INSIDE in os.environ:
        return None
    test = [sys.executable, "-m", "pytest", "--quiet", "-p", "no:cacheprovider", pyfuncitem.nodeid]
    done = run_isolated(test, cwd=pyfuncitem.config.rootpath, capture_output=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return True
