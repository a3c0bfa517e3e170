# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of how the exec driver runs commands and reports their failures."""

import os
import re
import signal
from functools import partial
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError, RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect_cluster

from tests.harness.ansible.background import EXIT_TIMEOUT, MEMBERSHIP, is_alive, run
from tests.harness.ansible.command import Ansible
from tests.harness.clock import within
from tests.harness.erlang.clusters import with_warnings
from tests.harness.exec.files import FileCluster, shell, unreachable_reason
from tests.harness.waiting import wait_until


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        (
            "echo 'no route' >&2; echo more >&2; exit 3",
            "list_nodes (sh) failed with exit code 3: no route more",
        ),
        ("echo 10.0.0.2; echo on its output; exit 1", "failed with exit code 1: 10.0.0.2 on its output"),
        ("exit 1", "list_nodes (sh) failed with exit code 1"),
        ("echo 10.0.0.2; kill -9 $$", "list_nodes (sh) was killed by SIGKILL: 10.0.0.2"),
        ("printf 'a\\033[1mb\\377' >&2; exit 1", "exit code 1: a?[1mb�"),
        ("printf '\\377'", "list_nodes printed something that is not UTF-8"),
        ("echo -rf", "list_nodes printed '-rf', which is not a valid node name"),
        ("yes 10.0.0.2", "list_nodes (sh) printed more than 4 MB"),
        ("yes oops >&2", "list_nodes (sh) did not finish within 1 s"),
        ("cat; sleep 60", "list_nodes (sh) did not finish within 1 s"),
        ("sleep 60 & echo 10.0.0.2", "close its output within 3 s"),
    ],
)
def test_failed_list_nodes_command_makes_the_member_unreachable(files: FileCluster, script: str, expected: str) -> None:
    waits = re.search(r"within (\d+) s", expected)
    found = unreachable_reason(files, script, driver_config={"timeout": int(waits[1]) if waits else 60})
    assert expected in found
    assert found.isprintable()
    assert len(found) < 300


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ("echo 10.0.0.2", "list_nodes printed invalid JSON: Extra data in line 1"),
        ("true", "list_nodes printed invalid JSON"),
        ("echo '{}'", "driver_config.path finds nothing in the output of list_nodes"),
        ("""echo '{"n": "10.0.0.2"}'""", "driver_config.path does not match a list of strings"),
    ],
)
def test_json_output_without_a_name_list_makes_the_member_unreachable(
    files: FileCluster, script: str, expected: str
) -> None:
    one = files.names[0]
    test = f"""if [ "$1" = {one} ]; then {script}; else echo '{{"n": []}}'; fi"""
    options: dict[str, Any] = {
        "list_nodes": shell(test, "{observer}"),
        "driver_config": {"format": "json", "path": "n"},
    }
    result = with_warnings(inspect_cluster(parse_topology(files.topology(**options))))
    assert expected in result["unreachable_nodes"][one]
    assert set(result["views"]) == set(files.names[1:])


def _has_ended(pid: int) -> bool:
    return not is_alive(pid)


def test_children_of_a_timed_out_command_are_killed(files: FileCluster) -> None:
    pids = files.directory / "pids"
    assert "did not finish" in unreachable_reason(
        files, f"sleep 601 & echo $! >>{pids}; sleep 62", driver_config={"timeout": 1}
    )
    for pid in pids.read_text().split():
        wait_until(partial(_has_ended, int(pid)), EXIT_TIMEOUT, "the command's child to end")


