# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the cause of a failed job or update in AWX."""

import re

from .client import AwxClient, RequestError

_PARSE_WARNING = re.compile(r"^\[WARNING\]: (Failed to parse inventory with 'auto' plugin: |(?=Unable to parse))")
"""The inventory plugin's error appears as a warning. The error that follows it does not give the cause."""
_ERROR = re.compile("(?i)fatal:|error|does not support")


def describe_failure(client: AwxClient, path: str) -> str:
    """Return the cause from the output or else from AWX's explanation, or nothing if both are missing."""
    if cause := summarize_output(client.read_output(path)):
        return cause
    try:  # there is no output if the container did not start
        job = client.get(path)
    except RequestError:
        return ""
    return " ".join(filter(None, [job.get("job_explanation"), *(job.get("result_traceback") or "").splitlines()[-1:]]))


def summarize_output(output: str) -> str:
    """Return the lines of a failed command's output that most likely give the cause."""
    lines = [line.strip() for line in output.splitlines() if line.strip()]
    parse_errors = [_PARSE_WARNING.sub("", line) for line in lines if _PARSE_WARNING.search(line)]
    return " ".join(parse_errors[:1] or (list(filter(_ERROR.search, lines)) or lines)[-3:])
