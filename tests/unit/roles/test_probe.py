# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for ``probe.sh``, which gathers facts about a host for the role ``schedule``."""

import os
import re
import subprocess
from pathlib import Path

ROLE = Path(__file__).parents[3] / "roles" / "schedule"
SCRIPT = ROLE / "files" / "host" / "probe.sh"
LISTED = re.search(r"dict\(\[([^\]]*)\]\s+\| product", (ROLE / "vars" / "main.yml").read_text())
KEYS = set(re.findall(r"'([a-z]+)'", LISTED[1] if LISTED else ""))
"""The keys that the role reads."""
MARKER = "# Made by the role."


def probe(command: str | Path, directory: Path, home: Path, *paths: Path | str) -> dict[str, list[str]]:
    arguments = [command, MARKER, directory, home, directory.name, *paths]
    done = subprocess.run(
        ["sh", "-c", SCRIPT.read_text(), "sh", *map(str, arguments)], capture_output=True, text=True, check=True
    )
    facts: dict[str, list[str]] = {}
    for line in done.stdout.splitlines():
        key, value = line.split("=", 1)
        facts.setdefault(key, []).append(value)
    assert set(facts) <= KEYS
    return facts


def test_host_without_a_schedule_reports_no_files(tmp_path: Path) -> None:
    facts = probe("no-such-command", tmp_path / "etc" / "app", tmp_path / "var" / "app", tmp_path / "app.service")
    assert facts["user"] == [str(os.getuid())]
    assert not {"programs", "own", "foreign", "files", "last"} & set(facts)


def test_host_probe_resolves_a_command_to_its_real_file_and_interpreter(tmp_path: Path) -> None:
    interpreter = tmp_path / "python3.99"
    interpreter.touch()
    (tmp_path / "python3").symlink_to(interpreter)
    file = tmp_path / "ansible=playbook"
    file.write_text(f"#! {tmp_path}/python3 -I\n")
    file.chmod(0o755)
    link = tmp_path / "ansible-playbook"
    link.symlink_to(file)
    assert probe(link, tmp_path / "a", tmp_path / "b")["programs"] == [str(link), str(file), str(interpreter)]


def test_only_files_with_the_marker_line_count_as_managed_by_the_schedule_role(tmp_path: Path) -> None:
    own, foreign = tmp_path / "of the role.service", tmp_path / "not ours.timer"
    own.write_text(f"[Unit]\n{MARKER}\n")
    foreign.write_text(f"[Unit]\n{MARKER} Or not\n")
    facts = probe("sh", tmp_path / "a", tmp_path / "b", own, foreign, tmp_path / "missing")
    assert (facts["own"], facts["foreign"]) == ([str(own)], [str(foreign)])


def test_expected_paths_are_reported_only_if_they_are_missing(tmp_path: Path) -> None:
    facts = probe("sh", tmp_path / "a", tmp_path / "b", f"+{tmp_path}", f"+{tmp_path}/no such")
    assert facts["missing"] == [f"{tmp_path}/no such"]
    assert "foreign" not in facts


def test_shared_directory_is_reported_as_removable_only_if_no_other_schedule_uses_it(tmp_path: Path) -> None:
    directory, home = tmp_path / "etc" / "app", tmp_path / "var" / "app"
    directory.mkdir(parents=True)
    (directory / ".hidden.secret").touch()
    (directory / "app.cluster.yml").symlink_to("nowhere")
    home.parent.mkdir()
    # An empty shared directory may belong to something else
    assert probe("sh", directory, home)["last"] == [str(directory.parent)]
    home.mkdir()
    facts = probe("sh", directory, home)
    assert sorted(facts["files"]) == [".hidden.secret", "app.cluster.yml"]
    assert facts["last"] == [str(directory.parent), str(home.parent)]
    (directory.parent / "app2").mkdir()
    (home.parent / ".x").touch()
    assert "last" not in probe("sh", directory, home)
