# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Divides a project's files between a schedule's ConfigMap and its Secret, and maps their keys back to paths."""

import base64
import hashlib
import os
import re
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from ...module_utils._io.text import decode_file
from .._inventory.source_options import PluginError
from .plain_secrets import find_secret_line
from .project import VAULT_HEADER, Project, read_file

MAX_OBJECT_BYTES = 1 << 20
"""Kubernetes's limit on the sum of the values in a ConfigMap or a Secret."""
_KEY = re.compile(r"(?!\.\.)[\w.-]{1,253}", re.ASCII)
_CERTIFICATES = re.compile(rb"(?:\s*-----BEGIN CERTIFICATE-----[\w\s+/=]+-----END CERTIFICATE-----)+\s*")
_EXECUTABLE = 0o555
_NOT_A_STRING = re.compile(r"true|false|null|[-.]*\d[\da-fox_.-]*|-?\.(inf|nan)", re.IGNORECASE)
"""Kustomize 5.7 does not quote a key that YAML reads as another type, and then fails."""
_UNSAFE_TEXT = re.compile(r"\A\t.*\n|[\x7f-\x9f\ufffe\uffff]")
"""Kustomize 5.7 fails on such a text file, or changes it."""
_OBJECT_NAME = re.compile(r"(?=.{1,253}$)[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*")


class PodFile(NamedTuple):
    path: str
    key: str
    content: bytes
    is_executable: bool
    is_in_secret: bool

    def to_volume_item(self) -> dict[str, Any]:
        return {"key": self.key, "path": self.path, **({"mode": _EXECUTABLE} if self.is_executable else {})}


def place_files(
    project: Project,
    files: Sequence[tuple[str, bytes, bool]],
    secret_names: Collection[str],
    uses_secret: bool,
    for_kustomize: bool = False,
) -> list[PodFile]:
    """Give each file a key and an object. The key is the file's name, unless that is taken or invalid.

    :param uses_secret: whether the files other than cluster files and ``ansible.cfg`` go into the Secret.
    :raises PluginError: a file for the ConfigMap may hold a secret.
    """
    counts = Counter(os.path.basename(path) for path, _content, _is_executable in files)
    placed = []
    for path, content, is_executable in files:
        key = os.path.basename(path)
        is_valid = _KEY.fullmatch(key) and not (for_kustomize and not uses_secret and _NOT_A_STRING.fullmatch(key))
        if (counts[key] > 1 and key != path) or (uses_secret and key in secret_names) or not is_valid:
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


def secret_references(references: Mapping[str, Any], own_secrets: Collection[str] = ()) -> list[dict[str, Any]]:
    """Return a source of a projected volume for each key of an existing Secret.

    :raises PluginError: a reference is invalid. The message quotes no value, in case it is the secret itself.
    """
    sources = []
    for path, value in references.items():
        subject = f"schedule_kubernetes_secret_refs: {path}"
        if not re.fullmatch(r"[A-Za-z_]\w*", str(path), re.ASCII):
            raise PluginError(f"{subject}: is not a valid environment variable name")
        if path in own_secrets:
            raise PluginError(f"{subject}: is also in schedule_secrets. Remove one of the two")
        if not isinstance(value, Mapping) or set(value) != {"name", "key"}:
            raise PluginError(f"{subject}: must have only the name and the key of a Secret in the schedule's namespace")
        for field, pattern in (("name", _OBJECT_NAME), ("key", _KEY)):
            if not isinstance(value[field], str) or not pattern.fullmatch(value[field]):
                raise PluginError(f"{subject}.{field}: must be a string that is valid as the {field} of a Secret")
        sources.append({"name": value["name"], "items": [{"key": value["key"], "path": path}]})
    return sources


def kustomize_files(project: Project, files: Sequence[PodFile], name: str, directory: str) -> list[dict[str, str]]:
    """Return the key of each file of the ConfigMap, and its path in the directory of the kustomization.

    Kustomize reads only files below that directory. A file that is already there is used in place, so that there is
    one file to edit. Any other file is a copy, and also has its ``content`` as Base64.

    :param directory: the real path of that directory, or empty if it is not on the controller.
    :raises PluginError: a file of the project is in a directory that the role overwrites, or Kustomize cannot read it.
    """
    for file in files:
        text = file.content.decode(errors="replace")
        if text.encode() == file.content and (found := _UNSAFE_TEXT.search(text)):
            line = text.count("\n", 0, found.start()) + 1
            raise PluginError(
                f"{file.path}: line {line}: Kustomize cannot store the character U+{ord(found[0][0]):04X} at this "
                "place. Remove the character, or turn off schedule_kubernetes_kustomize"
            )
    inside = {
        path: Path(real).relative_to(directory)
        for path, origin in project.files.items()
        if directory and Path(real := os.path.realpath(origin)).is_relative_to(directory)
    }
    for path in inside.values():
        if path.parts[0] in (f"{name}.project", f"{name}.scripts"):
            raise PluginError(f"{directory}/{path}: the role overwrites {path.parts[0]}. Move the file to {directory}")
    return [
        {"key": file.key, "path": str(inside[file.path])}
        # Kustomize cannot read a path that contains "=", and the role adjusts ansible.cfg.
        if "=" not in str(inside.get(file.path, "=")) and read_file(project.files[file.path]) == file.content
        else {"key": file.key, "path": f"{name}.project/{file.key}", "content": base64.b64encode(file.content).decode()}
        for file in files
    ]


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
