# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests the strategy ``command`` with small shell scripts."""

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source, parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

SECRET = "hunter2-hunter2"


def discovered(*argv: str, **config: Any) -> Discovery:
    return discover(parse_source({"strategy": "command", "config": {"argv": list(argv), **config}}))


def test_discovery_command_output_is_parsed_like_a_static_node_list() -> None:
    output = '["app@10.0.0.1:4371", {"name": "app@b", "address": "10.0.0.2", "state": "not_ready"}]'
    found = discovered("echo", output)
    assert found.status == "complete"
    assert [(node.name, node.address, node.port, node.state) for node in found.nodes] == [
        ("app@10.0.0.1", "10.0.0.1", 4371, "ready"),
        ("app@b", "10.0.0.2", None, "not_ready"),
    ]


def test_command_that_prints_an_empty_list_gives_a_complete_discovery() -> None:
    assert discovered("echo", "[]") == Discovery.complete([])


def test_node_basename_is_prefixed_only_to_names_without_an_at_sign() -> None:
    found = discovered("echo", '["10.0.0.1:4371", "[fd00::2]:4371", "web@10.0.0.3"]', node_basename="app")
    assert (found.status, found.names) == ("complete", {"app@10.0.0.1", "app@fd00::2", "web@10.0.0.3"})


def test_arguments_reach_the_program_unchanged() -> None:
    text = "a, b; $HOME {node} `id`"
    (node,) = discovered("printf", '[{"name": "a", "attributes": {"text": "%s"}}]', text).nodes
    assert node.attributes == {"text": text}


def test_relative_command_paths_are_resolved_against_the_configured_directory(tmp_path: Path) -> None:
    (tmp_path / "nodes.json").write_text('["a"]')
    script = tmp_path / "nodes.sh"
    script.write_text("#!/bin/sh\ncat nodes.json\n")
    assert "chmod +x" in discovered("./nodes.sh", directory=str(tmp_path)).reasons[0]
    script.chmod(0o755)
    assert discovered("./nodes.sh", directory=str(tmp_path)).names == {"a"}
    assert "./nodes.sh" in discovered("nodes.sh", directory=str(tmp_path)).reasons[0]


@pytest.mark.parametrize(
    ("code", "fact"),
    [
        ("""echo '["a"]'; echo denied >&2; exit 3""", "exit code 3: denied"),
        ("""echo '["a"]'; kill -9 $$""", "SIGKILL"),
        ("true", "printed nothing"),
        ("""echo '["a", "b'""", "incomplete JSON"),
        ("""echo '["a"] ["b"]'""", "Extra data"),
        ("echo null", "not a list"),
        ("""echo '{"nodes": []}'""", "not a list"),
        ("""echo '[{"name": "a", "name": "b"}]'""", "same key twice"),
        ("echo '[NaN]'", "NaN"),
        (r"""printf '["\377"]'""", "is not a valid name"),
        ("yes", "more than 4 MB"),
    ],
)
def test_command_that_fails_or_prints_invalid_output_fails_the_discovery(code: str, fact: str) -> None:
    found = discovered("sh", "-c", code)
    assert (found.status, found.nodes) == ("failed", ())
    assert fact in found.reasons[0]


def test_timeout_fails_the_discovery_even_after_a_complete_list() -> None:
    found = discovered("sh", "-c", "echo '[]'; sleep 60", timeout="200ms")
    assert found.status == "failed"
    assert "config.timeout" in found.reasons[0]


@pytest.mark.parametrize(
    "entry",
    [
        *("null", "7", '""', "{}", '"app@"', '"app@10.0.0.300"', '"app@0.0.0.0"', '"10.0.0.2"', '"app@10.0.0.1"'),
        '{"name": "app@10.0.0.2", "state": "running"}',
        '{"name": "app@10.0.0.2", "adress": "10.0.0.2"}',
        '{"name": "app@b", "address": "10.0.0.2/24"}',
    ],
)
def test_invalid_entry_makes_the_discovery_partial(entry: str) -> None:
    found = discovered("echo", f'["app@10.0.0.1", {entry}]')
    assert (found.status, found.names) == ("partial", {"app@10.0.0.1"})
    assert "entry 2" in found.reasons[0]


