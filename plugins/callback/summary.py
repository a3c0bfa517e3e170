# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints what tasks show themselves, warnings and failures, and nothing else."""

from __future__ import annotations

DOCUMENTATION = r"""
name: summary
type: stdout
short_description: Print the table of topologies, warnings and failures, and nothing else
version_added: 0.1.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - For the playbooks of this collection. Tasks that are fine print nothing, unless they show something themselves, as
    the table of topologies and M(ansible.builtin.debug) do. Warnings and failures are printed as
    P(ansible.builtin.default#callback) prints them, each failure once. There is no recap.
  - With C(-v) it prints all that P(ansible.builtin.default#callback) prints.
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
_SHOWN = "shown"
"""The key in the result of a task that has printed itself why it fails."""


class CallbackModule(Default):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "selfheal.cluster.summary"

    def get_option(self, k: str, hostvars: Any = None) -> Any:
        return False if self._is_short and k in _PRINTED_WITH_V else super().get_option(k, hostvars)

    def v2_playbook_on_play_start(self, play: Any) -> None:
        if not self._is_short:
            super().v2_playbook_on_play_start(play)

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        """The name of a task is still printed above the first result that is shown."""
        if not self._is_short:
            super().v2_playbook_on_task_start(task, is_conditional)

    def v2_playbook_on_handler_task_start(self, task: Any) -> None:
        if not self._is_short:
            super().v2_playbook_on_handler_task_start(task)

    def v2_playbook_on_include(self, included_file: Any) -> None:
        if not self._is_short:
            super().v2_playbook_on_include(included_file)

    def v2_runner_on_ok(self, result: Any) -> None:
        self._ok(result, super().v2_runner_on_ok)

    def v2_runner_item_on_ok(self, result: Any) -> None:
        self._ok(result, super().v2_runner_item_on_ok)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        if not (self._is_short and result.result.get(_SHOWN)):
            super().v2_runner_on_failed(result, ignore_errors)

    def v2_runner_on_unreachable(self, result: Any) -> None:
        if not (self._is_short and result.result.get(_SHOWN)):
            super().v2_runner_on_unreachable(result)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        if not self._is_short:
            super().v2_playbook_on_stats(stats)

    @property
    def _is_short(self) -> bool:
        return not Display().verbosity

    def _ok(self, result: Any, display: Any) -> None:
        if not (self._is_short and print_only_warnings(self, result)):
            display(result)
