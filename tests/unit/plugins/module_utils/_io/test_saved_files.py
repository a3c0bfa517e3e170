# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cookie files, hosts files and node lists are read with any encoding and line ending that an editor may save."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.cookie import load_cookie
from ansible_collections.selfheal.cluster.plugins.module_utils._io.secrets import mask, secret_variants
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.erlang_hosts import read_hosts_file
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

pytestmark = [
    pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"]),
    pytest.mark.parametrize("end", ["\n", "\r\n", "\r", " \t\n\n"]),
]


def test_cookie_file_is_read_with_any_encoding_and_line_ending(tmp_path, encoding, end):
    (tmp_path / "cookie").write_bytes(f"a-cookie{end}".encode(encoding))
    cookie = load_cookie({"cookie": None, "cookie_file": str(tmp_path / "cookie")})
    assert secret_variants(cookie)[0] == "a-cookie"
    assert "a-cookie" not in mask("it is a-cookie.", [f"a-cookie{end}"])


def test_cookie_file_outside_ascii_is_refused(tmp_path, encoding, end):
    (tmp_path / "cookie").write_bytes(f"caf\xe9{end}".encode(encoding))
    with pytest.raises(OptionError, match="outside ASCII"):
        load_cookie({"cookie": None, "cookie_file": str(tmp_path / "cookie")})


def test_hosts_file_is_read_with_any_encoding_and_line_ending(tmp_path, encoding, end):
    (tmp_path / "hosts").write_bytes(f"'a.test'. % the first{end}'b.test'.{end}".encode(encoding))
    assert read_hosts_file(str(tmp_path / "hosts")) == ["a.test", "b.test"]


@pytest.mark.parametrize(
    ("format_", "text"),
    [
        ("lines", "# caf\xe9, a@old\na@one  # rack 1\n  #a@gone\na@two\n"),
        ("json_lines", '# chat\n"a@one"\n{"name": "a@two", "attributes": {"rack": "no #1"}}\n'),
        ("json", '["a@one",\n"a@two"]\n'),
    ],
)
def test_node_list_is_read_with_any_encoding_and_line_ending(tmp_path, encoding, end, format_, text):
    (tmp_path / "nodes").write_bytes(text.replace("\n", end).encode(encoding))
    config = {"argv": ["cat", str(tmp_path / "nodes")], "format": format_}
    found = discover(parse_topology({"strategy": "command", "config": config}).source)
    assert (found.status, found.names) == ("complete", {"a@one", "a@two"})
