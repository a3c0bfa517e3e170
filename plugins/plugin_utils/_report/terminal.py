# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints the results of a play's topologies to the terminal."""

import os
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any

from ansible import constants as C
from ansible.errors import AnsibleActionFail
from ansible.utils.color import ANSIBLE_COLOR, stringc
from ansible.utils.display import Display

from ...module_utils._io.run_context import read_run_context
from ...module_utils._io.text import make_printable
from ...module_utils._io.version import COLLECTION_VERSION
from ...module_utils._model.names import abbreviate_names
from ...module_utils._model.reasons import Verdict
from ...module_utils._results.events import utc_now
from .._inventory.printed_command import shorten_inventory
from .._inventory.raw_text import is_cluster_file
from .check import Criteria, format_check_json, format_check_lines, omitted_from_check_line
from .files import ReportFile
from .footer import describe_resume, healing_lines, removal_lines, resume_lines, state_lines
from .history import history_lines
from .lines import TableLine, wrap_text
from .summary import describe_nodes
from .table import diagram_lines, format_report_table
from .topology_result import TopologyResult
from .trial import (
    TRIAL_ARTIFACT,
    TRIAL_VARIABLE,
    explain_stateless_refusals,
    find_outcome,
    format_trial_line,
    wants_artifact,
)
from .words import BAD, GOOD, NOTICE, WARN
from .writing import absolute_path, write_files
lazy from .node_explanation import node_explanations, omitted_from_explanation

_COLOURS = {BAD: "COLOR_ERROR", WARN: "COLOR_WARN", NOTICE: "COLOR_CHANGED", GOOD: "COLOR_OK"}
_WIDTH_WITHOUT_TERMINAL = 79
_AWX_MESSAGE_LIMIT = 1024
"""How many characters of a message AWX's job page shows (the default of EVENT_STDOUT_MAX_BYTES_DISPLAY)."""


def show_table(
    topology_results: Sequence[TopologyResult],
    options: Mapping[str, Any],
    variables: Mapping[str, Any],
    check_mode: bool,
) -> dict[str, Any]:
    """Print the results table or the report on one node, and write the status page and the metrics file.

    :returns: the task result of writing these files, or of publishing a trial's outcome.
    """
    node, width = options["node"], _terminal_width()
    if TRIAL_VARIABLE in variables:
        explain_stateless_refusals(topology_results)
    if node:
        explained = [one for one in topology_results if one.data["story"]["nodes"]]
        lines = [*node_explanations(node, topology_results, width), *resume_lines(explained, variables)]
        _warn_of_omitted_findings(topology_results, omitted_from_explanation)
    else:
        is_limited = bool(variables.get("ansible_limit"))
        lines = format_report_table(
            topology_results, check_mode, width, is_limited, partial(_name_inventories, variables)
        )
        lines += (*removal_lines(topology_results, variables), *resume_lines(topology_results, variables))
        if TRIAL_VARIABLE not in variables:
            lines = [
                *_background_lines(topology_results, variables),
                *lines,
                *healing_lines(topology_results, variables),
            ]
    if Display().verbosity:
        lines = [*diagram_lines(topology_results), *lines]
    elif read_run_context(variables).is_scheduled and _is_uneventful_run(topology_results, lines):
        lines = [TableLine(make_printable(f"{abbreviate_names(one.topology for one in topology_results)}: whole"))]
    print_lines(lines)
    if TRIAL_VARIABLE in variables:
        files = [absolute_path(options[key]) for key in ("page", "metrics") if options[key]]
        outcome = find_outcome(topology_results, [line.text for line in lines], files)
        if wants_artifact(variables):
            data = {TRIAL_ARTIFACT: outcome._asdict()}
            return {"ansible_stats": {"data": data, "per_host": False, "aggregate": False}}
        Display().display(format_trial_line(outcome))
        return {}
    return write_files(topology_results, options, variables, check_mode)


def _name_inventories(variables: Mapping[str, Any], result: TopologyResult) -> str:
    """Return the run's inventories, without the cluster files of other topologies."""
    own = os.path.realpath(variables["hostvars"].raw_get(result.topology).get("topology_file", ""))
    sources = map(str, variables.get("ansible_inventory_sources", ()))
    used = (one for one in sources if os.path.realpath(one) == own or not is_cluster_file(one))
    return abbreviate_names(shorten_inventory(one, read_run_context(variables).is_scheduled) for one in used)


