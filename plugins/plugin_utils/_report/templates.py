# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Renders the status page's Jinja templates. Untrusted data is passed only as values, and is always escaped."""

import re
from collections.abc import Callable
from functools import cache
from pathlib import Path

from jinja2 import Environment, FileSystemLoader, StrictUndefined
from markupsafe import Markup

from ...module_utils._io.text import truncate
from .markup import escape_invisible, format_time

_DIRECTORY = Path(__file__).parents[3] / "roles" / "report" / "templates"
_INDENTATION = re.compile(r"^ +", re.MULTILINE)


def render_template(template: str, **values: object) -> str:
    """Render a template from the role ``report``, given by its file name."""
    return _jinja_environment().get_template(template).render(values)


def render_macro(template: str, macro: str, *arguments: object) -> Markup:
    return Markup(getattr(_jinja_environment().get_template(template).module, macro)(*arguments))  # noqa: S704


class _UnindentingLoader(FileSystemLoader):
    """A template loader that strips indentation, which would make up a third of the page's size."""

    def get_source(self, environment: Environment, template: str) -> tuple[str, str, Callable[[], bool]]:
        source, path, is_current = super().get_source(environment, template)
        return _INDENTATION.sub("", source), path, is_current


@cache
def _jinja_environment() -> Environment:
    environment = Environment(
        loader=_UnindentingLoader(_DIRECTORY),
        autoescape=True,
        finalize=_escape_invisible_in_value,
        undefined=StrictUndefined,
        trim_blocks=True,
    )
    environment.filters["clipped"] = truncate
    environment.filters["format_time"] = format_time
    return environment


def _escape_invisible_in_value(value: object) -> object:
    """Replace the invisible characters in a plain-text Jinja value with visible escape sequences."""
    return escape_invisible(value) if isinstance(value, str) and not isinstance(value, Markup) else value
