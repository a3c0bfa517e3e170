# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the harness's forked Ansible commands behave like normally started ones."""

import sys
import uuid
import zipfile

import pytest

from tests.harness.ansible.command import Ansible, result_of
from tests.harness.ansible.forked import FAST_START
from tests.harness.processes import run_command


def test_forked_ansible_command_has_the_same_settings_as_a_new_process(ansible: Ansible) -> None:
    (ansible.home / "ansible.cfg").write_text("[defaults]\nforks = 7\n")
    forked = _settings(ansible)
    ansible.forks = False
    assert forked == _settings(ansible)
    assert [line.rpartition(" ")[2] for line in forked if line.startswith(("DEFAULT_FORKS", "DISPLAY_ARGS"))] == [
        "7",
        "True",
    ]


@pytest.mark.parametrize(
    ("setting", "is_preloaded"),
    [("forks = 7", True), ("log_path = log", False), ("action_plugins = .", False), ("action_plugins = none", True)],
)
def test_command_starts_anew_if_it_changes_a_setting_that_ansible_reads_at_import(ansible, setting, is_preloaded):
    (ansible.home / "ansible.cfg").write_text(f"[defaults]\n{setting}\n")
    command = ansible.module("debug", msg="{{ lookup('pipe', 'tr -c a-z. - </proc/$PPID/cmdline') }}")["msg"]
    assert ("forked.py" in command) is is_preloaded


def test_forked_ansible_command_fails_like_a_new_process(ansible: Ansible) -> None:
    forked = ansible.run("ansible-playbook", "missing.yml")
    ansible.forks = False
    assert forked == ansible.run("ansible-playbook", "missing.yml")
    assert forked.code != 0


def _settings(ansible: Ansible) -> list[str]:
    """Return Ansible's settings, except for the temporary directory, whose name differs in each run."""
    # ansible-config loads all of Ansible's callbacks, and some are deprecated.
    lines = (
        ansible.run(
            "ansible-config", "dump", ANSIBLE_DISPLAY_ARGS_TO_STDOUT="true", ANSIBLE_DEPRECATION_WARNINGS="false"
        )
        .ok()
        .stdout.splitlines()
    )
    return [line for line in lines if not line.startswith("DEFAULT_LOCAL_TMP")]


def test_code_in_a_zip_file_is_compiled_once_for_all_processes(tmp_path):
    """Ansible sends each module in a zip file. Without the cache, CI takes much longer, and no other test fails."""
    with zipfile.ZipFile(tmp_path / "payload.zip", "w") as payload:
        payload.writestr("packed.py", f"# {uuid.uuid4()}\nONE = 1\nONE is 1\n")  # only compiling it prints a warning
    command = [sys.executable, "-c", "import sys; sys.path.append('payload.zip'); import packed"]
    first, second = (run_command(command, cwd=tmp_path, env=FAST_START) for _ in range(2))
    assert ("SyntaxWarning" in first.stderr, second.stderr, second.returncode) == (True, "", 0)


def test_module_is_packed_once_for_all_processes_until_a_file_of_its_collection_changes(ansible, tmp_path):
    plugins = tmp_path / "ansible_collections/own/sample/plugins"
    for directory in ("modules", "module_utils"):
        (plugins / directory).mkdir(parents=True)
    (plugins / "modules/show.py").write_text("#!/usr/bin/python\nfrom ..module_utils import printing\nraise SystemExit")

    def run(word):
        (plugins / "module_utils/printing.py").write_text(f"""print('{{"word": "{word}"}}')""")
        ansible.environment["ANSIBLE_COLLECTIONS_PATH"] = str(tmp_path)
        done = ansible.task("own.sample.show", "-vvvvv", unused=True).ok()
        return result_of(done)["word"], "Including module_utils file" in done.output

    first, second = uuid.uuid4().hex, uuid.uuid4().hex
    assert [run(first), run(first), run(second)] == [(first, True), (first, False), (second, True)]
