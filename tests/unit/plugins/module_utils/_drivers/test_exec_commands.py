# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
import string

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.exec.commands import (
    OBSERVER,
    OBSERVER_AND_NODE,
    parse_template,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError, UnreachableError
from hypothesis import given
from hypothesis import strategies as st

VALUES = {"observer": "web1", "observer_address": "10.0.0.1", "node": "web2", "node_address": "10.0.0.2"}


def filled(*words, **values):
    return parse_template("connect", ["echo", *words], OBSERVER_AND_NODE).fill_placeholders({**VALUES, **values})[1:]


def test_placeholder_values_stay_inside_their_argument() -> None:
    assert filled("-a={observer_address}:7373", "{node}", "[{node_address}]:7946", "") == [
        "-a=10.0.0.1:7373",
        "web2",
        "[10.0.0.2]:7946",
        "",
    ]
    addresses = [
        "10.0.0.2",
        "fd00::1",
        "[fe80::1%eth0]:7946",
        "web-2.example.net",
        "http://web2:80/x",
        "/run/web2.sock",
    ]
    for address in addresses:
        assert filled("{node_address}", node_address=address) == [address]


@pytest.mark.parametrize(("word", "expected"), [("{{node}}", "{node}"), ("{{{node}}}", "{web2}"), ("a}}{{", "a}{")])
def test_doubled_braces_in_a_command_become_literal_braces(word, expected) -> None:
    assert filled(word) == [expected]


@given(st.text(alphabet=string.printable, max_size=20))
def test_any_literal_argument_can_be_escaped(word) -> None:
    assert filled(word.replace("{", "{{").replace("}", "}}")) == [word]


@pytest.mark.parametrize(
    ("words", "option", "message"),
    [
        (None, "list_nodes", "is required by driver 'exec'"),
        ([], "list_nodes", "is required by driver 'exec'"),
        (
            ["echo", "{nodes}"],
            "list_nodes[1]",
            "'{nodes}' is not a placeholder here (valid: {observer} {observer_addr",
        ),
        (["echo", "{node}"], "list_nodes[1]", "'{node}' is not a placeholder here"),
        (["echo", "{}"], "list_nodes[1]", "'{}' is not a placeholder"),
        (["echo", "{0}"], "list_nodes[1]", "'{0}' is not a placeholder"),
        (["echo", "{observer.__class__}"], "list_nodes[1]", "'{observer.__class__}' is not a placeholder"),
        (["echo", "{observer!r}"], "list_nodes[1]", "'{observer!r}' is not a placeholder"),
        (["echo", "{observer:>9}"], "list_nodes[1]", "'{observer:>9}' is not a placeholder"),
        (["echo", "a{"], "list_nodes[1]", "unmatched brace"),
        (["echo", "a}b"], "list_nodes[1]", "unmatched brace"),
        (["echo", "{observer"], "list_nodes[1]", "unmatched brace"),
        (["echo", 7], "list_nodes[1]", "7 is not a string: quote it"),
        (["echo", None], "list_nodes[1]", "None is not a string"),
        (["echo", {"observer": None}], "list_nodes[1]", "YAML reads {observer} as a dictionary"),
        (["echo", ["observer"]], "list_nodes[1]", "a list or dictionary is not a string"),
        (["echo", "a\0b"], "list_nodes[1]", "NUL"),
        ([""], "list_nodes[0]", "path of a program"),
        (["{observer}"], "list_nodes[0]", "path of a program"),
        (["no-such-program-here", "x"], "list_nodes[0]", "no program 'no-such-program-here' was found"),
        (["serf members -token=x"], "list_nodes[0]", "list of arguments, such as"),
    ],
)
def test_invalid_command_is_reported_with_its_option_and_value(words, option, message) -> None:
    with pytest.raises(OptionError) as caught:
        parse_template("list_nodes", words, OBSERVER)
    assert caught.value.option == option
    assert message in str(caught.value)
    assert "token" not in str(caught.value)


@pytest.mark.parametrize(
    "value",
    [
        "-oProxyCommand=x",
        "-x@10.0.0.1",
        "a\nb",
        "a\n",
        "a\0b",
        "",
        "a b",
        "x;id",
        "$(id)",
        "`id`",
        "a|b",
        "a>b",
        "{node}",
        "é",
    ],
)
def test_value_that_looks_like_an_option_or_shell_syntax_is_rejected(value) -> None:
    with pytest.raises(UnreachableError, match="is not allowed as the value of {node_address}"):
        filled("{node_address}", node_address=value)


def test_placeholder_without_a_known_address_is_an_error() -> None:
    with pytest.raises(UnreachableError) as caught:
        filled("{node_address}", node_address=None)
    assert "{node_address}" in caught.value.reason
    assert "no address for web2" in caught.value.reason
    with pytest.raises(UnreachableError, match="no address for web1"):
        filled("{observer_address}", observer_address=None)
    assert filled("{node}", node_address=None) == ["web2"]


def test_command_label_shows_the_program_and_hides_the_arguments() -> None:
    template = parse_template("connect", ["/bin/echo", "secret"], OBSERVER_AND_NODE)
    assert template.label == "connect (echo)"
