# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A module that runs as its own process, as on a bastion, keeps secrets out of the system log and its result."""

import json
import sys
import syslog
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils.testing import patch_module_args

from tests.harness.ansible.command import Ansible
from tests.harness.paths import ROOT

MARK = "n0t-f0r-y0ur-eyes"
SECRET = f"{MARK}-1"
STATIC = {"topology": "chat", "strategy": "static", "config": {"nodes": []}}
MODULES: dict[str, dict[str, Any]] = {
    "membership": {},
    "membership_info": {},
    "nodes_info": {},
    "maintenance": {"node": "chat@127.0.0.1", "wait_timeout": 0},
    "membership_pause": {"for": "1h"},
    "external_check": {},
    "state_copy": {"src": "/nonexistent"},
}
"""The public modules, with the options that each of them requires."""
SECRET_OPTIONS: dict[str, dict[str, Any]] = {
    "dictionary": {"driver_config": {"cookie": SECRET}},
    "key=value": {"driver_config": f"cookie={SECRET} port=4371"},
    "JSON": {"driver_config": json.dumps({"cookie": SECRET})},
    "with quotes": {"driver_config": {"cookie": f"{MARK}'\"\\n"}},
    "password": {"driver": "etcd", "driver_config": {"username": "root", "password": SECRET}},
    "secrets": {"driver": "external", "driver_config": {"argv": ["true"], "secrets": {"token": SECRET}}},
    "secrets as text": {"driver": "external", "driver_config": {"argv": ["true"], "secrets": f"token={SECRET}"}},
    "extra source": {"extra_sources": [{"strategy": "static", "config": {"api_key": SECRET}}]},
    "extra source as text": {"extra_sources": [{"strategy": "static", "config": f"secret={SECRET}"}]},
}
MISTAKES: dict[str, dict[str, Any]] = {
    "none": {},
    "misspelt option": {"polcy": {}},
    "misspelt key": {"policy": {"prun": False}},
    "mistyped option": {"max_rounds": "many"},
    "mistyped key": {"policy": {"min_nodes": "many"}},
    "unknown strategy": {"strategy": "statik"},
}
_LOG_TO_FILE = """
import runpy, sys, syslog
runpy.run_path({startup!r})
sys.modules["systemd"] = None
def log(_priority, line):
    with open({log!r}, "a") as file:
        print(line, file=file)
syslog.syslog = log
"""


