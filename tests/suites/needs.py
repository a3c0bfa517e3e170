# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the libraries and programs that ``make setup`` installs and that this machine lacks."""

import os
import re
import shutil
import sys
from collections.abc import Sequence
from importlib import metadata
from pathlib import Path

from tests.harness.paths import ROOT


def extend_path() -> None:
    """Put this Python's programs on the PATH, and the servers' directories, which an ordinary user's PATH lacks."""
    path = os.environ.get("PATH", os.defpath).split(os.pathsep)
    first, last = [str(Path(sys.executable).parent)], ["/usr/sbin", "/sbin"]
    os.environ["PATH"] = os.pathsep.join([*(set(first) - set(path)), *path, *(one for one in last if one not in path)])


def _first_words(file: str) -> list[str]:
    return re.findall(r"^[\w.-]+", (ROOT / "tests" / file).read_text(), flags=re.MULTILINE)


def missing_libraries() -> list[str]:
    return [name for name in _first_words("requirements.txt") if not any(metadata.distributions(name=name))]


def missing_programs() -> list[str]:
    return [name for name in _first_words("programs.txt") if not shutil.which(name)]


def advice(missing: Sequence[str], then: str = "") -> str:
    """Return the sentence that says how to install what is missing."""
    more = f" and {len(missing) - 3} more" if len(missing) > 3 else ""
    return f"The tests need {', '.join(missing[:3])}{more}: run `make setup{then}`."
