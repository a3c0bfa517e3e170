# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Words the errors that Ansible's argument validation finds."""

from collections.abc import Iterable, Mapping
from typing import Any

from .._model.options import Spec
from .._model.suggestions import join_problems, unknown_options

_ANSIBLE_LIST_OF_UNKNOWN_OPTIONS = "Supported parameters include"


def describe_argument_errors(spec: Spec, arguments: Mapping[str, Any], errors: Iterable[str]) -> str:
    """Return Ansible's error messages as one text, with a message for each unknown option instead of Ansible's list.

    That list mixes the options of all nested mappings, and suggests nothing.
    """
    unknown = [f"{option}: {problem}" for option, problem in unknown_options(spec, arguments)]
    others = [error for error in errors if not (unknown and _ANSIBLE_LIST_OF_UNKNOWN_OPTIONS in error)]
    return join_problems([*unknown, *others])
