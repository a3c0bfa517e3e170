# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from collections.abc import Sequence
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import DiscoveryError, OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common import (
    nameservers,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common.nameservers import (
    choose_nameservers,
    search_domains,
)


def specs(entries: Sequence[str] | None, attempt: int = 0) -> list[str]:
    return [str(server) for server in choose_nameservers({"nameservers": entries, "port": 53}, attempt)]


@pytest.mark.parametrize(
    ("entry", "spec"),
    [
        ("10.0.0.53", "10.0.0.53:53"),
        ("10.0.0.53:5353", "10.0.0.53:5353"),
        ("[fd00::53]", "[fd00::53]:53"),
        ("fd00::53", "[fd00::53]:53"),
        ("[fd00::53]:5353", "[fd00::53]:5353"),
        ("fe80::1%eth0", "[fe80::1%eth0]:53"),
    ],
)
def test_nameserver_entry_is_parsed_as_an_address_with_an_optional_port(entry: str, spec: str) -> None:
    assert specs([entry]) == [spec]


@pytest.mark.parametrize(
    "entry",
    [
        "",
        "ns.example.test",
        "10.0.0",
        "10.0.0.53:0",
        "10.0.0.53:65536",
        "10.0.0.53:",
        "http://10.0.0.53",
        "fd00::53:x",
        " ",
    ],
)
def test_invalid_nameserver_is_rejected_with_its_list_index(entry: str) -> None:
    with pytest.raises(OptionError) as error:
        specs(["10.0.0.53", entry])
    assert error.value.option == "config.nameservers[1]"
    assert repr(entry) in str(error.value)


def test_each_attempt_starts_with_the_next_nameserver() -> None:
    entries = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
    assert [specs(entries, attempt)[0] for attempt in range(4)] == [
        "10.0.0.1:53",
        "10.0.0.2:53",
        "10.0.0.3:53",
        "10.0.0.1:53",
    ]
    assert specs(entries, 1) == ["10.0.0.2:53", "10.0.0.3:53", "10.0.0.1:53"]


def test_resolv_conf_is_used_if_no_nameserver_is_configured(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file = tmp_path / "resolv.conf"
    file.write_text("nameserver 10.0.0.1\nnameserver fd00::1\n")
    monkeypatch.setattr(nameservers, "RESOLV_CONF", file)
    assert specs(None) == ["10.0.0.1:53", "[fd00::1]:53"]


@pytest.mark.parametrize(
    "text", ["", "# nameserver 10.0.0.1\n", "search example.test\n", "nameserver\n", "nameserver foo\n", None]
)
def test_resolv_conf_without_nameserver_is_an_error(
    text: str | None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    file = tmp_path / "resolv.conf"
    if text is not None:
        file.write_text(text)
    monkeypatch.setattr(nameservers, "RESOLV_CONF", file)
    with pytest.raises(DiscoveryError, match="set config.nameservers"):
        specs(None)


@pytest.mark.parametrize(
    ("text", "domains"),
    [
        (
            "domain a.test\n; search b.test\nsearch c.test. d.test .\noptions ndots:5\nnameserver 10.0.0.1 \n",
            ["c.test", "d.test"],
        ),
        ("search c.test\ndomain a.test\n", ["a.test"]),
        ("search c.test\nnameserver ns.example.test\n", ["c.test"]),
        ("nameserver 10.0.0.1\n", []),
    ],
)
def test_last_search_line_in_resolv_conf_is_used(
    text: str, domains: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "resolv.conf").write_text(text)
    monkeypatch.setattr(nameservers, "RESOLV_CONF", tmp_path / "resolv.conf")
    assert search_domains() == domains


def test_malformed_resolv_conf_lines_do_not_hide_nameservers(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "resolv.conf").write_bytes(b"# \xff\nsearch a..test\nnameserver 10.0.0.1\n")
    monkeypatch.setattr(nameservers, "RESOLV_CONF", tmp_path / "resolv.conf")
    assert specs(None) == ["10.0.0.1:53"]


@pytest.mark.parametrize(
    ("line", "found"),
    [
        ("nameserver 10.0.0.1:5353", ["10.0.0.1:5353"]),
        ("nameserver [fd00::1]:5353", ["[fd00::1]:5353"]),
        ("nameserver 10.0.0.1 # the office", ["10.0.0.1:53"]),
        ("nameserver foo", []),
        ("nameserver 10.0.0.1:0", []),
    ],
)
def test_unusual_nameserver_line_does_not_fail_the_discovery(
    line: str, found: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "resolv.conf").write_text(f"{line}\nnameserver 10.0.0.2\n")
    monkeypatch.setattr(nameservers, "RESOLV_CONF", tmp_path / "resolv.conf")
    assert specs(None) == [*found, "10.0.0.2:53"]
