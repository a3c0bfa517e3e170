# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A stdout callback that prints only the report, debug output, warnings and failures."""

DOCUMENTATION = r"""
name: summary
type: stdout
short_description: Print only the report, warnings and failures
version_added: 1.0.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - For the playbooks of this collection. A successful task prints nothing, except for the report and the output
    of M(ansible.builtin.debug). Warnings and failures look as they do with P(ansible.builtin.default#callback), and
    each failure is printed once. There is no play recap.
  - With C(-v) the output is the same as with P(ansible.builtin.default#callback).
extends_documentation_fragment:
  - default_callback
  - result_format_callback
requirements:
  - set as stdout in configuration
"""

from typing import Any

from ansible.plugins.callback.default import CallbackModule as Default
from ansible.utils.display import Display

from ..module_utils._private_api import print_only_warnings

_PRINTED_WITH_V = ("display_skipped_hosts",)
_ALREADY_SHOWN_KEY = "cause"
"""The result key with which the collection's playbooks refer to a failure that their report has already printed."""


class CallbackModule(Default):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "selfheal.cluster.summary"

    def get_option(self, k: str, hostvars: Any = None) -> Any:
        return False if self._is_quiet and k in _PRINTED_WITH_V else super().get_option(k, hostvars)

    def v2_playbook_on_play_start(self, play: Any) -> None:
        if not self._is_quiet:
            super().v2_playbook_on_play_start(play)

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        """Print each task name with -v. Without -v, a name appears only if its task prints a result."""
        if not self._is_quiet:
            super().v2_playbook_on_task_start(task, is_conditional)

    def v2_playbook_on_handler_task_start(self, task: Any) -> None:
        if not self._is_quiet:
            super().v2_playbook_on_handler_task_start(task)

    def v2_playbook_on_include(self, included_file: Any) -> None:
        if not self._is_quiet:
            super().v2_playbook_on_include(included_file)

    def v2_runner_on_ok(self, result: Any) -> None:
        self._display_ok(result, super().v2_runner_on_ok)

    def v2_runner_item_on_ok(self, result: Any) -> None:
        self._display_ok(result, super().v2_runner_item_on_ok)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        if not (self._is_quiet and result.result.get(_ALREADY_SHOWN_KEY)):
            super().v2_runner_on_failed(result, ignore_errors)

    def v2_runner_on_unreachable(self, result: Any) -> None:
        if not (self._is_quiet and result.result.get(_ALREADY_SHOWN_KEY)):
            super().v2_runner_on_unreachable(result)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        if not self._is_quiet:
            super().v2_playbook_on_stats(stats)

    @property
    def _is_quiet(self) -> bool:
        return not Display().verbosity

    def _display_ok(self, result: Any, display: Any) -> None:
        if not (self._is_quiet and print_only_warnings(self, result)):
            display(result)
