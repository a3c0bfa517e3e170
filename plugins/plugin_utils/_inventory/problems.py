# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is wrong with an inventory file: each mistake once, with its line.

Where a plugin raises, Ansible offers the file to its plugins ``yaml`` and ``ini`` next, and shows what they have
against it too. So the problems are shown here and the file counts as read, unless Ansible is to fail where one cannot
be read.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import cached_property
from pathlib import Path

import yaml
from ansible import constants, context
from ansible.errors import AnsibleParserError
from ansible.utils.display import Display

from .source_options import PluginError

_WITH_A_TABLE = frozenset(f"selfheal.cluster.{playbook}" for playbook in ("check", "converge", "status"))
_MUST_FAIL = ("INVENTORY_ANY_UNPARSED_IS_FAILED", "INVENTORY_UNPARSED_IS_FAILED")
_ONLY_LISTING = ("syntax", "listhosts", "listtasks", "listtags")


class InventoryProblems:
    """The problems of one file, in the order in which they were found."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._texts: dict[str, bool] = {}

    def text(self, problem: Exception, topology: str | None = None) -> str:
        """The problem with the file and the line that it is about, unless it names the file itself."""
        if self._path in str(problem):
            return str(problem)
        keys = ["topologies", topology] if topology else []
        if isinstance(problem, PluginError):
            keys += re.findall(r"[^.\[\]]+", problem.option)
        line = self._line_of(keys)
        return f"{problem} ({self._path}{f':{line}' if line else ''})"

    def add(self, text: str, told_when_used: bool = False) -> None:
        """
        :param told_when_used: whoever uses the topology is told, too.
        """
        self._texts.setdefault(text, told_when_used)

    def tell(self) -> None:
        """
        :raises AnsibleParserError: Ansible is to fail where a file cannot be read.
        """
        if not self._texts:
            return
        if any(map(constants.config.get_config_value, _MUST_FAIL)):
            raise AnsibleParserError("; ".join(self._texts))
        all_used = _ends_with_all_topologies()
        for text, told_when_used in self._texts.items():
            if not (told_when_used and all_used):
                Display().error(text)

    def _line_of(self, keys: Sequence[str]) -> int | None:
        """The line of the last of these keys that is there."""
        node, line = self._content, None
        for key in keys:
            found = _inside(node, key)
            if not found:
                break
            line, node = found
        return line

    @cached_property
    def _content(self) -> yaml.Node | None:
        try:
            with Path(self._path).open(encoding="utf-8") as file:
                return yaml.compose(file, yaml.SafeLoader)
        except (OSError, ValueError, yaml.YAMLError):  # such as a file that is encrypted
            return None


def _inside(node: yaml.Node | None, key: str) -> tuple[int, yaml.Node] | None:
    if isinstance(node, yaml.MappingNode):
        return next(((name.start_mark.line + 1, value) for name, value in node.value if name.value == key), None)
    if isinstance(node, yaml.SequenceNode) and key.isdecimal() and int(key) < len(node.value):
        entry = node.value[int(key)]
        return entry.start_mark.line + 1, entry
    return None


def _ends_with_all_topologies() -> bool:
    """Whether this command runs playbooks of ours alone that end with what is wrong with each topology."""
    given = context.CLIARGS
    playbooks = given.get("args") or ()
    return bool(playbooks) and _WITH_A_TABLE.issuperset(playbooks) and not any(map(given.get, _ONLY_LISTING))
