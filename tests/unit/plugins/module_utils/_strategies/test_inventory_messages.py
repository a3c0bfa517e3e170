# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the messages of ``ansible-inventory`` are reported without the content of a source.

The messages have the forms that ansible-core 2.22 prints.
"""

from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.inventory.messages import Messages
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.inventory.settings import read_user_settings

FAILED = "[WARNING]: Failed to parse inventory with '{}' plugin: {}\n"
VAULT = "$ANSIBLE_VAULT;1.1;AES256\n3030"


def messages(file: Path, content: str, stderr: str) -> Messages:
    file.write_text(content)
    return Messages(stderr.replace("FILE", str(file)), [str(file)], str(file.parent), str(file))


@pytest.mark.parametrize(
    ("name", "content", "stderr", "fact"),
    [
        (
            "hosts.ini",
            "# hunter2\r\none x=hunter2\r\ntwo x=my hunter2\r\n",
            FAILED.format("ini", "Expected key=value host variable assignment, got: hunter2"),
            "hosts.ini: invalid INI inventory at line 3. ",
        ),
        (
            "hosts.yml",
            VAULT,
            FAILED.format("auto", "YAML parsing failed: No constructor for '!hunter2'.\nOrigin: FILE:3:8"),
            "hosts.yml, line 3",
        ),
        ("hosts.toml", "", FAILED.format("toml", 'Invalid "vars" entry for "hunter2" group'), "invalid TOML"),
        ("groups.yml", "", FAILED.format("auto", "Could not set y for host a: no attribute 'hunter2'"), "compose"),
        ("cloud.yml", "key: my-hunter2", FAILED.format("auto", "Key 'my-hunter2' has expired"), "******** has expired"),
        ("cloud.yml", VAULT, FAILED.format("auto", "Key 'hunter2' has expired"), "not shown"),
        (
            "hosts.sh",
            "#!/bin/sh\nx= hunter2",
            FAILED.format("script", "Inventory script returned non-zero exit code 127.")
            + "Standard error from inventory script:\nFILE: 2: hunter2: not found\n"
            + FAILED.format("ini", "Expected key=value host variable assignment, got: hunter2"),
            "hosts.sh, line 2. ",
        ),
    ],
)
def test_error_names_the_file_and_a_command_but_no_content(
    tmp_path: Path, name: str, content: str, stderr: str, fact: str
) -> None:
    found = messages(tmp_path / name, content, f"{stderr}[ERROR]: Completely failed to parse inventory source FILE\n")
    reason = found.describe_failure("failed with exit code 1", lambda _path: b"")
    assert fact in reason
    assert f"cannot parse {tmp_path / name}" in reason
    assert reason.endswith(f"ansible-inventory --list -i {tmp_path / name}")
    assert "hunter2" not in reason.replace(str(tmp_path), "")


@pytest.mark.parametrize(("variables", "fact"), [("x: hunter2", "Skipping key ********"), (VAULT, "not shown")])
def test_warning_does_not_quote_group_vars(tmp_path: Path, variables: str, fact: str) -> None:
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars" / "all.yml").write_text(variables)
    (reason,) = messages(tmp_path / "hosts", "one", "[WARNING]: Skipping key (hunter2)").describe_warnings("")
    assert fact in reason
    assert "hunter2" not in reason.replace(str(tmp_path), "")


@pytest.mark.parametrize(
    ("warning", "is_harmless"),
    [
        ("Inv#lid ch#r#cters were found in # n#mes but not repl#ced, use -vvvv to see det#ils", True),
        ("Collection #.cloud does not support Ansible version #.#.1", True),
        (
            "Found v#ri#ble using reserved n#me '#'.\nOrigin: /#/hosts.yml:#:3\n\n# all:\n1#   #: 80\n     ^ column 3",
            True,
        ),
        ("Found variable using reserved name 'port'.\nOrigin: /hosts.yml:1:3\n\n#-east is skipped", False),
        ("# is skipped", False),
        ("# # unreachable", False),
        ("# not #", False),
        ("# # # # # # # # #: not listed (denied)", False),
        ("# # #", False),
        ("#", False),
    ],
)
def test_harmless_warning_is_recognized_although_ansible_has_masked_parts(
    tmp_path: Path, warning: str, is_harmless: bool
) -> None:
    stderr = f"[WAR#I#G]: {warning}\n".replace("#", "$REDACTED$")
    assert (messages(tmp_path / "hosts", VAULT, stderr).describe_warnings("") == []) is is_harmless


def test_logged_warning_counts_unless_it_is_a_retry_or_repeats_a_message_of_ansible(tmp_path: Path) -> None:
    records = (
        "ansible WARNING| [WARNING]: Invalid characters were found in group names",
        "urllib3.connectionpool WARNING| Retrying",
        "botocore INFO| Found credentials",
        "ansible WARNING| zone b is skipped",
    )
    log = "\n".join(f"2026-01-01 00:00:00,000 p=1 u=root n={record}" for record in records)
    (reason,) = messages(tmp_path / "hosts", "one", "").describe_warnings(log)
    assert "zone b is skipped" in reason


@pytest.mark.parametrize(
    ("line", "variable", "expected"),
    [
        ("", None, False),
        ("fact_caching = memory ; the default", None, False),
        ("Fact_Caching: community.general.redis", None, True),
        ("fact_caching = jsonfile", "memory", False),
        ("", "jsonfile", True),
    ],
)
def test_fact_cache_is_found_in_the_configuration_and_the_environment(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, line: str, variable: str | None, expected: bool
) -> None:
    (tmp_path / "ansible.cfg").write_text(f"[defaults]\r\n{line}\r\n")
    monkeypatch.delenv("ANSIBLE_CACHE_PLUGIN", raising=False)
    if variable:
        monkeypatch.setenv("ANSIBLE_CACHE_PLUGIN", variable)
    assert read_user_settings(f"{tmp_path}/ansible.cfg").has_fact_cache is expected


def test_pattern_with_a_deleted_host_gets_the_advice_to_delete_that_part(tmp_path):
    stderr = "[ERROR]: Could not match supplied host pattern, ignoring: web3\n"
    reason = messages(tmp_path / "hosts.ini", "[web]\nweb1\n", stderr).describe_failure("failed", str.encode)
    assert "'web3' matches no group or host" in reason
    assert "delete that part of the pattern" in reason