@pytest.fixture
def call(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Any:
    """Return a function that runs a module's ``main``, and returns its result and its lines in the system log."""
    logged: list[str] = []
    monkeypatch.setattr(syslog, "syslog", lambda _priority, line: logged.append(line))
    monkeypatch.setenv("SELFHEAL_CLUSTER_MEMORY", str(tmp_path))

    def run(module: str, options: dict[str, Any]) -> tuple[dict[str, Any], list[str]]:
        main = import_module(f"ansible_collections.selfheal.cluster.plugins.modules.{module}").main
        with (
            patch_module_args({**options, **MODULES[module], "_ansible_inject_invocation": True}),
            pytest.raises(SystemExit),
        ):
            main()
        result = json.loads(capsys.readouterr().out)
        result.pop("_ansible_new_secrets", None)  # the controller removes this key
        return result, logged

    return run


@pytest.mark.parametrize("mistake", MISTAKES)
@pytest.mark.parametrize("form", SECRET_OPTIONS)
def test_secret_is_masked_in_the_log_and_in_the_invocation(call: Any, form: str, mistake: str) -> None:
    result, logged = call("membership", {**STATIC, **SECRET_OPTIONS[form], **MISTAKES[mistake]})
    assert result["invocation"]["module_args"]["topology"] == "chat"
    assert MARK not in json.dumps([result, logged])
    if mistake == "none":
        assert logged[0].startswith("Invoked with ")
        assert "strategy=static" in logged[0]
    else:
        assert result["failed"]


@pytest.mark.parametrize("mistake", [{}, {"topolgy": "chat"}], ids=["valid", "misspelt"])
@pytest.mark.parametrize("module", MODULES)
def test_every_module_masks_secrets(call: Any, module: str, mistake: dict[str, str]) -> None:
    result, logged = call(module, {**STATIC, "config": {"nodes": [], "api_key": SECRET}, **mistake})
    assert result["invocation"]["module_args"]["config"]["nodes"] == []
    assert logged or mistake
    assert MARK not in json.dumps([result, logged])


@pytest.mark.parametrize(
    "options",
    [
        {"driver_config": {"cookei": SECRET}},
        {"driver_confg": {"cookie": SECRET}},
        {"cookie": SECRET},
        {"driver_config": f'{{"cookie": "{SECRET}"'},
        {"driver_config": f"cookie={SECRET} tls"},
        {"driver_config": [{"cookie": SECRET}]},
        {"driver_config": [f"cookie={SECRET}"]},
        {"driver_config": {"tls": {"cookie": SECRET}}},
        {"extra_sources": {"strategy": "gossip", "config": {"secret": SECRET}}},
    ],
    ids=str,
)
def test_secret_in_the_wrong_place_or_form_is_masked(call: Any, options: dict[str, Any]) -> None:
    result, logged = call("membership", {**STATIC, **options})
    assert result["failed"]
    assert "module_args" in result["invocation"]
    assert MARK not in json.dumps([result, logged])


def test_short_and_numeric_secrets_are_masked_in_the_log(call: Any) -> None:
    secrets = {"pin": 918273645, "short": "q7"}
    _result, logged = call("membership", {**STATIC, "driver": "external", "driver_config": {"secrets": secrets}})
    assert "driver=external" in logged[0]
    assert not [secret for secret in secrets.values() if str(secret) in logged[0]]


@pytest.mark.parametrize("module", [module for module in MODULES if module != "nodes_info"])
@pytest.mark.parametrize(
    ("options", "wrong", "right"),
    [
        ({"config": {"nodez": []}}, "config.nodez", "config.nodes"),
        ({"config": "nodez=a"}, "config.nodez", "config.nodes"),
        ({"driver_config": {"tls": {"ca_crt": "a"}}}, "driver_config.tls.ca_crt", "driver_config.tls.ca_cert"),
        ({"policy": {"prun": False}}, "policy.prun", "policy.prune"),
        ({"prune": False}, "prune", "policy.prune"),
        (
            {"extra_sources": [{"strategy": "dns", "config": {"qery": "a"}}]},
            "extra_sources[0].config.qery",
            "extra_sources[0].config.query",
        ),
    ],
)
def test_misspelt_nested_key_gets_a_suggestion(
    call: Any, module: str, options: dict[str, Any], wrong: str, right: str
) -> None:
    result, _logged = call(module, {**STATIC, **options})
    assert result["msg"] == f"topology 'chat': {wrong}: is not an option; did you mean {right}?"


@pytest.mark.parametrize(("option", "wrong", "right"), [("strategy", "statik", "static"), ("driver", "etdc", "etcd")])
def test_misspelt_choice_gets_a_suggestion(call: Any, option: str, wrong: str, right: str) -> None:
    result, _logged = call("membership", {**STATIC, option: wrong})
    assert result["msg"].endswith(f"did you mean {right}?")


@pytest.mark.parametrize("driver", ["", None])
def test_empty_driver_selects_the_default(call: Any, driver: str | None) -> None:
    result, _logged = call("membership_info", {**STATIC, "driver": driver, "driver_config": {"cookie": SECRET}})
    assert result["verdict"] == "empty"


def test_missing_strategy_is_reported(call: Any) -> None:
    result, _logged = call("nodes_info", {"topology": "chat"})
    assert result["msg"] == "topology 'chat': missing required arguments: strategy"


def test_check_mode_predicts_a_pause_and_stores_none(call: Any, tmp_path: Path) -> None:
    result, _logged = call("membership_pause", {**STATIC, "why": "upgrade", "_ansible_check_mode": True})
    assert result["changed"]
    assert "(upgrade, " in result["paused"]
    assert not list(tmp_path.rglob("state.json"))


def test_play_shows_and_logs_no_secret(ansible: Ansible) -> None:
    site, log = ansible.home / "site", ansible.home / "syslog"
    site.mkdir()
    startup = str(ROOT / "tests/harness/ansible/startup/sitecustomize.py")
    (site / "sitecustomize.py").write_text(_LOG_TO_FILE.format(startup=startup, log=str(log)))
    cookie = "{{ lookup('ansible.builtin.env', 'COOKIE') }}"  # an error shows the lines of the playbook
    in_background = {"async": 120, "poll": 1}
    cases: list[tuple[dict[str, Any], dict[str, Any]]] = [
        ({"driver_config": f"cookie={cookie}-1"}, {}),
        ({"driver_config": {"cookie": f"{cookie}-2"}}, in_background),
        ({"driver_config": f'{{"cookie": "{cookie}-3"}}', "polcy": {}}, in_background),
        ({"driver_config": {"cookie": f"{cookie}-4", "port": "many"}}, {}),
    ]
    tasks = [
        {"selfheal.cluster.membership": {**STATIC, **options}, "ignore_errors": True, **keywords}
        for options, keywords in cases
    ]
    play = {
        "hosts": "localhost",
        "gather_facts": False,
        "environment": {"PYTHONPATH": str(site)},
        "vars": {"ansible_python_interpreter": sys.executable, "ansible_async_dir": str(ansible.home / "async")},
        "tasks": tasks,
    }
    run = ansible.playbook([play], "-vvv", COOKIE=MARK, ANSIBLE_INJECT_INVOCATION="1").ok()
    results = [line["result"] for line in run.results]
    assert [result.get("verdict") for result in results] == ["empty", "empty", None, None]
    assert all("driver_config" in result["invocation"]["module_args"] for result in results)
    assert "did you mean policy?" in results[2]["msg"]
    assert log.read_text().count("driver_config=") == 2
    assert MARK not in run.output + log.read_text() + json.dumps(results)
