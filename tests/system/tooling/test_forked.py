# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the harness's forked Ansible commands behave like normally started ones."""

from __future__ import annotations

from tests.harness.ansible.command import Ansible


def test_forked_ansible_command_has_the_same_settings_as_a_new_process(ansible: Ansible) -> None:
    (ansible.home / "ansible.cfg").write_text("[defaults]\nforks = 7\n")
    forked = _settings(ansible)
    ansible.forks = False
    assert forked == _settings(ansible)
    assert [line.rpartition(" ")[2] for line in forked if line.startswith(("DEFAULT_FORKS", "DEFAULT_TIMEOUT"))] == [
        "7",
        "8",
    ]


def test_forked_ansible_command_fails_like_a_new_process(ansible: Ansible) -> None:
    forked = ansible.run("ansible-playbook", "missing.yml")
    ansible.forks = False
    assert forked == ansible.run("ansible-playbook", "missing.yml")
    assert forked.code != 0


def _settings(ansible: Ansible) -> list[str]:
    """Return Ansible's settings, except for the temporary directory, whose name differs in each run."""
    # ansible-config loads all of Ansible's callbacks, and some are deprecated.
    lines = (
        ansible.run("ansible-config", "dump", ANSIBLE_TIMEOUT="8", ANSIBLE_DEPRECATION_WARNINGS="false")
        .ok()
        .stdout.splitlines()
    )
    return [line for line in lines if not line.startswith("DEFAULT_LOCAL_TMP")]
