# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests which files the role ``schedule`` installs for the strategies ``inventory`` and ``command``."""

from __future__ import annotations

import base64
import json
from pathlib import Path
from typing import Any

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.selfheal.cluster.plugins.filter.schedule_kubernetes import schedule_kubernetes
from ansible_collections.selfheal.cluster.plugins.filter.schedule_sources import schedule_sources


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    (tmp_path / "sub").mkdir()
    for name in ("hosts.yml", "sub/hosts.yml", "run", "TOKEN"):
        (tmp_path / name).write_text("all: {}\n")
    (tmp_path / "nodes.sh").write_text("#!/bin/sh\n")
    return tmp_path


def cluster_file(directory: Path, config: Any, name: str = "app.cluster.yml") -> dict[str, str]:
    topology = {"strategy": "command" if "argv" in config else "inventory", "config": config}
    file = directory / name
    file.write_text(json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": {"chat": topology}}))
    return {str(file): file.read_text()}


@pytest.mark.parametrize(
    ("config", "copied", "expected"),
    [
        ({"sources": ["./hosts.yml", "/etc/hosts.d"]}, ["hosts.yml"], ["/etc/hosts.d"]),
        ({"sources": "hosts.yml, /etc/hosts.d"}, ["hosts.yml"], ["/etc/hosts.d"]),
        ({"sources": ["sub/hosts.yml"], "directory": "/srv"}, [], ["/srv/sub/hosts.yml"]),
        ({"sources": ["/srv/{{ stage }}.yml"]}, [], []),
        ({"argv": ["sh", "nodes.sh", ".", "--json", "/not/a/file", "x" * 5000]}, ["nodes.sh"], []),
        ({"argv": ["/opt/nodes"]}, [], ["/opt/nodes"]),
    ],
)
def test_inventory_files_next_to_the_cluster_file_are_copied_for_scheduled_runs(
    directory: Path, config: Any, copied: list[str], expected: list[str]
) -> None:
    found = schedule_sources(cluster_file(directory, config), "selfheal")
    assert found == {"copied": {name: str(directory / name) for name in copied}, "expected": expected}


@pytest.mark.parametrize(
    ("config", "fact"),
    [
        ({"sources": ["nodes.sh"]}, "inventory script nodes.sh"),
        ({"sources": ["sub"]}, "cannot install sub"),
        ({"sources": ["sub/hosts.yml"]}, "cannot install sub/hosts.yml"),
        ({"sources": ["~/hosts.yml"]}, "cannot install ~/hosts.yml"),
        ({"sources": ["run"]}, "cannot install run"),
        ({"sources": ["TOKEN"]}, "also named TOKEN"),
        ({"sources": ["absent.yml"]}, "does not exist"),
        ({"sources": ["app.cluster.yml"]}, "is a cluster file"),
        ({"sources": ["{{ stage }}.yml"]}, "template"),
        ({"sources": ["hosts.yml"], "directory": "sub"}, "absolute path"),
        ("{{ shared }}", "dictionary"),
        ({"argv": ["./nodes.sh"]}, "interpreter"),
        ({"argv": ["cat", "sub/hosts.yml"]}, r"argv\[1\]"),
    ],
)
def test_source_file_that_would_be_missing_in_the_scheduled_run_is_rejected(
    directory: Path, config: Any, fact: str
) -> None:
    with pytest.raises(AnsibleFilterError, match=rf"app\.cluster\.yml: topology 'chat': config.*{fact}"):
        schedule_sources(cluster_file(directory, config), "selfheal", ["TOKEN"])


def test_inventory_source_with_adjacent_host_vars_is_rejected(directory: Path) -> None:
    (directory / "host_vars").mkdir()
    with pytest.raises(AnsibleFilterError, match="host_vars"):
        schedule_sources(cluster_file(directory, {"sources": ["hosts.yml"]}), "selfheal")


def test_two_inventory_files_with_the_same_name_are_rejected(directory: Path) -> None:
    config = {"sources": ["hosts.yml"]}
    files = {**cluster_file(directory, config), **cluster_file(directory / "sub", config, "web.cluster.yml")}
    with pytest.raises(AnsibleFilterError, match=r"also named hosts\.yml"):
        schedule_sources(files, "selfheal")


def test_kubernetes_schedule_includes_inventory_files_but_rejects_plaintext_secrets_in_them(directory: Path) -> None:
    def needs(text: str) -> dict[str, Any]:
        (directory / "hosts.yml").write_text(text)
        return schedule_kubernetes([*cluster_file(directory, {"sources": ["hosts.yml"]})], "selfheal", "ops", 60)

    text = "secret_key: '{{ key }}'\ntoken: !vault |\n  0\n# password: old\n"
    assert (needs(text)["sources"], list(needs(text)["files"])) == ({"hosts.yml": text}, ["app.cluster.yml"])
    assert needs(text)["checksum"] != needs("all: {}")["checksum"]
    for secret in (
        "secret_key: hunter2",
        "one ansible_ssh_pass=hunter2",
        '{"api_token": "hunter2"}',
        "one rack=#4 erlang_cookie=hunter2",
        "url: https://user:hunter2@consul.example.net",
        "url: redis://:hunter2@10.0.0.1",
        "curl -H 'Authorization: Bearer hunter2'",
        "-----BEGIN PRIVATE KEY-----",
    ):
        with pytest.raises(AnsibleFilterError, match=r"hosts\.yml: line 2: .*ConfigMap.*sources_in_secret") as error:
            needs(f"# hosts\n{secret}")
        assert "hunter2" not in str(error.value)


def test_source_files_in_the_secret_are_not_scanned_and_keep_their_bytes(directory: Path) -> None:
    def needs(content: bytes, **options: Any) -> dict[str, Any]:
        (directory / "hosts.yml").write_bytes(content)
        files = [*cluster_file(directory, {"sources": ["hosts.yml"]})]
        return schedule_kubernetes(files, "selfheal", "ops", 60, sources_in_secret=True, **options)

    content = b"one password=hunter2\r\n\xff\x7f"
    found = needs(content)
    assert (found["sources"], found["binary_sources"], found["secret_names"]) == ({}, {}, ["hosts.yml"])
    assert base64.b64decode(found["secret_sources"]["hosts.yml"]) == content
    assert found["checksum"] != needs(b"two")["checksum"]
    assert needs(content, creates_secret=False)["checksum"] == needs(b"two", creates_secret=False)["checksum"]
    with pytest.raises(AnsibleFilterError, match=r"also named hosts\.yml"):
        needs(content, secrets={"hosts.yml": "x"})


@pytest.mark.parametrize(
    "arguments",
    [
        ["--password=hunter2"],
        ["--token", "hunter2"],
        ["-setcookie", "hunter2"],
        ["curl", "-u", "admin:hunter2"],
        ["curl", "-uadmin:hunter2"],
        ["--token", "#hunter2"],
        ["https://admin:hunter2@consul.example.net"],
        ["-c", "ERLANG_COOKIE=hunter2 list-nodes"],
    ],
)
def test_kubernetes_schedule_rejects_a_plaintext_secret_in_a_command(directory: Path, arguments: list[str]) -> None:
    files = [*cluster_file(directory, {"argv": ["/opt/nodes", *arguments]})]
    with pytest.raises(AnsibleFilterError, match=rf"config\.argv\[{len(arguments)}\]: .*schedule_secrets") as error:
        schedule_kubernetes(files, "selfheal", "ops", 60, sources_in_secret=True)
    assert "hunter2" not in str(error.value)


def test_kubernetes_schedule_accepts_a_command_that_only_refers_to_secrets(directory: Path) -> None:
    argv = [
        *("/opt/nodes", "--token-file", "/run/token", "--token", "{{ lookup('env', 'TOKEN') }}", "--no-password", "-v"),
        *("https://admin:{{ magic }}@example.net:8500/a@b", "--bypass", "cache", "--user", "1000:1000"),
        *("--no-password", "cmdb", "--cookie", "/run/secrets/cookie", "docker", "exec", "-u", "app:app"),
        *("-c", 'list --password "$(cat $PASSWORD_FILE)" token=$TOKEN use_token=true'),
    ]
    assert schedule_kubernetes([*cluster_file(directory, {"argv": argv})], "selfheal", "ops", 60)["topologies"] == 1


def test_program_of_the_driver_external_is_installed_and_its_plain_secrets_are_refused(directory: Path) -> None:
    def write(secret: str) -> Path:
        config = {"argv": ["sh", "nodes.sh"], "secrets": {"a": "{{ a }}", "b": secret}}
        topology = {"strategy": "static", "config": {"nodes": ["db"]}, "driver": "external", "driver_config": config}
        file = directory / "db.cluster.yml"
        file.write_text(json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": {"db": topology}}))
        return file

    file = write("{{ b }}")
    assert list(schedule_sources({str(file): file.read_text()}, "selfheal")["copied"]) == ["nodes.sh"]
    assert schedule_kubernetes([str(file)], "selfheal", "ops", 60)["topologies"] == 1
    with pytest.raises(AnsibleFilterError, match=r"driver_config\.secrets\.b: is a plain-text secret"):
        schedule_kubernetes([str(write("hunter22"))], "selfheal", "ops", 60)
