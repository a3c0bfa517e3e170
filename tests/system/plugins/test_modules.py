# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the modules ``membership`` and ``membership_info`` on real Erlang nodes."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from tests.harness.ansible.command import AS_MODULE, Ansible, result_of
from tests.harness.erlang.beam import COOKIE, Beam, beams, is_whole, join, static_mesh
from tests.harness.messages import mentions

MEMBERSHIP = "selfheal.cluster.membership"
INFO = "selfheal.cluster.membership_info"


def topology(nodes: Sequence[Beam], **options: Any) -> dict[str, Any]:
    policy = {"scope": ["app@*"], "confirmation_interval": 0.1}
    return static_mesh(nodes, topology="chat", policy=policy) | options


def test_unconnected_nodes_are_joined_and_a_second_run_changes_nothing(ansible: Ansible) -> None:
    with beams(3) as nodes:
        names = sorted(node.name for node in nodes)
        before = ansible.module(INFO, **topology(nodes))
        assert (before["changed"], before["converged"], len(before["islands"])) == (False, False, 3)
        assert [line["action"] for line in before["plan"]] == ["connect"] * len(before["plan"]) != []

        predicted = ansible.module(MEMBERSHIP, "--check", "--diff", **topology(nodes))
        assert (predicted["changed"], all(not node.peers() for node in nodes)) == (True, True)

        done = ansible.module(MEMBERSHIP, "--diff", **topology(nodes))
        assert is_whole(nodes)
        assert (done["changed"], done["converged"], done["islands"]) == (True, True, [names])
        assert {link["node"] for link in done["connected"]} == {link["node"] for link in predicted["connected"]}
        assert done["diff"]["before"].count(": apart\n") == 2
        assert done["diff"]["after"].count(": member\n") == 3
        assert predicted["diff"] == done["diff"]

        again = ansible.module(MEMBERSHIP, **topology(nodes))
        assert (again["changed"], again["converged"], again["connected"], again["pruned"]) == (False, True, [], [])
        assert again["views"] == {name: [other for other in names if other != name] for name in names}


@pytest.mark.long
@pytest.mark.parametrize("keywords", [{}, AS_MODULE], ids=["in process", "as a module"])
def test_verdict_listed_in_fail_on_fails_the_task_but_still_returns_the_result(
    ansible: Ansible, keywords: dict[str, Any]
) -> None:
    def task(module: str, nodes: Sequence[Beam], *words: str) -> Any:
        tasks = [{module: topology(nodes, fail_on=words), "register": "done", **keywords}]
        tasks[0]["ignore_errors"] = True
        return ansible.playbook([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}])

    with beams(2) as nodes:
        wrong = task(MEMBERSHIP, nodes, "spilt")
        assert "topology 'chat': fail_on: 'spilt' is not one of " in wrong.text
        assert "did you mean split?" in wrong.text
        assert not nodes[0].peers(), "nothing is changed"

        info = task(INFO, nodes, "not_whole").of("localhost", INFO)
        lead = "topology 'chat': fail_on: the verdict is split, and the verdict not_whole also applies"
        assert info["msg"] == f"{lead}. {info['findings'][0]['message']}"
        assert (info["failed_on"], len(info["islands"])) == (["not_whole"], 2)

        done = task(MEMBERSHIP, nodes, "split").of("localhost", MEMBERSHIP)
        assert (done["verdict"], "failed_on" in done, "msg" in done) == ("whole", False, False)


@pytest.mark.long
def test_refused_prune_appears_as_a_warning_and_in_the_result(ansible: Ansible) -> None:
    with beams(3) as nodes:
        join(nodes)
        run = ansible.task(
            MEMBERSHIP, **topology(nodes[:2], policy={"prune": False, "prune_live": True, "scope": ["app@*"]})
        ).ok()
        result = result_of(run)
        assert (result["changed"], result["converged"]) == (False, False)
        assert [(line["node"], line["action"]) for line in result["refused"]] == [(nodes[2].name, "prune")]
        assert f"[WARNING]: topology 'chat': prune of {nodes[2].name} refused" in run.text
        assert is_whole(nodes)


