# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter ``seconds``: parses a duration in the same way as the options of the modules."""

from typing import Any

from ansible.errors import AnsibleFilterError

from ..module_utils._config.values import parse_duration
from ..module_utils._model.errors import OptionError


def seconds(given: Any, name: str = "duration", strict: bool = True) -> int | float | str:
    """Convert a duration to seconds. If ``strict`` is false, return the error message instead of raising it."""
    try:
        parsed = parse_duration(str(name), given)
    except OptionError as error:
        problem = str(error)
    else:
        return int(parsed) if parsed.is_integer() else parsed
    if strict:
        raise AnsibleFilterError(problem)
    return problem


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"seconds": seconds}
