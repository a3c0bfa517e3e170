# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Divides a project's files between a schedule's ConfigMap and its Secret, and maps their keys back to paths."""

from __future__ import annotations

import hashlib
import os
import re
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

from ...module_utils._io.text import decode_file
from .._inventory.source_options import PluginError
from .plain_secrets import find_secret_line
from .project import VAULT_HEADER, Project

MAX_OBJECT_BYTES = 1 << 20
"""Kubernetes's limit on the sum of the values in a ConfigMap or a Secret."""
_KEY = re.compile(r"(?!\.\.)[\w.-]{1,253}", re.ASCII)
_CERTIFICATES = re.compile(rb"(?:\s*-----BEGIN CERTIFICATE-----[\w\s+/=]+-----END CERTIFICATE-----)+\s*")
_EXECUTABLE = 0o555


class PodFile(NamedTuple):
    path: str
    key: str
    content: bytes
    is_executable: bool
    is_in_secret: bool

    def to_volume_item(self) -> dict[str, Any]:
        return {"key": self.key, "path": self.path, **({"mode": _EXECUTABLE} if self.is_executable else {})}


def place_files(
    project: Project, files: Sequence[tuple[str, bytes, bool]], secret_names: Collection[str], uses_secret: bool
) -> list[PodFile]:
    """Give each file a key and an object. The key is the file's name, unless that is taken or invalid.

    :param uses_secret: whether the files other than cluster files and ``ansible.cfg`` go into the Secret.
    :raises PluginError: a file for the ConfigMap may hold a secret.
    """
    counts = Counter(os.path.basename(path) for path, _content, _is_executable in files)
    placed = []
    for path, content, is_executable in files:
        key = os.path.basename(path)
        if (counts[key] > 1 and key != path) or (uses_secret and key in secret_names) or not _KEY.fullmatch(key):
            readable = re.sub(r"[^\w.-]", "_", key, flags=re.ASCII)[-200:]
            key = f"{hashlib.sha256(path.encode()).hexdigest()[:8]}-{readable}"
        problem = None if path in project.cluster_files else _describe_secret(path, content, project)
        is_public = path in project.cluster_files or (path == project.config and not problem)
        if problem and not uses_secret:
            raise PluginError(
                f"{path}: {problem} and would be stored in a ConfigMap. Set schedule_kubernetes_sources_in_secret: true"
                " to keep the file in the Secret, or encrypt the file with Ansible Vault"
            )
        placed.append(PodFile(path, key, content, is_executable, uses_secret and not is_public))
    return placed


def check_size(kind: str, contents: Mapping[str, bytes]) -> None:
    """Check that Kubernetes accepts an object with these contents, which are keyed by a name for messages."""
    if (total := sum(map(len, contents.values()))) > MAX_OBJECT_BYTES:
        largest = sorted(contents, key=lambda name: len(contents[name]), reverse=True)[:3]
        listed = ", ".join(f"{name} ({len(contents[name]) // 1024} KiB)" for name in largest)
        raise PluginError(
            f"the project needs {total // 1024} KiB in its {kind}, and Kubernetes allows {MAX_OBJECT_BYTES // 1024} "
            f"KiB. The largest files are {listed}. Put them into the image and name them by absolute paths, or use "
            "another backend"
        )


def _describe_secret(path: str, content: bytes, project: Project) -> str | None:
    if content.startswith(VAULT_HEADER) or _CERTIFICATES.fullmatch(content):
        return None
    if line := find_secret_line(decode_file(content)):
        return f"line {line}: looks like a plain-text secret"
    return "seems to contain a key or a password" if path in project.private else None
