# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the user's commands and fills in their placeholders. A command is a list of arguments, run without a shell."""

import os
import re
import shutil
import string
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._io.process import CommandError
from ..._model.errors import OptionError

OBSERVER = ("observer", "observer_address", "observer_port")
OBSERVER_AND_NODE = (*OBSERVER, "node", "node_address", "node_port")

_SAFE_VALUE = re.compile(r"[A-Za-z0-9_:/\[][A-Za-z0-9_.:%@/\[\]-]*")
"""The values allowed in a placeholder: names, addresses, host and port, URLs and paths.

A value never looks like an option. It is a single word even to a shell, since ssh passes its arguments to one.
"""

type TemplateWord = tuple[tuple[str, str | None], ...]
"""One argument of a command, as pairs of literal text and the placeholder that follows it, if any."""


@dataclass(frozen=True)
class CommandTemplate:
    """A ``list_nodes``, ``connect`` or ``disconnect`` command whose placeholders are not filled in yet."""

    option: str
    program: str
    words: tuple[TemplateWord, ...]

    @property
    def label(self) -> str:
        """The command's name for use in messages. The arguments are never shown, because they may contain secrets."""
        return f"{self.option} ({os.path.basename(self.program)})"

    def fill_placeholders(self, values: Mapping[str, str | None]) -> list[str]:
        """Return the command's arguments with each placeholder replaced by its value.

        :param values: the value of each placeholder, or None for an unknown value.
        :raises UnreachableError: a value is unknown, or is unsafe to put into a command.
        """
        return ["".join(self._fill_placeholder(piece, values) for piece in word) for word in self.words]

    def _fill_placeholder(self, piece: tuple[str, str | None], values: Mapping[str, str | None]) -> str:
        literal, placeholder = piece
        if placeholder is None:
            return literal
        value = values[placeholder]
        if value is None:
            role, _underscore, field = placeholder.partition("_")
            raise CommandError(
                f"{self.option} needs {{{placeholder}}}, but discovery has no {field} for {values[role]}"
            )
        if not _SAFE_VALUE.fullmatch(value):
            raise CommandError(f"{self.option}: {value[:60]!r} is not allowed as the value of {{{placeholder}}}")
        return literal + value


def parse_template(option: str, value: Sequence[Any] | None, placeholders: Sequence[str]) -> CommandTemplate:
    """Parse one of the user's commands into a template.

    :param placeholders: the names of the placeholders that the command may use.
    :raises OptionError: the value is not a list of strings, a placeholder is unknown, or the program is missing.
    """
    if not value:
        raise OptionError(option, "is required by driver 'exec': set it to a command, as a list of arguments")
    words = tuple(_parse_argument(f"{option}[{index}]", word, placeholders) for index, word in enumerate(value))
    program = "".join(literal for literal, _placeholder in words[0])
    if not program.strip() or any(placeholder is not None for _literal, placeholder in words[0]):
        raise OptionError(f"{option}[0]", f"{value[0]!r} is not the name or the path of a program")
    if shutil.which(program) is None:
        hint = "give the program's full path, or add its directory to PATH"
        if any(map(str.isspace, program)):
            hint = "write the command as a list of arguments, such as ['serf', 'members']"
        raise OptionError(
            f"{option}[0]", f"no program {program.split()[0]!r} was found on the host that runs the module: {hint}"
        )
    return CommandTemplate(option, program, words)


def _parse_argument(option: str, word: Any, placeholders: Sequence[str]) -> TemplateWord:
    if isinstance(word, dict) and len(word) == 1:
        ((key, mapped),) = word.items()
        if mapped is None:
            raise OptionError(option, f"YAML reads {{{key}}} as a dictionary: quote it, as '{{{key}}}'")
    if not isinstance(word, str):
        shown = "a list or dictionary" if isinstance(word, (list, dict)) else repr(word)
        raise OptionError(option, f"{shown} is not a string: quote it")
    if "\0" in word:
        raise OptionError(option, "an argument cannot contain a NUL character")
    known = " ".join(f"{{{placeholder}}}" for placeholder in placeholders)
    try:
        pieces = list(string.Formatter().parse(word))
    except ValueError:
        raise OptionError(
            option, f"unmatched brace: write {{{{ or }}}} for a literal brace; the placeholders are {known}"
        ) from None
    for _literal, placeholder, spec, conversion in pieces:
        if placeholder is not None and (placeholder not in placeholders or spec or conversion):
            shown = placeholder + (f"!{conversion}" if conversion else "") + (f":{spec}" if spec else "")
            raise OptionError(
                option,
                f"'{{{shown}}}' is not a placeholder here (valid: {known}); for literal braces write {{{{ and }}}}",
            )
    return tuple((literal, placeholder) for literal, placeholder, _spec, _conversion in pieces)
