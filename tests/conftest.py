# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings for all test processes."""

import gc
import os
import sys

import pytest
from hypothesis import settings
from hypothesis.internal.conjecture import providers
from hypothesis.internal.constants_ast import Constants

from tests.harness.docs.declarations import pytest_configure, pytest_runtest_call, pytest_runtest_setup  # noqa: F401

# With the default threshold, searching the many long-lived objects for cycles takes a tenth of the time.
gc.set_threshold(100_000)

# Only make fuzz, which sets FUZZ_EXAMPLES, tries new inputs. The profiles of the suites inherit this one.
_IS_SEEDED = "FUZZ_EXAMPLES" not in os.environ
settings.register_profile("inputs", settings.get_profile("default"), derandomize=_IS_SEEDED, print_blob=True)
settings.load_profile("inputs")
if _IS_SEEDED:
    # Hypothesis also draws the literals of all imported modules, so any edit or import would change the inputs.
    providers._get_local_constants = Constants


@pytest.fixture(autouse=True)
def _forget_tracked_secrets(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep one test's secrets out of the next test's messages. Ansible tracks them for the whole process."""
    if module := sys.modules.get("ansible.module_utils._internal._secrets"):
        empty = {"_matcher": module._Fixed4Matcher(), "_secrets": set(), "_forms": set()}
        for name, value in empty.items():
            monkeypatch.setattr(module._secret_masker, name, value)
