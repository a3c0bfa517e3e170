# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the Prometheus metrics, and for writing report files atomically."""

import os
import re
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import VERDICTS
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.files import ReportFile
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.metrics import format_metrics, without_timestamps
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.report.results import TIME, names, result

NAMES = names(5)


def samples(*readings):
    lines = (line for line in format_metrics(readings).splitlines() if not line.startswith("#"))
    return {key.removeprefix("selfheal_cluster_"): value for key, value in (line.rsplit(" ", 1) for line in lines)}


def test_split_cluster_gives_the_expected_metrics() -> None:
    plan = [{"action": "connect", "node": name, "observer": NAMES[0], "reason": "island"} for name in NAMES[3:]]
    refused = [{"action": "prune", "node": "x", "reason": "max_prune"}]
    nodes = [{"state": "member"}] * 3 + [{"state": "apart", "action": "connect"}] * 2
    given = result([NAMES[:3], NAMES[3:]], plan=plan, refused=refused, nodes=nodes)
    assert samples(parse_result("chat", given)) == {
        'failed{topology="chat"}': "0",
        'converged{topology="chat"}': "0",
        **{f'verdict{{topology="chat",verdict="{one}"}}': str(int(one == "split")) for one in VERDICTS},
        'discovery_status{topology="chat",status="complete"}': "1",
        'discovery_status{topology="chat",status="partial"}': "0",
        'discovery_status{topology="chat",status="failed"}': "0",
        'nodes{topology="chat",state="apart"}': "2",
        'nodes{topology="chat",state="member"}': "3",
        'desired_nodes{topology="chat"}': "5",
        'actual_nodes{topology="chat"}': "5",
        'islands{topology="chat"}': "2",
        'missing_links{topology="chat"}': "6",
        'unreachable_nodes{topology="chat"}': "0",
        'planned_nodes{topology="chat",action="connect"}': "2",
        'planned_nodes{topology="chat",action="prune"}': "0",
        'refused_nodes{topology="chat",action="connect"}': "0",
        'refused_nodes{topology="chat",action="prune"}': "1",
        'reading_timestamp_seconds{topology="chat"}': "1795356187",
    }


def test_metrics_include_the_pause_and_absences_from_the_state_directory() -> None:
    memory = {"missing": {"x": "2026-11-22T14:02:07Z"}, "paused": None, "changed": "2026-11-22T14:00:00Z"}
    found = samples(parse_result("chat", result([NAMES], memory=memory)))
    assert found['paused{topology="chat"}'] == "0"
    assert found['absent_seconds{topology="chat",node="x"}'] == "60"
    assert found['changed_timestamp_seconds{topology="chat"}'] == "1795356000"
    paused = parse_result("chat", result([NAMES], memory={**memory, "paused": "nothing is changed"}))
    assert samples(paused)['paused{topology="chat"}'] == "1"
    assert "absent_seconds{" in format_metrics([paused])
    assert "absent_seconds{" not in without_timestamps(format_metrics([paused]))


def test_metrics_count_connected_and_pruned_nodes() -> None:
    given = result([NAMES], connected=[{"node": "a"}, {"node": "a"}], pruned=[{"node": "b"}])
    given["nodes"] = [{"name": "a", "action": "connect"}, {"name": "b", "action": "prune"}]
    del given["plan"]
    found = samples(parse_result("chat", given))
    assert found['connected_nodes{topology="chat"}'] == "1"
    assert found['pruned_nodes{topology="chat"}'] == "1"
    assert not any(key.startswith("planned") for key in found)


@pytest.mark.parametrize("given", [{}, {"unreachable": True}, {"failed": True, "msg": "x"}])
def test_metrics_with_unknown_values_are_omitted(given) -> None:
    assert samples(parse_result("chat", given)) == {'failed{topology="chat"}': "1", 'converged{topology="chat"}': "0"}


def test_failed_discovery_has_no_cluster_metrics() -> None:
    given = result(
        [],
        verdict="discovery_failed",
        status="failed",
        converged=False,
        failed=True,
        msg="x",
        connected=[],
        pruned=[],
    )
    assert {key.split("{")[0] for key in samples(parse_result("chat", given))} == {
        "failed",
        "converged",
        "verdict",
        "discovery_status",
        "connected_nodes",
        "pruned_nodes",
    }


def test_metrics_escape_label_values_and_declare_each_metric_type_once() -> None:
    readings = [parse_result(name, result([NAMES])) for name in ('a"b\\c\nd', "plain")]
    text = format_metrics(readings)
    assert 'topology="a\\"b\\\\c\\nd"' in text
    families = re.findall(r"^# TYPE (\S+) ", text, re.MULTILINE)
    assert families
    assert len(families) == len(set(families))
    assert format_metrics([]) == ""


def test_metrics_file_is_reported_as_changed_only_if_more_than_timestamps_differ(tmp_path: Path) -> None:
    path = tmp_path / "selfheal.prom"

    def write(islands, time=TIME, mode=0o644, check_mode=False):
        text = format_metrics([parse_result("chat", result(islands, time=time))])
        return ReportFile(path, lambda _old: text, mode, without_timestamps).write(check_mode)

    assert write([NAMES], check_mode=True)[0]
    assert not path.exists()
    changed, diff = write([NAMES])
    assert changed
    assert diff["before"] == ""
    assert diff["after"] == path.read_text()
    assert write([NAMES], time="2026-11-22T15:00:00Z") == (False, {})
    assert "1795359600" in path.read_text(), "the timestamp is updated even if nothing changed"
    assert write([NAMES[:2], NAMES[2:]], check_mode=True)[0]
    assert 'islands{topology="chat"} 1\n' in path.read_text()
    assert write([NAMES[:2], NAMES[2:]])[0]
    assert write([NAMES[:2], NAMES[2:]], mode=0o600)[0]
    assert path.stat().st_mode & 0o777 == 0o600
    assert os.listdir(tmp_path) == ["selfheal.prom"]


def test_symlinked_report_file_stays_a_symlink(tmp_path: Path) -> None:
    (tmp_path / "real").write_text("old")
    (tmp_path / "link").symlink_to("real")
    ReportFile(tmp_path / "link", lambda _old: "new", 0o644, str).write(False)
    assert (tmp_path / "link").is_symlink()
    assert (tmp_path / "real").read_text() == "new"


def test_failed_write_keeps_the_old_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "page.html"
    path.write_text("old")
    with monkeypatch.context() as patched:
        patched.setattr(os, "fchmod", _raise_disk_full)
        with pytest.raises(OSError, match="full"):
            ReportFile(path, lambda _old: "new", 0o644, str).write(False)
    assert path.read_text() == "old"
    assert os.listdir(tmp_path) == ["page.html"]
    with pytest.raises(FileNotFoundError):
        ReportFile(tmp_path / "none" / "page.html", lambda _old: "new", 0o644, str).write(False)
    with pytest.raises(IsADirectoryError):
        ReportFile(tmp_path, lambda _old: "new", 0o644, str).write(False)


def _raise_disk_full(*_arguments) -> None:
    raise OSError("the disk is full")


def test_text_with_a_lone_surrogate_can_be_written(tmp_path: Path) -> None:
    ReportFile(tmp_path / "page", lambda _old: "\udce9", 0o644, str).write(False)
    assert (tmp_path / "page").read_text() == "\\udce9"
