# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""On a machine whose only Python is too old, the Makefile gives one error with the remedy."""

import shutil
import subprocess
from pathlib import Path

import pytest

from tests.harness.paths import ROOT

_PROGRAMS = ("bash", "dirname", "echo", "expand", "flock", "grep", "locale", "make", "sed")


def _make(home: Path, target: str) -> subprocess.CompletedProcess[str]:
    """Run a target in a copy of the scripts. The only Python is a stand-in that fails as an older one would."""
    programs, checkout = home / "bin", home / "checkout"
    programs.mkdir()
    for name in _PROGRAMS:
        (programs / name).symlink_to(shutil.which(name))
    for name in ("python3", "python3.11"):
        (programs / name).write_text("#!/bin/sh\necho 'SyntaxError: invalid syntax' >&2\nexit 1\n")
        (programs / name).chmod(0o755)
    shutil.copytree(ROOT / "scripts", checkout / "scripts")
    (checkout / "tests").mkdir()
    for name in ("Makefile", ".python-version", "tests/programs.txt"):
        shutil.copy(ROOT / name, checkout / name)
    environment = {"HOME": str(home), "PATH": str(programs)}
    return subprocess.run(["make", target], cwd=checkout, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("target", ["demo", "test", "suites", "etcd"])
def test_target_names_the_python_that_it_needs_and_how_to_install_it(tmp_path: Path, target: str) -> None:
    done = _make(tmp_path, target)
    error, from_make = done.stderr.splitlines()
    assert (done.returncode, done.stdout) == (2, "")
    assert "needs Python 3.15" in error
    assert "install micromamba" in error
    assert from_make.startswith("make: ***")


def test_help_needs_no_python(tmp_path: Path) -> None:
    done = _make(tmp_path, "help")
    assert (done.returncode, done.stderr) == (0, "")
    assert "make demo" in done.stdout
