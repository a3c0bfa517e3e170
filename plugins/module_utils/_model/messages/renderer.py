# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns a finding that has a template into text. Facts are only ever inserted, so outside text is never a format."""

import json
import math
import re
import shlex
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from string import Formatter
from typing import TYPE_CHECKING, Any

from ..names import abbreviate_names
from .catalogue import find_template
from .template import ALLOW_NEW_CLUSTER, NextStep, Playbook, Shell, Wait

if TYPE_CHECKING:
    from ..findings import Finding

_PLAIN_VALUE = re.compile(r"[\w@.:%\[\]/+,-]+")
"""The values that Ansible does not split or evaluate on the command line."""
_END_OF_YEAR_9999 = 253402300799
"""The last time that ``datetime`` can hold. A pause or a maintenance may be set to last longer."""


def format_extra_variables(variables: Mapping[str, object]) -> str:
    """Return the value of ``-e`` that sets these variables."""
    if all(one is True or (isinstance(one, str) and _PLAIN_VALUE.fullmatch(one)) for one in variables.values()):
        return " ".join(f"{key}={'true' if one is True else one}" for key, one in variables.items())
    return json.dumps(variables, default=dict)


def format_option(variables: Mapping[str, object]) -> str:
    """Return the option ``-e`` that sets these variables, quoted for a shell."""
    return f"-e {shlex.quote(format_extra_variables(variables))}"


def describe_one_run(variables: Mapping[str, object]) -> str:
    """Return how to give one run these variables, for a driver's sentence, which must be true wherever it is read."""
    where = "for this topology only (in AWX, from a template that prompts for variables)"
    return f"{where}, with {format_option(variables)}"


def advise_new_cluster() -> str:
    return f"set policy.allow_new_cluster for one run: run converge {describe_one_run(ALLOW_NEW_CLUSTER)}"


def name_playbook(playbook: Playbook) -> str:
    """Return the instruction to run a playbook, for a text that is not tied to a command line, such as an event."""
    option = f" with {format_option(playbook.variables)}" if playbook.variables else ""
    return f"run the playbook {playbook.name}{option}"


