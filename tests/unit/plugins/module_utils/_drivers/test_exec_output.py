# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
import contextlib
import json
import sys

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.exec.output import (
    ListedNames,
    build_output_parser,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._io.text import summarize_output
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import (
    MissingLibraryError,
    OptionError,
    UnreachableError,
)
from hypothesis import given
from hypothesis import strategies as st

LINES = {"format": "lines", "path": None, "down_path": None, "unsettled_path": None}
SERF = {
    "format": "json",
    "path": "members[?status=='alive'].name",
    "down_path": "members[?status=='failed'].name",
    "unsettled_path": "members[?status=='leaving'].name",
}
NAMES = {"format": "json", "path": "members[*].name", "down_path": None, "unsettled_path": None}


def read(config, output):
    output = output if isinstance(output, bytes) else json.dumps(output).encode()
    return build_output_parser(config)(output)


def test_line_format_yields_one_name_per_line() -> None:
    assert read(LINES, b"web1\n\n  web2 \r\n10.0.0.3") == ListedNames(frozenset({"web1", "web2", "10.0.0.3"}))
    assert read(LINES, b"") == read(LINES, b"\n \n") == ListedNames(frozenset())


def test_json_member_list_is_parsed_into_alive_down_and_leaving_members() -> None:
    members = [{"name": f"web{n}", "status": status} for n, status in enumerate(("alive", "failed", "left", "leaving"))]
    expected = ListedNames(frozenset({"web0", "web1", "web3"}), frozenset({"web1"}), frozenset({"web3"}))
    assert read(SERF, {"members": members}) == read(SERF, {"members": members[::-1]}) == expected
    assert read(SERF, {"members": []}) == ListedNames(frozenset())


@pytest.mark.parametrize(
    ("config", "output", "message"),
    [
        (LINES, b"web1\n-rf\n", "list_nodes printed '-rf', which is not a valid node name"),
        (LINES, b"web1 alive\n", "'web1 alive'"),
        (LINES, b"{{ lookup('pipe', 'id') }}", "which is not a valid node name"),
        (LINES, b"web\x1b[31m1", "'web\\x1b[31m1'"),
        (LINES, b"\xff\xfe", "not UTF-8"),
        (LINES, "wéb".encode(), "which is not a valid node name"),
        (LINES, b"x" * 300, "xxx', which is not a valid node name"),
        (NAMES, b"", "list_nodes printed invalid JSON: Expecting value in line 1"),
        (NAMES, b'{"members": [', "list_nodes printed invalid JSON"),
        (NAMES, b"[" * 100_000, "nested too deeply"),
        (NAMES, b"9" * 10_000, "numbers too long"),
        (NAMES, {"nodes": []}, "driver_config.path finds nothing in the output of list_nodes"),
        (NAMES, {"members": None}, "driver_config.path finds nothing"),
        pytest.param(SERF, {"members": None}, "driver_config.path finds nothing", id="no member matches a filter"),
        (NAMES, [], "driver_config.path finds nothing"),
        (NAMES, {"members": [{"name": 7}]}, "list_nodes printed a value of type int, which is not a valid node name"),
        (NAMES, {"members": [{"name": "\ud800"}]}, "'\\ud800'"),
        ({**NAMES, "path": "members[0].name"}, {"members": [{"name": "a"}]}, "does not match a list of strings"),
        ({**NAMES, "path": "sort(members)"}, {"members": {}}, "driver_config.path failed on the output"),
        ({**NAMES, "down_path": "gone"}, {"members": []}, "driver_config.down_path finds nothing"),
    ],
)
def test_invalid_list_nodes_output_is_an_error_and_not_an_empty_member_list(config, output, message) -> None:
    with pytest.raises(UnreachableError) as caught:
        read(config, output)
    assert message in caught.value.reason
    assert len(caught.value.reason) < 300
    assert caught.value.reason.isprintable()


@given(st.binary(max_size=200))
def test_random_list_nodes_output_is_parsed_or_raises_unreachable_error(output) -> None:
    for config in (LINES, NAMES, SERF):
        with contextlib.suppress(UnreachableError):
            assert isinstance(read(config, output), ListedNames)


@pytest.mark.parametrize(
    ("config", "option", "message"),
    [
        ({**LINES, "path": "a"}, "path", "needs driver_config.format to be 'json'"),
        ({**LINES, "down_path": "a"}, "down_path", "needs driver_config.format to be 'json'"),
        ({**SERF, "path": None}, "path", "is required by driver_config.format 'json'"),
        ({**SERF, "path": "members[*"}, "path", "'members[*' is not a JMESPath expression: "),
        ({**SERF, "path": "keyz(members)"}, "path", "Unknown function: keyz()"),
        ({**SERF, "down_path": "length(a, b)"}, "down_path", "Expected 1 argument"),
        ({**SERF, "path": "(" * 3000 + "a" + ")" * 3000}, "path", "is nested too deeply"),
    ],
)
def test_invalid_options_for_parsing_command_output_are_rejected(config, option, message) -> None:
    with pytest.raises(OptionError) as caught:
        build_output_parser(config)
    assert caught.value.option == f"driver_config.{option}"
    assert message in str(caught.value)


def test_jmespath_is_required_only_for_the_json_format(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "jmespath", None)
    assert read(LINES, b"web1") == ListedNames(frozenset({"web1"}))
    with pytest.raises(MissingLibraryError, match="jmespath"):
        build_output_parser(NAMES)


def test_command_output_in_a_message_is_one_short_printable_line() -> None:
    assert summarize_output(b"\n  oops\x1b[0m \xff\n\n * more\n") == "oops?[0m � * more"
    assert summarize_output(b"") == ""
    assert len(summarize_output(b"x" * 5000)) == len(summarize_output(b"x\n" * 2000)) == 200
