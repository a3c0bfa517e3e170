# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the status page and the metrics of real runs, checked with a real browser and with promtool."""

import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.metrics import format_metrics
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.page import render_page
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.ansible.command import Ansible, Run
from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import COOKIE, beams, is_whole, join, static_mesh
from tests.harness.report.browser import Page, browser
from tests.harness.report.promtool import promtool
from tests.harness.report.results import TIME, names, result
from tests.harness.waiting import wait_until
from tests.system.reports.test_check import UNREACHABLE_SOURCE

CONVERGE = "selfheal.cluster.converge"
STATUS = "selfheal.cluster.status"
MEMBERSHIP = "selfheal.cluster.membership"
REPORT = "selfheal.cluster.report_files"
TABLE = "selfheal.cluster.playbook_step"

type Open = Callable[..., Page]

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def chromium(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Open]:
    with browser(tmp_path_factory.mktemp("browser")) as opened:
        yield opened


def _inventory(directory: Path, **topologies: Any) -> Path:
    return write(directory, topologies, discover=False)


class Files:
    """The paths of the status page and the metrics file, with a way to run a playbook that writes them."""

    def __init__(self, ansible: Ansible, directory: Path) -> None:
        self.page, self.metrics = directory / "clusters.html", directory / "selfheal.prom"
        self._ansible = ansible

    def run(self, playbook: str, inventory: Path, *arguments: str) -> Run:
        outputs = ["-e", f"report_page={self.page}", "-e", f"report_metrics={self.metrics}"]
        return self._ansible.playbook(playbook, "-i", str(inventory), *outputs, *arguments)

    def samples(self) -> dict[str, float]:
        """Validate the metrics with promtool, and return their samples."""
        text = self.metrics.read_text()
        promtool("check", "metrics", text=text)
        lines = (line.rsplit(" ", 1) for line in text.splitlines() if not line.startswith("#"))
        return {key.removeprefix("selfheal_cluster_"): float(value) for key, value in lines}


@pytest.fixture
def files(ansible: Ansible, tmp_path: Path) -> Files:
    return Files(ansible, tmp_path)


def _write_result(run: Run) -> dict[str, Any]:
    """Return the result of the task that wrote the files, which runs on exactly one host."""
    (found,) = (
        line["result"] for line in run.results if line["action"] in (REPORT, TABLE) and "files" in line["result"]
    )
    return dict(found)


def _statuses(shown: Page) -> dict[str, str]:
    badges = shown.texts(".topology .badge")
    return dict(zip(shown.texts("h2 .name"), (badge[1:] for badge in badges), strict=False))


def test_status_page_and_metrics_show_split_healthy_and_failed_topologies(
    files: Files, chromium: Open, tmp_path: Path
) -> None:
    with beams(5) as nodes, beams(2, basename="web") as web:
        join(nodes[:3])
        join(nodes[3:])
        join(web)
        inventory = _inventory(tmp_path, chat=static_mesh(nodes), web=static_mesh(web), pay=UNREACHABLE_SOURCE)

        run = files.run(STATUS, inventory)
        written = time.gmtime()
        assert run.code != 0, "a topology that fails fails the playbook, as without a report"
        assert "pay: discovery failed, so nothing was changed: " in run.stdout
        assert _write_result(run)["changed"] is True
        shown = chromium(files.page)
        assert _statuses(shown) == {"pay": "discovery failed", "chat": "split", "web": "whole"}
        assert shown.texts(".index a") == ["pay", "chat", "web"]
        chat = "section:nth-of-type(2)"
        assert shown.texts(f"{chat} .nodes .name") == [node.name for node in nodes]
        assert shown.texts(f"{chat} .nodes h3") == ["Island 1 · 3 nodes", "Island 2 · 2 nodes"]
        assert shown.texts(f"{chat} svg.graph .label") == ["island 1", "island 2"]
        titles = shown.texts(f"{chat} svg.graph g > title")
        assert [title.split()[1] for title in titles] == [node.name for node in nodes]
        assert "connection refused" in " ".join(shown.texts("section:nth-of-type(1)")).lower()
        assert any(nodes[3].name in line for line in shown.texts(f"{chat} .entries li"))
        (command,) = shown.texts("code")
        assert command.endswith(f"ansible-playbook -i {inventory.name} --limit chat selfheal.cluster.converge")
        _check_without_network(shown, files.page)
        samples = files.samples()
        assert samples['islands{topology="chat"}'] == 2
        assert samples['missing_links{topology="chat"}'] == 6
        assert samples['discovery_status{topology="pay",status="failed"}'] == 1
        assert samples['converged{topology="web"}'] == 1
        assert 'desired_nodes{topology="pay"}' not in samples

        before = files.page.read_text()
        wait_until(lambda: time.gmtime() != written, 30, "the next second, since timestamps have no fractions")
        assert _write_result(files.run(STATUS, inventory))["changed"] is False
        assert files.page.read_text() != before, "the timestamps are updated"
        assert COOKIE not in files.page.read_text() + files.metrics.read_text()

        inventory = _inventory(tmp_path, chat=static_mesh(nodes), web=static_mesh(web))
        files.run(STATUS, inventory, "--limit", "web").ok()
        assert _statuses(chromium(files.page)) == {"chat": "split", "web": "whole"}
        assert files.samples()['islands{topology="chat"}'] == 2
        assert not [one for one in files.samples() if "pay" in one]


