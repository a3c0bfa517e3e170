# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps secrets out of what a module returns, writes and says.

Ansible's own function for it is deprecated: from ansible-core 2.22 on, Ansible masks what it shows, and no longer what
a result keeps.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from typing import Any

MASK = "********"


def mask(value: Any, secrets: Collection[str]) -> Any:
    """A copy of plain data whose texts are without these secrets. Keys, numbers, booleans and None stay as they are."""
    texts = {text for secret in secrets if secret for text in spellings_of(secret)}
    # A secret may be a part of another one.
    return _masked(value, sorted(texts, key=len, reverse=True))


def _masked(value: Any, secrets: Collection[str]) -> Any:
    if isinstance(value, str):
        for secret in secrets:
            value = value.replace(secret, MASK)
        return value
    if isinstance(value, Mapping):
        return {key: _masked(item, secrets) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [_masked(item, secrets) for item in value]
    return value


def spellings_of(secret: str) -> list[str]:
    """Return the secret without surrounding whitespace, and then as it is written if that differs.

    An editor or ``ansible-vault`` adds a line end. But a cluster may have got its secret with the same line end.
    """
    return list(dict.fromkeys((secret.strip() or secret, secret)))


def may_be_misread(secret: str) -> bool:
    """Whether the secret looks like a number or a boolean, which YAML has rewritten unless it was in quotes."""
    return re.fullmatch(r"-?(?:[0-9]+(?:\.[0-9]+)?(?:e[+-][0-9]+)?|inf|nan)|True|False", secret) is not None
