# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The root of the checkout, the collections path that links to it, and a helper that hides an installed library."""

import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COLLECTIONS = ROOT / ".build" / "collections"
BASE_PYTHON = Path(sys.executable).resolve()
"""Python outside the virtual environment. With this interpreter, a task runs as an ordinary module."""


def without_library(directory: Path, package: str) -> str:
    """Return a ``PYTHONPATH`` entry that makes importing ``package`` fail, as if it were not installed."""
    place = directory / "without" / package
    place.mkdir(parents=True)
    (place / "__init__.py").write_text("raise ImportError('it is not installed')\n")
    return str(place.parent)
