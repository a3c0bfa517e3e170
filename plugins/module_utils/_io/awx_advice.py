# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rewrites advice about extra variables for an AWX job. AWX ignores a variable that a template does not prompt for."""

import re
import shlex
from collections.abc import Mapping
from functools import partial
from typing import Any

from .._model.aliases import map_strings
from .awx_job import AwxJob, format_variables

_ADVICE = re.compile(
    r"""
    ansible-playbook\ .*  # a whole command, which is meant for a terminal
    | -e\ (?P<argument> '\{[^']*'(?:"'"'[^']*')* | (?P<name>for|(?:converge|rolling|check)_\w+)=\S*[^\s.,;)] )
    | \b(?P<mentioned>converge_remove|converge_\w+_override|rolling_force)\b(?!["=:]|\ names)
    """,
    re.VERBOSE,
)
_SURVEY_OF = {"for": "pause", "rolling_skip": "rolling", "rolling_leader_first": "rolling"}
"""The operation whose survey asks for a variable that messages advise."""


def adapt_advice(value: Any, job: AwxJob | None) -> Any:
    """In an AWX job, return a copy of a result whose messages say how to pass the variables that they advise."""
    if not job:
        return value
    return map_strings(value, lambda text: _ADVICE.sub(partial(_reword, job), text) if " " in text else text)


def _reword(job: AwxJob, found: re.Match[str]) -> str:
    argument, mentioned = found["argument"], found["mentioned"]
    if not (argument or mentioned):
        return found[0]
    if job.templates and mentioned == "converge_remove":
        return _name_operation(job.templates, "workflow", "remove")
    if job.templates and found["name"] in _SURVEY_OF:
        return f"{argument} in the survey of {_name_operation(job.templates, 'template', _SURVEY_OF[found['name']])}"
    what = (
        mentioned or f"the extra variables {format_variables(argument if found['name'] else shlex.split(argument)[0])}"
    )
    return f'{what}, in a {"copy of the " if job.templates else ""}template that has "Prompt on launch" for variables'


def _name_operation(templates: Mapping[str, str], kind: str, operation: str) -> str:
    if operation in templates:
        return f'the {kind} "{templates[operation]}"'
    return f"the {kind} that {operation} in schedule_awx_operations adds"
