# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds a message's template by its key, such as ``planner.prune_off``. A run compiles only the areas that it uses."""

from collections.abc import Callable, Mapping

from .template import Template
lazy from .erlang import ERLANG
lazy from .links import LINKS
lazy from .members import MEMBERS
lazy from .planner import PLANNER
lazy from .stages import STAGES
lazy from .state import STATE

AREAS: Mapping[str, Callable[[], Mapping[str, Template]]] = {
    "members": lambda: MEMBERS,
    "stages": lambda: STAGES,
    "erlang": lambda: ERLANG,
    "links": lambda: LINKS,
    "planner": lambda: PLANNER,
    "state": lambda: STATE,
}


def find_template(key: str) -> Template:
    """Return the template with this key.

    :raises KeyError: no such template exists.
    """
    area, _dot, name = key.partition(".")
    return AREAS[area]()[name]
