# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the files that a schedule must install for ``inventory``, ``command`` and ``external``.

A schedule keeps its cluster files in one flat directory, without execute permission: systemd credentials and ConfigMaps
allow nothing else. A needed file in the same directory as a cluster file is installed along with it. Any other relative
path is rejected, because the file would be missing when the schedule runs.
"""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

from ...module_utils._config.values import split_list_items
from .._inventory.raw_text import VaultEncrypted, is_cluster_file, parse_inventory_text
from .._inventory.source_options import PluginError

_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]*")
_RESERVED = re.compile(r"run|ansible\.cfg|.*\.secret")
"""The names of the role's own files in the schedule's directory."""
_TEMPLATE = re.compile(r"\{[{%]")
_ADVICE = "Install the file yourself on the host that runs the schedule, and use its absolute path"


class SourceFiles(NamedTuple):
    """The files that a schedule's topologies read.

    ``copied``: maps the name of each file to install to its path on the controller.
    ``expected``: the absolute paths that must already exist where the schedule runs.
    """

    copied: dict[str, str]
    expected: list[str]


def source_files(cluster_files: Mapping[str, str], secret_names: Collection[str] = ()) -> SourceFiles:
    """Return the files that the topologies need.

    :param cluster_files: the text of each cluster file, by its path on the controller.
    :param secret_names: the keys of ``schedule_secrets``. These share a directory or a Secret with the files.
    :raises PluginError: a topology needs a file that cannot be installed.
    """
    found = SourceFiles({}, [])
    taken = {*secret_names, *map(os.path.basename, cluster_files)}
    for path, text in cluster_files.items():
        for topology, key, reader, config in _topologies_that_read_files(text):
            try:
                for option, file in _needed_files(Path(path).parent, key, reader, config):
                    if not isinstance(file, Path):
                        found.expected.append(file)
                    elif file.name in taken or not file.samefile(found.copied.setdefault(file.name, str(file))):
                        raise PluginError(
                            f"{option}: another file that the schedule installs is also named {file.name}. "
                            "Rename one of the two files"
                        )
            except PluginError as error:
                raise PluginError(f"{os.path.basename(path)}: topology {topology!r}: {error}") from None
    return found._replace(expected=sorted(set(found.expected)))


def _topologies_that_read_files(text: str) -> Iterator[tuple[str, str, str, Mapping[str, Any]]]:
    """Yield the topology, config key, name and config of each strategy or driver that reads files, unvalidated."""
    content = parse_inventory_text(text)
    topologies = content.get("topologies") if isinstance(content, Mapping) else None
    for name, options in topologies.items() if isinstance(topologies, Mapping) else ():
        for kind, key in (("strategy", "config"), ("driver", "driver_config")):
            if isinstance(options, Mapping) and options.get(kind) in ("inventory", "command", "external"):
                config = options.get(key)
                yield name, key, options[kind], config if isinstance(config, Mapping) else {"directory": config}


def _needed_files(
    directory: Path, key: str, reader: str, config: Mapping[str, Any]
) -> Iterator[tuple[str, Path | str]]:
    """Yield ``(option name, file)`` for each file that a topology reads.

    The file is a ``Path`` if it must be installed, or a string if it must already exist on the target host.
    """
    base = config.get("directory")
    if base is not None and not str(base).startswith("/"):
        raise PluginError(
            f"{key}: the role cannot determine which files this topology reads. Write {key} as a dictionary. If you "
            f"set {key}.directory, use an absolute path"
        )
    given = config.get("sources" if reader == "inventory" else "argv") or []
    words = given if isinstance(given, list) else [given]
    if reader == "inventory" and not any(map(_is_template, words)):
        words = split_list_items(words, at_blanks=False)
    for index, word in enumerate(words):
        option = f"{key}.{'sources' if reader == 'inventory' else 'argv'}[{index}]"
        is_path = reader == "inventory" or (index == 0 and "/" in str(word))
        if not isinstance(word, str):
            continue
        if base or word.startswith("/"):
            path = os.path.join(base or "", word)
            if is_path and not _is_template(path):
                yield option, path
        elif is_path:
            yield option, _resolve_file_to_install(option, directory, word, is_program=reader != "inventory")
            if variables := [name for name in ("group_vars", "host_vars") if (directory / name).is_dir()]:
                raise PluginError(
                    f"{option}: the inventory {word} would lose its variables, because the role does not copy the "
                    f"{variables[0]} directory next to it. {_ADVICE}"
                )
        elif index and os.path.isfile(directory / word):
            yield option, _resolve_file_to_install(option, directory, word, is_argument=True)


def _resolve_file_to_install(
    option: str, directory: Path, word: str, is_program: bool = False, is_argument: bool = False
) -> Path:
    """Return the file that a relative path names.

    :raises PluginError: the file would not work in the schedule's directory.
    """
    name = os.path.normpath(word)
    file = directory / name
    if _is_template(word):
        raise PluginError(f"{option}: is a template, so the role cannot determine which file to install. {_ADVICE}")
    if is_program:
        raise PluginError(
            f"{option}: the role cannot install the program {word}. {_ADVICE}, or name its interpreter first, as in"
            " [python3, nodes.py]"
        )
    if file.is_dir() or not _NAME.fullmatch(name) or _RESERVED.fullmatch(name):
        raise PluginError(
            f"{option}: the role cannot install {word}. It installs only files in the directory of the cluster file. A"
            " name may contain only letters, digits, '.', '-' and '_'. The names run, ansible.cfg and *.secret are "
            f"reserved. {_ADVICE}"
        )
    if not os.access(file, os.R_OK):
        raise PluginError(f"{option}: {file} does not exist on the controller, or is not readable")
    if not is_argument and is_cluster_file(str(file)):
        raise PluginError(
            f"{option}: {word} is a cluster file, which cannot be a source of nodes. "
            "Remove this entry from config.sources"
        )
    if not is_argument and file.read_bytes().startswith((b"#!", b"\x7fELF")):
        raise PluginError(f"{option}: the role cannot install the inventory script {word}. {_ADVICE}")
    return file


def _is_template(value: Any) -> bool:
    return isinstance(value, str) and (isinstance(value, VaultEncrypted) or bool(_TEMPLATE.search(value)))