def test_text_on_standard_error_makes_the_discovery_partial() -> None:
    found = discovered("sh", "-c", """echo 'zone b timed out' >&2; echo '["a"]'""")
    assert (found.status, found.names) == ("partial", {"a"})
    assert "zone b timed out" in found.reasons[0]


@pytest.mark.parametrize("code", ["echo $CMDB_TOKEN", "echo $CMDB_TOKEN; exit 1", "echo no $CMDB_TOKEN >&2; exit 1"])
def test_errors_of_a_discovery_command_do_not_show_secrets(code: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CMDB_TOKEN", SECRET)
    found = discovered("sh", "-c", code, SECRET)
    assert found.status == "failed"
    assert SECRET not in found.reasons[0]


@pytest.mark.parametrize("argv", ["cat nodes.json", [], [""], ["sleep", 1], ["cat", "a\0"], {"cat": "a"}])
def test_invalid_argv_is_an_option_error(argv: Any) -> None:
    with pytest.raises(OptionError, match=r"^config\.argv"):
        parse_source({"strategy": "command", "config": {"argv": argv}})


def test_node_names_keep_their_port_only_with_the_exec_driver() -> None:
    params = {"strategy": "command", "config": {"argv": ["echo", '["system@10.0.0.1:2552"]']}}
    assert discover(parse_topology({**params, "driver": "exec"}).source).names == {"system@10.0.0.1:2552"}
    assert discover(parse_topology(params).source).names == {"system@10.0.0.1"}


def test_bare_addresses_are_nodes_for_etcd_but_not_for_erlang() -> None:
    params = {"strategy": "command", "config": {"argv": ["echo", '["10.0.0.1"]']}}
    assert discover(parse_topology({**params, "driver": "etcd"}).source).status == "complete"
    found = discover(parse_topology(params).source)
    assert (found.status, found.nodes) == ("failed", ())
    assert "config.node_basename" in found.reasons[0]


@pytest.mark.parametrize(
    ("format_", "output"),
    [
        ("lines", "10.0.0.1\napp@10.0.0.2:4371\n"),
        ("lines", "\ufeff 10.0.0.1 \r\n\r\n10.0.0.2"),
        ("json_lines", '"10.0.0.1"\r\n\n{"name": "app@10.0.0.2", "attributes": {"note": "a\u2028b"}}\n'),
    ],
)
def test_line_formats_list_one_node_per_line(format_: str, output: str) -> None:
    found = discovered("printf", "%s", output, format=format_, node_basename="app")
    assert (found.status, found.names) == ("complete", {"app@10.0.0.1", "app@10.0.0.2"})


@pytest.mark.parametrize(
    ("format_", "output", "status", "fact"),
    [
        ("json", r"a\nb\n", "failed", "config.format"),
        ("json", r'{"name": "a"}\n', "failed", "config.format"),
        ("lines", r" \n", "failed", "printed nothing"),
        ("lines", r"a\n\377\n", "partial", "line 2"),
        ("lines", r"\377\376a\0\n\0#\0b", "failed", "cut off"),
        ("lines", r"\377\376a\0\n\0#\0\nbc\n", "failed", "another encoding"),
        ("lines", r"# a\n", "failed", "printed nothing"),
        ("lines", r"a\nb#c\n", "partial", "line 2"),
        ("lines", r"a\n\nb c\n", "partial", "line 3"),
        ("lines", r"a\nnull\n", "partial", "line 2"),
        ("lines", r"None\na\n", "partial", "line 1"),
        ("lines", r'["a"]\n', "failed", "line 1"),
        ("json_lines", "", "failed", "printed nothing"),
        ("json_lines", r'"a"\n{"name": "b', "failed", "line 2"),
        ("json_lines", r'"a"\n["b"]\n', "partial", "line 2"),
    ],
)
def test_output_that_does_not_fit_the_format_is_never_complete(
    format_: str, output: str, status: str, fact: str
) -> None:
    found = discovered("printf", output, format=format_)
    assert found.status == status
    assert fact in found.reasons[0]
