# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the collection's playbooks, run by their fully qualified names."""

from pathlib import Path

import pytest
import yaml

from tests.harness.ansible.command import RUNNER, Ansible
from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import COOKIE, beams, is_whole, join, static_mesh
from tests.harness.messages import mentions
from tests.harness.paths import BASE_PYTHON, ROOT
from tests.harness.report.output import read_report

CONVERGE = "selfheal.cluster.converge"
STATUS = "selfheal.cluster.status"
MEMBERSHIP = "selfheal.cluster.membership"


def test_broken_topology_does_not_stop_the_others(ansible: Ansible, tmp_path: Path) -> None:
    with beams(2) as one, beams(2, basename="web") as two:
        broken = {
            "strategy": "dns",
            "config": {"query": "x.test", "node_basename": "x", "nameservers": ["127.0.0.1"], "port": 1},
        }
        file = write(tmp_path, {"chat": static_mesh(one), "broken": broken, "web": static_mesh(two)})

        shown = ansible.playbook(STATUS, "-v", "-i", str(file), "--limit", "chat").ok()
        diagram = shown.of("chat", RUNNER)["picture"]
        assert "2 islands" in diagram[0]
        assert "\n".join([*diagram, "", f"connect {one[1].name} from {one[0].name} (island)"]) in shown.stdout
        assert "changed=0" in shown.stdout
        assert not one[0].peers()

        limited = ansible.playbook(CONVERGE, "-i", str(file), "--limit", "chat").ok()
        assert {line["host"] for line in limited.results} == {"chat"}
        assert is_whole(one)
        assert not two[0].peers()
        shown = ansible.playbook(STATUS, "-v", "-i", str(file), "--limit", "chat").ok()
        assert "\n\nNothing to do.\n" in shown.stdout

        settings = {"ANSIBLE_STRATEGY": "host_pinned", "ANSIBLE_PRIVATE_ROLE_VARS": "true"}
        run = ansible.playbook(CONVERGE, "-i", str(file), "--forks", "1", SELFHEAL_CLUSTER_DISCOVER="false", **settings)
        assert run.code != 0
        assert run.of("broken", MEMBERSHIP)["msg"].startswith("topology 'broken': ")
        assert (run.of("chat", MEMBERSHIP)["changed"], run.of("web", MEMBERSHIP)["changed"]) == (False, True)
        assert is_whole(two)
        assert COOKIE not in run.output


@pytest.mark.long
def test_loops_run_concurrently_or_fail_if_there_are_too_few_forks(ansible: Ansible, tmp_path: Path) -> None:
    with beams(2) as one, beams(2, basename="web") as two:
        join(two)
        file = write(tmp_path, {"chat": static_mesh(one), "web": {**static_mesh(two), "interval": 0.5}})
        loop = ["-i", str(file), "-e", "topology_duration=3", "--forks"]
        run = ansible.playbook(CONVERGE, *loop, "1", "-e", "converge_together=false")
        assert "2 hosts but only 1 fork" in run.text
        assert "--forks 2" in run.text
        assert not one[0].peers()

        run = ansible.playbook(CONVERGE, *loop, "2").ok()
        assert run.of("chat", MEMBERSHIP)["converged"]
        assert 1 < run.of("web", MEMBERSHIP)["rounds"] <= 6
        assert mentions(run.output, f"joined {one[1].name}: ", "largest island")
        assert read_report(run.stdout, "chat").note == f"joined {one[1].name}"
        assert is_whole(one)


@pytest.mark.long
@pytest.mark.parametrize(
    "playbook",
    [
        CONVERGE,
        STATUS,
        "selfheal.cluster.check",
    ],
)
def test_each_topology_runs_its_own_task_files(ansible: Ansible, tmp_path: Path, playbook: str) -> None:
    empty = {"strategy": "static", "config": {"nodes": []}}
    (tmp_path / "own.yml").write_text("- set_fact: {converge_members: []}\n  name: List them\n")
    own = dict.fromkeys(("list_nodes_tasks", "connect_tasks", "disconnect_tasks"), "own.yml")
    file = write(tmp_path, {"chat": {**empty, "driver_config": {"cookie": COOKIE}}, "web": {**empty, **own}})
    # With another Python, chat also needs per-host tasks, and from a different task file than web.
    (tmp_path / "host_vars").mkdir()
    (tmp_path / "host_vars" / "chat.yml").write_text(f"ansible_python_interpreter: {BASE_PYTHON}\n")
    run = ansible.playbook(playbook, "-i", str(file))
    assert [line["host"] for line in run.results if line["task"].endswith("List them")] == ["web"], run.output
    assert {line["host"] for line in run.results if line["action"].startswith(MEMBERSHIP)} == {"chat"}, run.output


@pytest.mark.long
@pytest.mark.parametrize("playbook", [CONVERGE, STATUS])
@pytest.mark.parametrize("limit", [(), ("--limit", "chat")])
def test_inventory_without_topologies_is_an_error(
    ansible: Ansible, tmp_path: Path, playbook: str, limit: tuple[str, ...]
) -> None:
    missing = ("-i", str(tmp_path / "missing.cluster.yml"))
    for sources in ((), missing, (*missing, "-i", "chat,")):
        run = ansible.playbook(playbook, *sources, *limit)
        assert run.code != 0, run.output
        assert "the inventory has no topologies" in run.text.lower()
        if not limit:
            assert ("missing.cluster.yml does not exist" in run.text) == bool(sources)


