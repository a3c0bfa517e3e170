# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks and finds a program that the user names in an option ``argv``, and makes its messages safe to show."""

import os
import re
import shutil
from typing import Any

from .._model.errors import OptionError
from .._model.options import Option
from .secrets import mask_tracked_secrets
from .text import MAX_LINE_LENGTH, MAX_MASKED_LENGTH, mask_credentials, skip_traceback, truncate_to_one_line

_LIST_EXAMPLE = "[./nodes.sh, --json]"
_SECRET_VARIABLE = re.compile(r"secret|token|passw|cookie|_key$", re.IGNORECASE)


def _check_argv(option: str, argv: Any) -> None:
    """Check the command's argument list. Error messages never quote an argument, since it may be a secret."""
    if not isinstance(argv, list):
        raise OptionError(option, f"must be a list of arguments such as {_LIST_EXAMPLE}, because no shell is used")
    for index, argument in enumerate(argv):
        if not isinstance(argument, str):
            raise OptionError(f"{option}[{index}]", "is not a string: quote it")
        if "\0" in argument:
            raise OptionError(f"{option}[{index}]", "cannot contain a NUL character")
    if not argv[0].strip():
        raise OptionError(f"{option}[0]", "is empty: set it to the name or the path of a program")


ARGV = Option("raw", required=True, check=_check_argv)
"""The type is raw because the entries of a list option are split at commas."""


def find_program(option: str, program: str, directory: str | None) -> str:
    """Return the absolute path of the program. As in a shell, a name without a slash is searched on PATH only.

    :raises OptionError: the program is missing or not executable.
    """
    local = os.path.abspath(os.path.join(directory or "", os.path.expanduser(program)))
    found = shutil.which(local if "/" in program else program)
    if found:
        return os.path.abspath(found)
    if any(map(str.isspace, program)) and not os.path.exists(local):
        problem = f"is not a program. Write each argument as a separate entry, as in {_LIST_EXAMPLE}"
    elif "/" not in program:
        problem = f"{program} is not on PATH. Give its path" + (f", ./{program}" if os.path.isfile(local) else "")
    elif os.path.isfile(local):
        problem = f"{local} is not executable. Run: chmod +x {local}"
    else:
        problem = f"the file {local} does not exist"
    raise OptionError(option, problem)


def sanitize_program_message(text: str) -> str:
    """Shorten a program's message to one line, and mask credentials and the values of secret environment variables."""
    text = mask_tracked_secrets(skip_traceback(text)[:MAX_MASKED_LENGTH])
    secrets = [value for name, value in os.environ.items() if _SECRET_VARIABLE.search(name)]
    # A long path looks like a key to ``masked``, but users need to see which file is meant.
    words = [word for word in re.findall(r"/[\w./-]*\w", text[:4096]) if os.path.exists(word)]
    for index, word in enumerate(words):
        text = text.replace(word, f"\0{index}\0", 1) if not any(one and one in word for one in secrets) else text
    text = mask_credentials(text[:4096], secrets)
    line = truncate_to_one_line(re.sub(r"\0(\d+)\0", lambda found: "".join(words[int(found[1]) :][:1]), text))
    # The topology's secrets are masked later, which would miss one that is cut in two.
    return line if len(line) < MAX_LINE_LENGTH else f"{line[:-4].rpartition(' ')[0]} ..."
