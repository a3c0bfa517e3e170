# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The mistakes in a hosts file that Ansible misreads are reported with their line, and correct files are not."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.inventory.slips import find_slips

HOSTS = "chat:\n  hosts:\n    web1:\n"


@pytest.mark.parametrize(
    ("text", "line", "fact"),
    [
        (f"{HOSTS}  hunter2:\n", 4, "only the keys hosts"),
        (f"{HOSTS}  password: hunter2\n", 4, "only the keys hosts"),
        (f"{HOSTS}web2:\n", 4, "as a group"),
        (f"{HOSTS}hunter2:\n  ansible_host: 10.0.0.2\n", 4, "as a group"),
        ("all:\n  children:\n    chat:\n      hosts:\n        web1:\n    web2:\n", 6, "as a group"),
        (f"{HOSTS}      web2:\n", 4, "as a variable"),
        (f"{HOSTS}      web2:\nall:\n  hosts:\n    web2:\n      ansible_host: 10.0.0.2\n", 4, "as a variable"),
        (f"{HOSTS}      10.0.0.2:\n", 4, "as a variable"),
        (f"{HOSTS}      hunter2:\n        ansible_host: 10.0.0.2\n", 4, "as a variable"),
        (f"{HOSTS}    password: hunter2\n", 4, "as a host"),
        (f"{HOSTS}password: hunter2\n", 4, "as a group"),
        ("chat:\n  hosts:\n  - hunter2\n", 2, "without a dash"),
    ],
)
def test_misplaced_key_is_reported_with_its_line_and_without_its_text(text: str, line: int, fact: str) -> None:
    (finding,) = find_slips("hosts", text.encode(), "yaml")
    assert finding.evidence == (f"hosts, line {line}",)
    assert fact in finding.reason
    assert "hunter2" not in finding.reason


@pytest.mark.parametrize(
    ("text", "plugin"),
    [
        (f"\ufeff{HOSTS}", "yaml"),
        (
            f"{HOSTS}      disk1:\n      unset:\n      peer: web2\n      nic: {{ip: 10.0.0.1}}\n  vars:\nspare:\n",
            "yaml",
        ),
        (f"{HOSTS}    web2: {{}}\n    web3: ''\n      \nweb9:\n  hosts: web9\nall:\n  children:\n    web9:\n", "yaml"),
        (f"{HOSTS}      password: !vault x\n  vars: {{ansible_host: 10.0.0.1}}\n", "yaml"),
        ("a: &a\n  children:\n    b: *a\nc:\n  <<: *a\n", "yaml"),
        ("plugin: ansible.builtin.constructed\ngroups: {a: b}\n", None),
        (f"{HOSTS}      bmc: {{ansible_host: 10.0.1.1}}\n    web2:\n      bmc: {{ansible_host: 10.0.1.2}}\n", "yaml"),
        ("web1: x\n", None),
        ("[chat]\n  web1\n", "ini"),
    ],
)
def test_other_files_have_no_finding(text: str, plugin: str | None) -> None:
    assert find_slips("hosts", text.encode(), plugin) == []
