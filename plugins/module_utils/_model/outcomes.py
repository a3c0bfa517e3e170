# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What came of an action, as plain frozen data."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Union


@dataclass(frozen=True)
class Done:
    """The action is carried out, and the members show it."""


@dataclass(frozen=True)
class Failed:
    """The action is not carried out, and will not be: nothing of it goes on."""

    reason: str


@dataclass(frozen=True)
class Pending:
    """The members say that they are still carrying it out. ``progress`` says how far they are, in words. ``is_change``:
    whether this call has changed their list."""

    reason: str
    progress: str = ""
    is_change: bool = False


@dataclass(frozen=True)
class Unknown:
    """It may have been carried out, or may be later: the call timed out after it was sent, say."""

    reason: str


Outcome = Union[Done, Failed, Pending, Unknown]
