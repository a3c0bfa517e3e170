# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the Debian mirror that this machine's apt uses, and installs a Debian root directory from it."""

import subprocess
from collections.abc import Sequence
from pathlib import Path

PRIVATE_MOUNTS = ("unshare", "--mount", "--propagation", "private", "--")
"""A command prefix that keeps the command's mounts from other processes."""
_SCRIPTS = Path("/usr/share/debootstrap/scripts")
_SYSTEM = Path("/etc/os-release")


def system() -> dict[str, str]:
    """Return the fields of /etc/os-release, such as ``ID`` and ``VERSION_CODENAME``."""
    return dict(line.split("=", 1) for line in _SYSTEM.read_text().splitlines() if "=" in line)


def mirror() -> str | None:
    """Return the URL from which apt installs this machine's release, or None."""
    codename = system()["VERSION_CODENAME"]
    command = ["apt-get", "indextargets", "--format", "$(CODENAME) $(RELEASE) $(COMPONENT) $(REPO_URI)"]
    lines = subprocess.run([*command, "Created-By: Packages"], check=True, capture_output=True, text=True).stdout
    targets = [line.split() for line in lines.splitlines()]
    return next((words[-1] for words in targets if "main" in words and codename in words), None)


def debian_mirror() -> str | None:
    """Return :func:`mirror` if this machine runs Debian, else None."""
    return mirror() if system().get("ID") == "debian" else None


def debootstrap(
    suite: str, root: Path, source: str, *options: str, prefix: Sequence[str] = PRIVATE_MOUNTS
) -> list[str]:
    """Return the command that installs a minimal Debian into ``root`` from the mirror ``source``."""
    # debootstrap has no script for suites newer than itself. They use the script of unstable (sid).
    script = [] if (_SCRIPTS / suite).exists() else ["sid"]
    return [*prefix, "debootstrap", "--variant=minbase", *options, suite, str(root), source, *script]
