# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adapts a project's ``ansible.cfg`` to a schedule, which has no terminal and runs on another machine."""

import configparser
import io
import os
import re
from collections.abc import Iterator

_LOCAL_SECTIONS = re.compile(r"galaxy.*|callback_.*|colors|diff|tags")
_LOCAL_SETTINGS = re.compile(
    r"(?:\w+_)?ask_\w*pass|\w+_password_file|vault_\w*identity\w*|collections_\w+|inventory|home|local_tmp|log_\w+"
    r"|\w*callback\w*|strategy\w*|fact_caching\w*|cache(?:_\w+)?|retry_files_\w+|control_path\w*|force_color|verbosity"
    r"|enable_task_debugger"
)
"""Prompts, passwords, output, caches, and places on the machine of the person who installs the schedule."""
_PLUGIN_SETTINGS = re.compile(r"library|module_utils|\w+_plugins")
_POLL_SETTING = "internal_poll_interval"


class AnsibleConfig:
    """The settings of an ``ansible.cfg`` that apply to scheduled runs.

    :raises configparser.Error: the text is not a valid configuration.
    """

    def __init__(self, text: str = "") -> None:
        self._parser = configparser.ConfigParser(inline_comment_prefixes=(";",), interpolation=None)
        self._parser.read_string(text)
        for section in self._parser.sections():
            for setting in filter(_LOCAL_SETTINGS.fullmatch, self._parser.options(section)):
                self._parser.remove_option(section, setting)
            if _LOCAL_SECTIONS.fullmatch(section) or not self._parser.options(section):
                self._parser.remove_section(section)

    def settings(self) -> Iterator[tuple[str, str]]:
        for section in self._parser.sections():
            yield from self._parser.items(section)

    def plugin_directories(self) -> list[str]:
        return [
            path for name, _value in self.settings() if _PLUGIN_SETTINGS.fullmatch(name) for path in self.paths(name)
        ]

    def paths(self, setting: str) -> list[str]:
        """Return the relative paths in a search path, such as ``roles_path``."""
        paths = self._parser.get("defaults", setting, fallback="").strip("'\"").split(os.pathsep)
        return [path.strip() for path in paths if path.strip() and not path.strip().startswith(("/", "~", "$"))]

    def to_text(self, loops: bool) -> str:
        """Return the file's content. For a loop, it lowers Ansible's polling, which would cost a sixth of a CPU."""
        if loops and not self._parser.has_option("defaults", _POLL_SETTING):
            self._parser.read_dict({"defaults": {_POLL_SETTING: "0.1"}})
        text = io.StringIO()
        self._parser.write(text)
        return text.getvalue()
