# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats the report on a single node for the terminal. The data comes from the result key ``story``."""

from collections.abc import Iterator, Sequence

from ...module_utils._io.text import make_printable, truncate
from ...module_utils._model.results import ExplanationLine
from ...module_utils._results.node_explanation import unknown_node_message
from .findings import format_omitted, reason_problems, refusal_problems, schedule_problems, unreachable_problems
from .lines import TableLine, wrap_text
from .topology_result import TopologyResult, latest_results_by_name
from .words import BAD, GOOD, WARN

_MAX_TEXT_LENGTH = 500
_LABEL_WIDTH = 11
"""The width of the label column: the longest label plus one space."""


def node_explanations(query: str, results: Sequence[TopologyResult], width: int = 0) -> list[TableLine]:
    """Return the node's explanation from each topology that knows the node, or a hint if none does.

    :param query: the node as the user named it.
    :param width: the terminal's width, or 0 to turn wrapping off.
    """
    ordered = latest_results_by_name(results)
    lines: list[TableLine] = []
    for result in ordered:
        if result.data["story"]["nodes"]:
            head, *rows = result.data["story"]["lines"]
            lines.append(
                TableLine(make_printable(f"{result.topology}: {head['text']}"), WARN if head["good"] is False else GOOD)
            )
            refusals = [one.detail for one in result.refused if one.detail]
            lines += [line for row in rows for line in _wrap_line(row, width, refusals)]
    stories = [story for result in ordered if (story := result.data["story"]["lines"])]
    if not lines and stories:
        names = frozenset[str]().union(*(result.desired | result.members for result in ordered))
        lines.append(TableLine(make_printable(unknown_node_message(query, names)), WARN))
        lines += [line for row in stories[0][1:] for line in _wrap_line(row, width)]
    return [*lines, *_missing_explanation_lines(query, ordered)]


def omitted_from_explanation(result: TopologyResult) -> list[str]:
    """Return a warning for each problem of the topology that does not concern the explained node alone."""
    nodes = result.data["story"]["nodes"]
    explained = set(nodes if len(nodes) == 1 else ())
    of_nodes = (*refusal_problems(result), *unreachable_problems(result, with_fatal=not result.failure))
    of_topology = (*reason_problems(result), *schedule_problems(result))
    return format_omitted(result, *of_topology, *(one for one in of_nodes if set(one.nodes) - explained))


def _missing_explanation_lines(query: str, results: Sequence[TopologyResult]) -> Iterator[TableLine]:
    """Yield a line for each topology that cannot report on the node, because the run failed or used task files."""
    for result in results:
        if result.failure:
            yield TableLine(make_printable(f"{result.topology}: {truncate(result.failure, _MAX_TEXT_LENGTH)}"), BAD)
        elif not result.data["story"]["lines"] and query in result.desired | result.members:
            text = (
                "this topology contains the node, but uses task files, which provide no per-node details. "
                "Run with -v to see the whole cluster."
            )
            yield TableLine(f"{make_printable(result.topology)}: {text}", WARN)


def _wrap_line(row: ExplanationLine, width: int, refusals: Sequence[str] = ()) -> Iterator[TableLine]:
    label = f"  {row['part'].ljust(_LABEL_WIDTH)}"
    is_refusal = any(detail in row["text"] for detail in refusals)
    text = row["text"] if is_refusal else make_printable(truncate(row["text"], _MAX_TEXT_LENGTH))
    level = WARN if row["good"] is False else GOOD
    yield from (TableLine(line, level) for line in wrap_text(text, width, label, " " * len(label)))
