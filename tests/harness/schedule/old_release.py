# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The release from which the porting guide starts. It comes from git's history, which only the nightly suites have."""

import subprocess
from pathlib import Path

from tests.harness.paths import ROOT

OLD_VERSION = "2.0.0"
_COMMIT = "718abd29"


def export_old_release(directory: Path) -> Path:
    subprocess.run(f"git archive {_COMMIT} | tar -xC {directory}", shell=True, cwd=ROOT, check=True)
    return directory
