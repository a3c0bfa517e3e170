# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses inventory files with plain PyYAML, for callers that need only a single value."""

from functools import lru_cache
from pathlib import Path
from typing import Any

import yaml

from ...module_utils._io.text import decode_file

PLUGIN = "selfheal.cluster.nodes"


def is_cluster_file(path: str) -> bool:
    """Whether the file is meant for this collection's inventory plugin, judging by its name or its ``plugin`` key."""
    stem, _dot, suffix = path.lower().rpartition(".")
    if suffix not in ("yml", "yaml"):
        return False
    if stem.endswith(".cluster"):
        return True
    try:
        text = decode_file(Path(path).read_bytes()).rstrip()
    except OSError:
        return False
    if text.startswith("$ANSIBLE_VAULT"):
        return stem.endswith("cluster")
    content = parse_inventory_text(text) if PLUGIN in text else None
    if content is None:  # the file may have a YAML error
        return f"\nplugin: {PLUGIN}\n" in f"\n{text}\n"
    return isinstance(content, dict) and content.get("plugin") == PLUGIN


def value_in_text(text: str, topology: str, option: str, key: str | int) -> Any:
    """Return ``topologies.<topology>.<option>.<key>`` from an inventory file's text."""
    return parse_inventory_text(str(text))["topologies"][topology][option][key]


@lru_cache(maxsize=8)
def parse_inventory_text(text: str) -> Any:
    """Parse the text of an inventory file, or return None if it is not valid YAML.

    Ansible's own loader takes ten times as long. The result is cached when the inventory plugin parses the file, so
    that forked workers that read a secret from it do not parse a large file again for each topology.
    """
    try:
        return yaml.load(text, Loader=_FastLoader)  # noqa: S506 (a safe loader)
    except yaml.YAMLError, ValueError:  # ValueError: an impossible date
        return None


class VaultEncrypted(str):
    """A value that is encrypted with Ansible Vault inside a file."""


class TagLoader(yaml.SafeLoader):
    """A safe YAML loader that accepts Ansible's tags ``!vault`` and ``!unsafe``."""


class _FastLoader(getattr(yaml, "CSafeLoader", yaml.SafeLoader)):  # type: ignore[misc]
    """A faster version of ``TagLoader`` that uses PyYAML's C parser. Its error messages are less precise."""


def _construct_without_tag(loader: Any, node: yaml.Node) -> Any:
    if isinstance(node, yaml.ScalarNode):
        return (str if node.tag == "!unsafe" else VaultEncrypted)(loader.construct_scalar(node))
    if isinstance(node, yaml.SequenceNode):
        return loader.construct_sequence(node, deep=True)
    return loader.construct_mapping(node, deep=True)


for _tag in ("!vault", "!vault-encrypted", "!unsafe"):
    TagLoader.add_constructor(_tag, _construct_without_tag)
    _FastLoader.add_constructor(_tag, _construct_without_tag)
