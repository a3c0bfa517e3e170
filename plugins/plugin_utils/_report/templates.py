# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The templates of the page. They are files of this collection; outside data is a value in them, and so always text."""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import cache
from pathlib import Path

from jinja2 import Environment, FileSystemLoader, StrictUndefined
from markupsafe import Markup

from .markup import clipped, readable, visible

_DIRECTORY = Path(__file__).parents[3] / "roles" / "report" / "templates"
_INDENTATION = re.compile(r"^ +", re.MULTILINE)


def rendered(template: str, **values: object) -> str:
    """
    :param template: the name of a file in the templates of the role ``report``.
    """
    return _environment().get_template(template).render(values)


class _Loader(FileSystemLoader):
    """Leaves out the indentation, which is a third of the text of a page and is for who reads the template."""

    def get_source(self, environment: Environment, template: str) -> tuple[str, str, Callable[[], bool]]:
        source, path, is_current = super().get_source(environment, template)
        return _INDENTATION.sub("", source), path, is_current


@cache
def _environment() -> Environment:
    environment = Environment(
        loader=_Loader(_DIRECTORY), autoescape=True, finalize=_visible, undefined=StrictUndefined, trim_blocks=True
    )
    environment.filters["clipped"] = clipped
    environment.filters["readable"] = readable
    return environment


def _visible(value: object) -> object:
    """Each value before it is escaped: its invisible characters are written out."""
    return visible(value) if isinstance(value, str) and not isinstance(value, Markup) else value
