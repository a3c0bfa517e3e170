# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prevents Ansible from evaluating untrusted text as a template."""

import re

_TEMPLATE = re.compile(r"\{(?=[{%#])")


def escape_templates(text: str) -> str:
    """Break up every Jinja opening delimiter in the text, so that it cannot be evaluated as a template."""
    return _TEMPLATE.sub("{ ", text)
