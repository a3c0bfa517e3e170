# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Texts from outside, on their way into variables in which Ansible resolves templates."""

from __future__ import annotations

import re

_TEMPLATE = re.compile(r"\{(?=[{%#])")


def inert(text: str) -> str:
    """The text, changed so that it is not a template."""
    return _TEMPLATE.sub("{ ", text)