def test_status_page_and_metrics_show_the_changes_of_a_converge_run(
    files: Files, chromium: Open, tmp_path: Path
) -> None:
    with beams(3) as nodes:
        inventory = _inventory(tmp_path, chat=static_mesh(nodes), pay=UNREACHABLE_SOURCE)
        checked = files.run(CONVERGE, inventory, "--check", "--diff", "--limit", "chat").ok()
        assert _write_result(checked)["changed"] is True
        assert '+selfheal_cluster_islands{topology="chat"} 3' in checked.stdout
        assert not files.page.exists()
        assert not files.metrics.exists()

        run = files.run(CONVERGE, inventory, "-e", "report_refresh=1")
        assert run.code != 0
        assert is_whole(nodes)
        shown = chromium(files.page)
        # The page has no text while it reloads.
        statuses = {"pay": "discovery failed", "chat": "whole"}
        wait_until(lambda: _statuses(shown) == statuses, 30, f"the statuses {statuses}")
        wait_until(lambda: _loads(shown, files.page) > 1, 90, "for the browser to load it again")
        wait_until(lambda: "Changes made" in "".join(shown.texts("section:nth-of-type(2)")), 30, "the list of changes")
        joined = f"joined {nodes[1].name}"
        wait_until(lambda: joined in "".join(shown.texts("section:nth-of-type(2)")), 30, joined)
        connected = {done["node"] for done in run.of("chat", MEMBERSHIP)["connected"]}
        assert connected
        assert files.samples()['connected_nodes{topology="chat"}'] == len(connected)
        assert COOKIE not in files.page.read_text() + files.metrics.read_text()


def _loads(shown: Page, file: Path) -> int:
    shown.evaluate("1")  # collects the browser's pending events
    return shown.requests.count(file.as_uri())


def _check_without_network(shown: Page, file: Path) -> None:
    others = [
        url for url in shown.requests if url not in (file.as_uri(), "about:blank") and not url.startswith("data:")
    ]
    assert others == []
    assert shown.problems == []
    assert shown.evaluate("document.scripts.length") == 0


def test_run_that_writes_a_report_still_fails_if_its_only_topology_fails(files: Files, tmp_path: Path) -> None:
    for broken in ({"strategy": "static", "config": {"nodes": []}, "drivr": "x"}, UNREACHABLE_SOURCE):
        assert files.run(CONVERGE, _inventory(tmp_path, pay=broken)).code != 0
        assert files.samples()['failed{topology="pay"}'] == 1


def test_status_page_is_written_even_if_the_only_topology_fails(
    ansible: Ansible, files: Files, chromium: Open, tmp_path: Path
) -> None:
    for broken in ({"strategy": "static", "config": {"nodes": []}, "drivr": "x"}, UNREACHABLE_SOURCE):
        run = files.run(CONVERGE, _inventory(tmp_path, pay=broken))
        assert run.code != 0
        (text,) = chromium(files.page).texts(".topology")
        assert "Connection refused" in text if broken is UNREACHABLE_SOURCE else "drivr: is not an option" in text
        assert files.samples()['failed{topology="pay"}'] == 1
    assert ansible.playbook(CONVERGE, "-i", str(tmp_path / "app.cluster.yml")).code != 0


def test_status_page_shows_a_topology_whose_ansible_host_is_unreachable(
    files: Files, chromium: Open, tmp_path: Path
) -> None:
    with beams(2) as nodes:
        inventory = _inventory(tmp_path, chat=static_mesh(nodes))
        variables = {
            "ansible_connection": "ssh",
            "ansible_host": "127.0.0.1",
            "ansible_port": 1,
            "topology_strategy": "static",
            "topology_config": {"nodes": ["a@127.0.0.1"]},
        }
        more = tmp_path / "more.yml"
        more.write_text(yaml.safe_dump({"topologies": {"hosts": {"far": variables}}}))
        run = files.run(STATUS, inventory, "-i", str(more))
        assert run.code != 0
        shown = chromium(files.page)
        assert _statuses(shown) == {"far": "unreachable for Ansible", "chat": "split"}
        assert files.samples()['failed{topology="far"}'] == 1


