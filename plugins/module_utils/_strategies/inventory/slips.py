# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the mistakes in a hosts file that Ansible misreads, often silently: wrong indentation in YAML.

A finding gives a line number and never quotes the file, because any word in it may be a secret.
"""

import re
from collections import Counter
from collections.abc import Iterator
from typing import Any, NamedTuple

from ..._model.findings import Code, Finding
from .messages import YAML_SUFFIXES

_SECTIONS = ("hosts", "vars", "children")
_MAX_FINDINGS = 5
_NUMBER = re.compile(r"[0-9]+")
_DOTTED_HOST = re.compile(r"[0-9]+(?:\.[0-9]+){3}|[A-Za-z0-9-]+(?:\.[A-Za-z0-9-]+){2,}")


class _Slip(NamedTuple):
    cause: str
    remedy: str


_NOT_A_SECTION = _Slip(
    "a group can have only the keys hosts, vars and children, so Ansible skips this key",
    "If it is a host, indent it under hosts. If it is a variable, indent it under vars or under its host",
)
_HOST_AS_GROUP = _Slip("Ansible reads this host as a group", "Indent it like the other hosts, under a key hosts")
_HOST_AS_VARIABLE = _Slip(
    "this key looks like a host, but Ansible reads it as a variable of the host above",
    "Indent it like that host. If it is a variable, move it to host_vars",
)
_VARIABLE_AS_HOST = _Slip(
    "Ansible reads this key as a host, but its value is not a mapping of variables",
    "If it is a variable, indent it under its host",
)
_NOT_A_GROUP = _Slip(
    "Ansible reads this key as a group, but its value is not a mapping", "Put hosts and variables under a group"
)
_LIST = _Slip("this key has a list, but Ansible needs a mapping", "Write each entry as 'name:', without a dash")


class _Entry(NamedTuple):
    """A key of a YAML mapping, and the YAML node of its value."""

    name: str
    line: int
    value: Any

    @property
    def is_empty(self) -> bool:
        return bool(self.value.tag.endswith(":null"))

    @property
    def is_mapping_or_empty(self) -> bool:
        return self.is_empty or bool(self.value.id == "mapping")

    @property
    def has_address(self) -> bool:
        return any(entry.name == "ansible_host" for entry in _entries(self.value))


def find_slips(path: str, content: bytes, plugin: str | None) -> list[Finding]:
    """Return the mistakes in a static hosts file.

    :param content: the file's content, decrypted.
    :param plugin: the inventory plugin that parsed the file, or None if none could.
    """
    root = _compose(content) if plugin in ("yaml", None) else None
    groups = _entries(root)
    # An INI file can happen to be a YAML mapping, but its values are then not mappings.
    is_yaml = plugin == "yaml" or path.endswith(YAML_SUFFIXES) or any(_entries(group.value) for group in groups)
    if is_yaml and not any(group.name == "plugin" for group in groups):
        return [
            Finding(slip.cause, Code.DISCOVERY_PARTIAL, slip.remedy, (f"{path}, line {line}",))
            for line, slip in sorted(set(_check_groups(groups)))[:_MAX_FINDINGS]
        ]
    return []


def _compose(content: bytes) -> Any:
    """Return the root YAML node, or None if the content is not YAML or this Python has no PyYAML."""
    try:
        import yaml
    except ImportError:
        return None
    try:
        return yaml.compose(content, getattr(yaml, "CSafeLoader", yaml.SafeLoader))
    except yaml.YAMLError, RecursionError:
        return None


def _entries(node: Any) -> list[_Entry]:
    """Return the entries of a YAML mapping, except its merge keys. Any other node has none."""
    pairs = node.value if node is not None and node.id == "mapping" else ()
    return [
        _Entry(key.value, key.start_mark.line + 1, value)
        for key, value in pairs
        if key.id == "scalar" and not key.tag.endswith(":merge")
    ]


def _check_groups(top_level: list[_Entry]) -> Iterator[tuple[int, _Slip]]:
    groups, seen = list(top_level), set()
    hosts: list[_Entry] = []
    for group in groups:  # the list grows by each group's children
        if not group.is_mapping_or_empty:
            yield group.line, _NOT_A_GROUP
        elif group.has_address:
            yield group.line, _HOST_AS_GROUP
        elif id(group.value) not in seen:  # an alias can repeat a group
            seen.add(id(group.value))
            for section in _entries(group.value):
                if section.name not in _SECTIONS:
                    yield section.line, _NOT_A_SECTION
                elif section.value.id == "sequence":
                    yield section.line, _LIST
                elif section.name != "vars":
                    (hosts if section.name == "hosts" else groups).extend(_entries(section.value))
    # web3 is probably a host if web1 is one.
    patterns = {_NUMBER.sub("0", host.name) for host in hosts if _NUMBER.search(host.name)}
    host_names = {host.name for host in hosts}
    defined = {group.name for group in groups if not group.is_empty} | host_names
    # A key with an address that several hosts have is a variable, such as bmc: {ansible_host: 10.0.1.1}.
    uses = Counter(name for _host, name in {(host.name, one.name) for host in hosts for one in _entries(host.value)})

    def is_numbered_like_a_host(name: str) -> bool:
        return name not in defined and _NUMBER.sub("0", name) in patterns

    yield from ((one.line, _HOST_AS_GROUP) for one in groups if one.is_empty and is_numbered_like_a_host(one.name))
    for host in hosts:
        if not host.is_mapping_or_empty and host.value.value:  # Ansible accepts "" and [] too
            yield host.line, _VARIABLE_AS_HOST
        for variable in _entries(host.value):
            has_host_name = is_numbered_like_a_host(variable.name) or _DOTTED_HOST.fullmatch(variable.name)
            if (
                (variable.has_address and uses[variable.name] == 1)
                or (variable.is_mapping_or_empty and has_host_name)
                or (variable.is_empty and variable.name in host_names)
            ):
                yield variable.line, _HOST_AS_VARIABLE