def test_killing_a_command_logs_no_asyncio_warning(
    files: FileCluster, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    kill_group = os.killpg

    def kill_at_once(pid: int, number: int) -> None:
        kill_group(pid, number)
        wait_until(partial(_has_ended, pid), EXIT_TIMEOUT, "the command to end")

    monkeypatch.setattr(os, "killpg", kill_at_once)
    assert "did not finish" in unreachable_reason(files, "exec sleep 60", driver_config={"timeout": 1})
    assert caplog.messages == []


def test_run_fails_if_no_member_responds(files: FileCluster) -> None:
    with pytest.raises(RoundError, match="none of the 4 .*nothing was changed"):
        files.heal(list_nodes=["false"])


def test_slow_members_do_not_delay_the_others(files: FileCluster) -> None:
    script = f'case "$1" in *.1|*.2) sleep 60;; *) ls {files.directory}/"$1";; esac'
    with within(6, work=1.5):
        result = files.heal(list_nodes=shell(script, "{observer}"), driver_config={"timeout": 6, "parallel": 3})
    assert set(result["unreachable_nodes"]) == set(files.names[:2])
    assert files.peers("10.0.0.3") >= {"10.0.0.4"}


def test_parallel_limits_the_number_of_concurrent_commands(files: FileCluster) -> None:
    log = files.directory / "log"
    until_two_started = f"until [ $(wc -l <{log}) -ge 2 ]; do sleep 0.01; done"
    script = f'echo + >>{log}; {until_two_started}; sleep 0.1; echo - >>{log}; ls {files.directory}/"$1"'
    inspect_cluster(
        parse_topology(files.topology(list_nodes=shell(script, "{observer}"), driver_config={"parallel": 2}))
    )
    running = [0]
    for sign in log.read_text().split():
        running.append(running[-1] + (1 if sign == "+" else -1))
    assert (max(running), len(running)) == (2, 9)


def test_arguments_reach_the_program_unchanged(files: FileCluster) -> None:
    log = files.directory / "log"
    words = ["{observer_address}:{{x}}", "", "a b", "$(id) `id` ; * \" ' \\"]
    files.heal(files.names[:1], list_nodes=shell(f'printf "%s|" "$@" >{log}', *words))
    assert log.read_text() == "10.0.0.1:{x}||a b|$(id) `id` ; * \" ' \\|"


def test_undesired_member_is_queried_only_if_its_name_contains_an_address(files: FileCluster) -> None:
    files.heal()
    *staying, stray = files.names
    by_address = ["ls", f"{files.directory}/{{observer_address}}"]
    assert stray in inspect_cluster(parse_topology(files.topology(staying, list_nodes=by_address))).values["views"]
    for name in files.names:
        (files.directory / name / "other").touch()
    seen = inspect_cluster(
        parse_topology(files.topology(staying, list_nodes=by_address, policy={"scope": ["*"]}))
    ).values
    assert seen["unreachable_nodes"] == {
        "other": "list_nodes needs {observer_address}, but discovery has no address for other"
    }


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({"list_nodes": ["ls", "{nod}"]}, "list_nodes[1]: '{nod}' is not a placeholder here"),
        ({"disconnect": ["rm", "{"]}, "disconnect[1]: unmatched brace"),
        ({"connect": None}, "connect: is required by driver 'exec'"),
        ({"disconnect": ["no-such-program"]}, "disconnect[0]: no program 'no-such-program'"),
        ({"driver_config": {"format": "json"}}, "driver_config.path: is required"),
        ({"driver_config": {"format": "xml"}}, "driver_config.format: 'xml' is not one of lines, json"),
        ({"driver_config": {"cookie": "x"}}, "driver_config.cookie: is not an option of 'exec'"),
    ],
)
def test_invalid_options_are_rejected_before_any_command_runs(
    files: FileCluster, options: dict[str, Any], expected: str
) -> None:
    ran = files.directory / "ran"
    with pytest.raises(OptionError) as caught:
        files.heal(**{"list_nodes": ["touch", str(ran)], **options})
    assert expected in str(caught.value)
    assert not ran.exists()


def test_commands_receive_secrets_through_the_environment(ansible: Ansible, files: FileCluster) -> None:
    script = f'test "$TOKEN" = a-token-of-the-tests && ls {files.directory}/"$1"'
    task = {MEMBERSHIP: files.topology(list_nodes=shell(script, "{observer}"))}
    plays = [{"hosts": "localhost", "gather_facts": False, "tasks": [task]}]
    without = ansible.playbook(plays)
    assert without.code != 0
    assert "list_nodes (sh) failed with exit code 1" in without.text
    assert "a-token" not in without.output, "the arguments of a command are not shown"
    plays[0]["environment"] = {"TOKEN": "a-token-of-the-tests"}
    ansible.playbook(plays).ok()
    assert files.is_whole


@pytest.mark.parametrize("command", ["list_nodes", "connect"])
def test_an_interrupted_run_leaves_no_process_behind(ansible: Ansible, files: FileCluster, command: str) -> None:
    started = files.directory / "started"
    hanging = shell(f"sleep 603 & echo $! >>{started}; sleep 64")
    with run(ansible, files.topology(**{command: hanging}, driver_config={"timeout": 5})) as running:
        wait_until(lambda: started.exists() and running.descendants() != [], 60, "the command to run")
        wait_until(lambda: len(started.read_text().split()) >= 4, 60, "all of them to run")
        running.descendants()
        os.kill(running.worker, signal.SIGTERM)
        running.ends()
        assert "topology 'files': interrupted" in running.result["msg"]
        assert running.result["changed"] is False
    for pid in started.read_text().split():
        wait_until(partial(_has_ended, int(pid)), EXIT_TIMEOUT, "the command's child to end")