def _background_lines(results: Sequence[TopologyResult], variables: Mapping[str, Any]) -> list[TableLine]:
    """Return the lines about the state and the history. Without -v, these are only the unusual and the recent."""
    is_verbose, states = bool(Display().verbosity), [one.memory for one in results if one.plan is not None]
    shows_state = (
        is_verbose
        or read_run_context(variables).awx  # only an edit of the job's template adds -v
        or any(not one["lasts"] or one["schedule_version"] not in (None, COLLECTION_VERSION) for one in states)
        or len({bool(one["scheduled"]) for one in states}) > 1  # the schedule omits some topologies
    )
    lines = [*(state_lines(results) if shows_state else ()), *history_lines(results, only_recent=not is_verbose)]
    return [*lines, TableLine("")] if lines else []


def _is_uneventful_run(results: Sequence[TopologyResult], lines: Sequence[TableLine]) -> bool:
    """Return True if a run that logs only summaries has nothing but a table of whole, unchanged clusters."""
    is_brief = C.DEFAULT_STDOUT_CALLBACK == "selfheal.cluster.summary" and len(lines) == len(results) + 1 > 2
    return is_brief and all(one.verdict == Verdict.WHOLE and not describe_nodes(one) for one in results)


def show_pause(result: Mapping[str, Any], variables: Mapping[str, Any], check_mode: bool) -> None:
    """Print the result of ``membership_pause`` for the current host's topology, and how to end the pause."""
    lines = map(TableLine, wrap_text(result["msg"], _terminal_width(), "", "  "))
    paused = [variables["inventory_hostname"]] if result["paused"] and not check_mode else []
    print_lines([*lines, *describe_resume(paused, variables)])


def show_check(topology_results: Sequence[TopologyResult], criteria: Criteria, output: str | None) -> None:
    """Print one health check line per topology, and write the same data as JSON to the file ``output``."""
    _warn_of_omitted_findings(topology_results, omitted_from_check_line)
    print_lines(format_check_lines(topology_results, criteria))
    if output:
        path = absolute_path(output)
        try:
            ReportFile(path, lambda _old: format_check_json(topology_results, criteria, utc_now()), 0o644, str).write(
                check_mode=False
            )
        except OSError as error:
            raise AnsibleActionFail(f"check_output: {path} cannot be written: {error.strerror}") from error


def _warn_of_omitted_findings(
    topology_results: Sequence[TopologyResult], omitted: Callable[[TopologyResult], list[str]]
) -> None:
    """Print a warning for each problem in a topology's result that the report left out.

    The modules suppress their own warnings when a report follows, so these problems would otherwise go unseen.
    """
    for topology_result in topology_results:
        for warning in omitted(topology_result):
            print_warning(warning)


def print_warning(text: str) -> None:
    """Print a warning at once. ``Display.warning`` attaches it to the task's result, which a callback may hide."""
    Display().display(f"[WARNING]: {text}", color=C.config.get_config_value("COLOR_WARN"), stderr=True)


def print_lines(lines: Sequence[TableLine]) -> None:
    """Print the lines with as few display calls as possible. Use stderr if Ansible writes JSON to stdout."""
    callback = str(C.DEFAULT_STDOUT_CALLBACK).rpartition(".")[2]
    for message in _split_into_messages(
        map(_colour_line, lines), _AWX_MESSAGE_LIMIT if callback == "awx_display" else sys.maxsize
    ):
        Display().display(message, stderr="json" in callback, screen_only=True)
    Display().display("\n".join(line.text for line in lines), log_only=True)


def _terminal_width() -> int:
    """Return the terminal's width, or 0 if the output is not a terminal."""
    columns = int(Display().columns or 0)
    return columns if ANSIBLE_COLOR or columns != _WIDTH_WITHOUT_TERMINAL else 0


def _colour_line(line: TableLine) -> str:
    colour = getattr(C, _COLOURS[line.level])
    return str(stringc(line.text, colour)) if colour else line.text


def _split_into_messages(lines: Iterable[str], longest: int) -> Iterator[str]:
    """Join lines into messages of at most ``longest`` characters, without splitting a line.

    Each line ending counts as two characters (CRLF).
    """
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
