# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stands in for the official slim image of Python, so that a test needs no registry. It uses conda-forge's build."""

import re
import shutil
from pathlib import Path

from tests.harness.paths import ROOT
from tests.harness.processes import output_of

PACKAGES = ("ca-certificates", "netbase", "tzdata")
"""The Debian packages that the official image adds."""


def add_python(root: Path, image: str) -> None:
    """Add the Python of an image, such as ``python:3.15-slim``. As there, it is in /usr/local, without bytecode."""
    version = re.search(r"/python:([\d.]+)-slim", image)[1]
    command = [ROOT / "scripts" / "with-conda", f"python={version}", "python3", "-c", "import sys; print(sys.prefix)"]
    prefix = output_of(command).splitlines()[-1]
    unwanted = shutil.ignore_patterns("__pycache__", "*.a", "test")
    shutil.copytree(prefix, root / "opt" / "python", symlinks=True, ignore=unwanted)
    for name in ("bin/python3", f"lib/python{version}"):
        link = root / "usr" / "local" / name
        link.parent.mkdir(parents=True, exist_ok=True)
        link.symlink_to(f"/opt/python/{name}")
