# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the status page and the metrics file on behalf of an action plugin."""

import math
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail

from ...module_utils._config.values import parse_duration
from ...module_utils._io.run_context import read_run_context
from ...module_utils._model.errors import OptionError
from ...module_utils._results.events import utc_now
from .files import ReportFile
from .footer import describe_playbook
from .kept import Definitions
from .topology_result import TopologyResult
lazy from . import metrics, page  # most runs write neither

FILES_SPEC = {
    "page": {"type": "path"},
    "metrics": {"type": "path"},
    "title": {"type": "str", "default": "Clusters"},
    "refresh": {"type": "str", "default": "0"},
    "mode": {"type": "raw", "default": "0644"},
}


def write_files(
    results: Sequence[TopologyResult], options: Mapping[str, Any], variables: Mapping[str, Any], check_mode: bool
) -> dict[str, Any]:
    """Write the status page and the metrics file, if the options name them.

    :param options: the options of ``FILES_SPEC``.
    :param variables: the task's variables.
    :returns: ``changed``, ``files`` (the paths) and ``diff``.
    :raises AnsibleActionFail: a file cannot be written, or an option is invalid.
    """
    result: dict[str, Any] = {"changed": False, "files": [], "diff": []}
    for file in _report_files(results, options, variables):
        changed, diff = _write_file_or_fail_task(file, check_mode)
        result["changed"] |= changed
        result["files"].append(str(file.path))
        result["diff"] += [diff] if diff else []
    return result


def absolute_path(path: str) -> Path:
    """Return the path as an absolute path, resolved against Ansible's working directory rather than the playbook's."""
    return Path(path).absolute()


def _report_files(
    results: Sequence[TopologyResult], options: Mapping[str, Any], variables: Mapping[str, Any]
) -> Iterator[ReportFile]:
    mode = _parse_file_mode(options["mode"])
    refresh = _parse_refresh_seconds(options["refresh"])
    definitions = Definitions.from_variables(variables)
    if options["page"]:
        commands = _converge_commands(variables)
        render = partial(page.render_page, results, options["title"], utc_now(), refresh, commands, definitions)
        yield ReportFile(absolute_path(options["page"]), render, mode, page.without_timestamps)
    if options["metrics"]:
        render = partial(metrics.format_metrics, results, definitions)
        yield ReportFile(absolute_path(options["metrics"]), render, mode, metrics.without_timestamps)


def _converge_commands(variables: Mapping[str, Any]) -> dict[str, str]:
    """Return the command line that converges each topology of the inventory, keyed by topology name."""
    runs = {name: describe_playbook(name, variables, "converge") for name in variables["groups"].get("topologies", ())}
    return {
        name: f"In AWX, {run}" if read_run_context().awx else run.removeprefix("run: ") for name, run in runs.items()
    }


def _write_file_or_fail_task(file: ReportFile, check_mode: bool) -> tuple[bool, dict[str, Any]]:
    try:
        return file.write(check_mode)
    except OSError as error:
        problem = error.strerror
    raise AnsibleActionFail(f"{file.path} cannot be written: {problem}")


def _parse_refresh_seconds(text: str) -> int:
    """Return the whole seconds after which a browser reloads the page."""
    try:
        return math.ceil(parse_duration("refresh", text))
    except OptionError as error:
        problem = str(error)
    raise AnsibleActionFail(problem)


def _parse_file_mode(mode: Any) -> int:
    """Parse the option ``mode``.

    :raises AnsibleActionFail: the value is not an octal number such as ``"0644"``.
    """
    try:
        number = mode if isinstance(mode, int) else int(mode, 8)
    except TypeError, ValueError:
        number = -1
    if isinstance(mode, bool) or not 0 <= number <= 0o7777:
        raise AnsibleActionFail(f"mode: {mode!r} is not an octal number such as '0644'")
    return number