def test_wrong_cookie_is_reported_without_being_shown(ansible: Ansible) -> None:
    wrong = "quite-another-cookie"
    with beams(2) as nodes:
        options = topology(nodes, driver_config={"cookie": wrong, "port": nodes[0].port})
        run = ansible.task(MEMBERSHIP, "-vvv", **options)
        result = result_of(run)
        assert run.code != 0
        assert result["msg"].startswith("topology 'chat': ")
        assert set(result["unreachable_nodes"]) == {node.name for node in nodes}
        assert all("cookie" in reason for reason in result["unreachable_nodes"].values())
        assert wrong not in str(run.results)
        assert all(not node.peers() for node in nodes)


@pytest.mark.long
@pytest.mark.parametrize(
    ("options", "expected"),
    [
        pytest.param({"driver": "foo"}, "driver: 'foo' is unknown, choose one of", id="driver"),
        pytest.param({"driver_config": {"cooky": "x"}}, "driver_config.cooky", id="driver option"),
        pytest.param({"driver_config": {"port": 70000}}, "driver_config.port: 70000 is not a port", id="port"),
        pytest.param(
            {"driver_config": {"cookie_file": "/nowhere/cookie"}}, "cookie_file: there is no file", id="cookie file"
        ),
        pytest.param({"policy": {"max_prune": "most"}}, "policy.max_prune: 'most'", id="max_prune"),
        pytest.param({"policy": {"on_unreachable": "cry"}}, "on_unreachable", id="on_unreachable"),
        pytest.param({"connect": ["m", "f"]}, "connect: ['m', 'f'] is not [module, function, [args]]", id="connect"),
        pytest.param({"max_rounds": 0}, "max_rounds: 0 is less than 1", id="max_rounds"),
    ],
)
def test_invalid_module_input_gives_a_clear_error(ansible: Ansible, options: dict[str, Any], expected: str) -> None:
    base = {"topology": "chat", "strategy": "static", "config": {"nodes": ["app@127.0.0.1"]}}
    run = ansible.task(MEMBERSHIP, **{**base, **options})
    assert run.code != 0
    assert result_of(run)["msg"].startswith("topology 'chat': ")
    assert expected in result_of(run)["msg"]
    assert "Traceback" not in run.output


@pytest.mark.long
def test_short_cookie_causes_a_readable_warning(ansible: Ansible) -> None:
    options = {"topology": "chat", "strategy": "static", "config": {"nodes": ["app@127.0.0.1"]}}
    run = ansible.task(INFO, **options, driver_config={"cookie": "app"})
    assert mentions(run.text, "topology 'chat': driver_config.cookie", "fewer than 6", "masks")
    assert "********@127.0.0.1" in result_of(run)["msg"], "the cookie stays masked"
    assert "fewer than" not in ansible.task(INFO, **options, driver_config={"cookie": COOKIE}).text


def test_erlang_cookie_appears_in_no_output_or_task_result(ansible: Ansible, tmp_path: Path) -> None:
    with beams(1) as nodes:
        cookie = tmp_path / "cookie"
        cookie.write_text(COOKIE)
        cookie.chmod(0o600)
        secret = f"{{{{ lookup('ansible.builtin.file', '{cookie}') }}}}"
        driver_config = {"port": nodes[0].port, "cookie": secret}
        task = {MEMBERSHIP: topology(nodes, driver_config=driver_config), "register": "result"}
        show = {"ansible.builtin.debug": {"var": "result"}}
        run = ansible.playbook(
            [{"hosts": "localhost", "gather_facts": False, "tasks": [task, show]}], "-vvvv", "--diff"
        )
        assert COOKIE not in run.ok().output
        assert COOKIE not in str(run.results)
