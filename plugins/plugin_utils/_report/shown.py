# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shows the topologies of a play on the terminal, once, and ends each of its hosts by itself.

A task with ``run_once`` would fail all hosts or none. So the task runs on each host, and the first one shows all.
"""

from __future__ import annotations

import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from ansible import constants as C
from ansible.plugins.action import ActionBase
from ansible.utils.color import ANSIBLE_COLOR, stringc
from ansible.utils.display import Display
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.outcomes import Outcome, outcomes
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.reading import TopologyReading, reading
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import TableLine
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.words import BAD, GOOD, NOTICE, WARN

_COLOURS = {BAD: "COLOR_ERROR", WARN: "COLOR_WARN", NOTICE: "COLOR_CHANGED", GOOD: "COLOR_OK"}
_COLUMNS_OF_A_PIPE = 79
_SHOWN_BY_AWX = 1024
"""The characters of a message that the page of a job shows: the default of AWX's EVENT_STDOUT_MAX_BYTES_DISPLAY."""

_SPEC = {
    "topologies": {"type": "list", "elements": "str", "required": True},
    "shown_by": {"type": "str", "required": True},
}


class Showing(ActionBase):
    """The base class of the actions that show topologies; ``spec`` are their options."""

    _requires_connection = False
    _supports_check_mode = True
    _supports_async = False
    TRANSFERS_FILES = False

    spec: Mapping[str, Any] = {}

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        variables = task_vars or {}
        options = self.validate_argument_spec({**_SPEC, **self.spec})[1]
        # Of a task that fails Ansible shows the lines where it is written, and those of our playbooks help nobody.
        self._task._ds = None
        host = variables["inventory_hostname"]
        result: dict[str, Any] = {"changed": False}
        if host == options["shown_by"]:
            readings = [_reading(one) for one in outcomes(options["topologies"], variables["hostvars"])]
            result.update(self.show(readings, options, variables))
        (own,) = outcomes([host], {host: variables})
        return {**result, **self.ending(_reading(own), options)}

    def show(
        self, readings: Sequence[TopologyReading], options: Mapping[str, Any], variables: Mapping[str, Any]
    ) -> Mapping[str, Any]:
        """Show all topologies, on one host of the play.

        :returns: what its result has beside that of :meth:`ending`.
        """
        raise NotImplementedError

    def ending(self, reading: TopologyReading, options: Mapping[str, Any]) -> Mapping[str, Any]:
        """The result of the task on the host of one topology."""
        raise NotImplementedError

    def print(self, lines: Sequence[TableLine]) -> None:
        """Print the lines, on the standard error where the standard output is for a program.

        They take as few messages as they can, since Ansible may print another host's result between two messages.
        """
        callback = str(C.DEFAULT_STDOUT_CALLBACK).rpartition(".")[2]
        for message in _messages(map(_coloured, lines), _SHOWN_BY_AWX if callback == "awx_display" else sys.maxsize):
            Display().display(message, stderr="json" in callback, screen_only=True)
        Display().display("\n".join(line.text for line in lines), log_only=True)


def terminal_width() -> int:
    """The columns of the terminal, 0 where there is none."""
    columns = int(Display().columns or 0)
    return columns if ANSIBLE_COLOR or columns != _COLUMNS_OF_A_PIPE else 0


def _coloured(line: TableLine) -> str:
    colour = getattr(C, _COLOURS[line.level])
    return str(stringc(line.text, colour)) if colour else line.text


def _messages(lines: Iterable[str], longest: int) -> Iterator[str]:
    """Whole lines, joined up to that many characters as a terminal gets them."""
    taken: list[str] = []
    length = 0
    for line in lines:
        if taken and length + len(line) > longest:
            yield "\n".join(taken)
            taken, length = [], 0
        taken.append(line)
        length += len(f"{line}\r\n")
    if taken:
        yield "\n".join(taken)


def _reading(one: Outcome) -> TopologyReading:
    return reading(one.host, one.result, str(one.failure or ""))
