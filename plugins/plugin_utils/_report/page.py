# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The status page: one self-contained HTML file without scripts, in which all untrusted data is escaped."""

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from hashlib import sha256
from typing import NamedTuple
from urllib.parse import quote, unquote

from markupsafe import Markup

from ...module_utils._io.text import truncate
from ...module_utils._model.names import natural_sorted
from ...module_utils._model.reasons import Verdict
from .kept import NO_DEFINITIONS, Definitions
from .section import build_section
from .style import STYLE, STYLE_HASH
from .templates import render_macro, render_template
from .topology_result import TopologyResult, latest_results_by_name
from .words import BAD, GOOD, NOTICE, STATUSES, WARN, Status, topology_status

_CONTENT_SECURITY_POLICY = (
    f"default-src 'none'; style-src '{STYLE_HASH}'; img-src data:; base-uri 'none'; form-action 'none'"
)
_MAX_INDEX_SENTENCE = 300
_ICON_COLOURS = {BAD: "#c62836", WARN: "#c78a1b", NOTICE: "#2f74bd", GOOD: "#23925a"}
_TIMESTAMP_ELEMENT = re.compile(r'<(time|span) [^>]*data-now="">[^<]*</\1>')
_SECTION = re.compile(r"<!-- topology (\S+) -->\s*(<section .*?</section>)", re.DOTALL)


class _Entry(NamedTuple):
    """One topology on the page. A comment has all but the ``html``, so that a later run can keep the entry.

    ``overall``: the status that ranks the topology, which includes its schedule.
    """

    topology: str
    file: str
    sentence: str
    status: Status
    overall: Status
    html: Markup

    @property
    def anchor(self) -> str:
        return _name_anchor(self.topology)

    @property
    def comment(self) -> str:
        return quote(json.dumps(self[:-1])).replace("-", "%2D")


def render_page(
    results: Sequence[TopologyResult],
    title: str,
    time: str,
    refresh: int = 0,
    commands: Mapping[str, str] = frozendict(),
    definitions: Definitions = NO_DEFINITIONS,
    old: str = "",
) -> str:
    """Return the HTML of the status page.

    :param time: when the page is written, in ISO 8601 and UTC.
    :param refresh: the browser's reload interval in seconds, or 0 for no reloading.
    :param commands: the command that converges each topology, keyed by topology name.
    :param old: the page so far. Its other topologies stay if they still exist.
    """
    read = {
        one.topology: _build_entry(one, definitions.find_file(one.topology), commands.get(one.topology, ""))
        for one in latest_results_by_name(results)
    }
    others = (one for one in _parse_entries(old) if one.topology not in read)
    entries = read | {one.topology: one for one in others if definitions.still_exists(one.topology, one.file)}
    ranked = sorted((entries[name] for name in natural_sorted(entries)), key=lambda one: one.overall.rank)
    statuses = [one.overall for one in ranked]
    level = min(statuses, default=STATUSES[Verdict.WHOLE]).level
    return render_template(
        "page.html.j2",
        title=title,
        time=time,
        refresh=refresh,
        headline=_summarize_overall_status(statuses) if len(ranked) > 1 else None,
        sections=ranked,
        policy=_CONTENT_SECURITY_POLICY,
        icon=_favicon_url(_ICON_COLOURS[level]),
        style=Markup(STYLE),  # noqa: S704
    )


def without_timestamps(text: str) -> str:
    """Return the page without the parts that differ in every run, so that two pages can be compared."""
    return _TIMESTAMP_ELEMENT.sub("", text)


def _name_anchor(topology: str) -> str:
    return f"t{sha256(ascii(topology).encode()).hexdigest()[:12]}"


def _build_entry(result: TopologyResult, file: str, command: str) -> _Entry:
    section = build_section(result, _name_anchor(result.topology), command)
    html = render_macro("topology.html.j2", "topology", section).strip()
    sentence = truncate(section.sentence, _MAX_INDEX_SENTENCE)
    return _Entry(result.topology, file, sentence, section.status, _status_with_schedule(result), html)


def _parse_entries(page: str) -> Iterator[_Entry]:
    for comment, html in _SECTION.findall(page):
        with suppress(ValueError, TypeError):
            topology, file, sentence, status, overall = json.loads(unquote(comment))
            yield _Entry(topology, file, sentence, Status(*status), Status(*overall), Markup(html))  # noqa: S704


def _status_with_schedule(result: TopologyResult) -> Status:
    """Return the topology's status. A healthy cluster that its schedule does not heal needs attention too."""
    status = topology_status(result)
    return min(status, STATUSES[Verdict.NOT_WHOLE]) if result.schedule_findings else status


def _favicon_url(colour: str) -> str:
    circle = f'<circle cx="8" cy="8" r="7" fill="{colour}"/>'
    return "data:image/svg+xml," + quote(f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16">{circle}</svg>')


def _summarize_overall_status(results: Sequence[Status]) -> Status:
    """Return the overall status of several topologies."""
    unhealthy = [status for status in results if status.level in (BAD, WARN)]
    if not unhealthy:
        return STATUSES[Verdict.WHOLE]._replace(label=f"all {len(results)} topologies are healthy")
    return Status(0, min(unhealthy).level, f"{len(unhealthy)} of {len(results):,} topologies need attention")