@pytest.mark.long
def test_missing_inventory_file_is_an_error_even_if_another_exists(ansible: Ansible, tmp_path: Path) -> None:
    file = write(tmp_path, {"chat": {"strategy": "static", "config": {"nodes": []}}})
    run = ansible.playbook(STATUS, "-i", str(file), "-i", str(tmp_path / "missing.cluster.yml"))
    assert run.code != 0
    assert "missing.cluster.yml" in run.text


@pytest.mark.long
def test_limit_option_that_matches_no_topology_is_an_error(ansible: Ansible, tmp_path: Path) -> None:
    file = write(tmp_path, {"chat": {"strategy": "static", "config": {"nodes": ["a@127.0.0.1"]}}})
    run = ansible.playbook(CONVERGE, "-i", str(file), "--limit", "cluster_chat")
    assert run.code != 0
    assert "no topologies inside --limit cluster_chat" in run.text


def test_empty_discovery_is_reported_and_is_not_converged_unless_allowed(ansible: Ansible, tmp_path: Path) -> None:
    empty = {"strategy": "static", "config": {"nodes": []}, "driver_config": {"cookie": COOKIE}}
    allowed_empty = {**empty, "policy": {"allow_empty": True}}
    file = write(tmp_path, {"chat": empty, "web": allowed_empty})
    shown = ansible.playbook(STATUS, "-v", "-i", str(file)).ok()
    assert "\nthe discovery is empty" in shown.stdout
    assert shown.stdout.splitlines().count("Nothing to do.") == 1
    run = ansible.playbook(CONVERGE, "-i", str(file)).ok()
    result = run.of("chat", MEMBERSHIP)
    assert (result["changed"], result["converged"], result["status"]) == (False, False, "complete")
    assert "the discovery is empty" in result["reasons"][0]
    assert run.of("web", MEMBERSHIP)["converged"]
    assert run.text.count("the discovery is empty") == 1
    assert "  chat: the discovery is empty" in run.stdout


@pytest.mark.parametrize("playbook", [CONVERGE, STATUS, "selfheal.cluster.check"])
def test_syntax_check_needs_no_inventory(ansible: Ansible, playbook: str) -> None:
    ansible.playbook(playbook, "-i", "localhost,", "--syntax-check").ok()


def test_invalid_topology_fails_the_playbook(ansible: Ansible, tmp_path: Path) -> None:
    file = write(tmp_path, {"chat": {"strategy": "static", "config": {"nodes": []}, "drivr": "x"}})
    for playbook in (CONVERGE, STATUS):
        run = ansible.playbook(playbook, "-i", str(file))
        assert run.code != 0
        assert "drivr: is not an option" in run.text


@pytest.mark.long
def test_misspelt_variables_from_any_source_are_reported(ansible: Ansible, tmp_path: Path) -> None:
    """Each variable gets one line, and no value is resolved."""
    touched = tmp_path / "touched"
    side_effect = f"{{{{ lookup('ansible.builtin.pipe', 'touch {touched}') }}}}"
    for directory, name, variables in (
        ("group_vars", "all", {"topology_polcy": {"prune": side_effect}}),
        (
            "group_vars",
            "topologies",
            {"topology_configs": side_effect, "topology_own_variables": "{{ ['topology_c*'] }}"},
        ),
        ("host_vars", "chat", {"schedule_intervall": side_effect}),
    ):
        (tmp_path / directory).mkdir(exist_ok=True)
        (tmp_path / directory / f"{name}.yml").write_text(yaml.safe_dump(variables))
    file = write(tmp_path, {"chat": {"strategy": "static", "config": {"nodes": ["a@127.0.0.1"]}}})
    extra = ["-e", "topology_max_round=1", "-e", "topology_policy.prune=false", "-e", "report_pge=x"]
    for playbook in (CONVERGE, STATUS):
        run = ansible.playbook(playbook, "-i", str(file), *extra)
        assert run.code != 0
        result = run.of("chat", MEMBERSHIP)
        head, *lines = result["msg"].splitlines()
        assert head.startswith("topology 'chat': ")
        assert all(
            f"[WARNING]: variable {name} is ignored" in run.text for name in ("report_pge", "schedule_intervall")
        )
        assert [line.partition(": ")[0] for line in lines] == [
            "topology_max_round",
            "topology_polcy",
            "topology_policy.prune",
        ]
        for line, hint in zip(lines, ("topology_max_rounds?", "topology_policy?", "the key prune"), strict=True):
            assert hint in line
    assert not touched.exists()


@pytest.mark.long
def test_invalid_variable_values_are_reported(ansible: Ansible, tmp_path: Path) -> None:
    """Both errors are reported before any node is queried."""
    file = write(tmp_path, {"chat": {"strategy": "static", "config": {"nodes": ["a@127.0.0.1"]}}})
    for variables, expected in (
        ('{"topology_policy": {"prun": false}}', "; did you mean policy.prune?"),
        ("topology_duration=soon", "topology 'chat': duration: 'soon' is not a duration"),
    ):
        run = ansible.playbook(CONVERGE, "-i", str(file), "-e", variables)
        assert run.code != 0
        assert expected in run.of("chat", MEMBERSHIP)["msg"]


def test_no_playbook_or_role_refreshes_the_inventory() -> None:
    """A refresh would silently drop hosts from the running play, without running their handlers.

    The one exception is in a hook's own process, between two events. The loop repeats an event that it drops.
    """
    files = [file for part in ("playbooks", "roles") for file in (ROOT / part).rglob("*.yml")]
    assert [file.name for file in files if "refresh_inventory" in file.read_text()] == ["event_of_new_host.yml"]
