# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests which topologies stay in the page and the metrics when a run reads only some."""

import json
from concurrent.futures import ThreadPoolExecutor
from unittest.mock import Mock

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity import schedules
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report import kept, metrics, page
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.files import ReportFile
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.kept import Definitions
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.report.results import TIME, names, result

ODD = 'a"} 1\n--> </section>\\'
SPLIT, WHOLE = result([names(3)[:1], names(3)[1:]]), result([names(3)])


def _page(results, definitions, old):
    return page.render_page(results, "Clusters", TIME, definitions=definitions, old=old)


@pytest.fixture(params=[metrics.format_metrics, _page])
def render(request, tmp_path):
    """Return a function that renders results, for a run whose inventory has the topologies ``known``."""

    def run(results, old="", known=()):
        definitions = Definitions(frozenset({*known, *results}), lambda name: str(tmp_path / f"{name[0]} .yml"))
        return request.param([parse_result(*one) for one in results.items()], definitions, old)

    return run


@pytest.mark.parametrize("other", ["a", ODD])
def test_limited_run_replaces_only_what_it_has_read(render, other):
    old = render({other: SPLIT, "b": SPLIT, "c": WHOLE})
    assert render({"b": WHOLE}, old, [other, "c"]) == render({other: SPLIT, "b": WHOLE, "c": WHOLE}) != old


@pytest.mark.parametrize(
    ("content", "stays"),
    [
        (yaml.safe_dump({"topologies": {"a": {}}}), True),
        ("topologies: [a: {", True),
        (yaml.safe_dump({"topologies": {"renamed": {}}}), False),
        (None, False),
    ],
)
def test_topology_of_another_file_stays_until_it_is_deleted(render, tmp_path, content, stays):
    if content:
        (tmp_path / "a .yml").write_text(content)
    both = render({"a": SPLIT, "b": WHOLE})
    assert render({"b": WHOLE}, render({"b": SPLIT}, both)) == (both if stays else render({"b": WHOLE}))


def test_metrics_without_comments_keep_the_inventorys_topologies():
    a, b = parse_result("a", SPLIT), parse_result("b", WHOLE)
    old = metrics.format_metrics([a, b, parse_result("deleted", SPLIT)])
    assert metrics.format_metrics([b], Definitions(frozenset("ab")), old) == metrics.format_metrics([a, b])


@pytest.mark.parametrize("old", ["\0other 1\n", "<!-- topology 7 --><section >x</section>"])
def test_foreign_text_is_replaced(render, old):
    assert render({"b": WHOLE}, old) == render({"b": WHOLE})


def test_runs_at_the_same_time_keep_each_others_topologies(render, tmp_path):
    path, topologies = tmp_path / "report", "abcdefgh"

    def write(name):
        ReportFile(path, lambda old: render({name: WHOLE}, old, topologies), 0o644, str).write(False)

    with ThreadPoolExecutor(len(topologies)) as pool:
        list(pool.map(write, topologies))
    assert path.read_text() == render(dict.fromkeys(topologies, WHOLE))


def test_topology_that_is_deleted_from_an_encrypted_file_disappears(render, tmp_path):
    (tmp_path / "a .yml").write_text("$ANSIBLE_VAULT;1.1;AES256\n6162\n")
    both = render({"a1": SPLIT, "a2": WHOLE})
    assert render({"a2": WHOLE}, both) == render({"a2": WHOLE})
    assert render({"b": WHOLE}, both) == render({"a1": SPLIT, "a2": WHOLE, "b": WHOLE})


def test_topology_stays_if_this_user_cannot_see_its_file(render, monkeypatch):
    both = render({"a": SPLIT, "b": WHOLE})
    monkeypatch.setattr(kept, "os", Mock(stat=Mock(side_effect=PermissionError)))
    assert render({"b": WHOLE}, both) == both


@pytest.mark.parametrize(("listed", "stays"), [(["a"], True), (["renamed"], False), (None, False)])
def test_topology_of_a_schedule_stays_while_its_copy_of_the_project_is_gone(tmp_path, monkeypatch, listed, stays):
    monkeypatch.setattr(schedules, "SCHEDULES", str(tmp_path / "selfheal"))
    record = tmp_path / "selfheal-one.json"

    def install(topologies):
        clusters = {name: {} for name in topologies}
        record.write_text(json.dumps(schedules.ScheduleRecord("one", "host a", topologies, [], clusters)._asdict()))

    def run(schedule, name, old):
        monkeypatch.setenv("SELFHEAL_CLUSTER_SCHEDULE", schedule)
        hostvars = Mock(raw_get=lambda _name: {"topology_file": f"/run/selfheal-{schedule}/project/app.cluster.yml"})
        definitions = Definitions.from_variables({"groups": {"topologies": [name]}, "hostvars": hostvars})
        return metrics.format_metrics([parse_result(name, SPLIT)], definitions, old)

    install(["a"])
    old = run("one", "a", "")
    record.unlink()
    if listed:
        install(listed)
    assert ('topology="a"' in run("two", "b", old)) is stays