@dataclass(frozen=True)
class Renderer:
    """How one output prints findings.

    ``name_node``: returns the name by which the reader knows a node.
    ``describe_run``: returns the instruction to run a playbook, such as "run: ansible-playbook ...".
    ``now``: the Unix time at which the text is read. Without it, a time has its date.
    """

    name_node: Callable[[str], str] = str
    describe_run: Callable[[Playbook], str] = name_playbook
    now: float | None = None

    def message(self, finding: Finding, with_step: bool = True) -> str:
        """Return the whole message. It ends with a full stop, unless it ends with a command."""
        step = self.step(finding) if with_step else ""
        text = ". ".join(filter(None, (self.cause(finding), self.advice(finding), step)))
        return text if step else f"{text}."

    def cause(self, finding: Finding) -> str:
        template = find_template(finding.template)
        cause = self._format(template.cause, finding)
        if not (template.headline and finding.nodes):
            return cause
        if cause and len(finding.evidence) > 1 and "{evidence}" in template.cause:
            return f"{self.headline(finding)}. First error: {cause}"
        return ": ".join(filter(None, (self.headline(finding), cause)))

    def headline(self, finding: Finding) -> str:
        """Return the problem of a finding's nodes in a few words, such as "web3 has the wrong cookie"."""
        template = find_template(finding.template)
        return self._format(template.headline or template.cause, finding)

    def remedy(self, finding: Finding) -> str:
        """Return the advice and the next step."""
        return ". ".join(filter(None, (self.advice(finding), self.step(finding))))

    def advice(self, finding: Finding) -> str:
        added = finding.remedy[:1].upper() + finding.remedy[1:]
        return ". ".join(filter(None, (self._format(find_template(finding.template).remedy, finding), added)))

    def step(self, finding: Finding) -> str:
        """Return the sentence with the finding's command, or nothing if it has no command."""
        match self.next_step(finding):
            case Playbook() as playbook:
                return f"{playbook.purpose}, {self.describe_run(playbook)}"
            case Shell(purpose, words, on):
                return f"{purpose}, run{f' on {on}' if on else ''}: {shlex.join(words)}"
        return ""

    def next_step(self, finding: Finding) -> NextStep | None:
        """Return the template's step with the facts filled in. A step whose purpose is empty does not apply."""
        step, fields = find_template(finding.template).step, _fields(finding)
        if isinstance(step, Wait):
            return Wait(_to_datetime(math.ceil(fields[step.until])).strftime("%Y-%m-%dT%H:%M:%SZ"))
        if not step or not (purpose := self._format(step.purpose, finding)):
            return None
        exact = _ArgumentFormatter(self)
        if isinstance(step, Shell):
            words = tuple(exact.vformat(word, (), fields) for word in step.words)
            return Shell(purpose, words, step.on and self._format(f"{{{step.on}:nodes}}", finding))
        variables = step.variables.items()
        filled = {key: exact.vformat(one, (), fields) if isinstance(one, str) else one for key, one in variables}
        is_safe = all(_PLAIN_VALUE.fullmatch(one) for one in filled.values() if isinstance(one, str))
        return Playbook(purpose, step.name, filled) if is_safe else None

    def format_time(self, time: float, spec: str = "time") -> str:
        """Format a Unix time. The date is shown unless it is today's."""
        moment = _to_datetime((math.ceil if spec == "due" else math.floor)(time / 60) * 60)
        is_today = self.now is not None and moment.date() == _to_datetime(self.now).date()
        form = "%H:%M" if is_today else "%Y-%m-%d %H:%M"
        return moment.strftime(form if spec == "clock" else f"{form} UTC")

    def _format(self, text: str, finding: Finding) -> str:
        return _TextFormatter(self).vformat(text, (), _fields(finding))


def _to_datetime(time: float) -> datetime:
    return datetime.fromtimestamp(min(time, _END_OF_YEAR_9999), UTC)


class _Nodes(tuple[str, ...]):
    """A finding's own nodes."""


def _fields(finding: Finding) -> dict[str, Any]:
    own = {"nodes": _Nodes(finding.nodes), "observer": finding.observer, "evidence": finding.evidence[:1]}
    return {"keys": finding.nodes, **finding.facts, **own}


class _TextFormatter(Formatter):
    """Formats the fields that template.py describes."""

    def __init__(self, renderer: Renderer) -> None:
        self._renderer = renderer

    def get_value(self, key: Any, args: Any, kwargs: Mapping[str, Any]) -> Any:
        return kwargs.get(key)

    def format_field(self, value: Any, format_spec: str) -> str:
        if format_spec.startswith(("?", "!")):
            return format_spec[1:] if bool(value) == (format_spec[0] == "?") else ""
        if "|" in format_spec:
            count = len(value) or 1 if isinstance(value, tuple) else value
            return format_spec.split("|")[count != 1]
        if value is None:
            return ""
        if format_spec in ("time", "clock", "due"):
            return self._renderer.format_time(value, format_spec)
        if format_spec == "nodes" or isinstance(value, _Nodes):
            names = (value,) if isinstance(value, str) else value
            return abbreviate_names(map(self._renderer.name_node, names)) or "the node"
        return abbreviate_names(value) if isinstance(value, tuple) else format(value, format_spec)


class _ArgumentFormatter(_TextFormatter):
    """Formats the arguments of a command, in which names are exact and lists are complete."""

    def format_field(self, value: Any, format_spec: str) -> str:
        if isinstance(value, tuple) and not format_spec:
            return ",".join(value) or "NAME"
        return super().format_field(value, format_spec)


PLAIN = Renderer()
"""The renderer for texts that are stored, or that are read at another time or place."""
