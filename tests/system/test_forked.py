# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tests' own commands of Ansible: those that are forked are as those that are started."""

from __future__ import annotations

from tests.harness.ansible.command import Ansible


def test_a_forked_command_finds_all_settings_that_a_started_one_finds(ansible: Ansible) -> None:
    (ansible.home / "ansible.cfg").write_text("[defaults]\nforks = 7\n")
    forked = _settings(ansible)
    ansible.forks = False
    assert forked == _settings(ansible)
    assert [line.rpartition(" ")[2] for line in forked if line.startswith(("DEFAULT_FORKS", "DEFAULT_TIMEOUT"))] == [
        "7",
        "8",
    ]


def test_a_forked_command_fails_as_a_started_one(ansible: Ansible) -> None:
    forked = ansible.run("ansible-playbook", "missing.yml")
    ansible.forks = False
    assert forked == ansible.run("ansible-playbook", "missing.yml")
    assert forked.code != 0


def _settings(ansible: Ansible) -> list[str]:
    """All but a directory that has another name each time."""
    # It loads each of Ansible's own callbacks, of which some are deprecated.
    lines = (
        ansible.run("ansible-config", "dump", ANSIBLE_TIMEOUT="8", ANSIBLE_DEPRECATION_WARNINGS="false")
        .ok()
        .stdout.splitlines()
    )
    return [line for line in lines if not line.startswith("DEFAULT_LOCAL_TMP")]
