# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the output of the ``list_nodes`` command into node names. No I/O."""

import importlib
import json
import traceback
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from ..._io.text import summarize_output
from ..._model.errors import MissingLibraryError, OptionError, UnreachableError
from ..._model.limits import MAX_NODES
from ..._model.names import check_name


@dataclass(frozen=True)
class ListedNames:
    """The node names that one member lists, possibly including its own.

    ``down``: the nodes that it reports as unreachable. ``unsettled``: nodes in transition, such as leaving members.
    """

    names: frozenset[str]
    down: frozenset[str] = frozenset()
    unsettled: frozenset[str] = frozenset()


_PATHS = ("path", "down_path", "unsettled_path")

type OutputParser = Callable[[bytes], ListedNames]
"""A parser for the output of ``list_nodes``. It raises UnreachableError if the output is invalid."""


def build_output_parser(driver_config: Mapping[str, Any]) -> OutputParser:
    """Return a parser for the output of ``list_nodes``, as configured by the driver's options.

    :raises OptionError: the options conflict, or a JMESPath expression is invalid.
    :raises MissingLibraryError: JMESPath is needed and not installed.
    """
    paths = {option: driver_config[option] for option in _PATHS}
    if driver_config["format"] == "lines":
        for option, expression in paths.items():
            if expression is not None:
                raise OptionError(f"driver_config.{option}", "needs driver_config.format to be 'json'")
        return _read_lines
    if paths["path"] is None:
        raise OptionError("driver_config.path", "is required by driver_config.format 'json'")
    searches = {option: _compile_jmespath(option, text) for option, text in paths.items() if text is not None}
    return lambda output: _read_json(output, searches)


def _read_lines(output: bytes) -> ListedNames:
    lines = (line.strip() for line in _decode_output(output).split("\n"))
    return ListedNames(_validate_names(filter(None, lines)))


def _read_json(output: bytes, searches: Mapping[str, Any]) -> ListedNames:
    text = _decode_output(output)
    try:
        document = json.loads(text)
    except json.JSONDecodeError as error:
        raise UnreachableError(f"list_nodes printed invalid JSON: {error.msg} in line {error.lineno}") from None
    except ValueError, RecursionError:
        raise UnreachableError(
            "list_nodes printed JSON that has numbers too long to parse, or is nested too deeply"
        ) from None
    names = {option: _extract_names(option, search, document) for option, search in searches.items()}
    down, unsettled = (names.get(option, frozenset()) for option in ("down_path", "unsettled_path"))
    return ListedNames(names["path"] | down | unsettled, down, unsettled)


def _extract_names(option: str, search: Any, document: Any) -> frozenset[str]:
    try:
        matches = search.search(document)
    except (ValueError, TypeError, RecursionError) as error:  # JMESPath's own errors are ValueErrors
        problem = _first_error_line(error)
        raise UnreachableError(f"driver_config.{option} failed on the output of list_nodes: {problem}") from None
    if matches is None:
        raise UnreachableError(f"driver_config.{option} finds nothing in the output of list_nodes")
    if not isinstance(matches, list):
        raise UnreachableError(f"driver_config.{option} does not match a list of strings in the output of list_nodes")
    return _validate_names(matches)


def _validate_names(names: Iterable[Any]) -> frozenset[str]:
    """Validate node names from a command's output. They are untrusted and become arguments of other commands."""
    checked = set()
    for count, name in enumerate(names, 1):
        if count > MAX_NODES:
            raise UnreachableError(f"list_nodes printed more than {MAX_NODES:,} nodes")
        try:
            checked.add(check_name("list_nodes", name))
        except OptionError:
            raise UnreachableError(
                f"list_nodes printed {_describe_value(name)}, which is not a valid node name"
            ) from None
    return frozenset(checked)


def _describe_value(value: Any) -> str:
    return repr(value[:60]) if isinstance(value, str) else f"a value of type {type(value).__name__}"


def _decode_output(output: bytes) -> str:
    try:
        return output.decode()
    except UnicodeDecodeError:
        raise UnreachableError("list_nodes printed something that is not UTF-8") from None


def _compile_jmespath(option: str, expression: str) -> Any:
    try:
        jmespath = importlib.import_module("jmespath")
    except ImportError:
        raise MissingLibraryError("jmespath", traceback.format_exc()) from None
    try:
        search = jmespath.compile(expression)
        search.search({})  # unknown functions and wrong numbers of arguments are found only when it runs
    except jmespath.exceptions.JMESPathTypeError:
        pass  # a wrong type comes from the empty document, not from the expression
    except RecursionError:
        raise OptionError(f"driver_config.{option}", "is nested too deeply") from None
    except jmespath.exceptions.JMESPathError as error:
        raise OptionError(
            f"driver_config.{option}", f"{expression!r} is not a JMESPath expression: {_first_error_line(error)}"
        ) from None
    return search


def _first_error_line(error: Exception) -> str:
    """Return the first line of a JMESPath error. The other lines repeat the whole expression."""
    return summarize_output(str(error).partition("\n")[0].encode(errors="replace"))
