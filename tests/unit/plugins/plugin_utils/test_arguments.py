# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The edge of the action plugins: what a module's command comes to in Ansible's own process."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import Returned
from ansible_collections.selfheal.cluster.plugins.module_utils._module import Command, Request
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.arguments import request_of, short_secrets
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.runner import can_stand_in_for, result_of

SECRET = "True"
"""It reads like a value, which must not be masked for that."""


def result(work: Any) -> dict[str, Any]:
    return result_of(Command({}, work), Request({"topology": "chat"}, False, {SECRET}))


def test_secrets_are_masked_and_values_are_not() -> None:
    found = result(lambda request: Returned({"changed": True, "gone": None, "text": f"not {SECRET}", "count": 3}))
    assert found == {"changed": True, "gone": None, "text": "not ********", "count": 3}


def test_only_a_short_secret_is_warned_of() -> None:
    spec = {
        "config": {"type": "dict", "options": {"api_key": {"no_log": True}, "query": {}}},
        "driver_config": {"type": "dict", "options": {"cookie": {"no_log": True}}},
    }
    given = {"topology": "chat", "config": {"api_key": "abcdef", "query": "x"}, "driver_config": {"cookie": "abcde"}}
    (warning,) = short_secrets(spec, given)
    assert warning.startswith("topology 'chat': driver_config.cookie has fewer than 6 characters")
    assert list(short_secrets(spec, {"driver_config": {"cookie": None}})) == []
    assert list(short_secrets(spec, {"driver_config": "{{ a template that is no dictionary }}"})) == []


@pytest.mark.parametrize(
    ("config", "expected"),
    [
        ({"cookie": b"sesame"}, "driver_config.cookie: is of type bytes, which no module can be given"),
        ({"tls": {"ca": [b"sesame"]}}, "driver_config.tls.ca: is of type bytes, which no module can be given"),
        (b"sesame", "driver_config: is of type bytes, which no module can be given"),
        ({b"sesame": 1}, "driver_config: keys must be str, int, float, bool or None, not bytes"),
    ],
)
def test_a_value_that_no_module_can_be_given_is_not_repeated(config: Any, expected: str) -> None:
    with pytest.raises(TypeError) as error:
        request_of({"topology": "chat", "driver_config": config}, {}, False)
    assert str(error.value) == expected


def test_a_failure_has_its_result_and_its_warnings() -> None:
    def work(request: Request) -> Returned:
        raise RoundError(f"nobody answered {SECRET}", {"changed": False}, [f"is it {SECRET}?"])

    assert result(work) == {
        "changed": False,
        "failed": True,
        "msg": "topology 'chat': nobody answered ********",
        "warnings": ["is it ********?"],
    }


def test_secrets_are_collected_for_masking() -> None:
    spec = {"driver_config": {"type": "dict", "options": {"cookie": {"type": "str", "no_log": True}, "port": {}}}}
    assert request_of({"driver_config": {"cookie": 123456, "port": "1"}}, spec, False).secrets == {"123456"}
    assert "sesame" in request_of({"driver_config": "cookie=sesame"}, spec, False).secrets


@pytest.mark.parametrize(
    ("platform", "interpreter", "expected"),
    [
        ("linux", sys.executable, True),
        ("linux", str(Path(sys.executable).with_name("python3")), True),
        ("linux", "/usr/bin/env", False),
        ("linux", "auto_silent", False),
        # There a forked process that asks for a proxy is killed.
        ("darwin", sys.executable, False),
    ],
)
def test_this_python_by_any_of_its_names_does_the_work_itself(
    monkeypatch: pytest.MonkeyPatch, platform: str, interpreter: str, expected: bool
) -> None:
    monkeypatch.setattr(sys, "platform", platform)
    can_stand_in_for.cache_clear()
    assert can_stand_in_for(interpreter) is expected
    can_stand_in_for.cache_clear()


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """A folder with a link to this environment, and with another one of the same program. Only this one is on PATH."""
    here = Path(sys.executable).parent
    (tmp_path / "this").symlink_to(here.parent)
    (tmp_path / "other").mkdir()
    (tmp_path / "other" / "python3").symlink_to(sys.executable)
    monkeypatch.setenv("PATH", str(here))
    monkeypatch.chdir(tmp_path)
    can_stand_in_for.cache_clear()
    yield tmp_path
    can_stand_in_for.cache_clear()


@pytest.mark.parametrize(
    ("interpreter", "expected"),
    [
        ("{folder}/this/bin/python3", True),
        ("{folder}/this/bin/../bin/python3", True),
        ("python3", True),
        ("{folder}/other/python3", False),
        ("{folder}/this/bin/none", False),
        # Ansible looks for it beside the playbook
        ("this/bin/python3", False),
    ],
)
def test_the_environment_counts_and_not_how_it_is_spelt(folder: Path, interpreter: str, expected: bool) -> None:
    assert can_stand_in_for(interpreter.format(folder=folder)) is expected


def test_another_environment_on_path_is_another(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(folder / "other"), prepend=os.pathsep)
    assert not can_stand_in_for("python3")
