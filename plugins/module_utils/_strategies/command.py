# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``command``: a program prints a list of nodes, in the form that the strategy ``static`` takes."""

import json
import os
from collections.abc import Mapping
from typing import Any, NoReturn

from .._io.process import MAX_OUTPUT_BYTES
from .._io.programs import find_program, sanitize_program_message
from .._io.text import decode_file, is_damaged_utf16, strip_comment
from .._model.errors import DiscoveryError, OptionError
from .._model.limits import check_node_count
from .._model.nodes import Discovery
from .common.listed_nodes import discovery_from_node_entries
from .common.programs import run_program
from .options import JSON, JSON_LINES, LINES


def discover(config: Mapping[str, Any], attempt: int) -> Discovery:
    """Run the command and parse its output.

    :raises DiscoveryError: the command is missing, fails, times out, or does not print a list in ``config.format``.
    """
    program, *arguments = config["argv"]
    try:
        path = find_program("config.argv[0]", program, config["directory"])
    except OptionError as error:
        raise DiscoveryError(str(error)) from None
    label = f"the command {os.path.basename(path)}"
    done = run_program(label, [path, *arguments], config["timeout"], config["directory"], MAX_OUTPUT_BYTES)
    message = sanitize_program_message(done.stderr.decode(errors="replace"))
    if done.failure:
        raise DiscoveryError(f"{label} {done.failure}" + (f": {message}" if message else ""))
    if is_damaged_utf16(done.stdout):
        raise DiscoveryError(f"{label} printed UTF-16 that is cut off or mixed with another encoding. Use UTF-8")
    output = decode_file(done.stdout)
    entries = (
        _parse_json_list(label, output)
        if config["format"] == JSON
        else _parse_lines(label, output, config["format"] == JSON_LINES)
    )
    # A script that ignores the failure of one of its steps exits with 0, and only that step's message shows it.
    doubt = (
        f"{label} wrote to standard error, so its node list may be incomplete: {message}. Fix the cause, or stop the "
        "command from writing to standard error"
    )
    found = discovery_from_node_entries(entries, config, [doubt] if done.stderr.strip() else [])
    return found.derive(is_generated=True)


def _parse_json_list(label: str, output: str) -> list[tuple[str, Any]]:
    """Parse the command's output as a JSON list, and return each entry with its label for messages."""
    if not output.strip():
        raise DiscoveryError(f"{label} printed nothing. It must print a JSON list, which is [] if there are no nodes")
    advice = f". If it prints one node per line, set config.format to {LINES} or {JSON_LINES}"
    entries = _parse_json(label, output, advice)
    if not isinstance(entries, list):
        raise DiscoveryError(f'{label} printed JSON that is not a list such as ["app@10.0.0.1"]{advice}')
    check_node_count(len(entries))
    return [(f"entry {number} of the output", entry) for number, entry in enumerate(entries, 1)]


def _parse_lines(label: str, output: str, is_json: bool) -> list[tuple[str, Any]]:
    """Parse each line, except blank lines and comments, and return each entry with its label for messages."""
    lines = output.split("\n")
    # Within a JSON value, a # may be part of a string.
    lines = [line.strip() if is_json and strip_comment(line) else strip_comment(line) for line in lines]
    if not any(lines):
        raise DiscoveryError(
            f"{label} printed nothing, which may mean that it failed. To report that there are no nodes, print [] and "
            f"set config.format to {JSON}"
        )
    check_node_count(sum(map(bool, lines)))
    # jq -r and aws --output text print these words for a value that is missing.
    names = [None if line in ("null", "None") else line for line in lines]
    return [
        (f"line {number} of the output", _parse_json(f"{label}, in line {number},", line) if is_json else name)
        for number, (line, name) in enumerate(zip(lines, names, strict=True), 1)
        if line
    ]


def _parse_json(label: str, text: str, advice: str = "") -> Any:
    """Parse one JSON value. Errors never quote the text, because it may contain a secret."""
    try:
        return json.loads(text, object_pairs_hook=_reject_duplicate_json_keys, parse_constant=_reject_json_constant)
    except json.JSONDecodeError as error:
        raise DiscoveryError(f"{label} printed invalid or incomplete JSON: {error}{advice}") from None
    except (ValueError, RecursionError) as error:
        raise DiscoveryError(f"{label} printed invalid JSON: {error}") from None


def _reject_duplicate_json_keys(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    found = dict(pairs)
    if len(found) < len(pairs):
        raise ValueError("an object has the same key twice")
    return found


def _reject_json_constant(constant: str) -> NoReturn:
    raise ValueError(f"{constant} is not a JSON value")
