# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the playbooks print little for healthy topologies, and report each problem once."""

import json
import re
import sys
from itertools import dropwhile
from pathlib import Path
from typing import Any

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.ansible.inventories import write
from tests.harness.ansible.terminal import in_terminal, without_colours
from tests.harness.erlang.beam import COOKIE, Beam, beams, join, static_mesh
from tests.harness.report.output import read_report

CONVERGE = "selfheal.cluster.converge"
STATUS = "selfheal.cluster.status"
NO_PRUNES = {"prune": False, "scope": ["*@*"], "prune_live": True}
HEADINGS = "TOPOLOGY  VERDICT  NODES"
HEALTHY = "chat: whole: 2 of 2 connected"

pytestmark = pytest.mark.long


def _inventory(directory: Path, topologies: dict[str, Any]) -> str:
    return str(write(directory, topologies, discover=False))


def _topology(nodes: list[Beam], *others: str) -> dict[str, Any]:
    names = [*(node.name for node in nodes), *others]
    return static_mesh(nodes, config={"nodes": names}, policy={"scope": ["*@*"], "prune_live": True})


@pytest.mark.parametrize("options", [{}, {"on_join": "hook.yml", "on_verdict": "hook.yml"}], ids=["", "task files"])
@pytest.mark.parametrize("playbook", [CONVERGE, STATUS])
def test_output_is_at_most_20_lines_for_one_topology_plus_3_per_extra_topology(
    ansible: Ansible, tmp_path: Path, playbook: str, options: dict[str, str]
) -> None:
    (tmp_path / "hook.yml").write_text("- ansible.builtin.debug: {msg: hook}\n")
    with beams(2) as nodes:
        join(nodes)
        topology = {**_topology(nodes), **options}
        one = ansible.playbook(playbook, "-i", _inventory(tmp_path, {"chat": topology})).ok()
        three = dict.fromkeys(("chat", "pay", "web"), topology)
        many = ansible.playbook(playbook, "-i", _inventory(tmp_path, three)).ok()
    lines = one.output.strip().splitlines()
    assert len(lines) <= 18 + 4 * (playbook == STATUS), one.output  # with the list of nodes
    further = 3  # its result, its row and its recap
    assert len(many.output.strip().splitlines()) <= len(lines) + 2 * further + 1, many.output
    report = lines[lines.index(HEALTHY) : lines.index("ok: [chat]", lines.index(HEALTHY))]
    assert len(report) == (5 if playbook == STATUS else 1), one.output
    assert "State: " not in one.output


def test_option_error_is_reported_once_even_if_hooks_are_configured(ansible: Ansible, tmp_path: Path) -> None:
    (tmp_path / "hook.yml").write_text("- ansible.builtin.debug: {msg: hook}\n")
    mistaken = {"strategy": "static", "config": {"nodez": []}, "on_verdict": "hook.yml"}
    for playbook in (CONVERGE, STATUS):
        run = ansible.playbook(playbook, "-i", _inventory(tmp_path, {"chat": mistaken}))
        assert run.code == 2
        assert run.output.count("did you mean config.nodes?") == 1, run.output
        assert "caused by" not in run.output
        assert len(run.output.splitlines()) <= 25, run.output


def test_summary_callback_prints_one_line_per_topology_and_each_failure_once(ansible: Ansible, tmp_path: Path) -> None:
    summary = {"ANSIBLE_STDOUT_CALLBACK": "selfheal.cluster.summary"}
    with beams(2) as nodes:
        join(nodes)
        three = dict.fromkeys(("chat", "pay", "web"), _topology(nodes))
        healthy = ansible.playbook(CONVERGE, "-i", _inventory(tmp_path, three), **summary).ok()
        three["pay"] = {**three["pay"], "config": {"nodez": []}}
        broken = ansible.playbook(STATUS, "-i", _inventory(tmp_path, three), **summary)
    heading, *rows = healthy.output.splitlines()
    assert heading == HEADINGS
    assert [row.split()[:2] for row in rows] == [["chat", "whole"], ["pay", "whole"], ["web", "whole"]]
    assert broken.code == 2
    assert broken.output.count("did you mean config.nodes?") == 1
    assert broken.output.splitlines()[-1].startswith("  pay: config.nodez: is not an option of 'static'")


def test_summary_callback_shows_failures_of_other_tasks(ansible: Ansible) -> None:
    tasks = [{"ansible.builtin.debug": {"msg": "said"}}, {"ansible.builtin.fail": {"msg": "broken"}}]
    play = {"hosts": "localhost", "gather_facts": False, "tasks": tasks}
    run = ansible.playbook([play], ANSIBLE_STDOUT_CALLBACK="selfheal.cluster.summary")
    assert run.code == 2
    assert '"msg": "said"' in run.stdout
    assert 'fatal: [localhost]: FAILED! => {"changed": false, "msg": "broken"}' in run.stdout


