# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints a run of one of the collection's playbooks so that it works where the reader is."""

import json
import shlex
from functools import partial

from .._model.messages.renderer import Renderer, format_extra_variables, format_option, name_playbook
from .._model.messages.template import Playbook
from .run_context import RunContext

_AWX_OPERATIONS = {"": "converge", "converge_remove": "remove", "converge_clear_holds": "clear_holds"}
"""The value of ``schedule_awx_operations`` whose template sets a variable."""


def renderer_for(context: RunContext, topology: str) -> Renderer:
    """Return the renderer for the result of a run."""
    return Renderer(describe_run=partial(describe_run, context, context.limit or topology))


def format_command(context: RunContext, limit: str, playbook: Playbook) -> str:
    """Return the command line for a terminal. The context must have a ``command``."""
    option = f" {format_option(playbook.variables)}" if playbook.variables else ""
    return f"{context.command} --limit {shlex.quote(limit)} selfheal.cluster.{playbook.name}{option}"


def describe_variable(context: RunContext, name: str, value: str) -> str:
    """Return how to give the playbook ``rolling`` a variable that its survey in AWX has."""
    return f"{name}={value} in the survey" if context.awx else format_option({name: value})


def describe_run(context: RunContext, limit: str, playbook: Playbook) -> str:
    """Return the instruction to run a playbook for the topologies in ``limit``, with this run's project and state."""
    extra = format_extra_variables(playbook.variables)
    if context.awx and playbook.name == "converge":
        is_list = extra.startswith("{") and "converge_remove" in playbook.variables  # the survey takes only text
        operation = "" if is_list else _AWX_OPERATIONS.get(" ".join(playbook.variables), "")
        return context.awx.describe_converge(limit, operation, extra)
    if context.awx and playbook.name == "pause" and (template := (context.awx.templates or {}).get("pause")):
        return f'launch the template "{template}" with the limit {limit} and {extra} in the survey'
    if context.command and not context.awx:
        return f"run: {format_command(context, limit, playbook)}"
    if context.awx or not any(name.startswith("converge_") for name in playbook.variables):
        return name_playbook(playbook)
    # No inventory has the topology, so only the user's own task can reach it.
    options = {name.removeprefix("converge_"): value for name, value in playbook.variables.items()}
    if isinstance(names := options.get("remove"), str):
        options["remove"] = names.split(",")
    given = " and ".join(f"{name}: {json.dumps(value)}" for name, value in options.items())
    return f"run the module membership once with {given} (for the role, put converge_ before the name)"
