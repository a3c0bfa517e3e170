# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
import os
import re
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import DiscoveryError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE, FAILED, PARTIAL, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.erlang_hosts import (
    discovery_from_epmd_answers,
    parse_hosts_text,
    read_hosts_file,
)
from hypothesis import given
from hypothesis import strategies as st


@pytest.fixture
def places(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> dict[str, Path]:
    """The three directories in Erlang's search path. The last is the installation that ``erl`` on PATH links to."""
    found = {name: tmp_path / name for name in ("here", "home", "root")}
    for path in found.values():
        path.mkdir()
    (found["root"] / "bin").mkdir()
    (found["root"] / "erts-13.1").mkdir()
    erl = found["root"] / "bin" / "erl"
    erl.write_text("#!/bin/sh\n")
    erl.chmod(0o755)
    (tmp_path / "path").mkdir()
    (tmp_path / "path" / "erl").symlink_to(erl)
    monkeypatch.chdir(found["here"])
    monkeypatch.setenv("HOME", str(found["home"]))
    monkeypatch.setenv("PATH", str(tmp_path / "path"))
    return found


def write(directory: Path, host: str) -> None:
    (directory / ".hosts.erlang").write_text(f"'{host}'.\n")


def failure(given: str | None = None) -> str:
    with pytest.raises(DiscoveryError) as caught:
        read_hosts_file(given)
    return str(caught.value)


def test_first_hosts_file_in_the_search_path_is_used(places: dict[str, Path]) -> None:
    for name in reversed(places):
        write(places[name], f"{name}.test")
        assert read_hosts_file(None) == [f"{name}.test"]


def test_missing_hosts_file_error_lists_the_searched_paths(places: dict[str, Path]) -> None:
    text = failure()
    assert all(f"{path}/.hosts.erlang" in text for path in places.values())
    assert "config.hosts_file" in text


def test_erlang_root_is_not_searched_if_erl_is_not_on_the_path(
    places: dict[str, Path], monkeypatch: pytest.MonkeyPatch
) -> None:
    write(places["root"], "root.test")
    monkeypatch.setenv("PATH", str(places["home"]))
    assert str(places["root"]) not in failure()


def test_erlang_root_is_not_searched_if_it_has_no_erts_directory(places: dict[str, Path]) -> None:
    (places["root"] / "erts-13.1").rmdir()
    assert str(places["root"]) not in failure()


def test_configured_hosts_file_replaces_the_search_path(places: dict[str, Path]) -> None:
    write(places["here"], "here.test")
    named = places["home"] / "hosts"
    assert failure(str(named)).startswith(f"hosts file not found: tried {named}; ")
    named.write_text("'named.test'.")
    assert read_hosts_file(str(named)) == ["named.test"]


def test_unreadable_hosts_file_is_an_error_not_skipped(places: dict[str, Path]) -> None:
    (places["here"] / ".hosts.erlang").mkdir()
    write(places["home"], "home.test")
    assert failure() == f"{places['here']}/.hosts.erlang cannot be read: Is a directory"


def test_file_name_with_a_nul_character_is_rejected() -> None:
    with pytest.raises(DiscoveryError, match="'a.x00b' is not a valid file name: embedded null"):
        read_hosts_file("a\0b")


def test_fifo_is_rejected_without_blocking(places: dict[str, Path]) -> None:
    os.mkfifo(places["here"] / ".hosts.erlang")
    assert failure().endswith("is not a file")


@pytest.mark.parametrize("content", ["", "\n", "% 'a.test'.\n"])
def test_file_without_hosts_is_an_error_not_an_empty_cluster(places: dict[str, Path], content: str) -> None:
    (places["here"] / ".hosts.erlang").write_text(content)
    assert failure().endswith("lists no host")


@pytest.mark.parametrize(
    ("content", "problem"),
    [("'a'.\n" * 300_000, "is larger than 1 MiB"), ("", "5000 hosts; the maximum is 4096")],
)
def test_oversized_erlang_hosts_file_is_an_error(places: dict[str, Path], content: str, problem: str) -> None:
    (places["here"] / ".hosts.erlang").write_text(content or "".join(f"h{n}.\n" for n in range(5000)))
    assert problem in failure()


def test_erlang_hosts_file_may_contain_atoms_strings_and_comments() -> None:
    text = (
        "%% coding: latin-1 \xe9\n'a.example.test'. % one\n\n\"b.example.test\"\t.\nc.%\n"
        "'10.0.0.1'. 'fd00::1' .\n'a.example.test'."
    )
    assert parse_hosts_text(text) == [
        "a.example.test",
        "b.example.test",
        "c",
        "10.0.0.1",
        "fd00::1",
    ]


@pytest.mark.parametrize(
    ("text", "line", "problem"),
    [
        ("'a.test'.\n'b.test'", 2, "not followed by a dot"),
        ("'a.test'.\n'b.te", 2, "quoted host name"),
        ("a.example.test.", 1, "not followed by a dot"),
        ("'a'.'b'.", 1, "not followed by a dot"),
        ("\n\n{127, 0, 0, 1}.", 3, "quoted host name"),
        ("''.", 1, "invalid host name"),
        ("'a b'.", 1, "invalid host name"),
        ("'app@a.test'.", 1, "invalid host name"),
        ("'{{ 7 * 7 }}'.", 1, "invalid host name"),
        # Each spelling of one host would produce its own set of nodes.
        (
            "'fd00::7'.\n'b'.\n'FD00:0:0:0:0:0:0:7'.",
            3,
            "duplicates the host on line 1 ",
        ),
        ("'A.Test'.\n'a.test.'.", 2, "duplicates the host on line 1 "),
        ("[a].", 1, "quoted host name"),
        (f"'{'a' * 300}'.", 1, "invalid host name"),
    ],
)
def test_syntax_error_is_reported_with_its_line_number(text: str, line: int, problem: str) -> None:
    with pytest.raises(DiscoveryError, match=f"line {line}: .*{re.escape(problem)}"):
        parse_hosts_text(text)


@given(st.text(alphabet="'\"ab.%\\ \n@[{,", max_size=40))
def test_arbitrary_hosts_file_content_is_parsed_or_raises_discovery_error(text: str) -> None:
    try:
        hosts = parse_hosts_text(text)
    except DiscoveryError:
        return
    assert all(re.fullmatch(r"[a-z0-9.]+", host) for host in hosts)


def test_each_name_registered_in_epmd_on_each_host_becomes_a_node() -> None:
    found = discovery_from_epmd_answers(
        {"a.test": [("web", 4002), ("app", 4001)], "b.test": [], "c.test": [("app", 4003)]}
    )
    assert found.status == COMPLETE
    assert found.nodes == (
        Node("app@a.test", "a.test", attributes={"port": 4001}, port=4001, port_is_hint=True),
        Node("web@a.test", "a.test", attributes={"port": 4002}, port=4002, port_is_hint=True),
        Node("app@c.test", "c.test", attributes={"port": 4003}, port=4003, port_is_hint=True),
    )


def test_unreachable_host_makes_the_discovery_partial() -> None:
    found = discovery_from_epmd_answers({"a.test": [("app", 4001), ("a b", 4002)], "b.test": "no epmd there"})
    assert (found.status, found.names) == (PARTIAL, {"app@a.test"})
    assert found.reasons == (
        "host a.test: epmd: 'a b@a.test' is not a node name such as 'app@10.0.0.1'",
        "host b.test: no epmd there",
    )


def test_discovery_fails_if_all_hosts_are_unreachable() -> None:
    found = discovery_from_epmd_answers({"a.test": "gone", "b.test": "gone"})
    assert (found.status, found.nodes) == (FAILED, ())
    assert found.reasons == ("host a.test: gone", "host b.test: gone")