@pytest.mark.parametrize(
    ("callback", "columns"),
    [("default", 80), ("default", 500), ("minimal", 80), ("oneline", 500), ("stats_json", 80)],
)
def test_status_table_is_coloured_and_fits_the_terminal_width(
    ansible: Ansible, tmp_path: Path, callback: str, columns: int
) -> None:
    silent = {
        "strategy": "static",
        "config": {"nodes": [f"app@127.0.0.{number}" for number in range(90, 94)]},
        "driver_config": {"cookie": COOKIE, "port": 1},
    }
    arguments = (STATUS, "-i", _inventory(tmp_path, {"chat": silent}))
    printed = in_terminal(ansible, columns, "ansible-playbook", *arguments, ANSIBLE_STDOUT_CALLBACK=callback)
    assert re.search(r"\x1b\[[0-9;]+mchat: no node answers", printed)
    lines = without_colours(printed).splitlines()
    table = dropwhile(lambda line: not line.startswith("chat: no node answers"), lines)
    reasons = [line for line in table if line.startswith("  ")]
    assert max(map(len, reasons)) <= columns
    assert any(line.startswith("    ") for line in reasons) == (columns == 80), "lines wrap only in a narrow terminal"


def test_empty_colour_setting_is_ignored(ansible: Ansible, tmp_path: Path) -> None:
    with beams(1) as nodes:
        file = _inventory(tmp_path, {"chat": _topology(nodes)})
        printed = in_terminal(ansible, 200, "ansible-playbook", STATUS, "-i", file, ANSIBLE_COLOR_OK="")
    assert re.search(r"^chat: whole", printed, re.MULTILINE), printed


def test_summary_table_names_changed_nodes_and_reports_a_failure_once(ansible: Ansible, tmp_path: Path) -> None:
    config = {"query": "x.test", "node_basename": "x", "nameservers": ["127.0.0.1"], "port": 1}
    silent = {"strategy": "dns", "config": config, "driver_config": {"cookie": COOKIE}}
    with beams(4) as nodes:
        join(nodes[1:])
        file = _inventory(tmp_path, {"chat": _topology(nodes[:3], "app@127.0.0.99"), "pay": silent})
        checked = ansible.playbook(CONVERGE, "-i", file, "--check")
        run = ansible.playbook(CONVERGE, "-i", file)
    first, pruned = nodes[0].name, nodes[3].name
    assert read_report(checked.stdout, "chat").note.endswith(f"would prune {pruned}")
    assert run.code == 2
    shown = run.stdout.splitlines()
    assert read_report(run.stdout, "chat").note == f"app@127.0.0.99 is down; joined {first}; pruned {pruned}"
    assert any(line.startswith("  chat: app@127.0.0.99 is down: ") for line in shown)
    assert run.output.count("onnection refused at 127.0.0.99") == 1, run.output
    assert "topology 'chat': app@127.0.0.99" not in run.text
    assert run.output.count("pay: discovery failed, so nothing was changed") == 1
    assert COOKIE not in run.output


@pytest.mark.parametrize("way", ["runner", "task", "module"])
def test_each_problem_is_printed_only_once(ansible: Ansible, tmp_path: Path, way: str) -> None:
    python = tmp_path / "python"  # another interpreter makes Ansible run the ordinary module
    python.write_text(f'#!/bin/sh\nexec {sys.executable} "$@"\n')
    python.chmod(0o755)
    variables = {
        "runner": "unused=1",
        "task": "converge_together=false",
        "module": f"ansible_python_interpreter={python}",
    }
    with beams(3) as nodes:
        join(nodes[1:])
        topology = {**_topology(nodes[:2], "app@127.0.0.99"), "policy": NO_PRUNES}
        file = _inventory(tmp_path, {"chat": topology})
        run = ansible.playbook(CONVERGE, "-i", file, "-e", variables[way]).ok()
    for fact in ("app@127.0.0.99 is down: ", f"refused to prune {nodes[2].name} (prune_off): "):
        assert run.output.count(fact) == 1, run.output
    assert " ".join(run.output.split()).count("A member also failed to connect") == 1
    assert "[WARNING]" not in run.output


def test_warnings_of_a_module_called_from_a_hook_are_shown(ansible: Ansible, tmp_path: Path) -> None:
    (tmp_path / "hook.yml").write_text("- selfheal.cluster.membership_info:\n")
    with beams(2) as nodes:
        file = _inventory(tmp_path, {"chat": {**_topology(nodes, "app@127.0.0.99"), "on_verdict": "hook.yml"}})
        run = ansible.playbook(CONVERGE, "-i", file).ok()
    assert "[WARNING]: topology 'chat': app@127.0.0.99 is down" in run.text