def test_report_role_accepts_results_as_a_variable_and_rejects_invalid_options(
    ansible: Ansible, files: Files, chromium: Open, tmp_path: Path
) -> None:
    def apply(**variables: Any) -> Run:
        given = {"report_results": {"chat": result([names(3)])}, "report_failures": {}, **variables}
        roles = [{"role": "selfheal.cluster.report", "vars": given}]
        return ansible.playbook([{"hosts": "localhost", "gather_facts": False, "roles": roles}])

    run = apply(report_page=str(files.page), report_title="<b> {{ 7 * 7 }}", report_mode="0600").ok()
    assert _write_result(run)["statuses"] == {"chat": "whole"}
    assert files.page.stat().st_mode & 0o777 == 0o600
    assert chromium(files.page).texts("h1") == ["<b> 49"], "a title is the user's own template, and then text"
    for wrong, message in (
        ({"report_page": str(tmp_path / "none" / "x.html")}, "x.html cannot be written: No such file or directory"),
        ({"report_metrics": str(tmp_path)}, "cannot be written: Is a directory"),
        ({"report_page": str(files.page), "report_mode": "rw"}, "mode: 'rw' is not an octal number"),
        ({"report_page": str(files.page), "report_refresh": -1}, "refresh: '-1' is less than 0 seconds"),
        ({}, "report_page or report_metrics is required"),
    ):
        failed = apply(**wrong)
        assert failed.code != 0
        assert message in failed.text


HOSTILE = '<script>document.title = "had"</script><img src=x onerror=alert(1)>"\'{{ 7 * 7 }}]]>\n\u202egnp'
MESHES = {
    "graph": result([names(24), names(15, "x")], unreachable={names(24)[3]: "time-out"}),
    "matrix": result([names(120)], missing=[(names(120)[3], names(120)[40])]),
    "hostile": result(
        [[HOSTILE, f"{HOSTILE}2"], ["w" * 250]],
        unreachable={HOSTILE: HOSTILE * 20},
        plan=[{"action": "connect", "node": HOSTILE, "observer": "w" * 250, "reason": HOSTILE}],
        events=[{"event": "joined", "node": HOSTILE, "reason": "r" * 300, "time": TIME}],
    ),
    "failed": {"failed": True, "msg": "x" * 400},
}


def test_status_page_fits_phone_and_desktop_in_both_themes_and_runs_no_script(chromium: Open, tmp_path: Path) -> None:
    readings = [parse_result(f"{name}{HOSTILE if name == 'hostile' else ''}", given) for name, given in MESHES.items()]
    file = tmp_path / "page.html"
    file.write_text(render_page(readings, HOSTILE, TIME))
    colours = set()
    for width in (360, 1280):
        for dark in (False, True):
            shown = chromium(file, width=width, dark=dark)
            _check_without_network(shown, file)
            wide = "[document.documentElement.scrollWidth, document.body.scrollWidth].every(wide => wide <= innerWidth)"
            assert shown.evaluate(wide), (width, dark)
            outside = """[...document.querySelectorAll("main *")].filter(one => !one.closest("svg")
                && one.getBoundingClientRect().right > innerWidth).map(one => one.outerHTML.slice(0, 200))"""
            assert shown.evaluate(outside) == [], (width, dark)
            colours.add(shown.evaluate("getComputedStyle(document.body).backgroundColor"))
            scrolls = shown.evaluate(
                "[...document.querySelectorAll('.box')].map(box => box.scrollWidth > box.clientWidth)"
            )
            assert scrolls.count(True) == (1 if width == 360 else 0), "the matrix scrolls in its own box on a phone"
    assert len(colours) == 2
    assert shown.evaluate("document.title").startswith("<script>")
    assert shown.texts("img, script, iframe, form, object") == []
    assert any("{{ 7 * 7 }}" in name for name in shown.texts(".nodes .name"))


def test_metrics_stay_valid_if_names_contain_special_characters(files: Files) -> None:
    files.metrics.write_text(
        format_metrics([parse_result(HOSTILE + "\\", result([names(3)])), parse_result("plain", {})])
    )
    assert any("</script>" in key for key in files.samples())
