# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for argument handling and secret masking when a module's command runs inside Ansible's process."""

import os
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible.errors import AnsibleError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import ModuleResult
from ansible_collections.selfheal.cluster.plugins.module_utils._module import Command, CommandRequest, execute_command
from ansible_collections.selfheal.cluster.plugins.plugin_utils._runner.runner import task_result
from ansible_collections.selfheal.cluster.plugins.plugin_utils._topology.arguments import (
    UnsafeMessageError,
    build_validated_request,
    short_secret_warnings,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._topology.place import is_equivalent_interpreter

SECRET = "True"
"""The secret looks like the boolean True, which must not be masked."""


def result(work: Any) -> dict[str, Any]:
    request = CommandRequest({"topology": "chat"}, False, {SECRET})
    return task_result(request, execute_command(Command({}, work), request))


def test_secret_masking_changes_only_the_strings_in_a_result() -> None:
    found = result(lambda request: ModuleResult({"changed": True, "gone": None, "text": f"not {SECRET}", "count": 3}))
    assert found == {"changed": True, "gone": None, "text": "not ********", "count": 3}


def test_only_a_short_secret_causes_a_warning() -> None:
    spec = {
        "config": {"type": "dict", "options": {"api_key": {"no_log": True}, "query": {}}},
        "driver_config": {"type": "dict", "options": {"cookie": {"no_log": True}}},
    }
    given = {"topology": "chat", "config": {"api_key": "abcdef", "query": "x"}, "driver_config": {"cookie": "abcde"}}
    (warning,) = short_secret_warnings(spec, given)
    assert warning.startswith("topology 'chat': driver_config.cookie has fewer than 6 characters")
    assert list(short_secret_warnings(spec, {"driver_config": {"cookie": None}})) == []
    assert list(short_secret_warnings(spec, {"driver_config": "{{ a template that is no dictionary }}"})) == []


@pytest.mark.parametrize(
    ("config", "expected"),
    [
        ({"cookie": b"sesame"}, "driver_config.cookie: is of type bytes"),
        ({"tls": {"ca": [b"sesame"]}}, "driver_config.tls.ca: is of type bytes"),
        (b"sesame", "driver_config: is of type bytes"),
        ({b"sesame": 1}, "driver_config: keys must be str, int, float, bool or None, not bytes"),
    ],
)
def test_unserializable_argument_is_reported_without_its_value(config: Any, expected: str) -> None:
    with pytest.raises(TypeError) as error:
        build_validated_request({"topology": "chat", "driver_config": config}, {}, False)
    assert str(error.value).startswith(expected)


def test_failed_run_keeps_its_result_and_masks_secrets_in_its_error_and_warnings() -> None:
    def work(request: CommandRequest) -> ModuleResult:
        raise RoundError(f"nobody answered {SECRET}", {"changed": False}, [f"is it {SECRET}?"])

    assert result(work) == {
        "changed": False,
        "failed": True,
        "msg": "topology 'chat': nobody answered ********",
        "warnings": ["is it ********?"],
    }


def test_secrets_are_collected_for_masking() -> None:
    spec = {"driver_config": {"type": "dict", "options": {"cookie": {"type": "str", "no_log": True}, "port": {}}}}
    assert build_validated_request({"driver_config": {"cookie": 123456, "port": "1"}}, spec, False).secrets == {
        "123456"
    }
    assert "sesame" in build_validated_request({"driver_config": "cookie=sesame"}, spec, False).secrets


@pytest.mark.parametrize(
    ("platform", "interpreter", "expected"),
    [
        ("linux", sys.executable, True),
        ("linux", str(Path(sys.executable).with_name("python3")), True),
        ("linux", "/usr/bin/env", False),
        ("linux", "auto_silent", False),
        # macOS kills a forked process that looks up the system's proxy.
        ("darwin", sys.executable, False),
    ],
)
def test_interpreter_is_equivalent_only_if_it_is_the_ansible_controllers_own_python(
    monkeypatch: pytest.MonkeyPatch, platform: str, interpreter: str, expected: bool
) -> None:
    monkeypatch.setattr(sys, "platform", platform)
    is_equivalent_interpreter.cache_clear()
    assert is_equivalent_interpreter(interpreter) is expected
    is_equivalent_interpreter.cache_clear()


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """Return a directory with a symlink to this virtualenv, and a second environment that is not on PATH."""
    here = Path(sys.executable).parent
    (tmp_path / "this").symlink_to(here.parent)
    (tmp_path / "other").mkdir()
    (tmp_path / "other" / "python3").symlink_to(sys.executable)
    monkeypatch.setenv("PATH", str(here))
    monkeypatch.chdir(tmp_path)
    is_equivalent_interpreter.cache_clear()
    yield tmp_path
    is_equivalent_interpreter.cache_clear()


@pytest.mark.parametrize(
    ("interpreter", "expected"),
    [
        ("{folder}/this/bin/python3", True),
        ("{folder}/this/bin/../bin/python3", True),
        ("python3", True),
        ("{folder}/other/python3", False),
        ("{folder}/this/bin/none", False),
        # Ansible resolves a relative path from the playbook's directory
        ("this/bin/python3", False),
    ],
)
def test_python_interpreters_are_compared_by_environment_and_not_by_path(
    folder: Path, interpreter: str, expected: bool
) -> None:
    assert is_equivalent_interpreter(interpreter.format(folder=folder)) is expected


def test_python_on_path_from_another_venv_is_not_equivalent(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(folder / "other"), prepend=os.pathsep)
    assert not is_equivalent_interpreter("python3")


@pytest.mark.parametrize(
    ("arguments", "is_mistyped"),
    [({"port": "x"}, True), ({"ports": ["x"]}, True), ({"tls": {"depth": "x"}}, True), ({"prot": 1}, False)],
)
def test_error_that_quotes_a_value_has_its_own_type(arguments, is_mistyped):
    spec = {
        "port": {"type": "int"},
        "ports": {"type": "list", "elements": "int"},
        "tls": {"type": "dict", "options": {"depth": {"type": "int"}}},
    }
    with pytest.raises(AnsibleError) as failure:
        build_validated_request({"topology": "chat", **arguments}, {"topology": {}, **spec}, False)
    assert isinstance(failure.value, UnsafeMessageError) == is_mistyped