def test_check_shows_problem_nodes_and_refused_prunes_when_display_ok_hosts_is_off(
    ansible: Ansible, tmp_path: Path
) -> None:
    with beams(2) as nodes:
        join(nodes)
        topology = {**_topology(nodes[:1], "app@127.0.0.99"), "policy": NO_PRUNES}
        file = _inventory(tmp_path, {"chat": topology})
        run = ansible.playbook("selfheal.cluster.check", "-i", file, ANSIBLE_DISPLAY_OK_HOSTS="false")
    (line,) = (line for line in run.stdout.splitlines() if line.startswith("chat: "))
    assert "app@127.0.0.99 is down: " in line
    assert f"{nodes[1].name} is leaving" in line
    assert run.output.count("onnection refused") == 1
    assert "topology 'chat': app@127.0.0.99" not in run.text
    assert run.output.count("prun") >= 1


def test_summary_table_ignores_display_ok_hosts_and_stays_out_of_json_output(ansible: Ansible, tmp_path: Path) -> None:
    with beams(2) as nodes:
        join(nodes)
        file = _inventory(tmp_path, {"chat": _topology(nodes)})
        quiet = ansible.playbook(STATUS, "-i", file, ANSIBLE_DISPLAY_OK_HOSTS="false").ok()
        for_programs = ansible.playbook(STATUS, "-i", file, ANSIBLE_STDOUT_CALLBACK="stats_json").ok()
    assert HEALTHY in quiet.stdout
    assert HEALTHY in for_programs.stderr
    assert for_programs.stdout.startswith("{")


def test_verbose_output_has_the_diagram_and_the_plan(ansible: Ansible, tmp_path: Path) -> None:
    with beams(2) as nodes:
        file = _inventory(tmp_path, {"chat": _topology(nodes)})
        short = ansible.playbook(STATUS, "-i", file).ok()
        long = ansible.playbook(STATUS, "-i", file, "-v").ok()
    assert f"  converge would join {nodes[1].name}" in short.stdout.splitlines()
    assert "2 desired, 2 members" not in short.stdout
    assert ("\nState: " in short.stdout, "\nState: " in long.stdout) == (False, True)
    assert "chat: 2 desired, 2 members, 2 islands" in long.stdout


def test_ad_hoc_module_call_reads_its_options_from_the_named_topology(ansible: Ansible, tmp_path: Path) -> None:
    with beams(2) as nodes:
        file = _inventory(tmp_path, {"chat": {**_topology(nodes), "max_rounds": 0}})

        def ad_hoc(module: str, arguments: str = "", name: str = "topology=chat") -> Any:
            call = ("-m", f"selfheal.cluster.{module}", "-a", f"{name} {arguments}")
            run = ansible.run("ansible", "localhost", "-i", file, *call)
            assert COOKIE not in run.output
            return run.results[-1]["result"]

        assert ad_hoc("nodes_info")["status"] == "complete"
        assert ad_hoc("membership_info")["verdict"] == "split"
        assert ad_hoc("membership")["msg"] == "topology 'chat': max_rounds: 0 is less than 1"
        assert ad_hoc("membership", "max_rounds=5")["verdict"] == "whole"
        merged = ad_hoc("membership_info", 'driver_config={"timeout":10}')
        assert merged["verdict"] == "whole", "the topology's cookie and port still apply"
        own = ad_hoc("membership_info", "strategy=static", name="")["msg"]
        assert own == "topology 'default': config.nodes: is required by 'static'", (
            "with the argument strategy, no variable is used"
        )


def test_summary_table_is_printed_in_one_piece_and_logged_without_colours(ansible: Ansible, tmp_path: Path) -> None:
    log = tmp_path / "log"
    settings = {"ANSIBLE_CALLBACKS_ENABLED": "interjecting", "ANSIBLE_LOG_PATH": str(log)}
    with beams(2) as nodes:
        file = _inventory(tmp_path, {"chat": _topology(nodes), "pay": _topology(nodes[:1])})
        printed = in_terminal(ansible, 200, "ansible-playbook", STATUS, "-i", file, **settings)
    assert "another host" in printed
    assert len(set(re.findall(r"\x1b\[([0-9;]+)m(?:chat +split|pay +whole)", printed))) == 2
    for text in (without_colours(printed), log.read_text()):
        assert len(re.findall(rf"{HEADINGS} +NOTE\s+chat +split.*\s+pay +whole", text)) == 1, text


def test_long_summary_table_reaches_awx_untruncated_in_at_most_three_events(ansible: Ansible, tmp_path: Path) -> None:
    names = [f"chat{number}" for number in range(30)]
    job = tmp_path / "job"
    job.mkdir()
    ansible.forks = False
    with beams(1) as nodes:
        file = _inventory(tmp_path, dict.fromkeys(names, _topology(nodes)))
        ansible.run("ansible-runner", "run", str(job), "-p", STATUS, "--inventory", file, ANSIBLE_NOCOLOR="0").ok()
    events = [json.loads(event.read_text()) for event in job.glob("artifacts/*/job_events/*.json")]
    parts = [
        event["stdout"] for event in sorted(events, key=lambda event: event["counter"]) if "1/1" in event["stdout"]
    ]
    assert re.findall(r"(chat\d+) +whole", "".join(parts)) == names
    assert len(parts) <= 3
    assert max(map(len, parts)) <= 1024
