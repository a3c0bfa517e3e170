# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the contributors' scripts."""

import shutil
import subprocess

from tests.harness.paths import ROOT


def test_running_tests_before_the_setup_fails(tmp_path):
    shutil.copytree(ROOT / "scripts", tmp_path / "scripts")
    done = subprocess.run(["env", "CI=", tmp_path / "scripts/test"], capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert "Run: make setup" in done.stderr
