# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs server versions from conda-forge, each in its own environment. This takes seconds and needs no root."""

import json
import os
import subprocess
from collections.abc import Mapping
from pathlib import Path

from tests.harness.paths import ROOT
from tests.releases.not_tried import NotTried
from tests.releases.root_folder import reason
from tests.suites.servers import SOFTWARE


class Conda:
    """The conda environments of one suite."""

    def __init__(self) -> None:
        self.path = os.environ["PATH"]

    def install(self, series: Mapping[str, str]) -> dict[str, str | NotTried]:
        """Install each software, and return its version or why it cannot be tried."""
        found: dict[str, str | NotTried] = {}
        for name, wanted in series.items():
            package = SOFTWARE[name].packages[0]
            command = [str(ROOT / "scripts" / "with-conda"), f"{package}={wanted}", "printenv", "PATH"]
            environment = {**os.environ, "PATH": self.path}
            done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
            if done.returncode:
                found[name] = NotTried(reason(done.stderr))
                continue
            self.path = done.stdout.strip()
            found[name] = version_in(Path(self.path.partition(os.pathsep)[0]).parent, package)
        return found


def version_in(prefix: Path, package: str) -> str:
    (record,) = prefix.glob(f"conda-meta/{package}-[0-9]*.json")
    return json.loads(record.read_text())["version"]
