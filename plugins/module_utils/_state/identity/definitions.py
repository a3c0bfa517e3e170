# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines whether a cluster file still defines a topology as it did when the topology's state was stored."""

import hashlib
import json
import os
import socket
import threading
from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from ..._io.yaml_text import YamlError, parse_yaml
from ..._strategies import registry as strategies
from ..document.records import Definition

_PARSE_LOCK = threading.Lock()
"""The topologies of one file run in threads. Only the first parses it."""


def read_definition(path: str | None, topology: str) -> Definition | None:
    """Return how a cluster file on this machine defines the topology, or None if it does not or cannot be read."""
    options = (read_topologies(path) or {}).get(topology) if path else None
    if not path or not isinstance(options, Mapping):
        return None
    return Definition(socket.gethostname(), path, _hash_options(options))


def hash_written_source(path: str, topology: str) -> str:
    """Return a digest of a topology's source as its cluster file has it. All templates have the same digest."""
    options = (read_topologies(path) or {}).get(topology)
    written = {key: options.get(key) for key in ("strategy", "config")} if isinstance(options, Mapping) else {}
    return "" if "{{" in repr(_select_identity(written)) else _hash_options(written)


def defines_topology(path: str, topology: str) -> bool | None:
    """Return whether a cluster file has a topology of this name, or None if the file cannot be read."""
    topologies = read_topologies(path)
    return None if topologies is None else topology in topologies


def is_withdrawn(definition: Definition, topology: str) -> bool:
    """Return True if the cluster file is certain to define the topology differently now, or not at all."""
    if definition.machine != socket.gethostname():
        return False
    directory, name = os.path.split(definition.path)
    try:
        # A missing directory proves nothing, because a sandbox or a container may hide it.
        if name not in os.listdir(directory):
            return True
    except OSError, ValueError:
        return False
    topologies = read_topologies(definition.path)
    if topologies is None:
        return False
    options = topologies.get(topology)
    return topology not in topologies or (isinstance(options, Mapping) and _hash_options(options) != definition.digest)


def _hash_options(options: Mapping[str, Any]) -> str:
    return hashlib.sha256(json.dumps(_select_identity(options), default=str, skipkeys=True).encode()).hexdigest()[:16]


def _select_identity(options: Mapping[str, Any]) -> list[Any]:
    """Return the source, driver and scope as they are written. Templates are not resolved."""
    strategy, config, policy = (options.get(key) for key in ("strategy", "config", "policy"))
    if isinstance(config, Mapping) and isinstance(strategy, str) and strategy in strategies.NAMES:
        config = [config.get(key) for key in strategies.get_declared_options(strategy).source]
    scope = policy.get("scope") if isinstance(policy, Mapping) else policy
    return [strategy, config, options.get("driver"), scope]


def read_topologies(path: str) -> Mapping[str, Any] | None:
    """Return the topologies of a cluster file, or None if the file is unreadable, invalid or encrypted."""
    try:
        status = os.stat(path)
        with _PARSE_LOCK:
            return _parse_file(path, status.st_ctime_ns, status.st_size)
    except OSError, ValueError, ImportError:
        return None


@lru_cache(maxsize=8)
def _parse_file(path: str, _changed: int, _size: int) -> Mapping[str, Any] | None:
    with open(path, "rb") as file:
        return parse_topologies(file.read())


def parse_topologies(content: bytes) -> Mapping[str, Any] | None:
    """Return the topologies in the content of a cluster file, or None if it is invalid or encrypted."""
    try:
        document = parse_yaml(content, omits_tagged=True).data  # to encrypt a value again must not change a digest
    except YamlError:
        return None
    topologies = document.get("topologies") if isinstance(document, Mapping) else None
    return topologies if isinstance(topologies, Mapping) and topologies else None
