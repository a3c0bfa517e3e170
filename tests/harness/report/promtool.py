# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs promtool, with which Prometheus validates metrics, rules and expressions."""

from pathlib import Path

from tests.harness.processes import run_command


def promtool(*arguments: str, text: str = "", directory: Path | None = None) -> None:
    """Run promtool, with ``text`` as its standard input.

    :raises AssertionError: promtool failed or printed a warning.
    """
    done = run_command(["promtool", *arguments], input=text, cwd=directory, timeout=60)
    assert done.returncode == 0, done.stdout + done.stderr
    assert not done.stderr.strip(), done.stderr
